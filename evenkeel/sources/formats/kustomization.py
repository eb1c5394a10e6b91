"""Kustomize bases, overlays and components."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from functools import partial
from pathlib import Path

from evenkeel.kube.snapshot.kustomize import KUSTOMIZATION_FILES
from evenkeel.sources import kustomize
from evenkeel.sources.formats.source import Source
from evenkeel.sources.model import Rendered
from evenkeel.sources.repository import Repository

KIND = "kustomization"


def find_sources(repository: Repository, directory: Path, file_names: Sequence[str]) -> Iterator[Source]:
    """Yield the directory's kustomization. A component yields no objects, because only an overlay can apply it."""
    if not any(name in file_names for name in KUSTOMIZATION_FILES):
        return
    inputs = frozenset(kustomize.inputs(repository, directory) - {directory})
    is_component = kustomize.is_component(repository, directory)
    yield Source(directory, KIND, Rendered if is_component else partial(kustomize.build, repository, directory), inputs)
