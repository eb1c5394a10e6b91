"""Finds the paths that a kustomization lists only in a comment, such as `#- ../prometheus` in a Kubebuilder project."""

from __future__ import annotations

import re
from collections.abc import Iterable
from contextlib import suppress
from pathlib import Path

from evenkeel.sources import plain
from evenkeel.sources.kustomize.kustomization import find_file
from evenkeel.sources.model import SourceError
from evenkeel.sources.parts import Part

_COMMENTED_ENTRY = re.compile(r"^[ \t]*#[# \t]*-[ \t]+([\w./-]+)[ \t]*(?:#.*)?$", re.MULTILINE)


def commented_out_paths(parts: Iterable[Part]) -> set[Path]:
    """Return the absolute paths in the commented list entries of the parts' own kustomization files."""
    paths = set()
    for part in parts:
        if file := find_file(part.path):
            with suppress(SourceError):
                entries = _COMMENTED_ENTRY.findall(plain.read_text(part.repository, file))
                paths |= {part.repository.resolve(part.path, entry) for entry in entries} - {part.path}
    return paths
