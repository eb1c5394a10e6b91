"""Finds a change that makes a GitOps controller deploy other files than those of the checkout.

An audit reads the checkout for any source that resembles this repository, since forks and mirrors do. A change must not
use that to point the cluster elsewhere.
"""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence
from typing import NamedTuple

from evenkeel.kube.unstructured import mapping, mappings, text
from evenkeel.regressions.base_tree import BaseTree
from evenkeel.result.base_comparison import Difference, Direction, SourceLine
from evenkeel.sources.gitops.argocd.checkout import is_checked_out
from evenkeel.sources.gitops.flux_sources import BOOTSTRAP_FILE
from evenkeel.sources.model import Document, Environment
from evenkeel.sources.origins import project_path, remote_urls
from evenkeel.sources.repository import Repository
from evenkeel.wording import relative_path

_HOST = re.compile(r"(?:[a-z+]+://)?(?:[^/]*@)?([^/:]*)")


class _Origin(NamedTuple):
    """Where a controller takes files from. `ignore` are the patterns of those that it leaves out."""

    host: str
    project: str
    revisions: tuple[str, ...] = ()
    ignore: str = ""

    @classmethod
    def parse(cls, url: str, revisions: Sequence[str] = (), ignore: str = "") -> _Origin:
        host = _HOST.match(url.strip().lower())
        return cls(host[1] if host else "", project_path(url), tuple(revisions), ignore)

    @property
    def name(self) -> str:
        return self.project.rpartition("/")[2]


def find_redirects(tree: BaseTree, current: Sequence[Environment], base: Sequence[Environment]) -> Iterator[Difference]:
    """Yield each new source that may be taken for the checkout without being it, and each changed `.sourceignore`."""
    checkout = Repository(tree.work_tree)
    remotes = {_Origin.parse(url) for url in remote_urls(checkout)}
    known, origins = _origins(base), _origins(current)
    # Without a remote, only the base shows which repository this is.
    own = {(each.host, each.project) for each in remotes or known or origins}
    for origin in sorted(origins.keys() - known.keys()):
        document = origins[origin]
        may_be_read_here = not remotes or origin.name in {each.name for each in remotes}
        is_this_commit = all(is_checked_out(checkout, revision) for revision in origin.revisions) and not origin.ignore
        is_checkout = (origin.host, origin.project) in own and is_this_commit
        if (may_be_read_here or document.location.file.name == BOOTSTRAP_FILE) and not is_checkout:
            source = SourceLine(file=relative_path(str(document.location.file)), line=document.location.line)
            yield _redirect(document.reference, "has a new URL, revision or list of ignored files", source)
    for file in tree.changed_files if known else ():
        if file.name == ".sourceignore":
            name = relative_path(str(file))
            yield _redirect(name, "was changed", SourceLine(file=name, edit="changed"))


def _origins(environments: Sequence[Environment]) -> dict[_Origin, Document]:
    """Return the origins of Flux's GitRepositories and of Argo CD's Applications, whose revision rendering checks."""
    origins = {}
    for document in (document for each in environments for document in each.documents.values()):
        spec = mapping(document.content, "spec")
        if document.kind == "GitRepository":
            revisions = sorted(map(text, mapping(spec, "ref").values()))
            origins[_Origin.parse(text(spec, "url"), revisions, text(spec, "ignore"))] = document
        elif document.kind == "Application":
            sources = (mapping(spec, "source"), *mappings(spec, "sources"))
            urls = (text(source, "repoURL") for source in sources if source and not source.get("chart"))
            origins |= dict.fromkeys(map(_Origin.parse, urls), document)
    return origins


def _redirect(subject: str, predicate: str, source: SourceLine) -> Difference:
    return Difference(
        kind="gap",
        direction=Direction.UNKNOWN,
        fails=True,
        subject=subject,
        message=f"{subject} {predicate}, so what is deployed may differ from the files that were audited",
        remedy="audit a checkout of what it deploys, and have a maintainer merge this change",
        source=source,
    )
