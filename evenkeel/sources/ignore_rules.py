"""Decides which files of the repository Flux leaves out of a source's artifact.

Source: Flux documentation, "GitRepository", sections "Excluding files" and "Sparse checkout".
"""

from __future__ import annotations

import os
from collections.abc import Iterator, Sequence
from fnmatch import fnmatchcase
from pathlib import Path

from evenkeel.kube.unstructured import text, texts
from evenkeel.sources import plain
from evenkeel.sources.model import Manifest
from evenkeel.sources.repository import Repository

FILE_NAME = ".sourceignore"


class IgnoreRules:
    """The `.sourceignore` files below the `root` of an artifact, and the rules in the manifest of its `source`."""

    def __init__(self, repository: Repository, root: Path, source: Manifest) -> None:
        self._repository = repository
        self._root = root
        self._own = text(source, "spec.ignore").splitlines()
        self._checked_out = [root / name.strip("/") for name in texts(source, "spec.sparseCheckout")]
        self._of_directory: dict[Path, list[str]] = {}

    def ignores(self, file: Path) -> bool:
        """Return whether the artifact lacks a file. Raises `SourceError` if a `.sourceignore` can't be read."""
        if not file.is_relative_to(self._root):
            return False
        if self._checked_out and not any(map(file.is_relative_to, self._checked_out)):
            return True
        is_ignored = False
        for directory, line in self._lines(file):  # the last rule that matches decides
            if not line.startswith("#") and _matches(
                line.rstrip().removeprefix("!"), file.relative_to(directory).parts
            ):
                is_ignored = not line.startswith("!")
        return is_ignored

    def _lines(self, file: Path) -> Iterator[tuple[Path, str]]:
        for directory in (parent for parent in reversed(file.parents) if parent.is_relative_to(self._root)):
            if directory not in self._of_directory:
                rules = directory / FILE_NAME
                content = plain.read_text(self._repository, rules) if os.path.lexists(rules) else ""
                self._of_directory[directory] = content.splitlines()
            yield from ((directory, line) for line in self._of_directory[directory])
        yield from ((self._root, line) for line in self._own)


def _matches(pattern: str, names: Sequence[str]) -> bool:
    """Return whether a pattern in the format of .gitignore matches the file at `names`, or a directory above it."""
    globs = pattern.strip("/").replace("[^", "[!").split("/")
    if "/" not in pattern.rstrip("/"):
        globs.insert(0, "**")
    ends = {0}  # how many of the names the globs so far can match
    for glob in globs:
        if glob == "**":
            ends = set(range(min(ends), len(names) + 1))
        elif not (ends := {end + 1 for end in ends if end < len(names) and fnmatchcase(names[end], glob)}):
            return False
    return min(ends) < len(names) or not pattern.endswith(("/", "/**"))


def needs_ignored(repository: Repository, file: Path) -> str:
    """Return the message for a chart or kustomization that needs an ignored file."""
    return f"it needs {repository.label(file)}, which Flux ignores; correct {FILE_NAME} or the source's `spec.ignore`"
