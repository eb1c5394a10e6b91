"""Finds the Flux Kustomizations that a cluster depends on, but that are applied by hand or by a script.

Flux applies a Kustomization only when those in its `dependsOn` are ready, so they run in the same cluster.

Source: Flux documentation, "Kustomization", "Dependencies".
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Sequence
from contextlib import suppress
from functools import cached_property
from pathlib import Path

from evenkeel.kube.unstructured import mappings, text
from evenkeel.sources import plain
from evenkeel.sources.directory_names import environment_label, side_directory
from evenkeel.sources.model import Document, SourceError
from evenkeel.sources.repository import Repository

_GROUP = "kustomize.toolkit.fluxcd.io"


class Prerequisites:
    """The Kustomizations of a repository that any cluster may depend on. They are read when one is first missing."""

    def __init__(self, repository: Repository) -> None:
        self._repository = repository

    def missing_from(self, documents: Sequence[Document]) -> list[Document]:
        """Return the Kustomizations that a cluster's Kustomizations depend on, but that are not in its `documents`.

        If one missing Kustomization may install another, only the first is returned. The second is left for a later
        call, so that it gets the patches of the first.
        """
        present = [document for document in documents if document.group == _GROUP]
        needed = {
            (text(dependency, "namespace") or document.namespace, text(dependency, "name"))
            for document in present
            for dependency in mappings(document.content, "spec.dependsOn")
        }
        missing = needed - {(document.namespace, document.name) for document in present}
        found = [self._shared[key] for key in sorted(missing) if key in self._shared]
        outermost = [
            candidate for candidate in found if not any(self._may_install(other, candidate) for other in found)
        ]
        return outermost or found

    def _may_install(self, parent: Document, child: Document) -> bool:
        directory = self._repository.root / text(parent.content, "spec.path").lstrip("/")
        return parent is not child and child.location.file.is_relative_to(directory)

    @cached_property
    def _shared(self) -> dict[tuple[str, str], Document]:
        """Those that are defined once, outside the directories of environments and examples, by namespace and name."""
        definitions: dict[tuple[str, str], list[Document]] = defaultdict(list)
        for file in plain.manifest_files(self._repository.root, recursive=True):
            with suppress(SourceError):
                if _GROUP in plain.read_text(self._repository, file):
                    for document in plain.read_file(self._repository, file).documents:
                        if document.group == _GROUP:
                            definitions[document.namespace, document.name].append(document)
        return {key: first for key, (first, *others) in definitions.items() if not others and self._is_shared(first)}

    def _is_shared(self, document: Document) -> bool:
        segments = document.location.file.relative_to(self._repository.root).with_suffix("").parts
        target = Path(text(document.content, "spec.path")).parts
        return not (environment_label(segments) or side_directory(segments) or environment_label(target))
