"""Guesses, without rendering, which directories GitOps resources install. The guess only sets the rendering order."""

from __future__ import annotations

import posixpath
import re
from collections.abc import Iterable, Iterator
from fnmatch import fnmatchcase
from typing import Any

from evenkeel.sources.model import Document
from evenkeel.sources.reconcile import is_installer

_VARIABLE = re.compile(r"\{\{.*?\}\}|\$\{.*?\}")
_SKIPPED_KEYS = ("values", "valuesObject", "patches", "postRenderers")


def target_patterns(documents: Iterable[Document]) -> set[str]:
    """Return the paths that the GitOps resources among the documents name, as globs relative to the repository."""
    specs = (document.content.get("spec") for document in documents if is_installer(document))
    paths = [path for spec in specs for path in _paths(spec)]
    patterns = {posixpath.normpath(_VARIABLE.sub("*", path).lstrip("/")) for path in paths}
    from_parameters = {_VARIABLE.sub("*", path) for path in paths if _VARIABLE.match(path)}
    # A path such as `{{path}}` becomes `*` and matches everything, so prefer the others, such as a Git generator's.
    return patterns - from_parameters or patterns


def is_targeted(path: str, patterns: Iterable[str]) -> bool:
    """Return whether `path`, relative to the repository, is one of the targets or below one."""
    return any(pattern == "." or fnmatchcase(f"{path}/", f"{pattern}/*") for pattern in patterns)


def _paths(value: Any) -> Iterator[str]:
    if isinstance(value, list):
        for item in value:
            yield from _paths(item)
    elif isinstance(value, dict):
        for key, item in value.items():
            if isinstance(item, str) and (key == "path" or (key == "chart" and "/" in item)):
                yield item
            elif key not in _SKIPPED_KEYS:
                yield from _paths(item)
