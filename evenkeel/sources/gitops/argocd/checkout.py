"""Decides whether the checkout holds the files that a repository URL and a revision refer to."""

from __future__ import annotations

import re
from pathlib import Path

from evenkeel.sources.model import SourceError
from evenkeel.sources.origins import checked_out_revisions, explain_other_repository, is_this_repository, project_path
from evenkeel.sources.repository import Repository

OTHER_REVISION = "it follows another Git revision, but this checkout was evaluated; audit a checkout of that revision"
DEFAULT_REVISIONS = ("", "HEAD", "main", "master")
_COMMIT = re.compile(r"[0-9a-f]{7,64}")


def locate(repository: Repository, url: str, path: str) -> Path:
    """Return the absolute path of `path` in the Git repository at `url`. It need not exist.

    Raises:
        SourceError: That is another repository, or the path leaves it.
    """
    relative = path.lstrip("/") or "."
    if not is_this_repository(repository, url, relative):
        raise SourceError(explain_other_repository(repository, url, relative, project_path(url) or "a URL"))
    return repository.resolve(repository.root, relative)


def is_checked_out(repository: Repository, revision: str) -> bool:
    """Return whether the checkout stands for `revision`.

    It always stands for the default branch, because that is what a feature branch is merged into.
    """
    name = revision.removeprefix("refs/heads/").removeprefix("refs/tags/")
    if name in DEFAULT_REVISIONS:
        return True
    revisions = checked_out_revisions(repository)
    is_commit = _COMMIT.fullmatch(name) is not None
    return name in revisions or (is_commit and any(known.startswith(name) for known in revisions))
