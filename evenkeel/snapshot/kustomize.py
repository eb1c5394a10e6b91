"""Recognizes Kustomize patches, which are partial objects and must not be evaluated as complete ones."""

from __future__ import annotations

from pathlib import Path

from evenkeel.kube.decode import Problem
from evenkeel.kube.objects.base import Object

KUSTOMIZATION_FILES = ("kustomization.yaml", "kustomization.yml", "Kustomization")


def remove_patches(objects: dict[type[Object], list[Object]]) -> list[Problem]:
    """Remove incomplete objects that have a kustomization in or above their directory, and return their problems."""
    problems: list[Problem] = []
    for model in list(objects):
        for obj in objects.pop(model):
            folder = _kustomization_directory(Path(obj.file)) if _is_incomplete(obj) else None
            if folder is None:
                objects.setdefault(model, []).append(obj)
                continue
            command = f"kustomize build {folder} | evenkeel audit --manifests -"
            message = f"a patch, not a complete {obj.kind}; render it first: {command}"
            problems.append(
                Problem(message=message, kind=obj.kind, object=obj.reference, file=obj.file, line=obj.line, patch=True)
            )
    return problems


def _is_incomplete(obj: Object) -> bool:
    return obj.errors is not None and any(error.incomplete for error in obj.errors)


def _kustomization_directory(file: Path) -> Path | None:
    """Return the nearest directory above `file` with a kustomization, or None, as for standard input."""
    folders = file.parents if file.is_file() else ()
    return next((folder for folder in folders if any((folder / name).is_file() for name in KUSTOMIZATION_FILES)), None)
