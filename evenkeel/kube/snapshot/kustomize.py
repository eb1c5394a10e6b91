"""Recognizes Kustomize patches, which are partial objects and must not be evaluated as complete ones."""

from __future__ import annotations

from contextlib import suppress
from pathlib import Path

from evenkeel.base.inputs import bounded_file
from evenkeel.base.inputs.limits import MIB
from evenkeel.kube import unstructured
from evenkeel.kube.decode import Problem
from evenkeel.kube.objects.base import Object

KUSTOMIZATION_FILES = ("kustomization.yaml", "kustomization.yml", "Kustomization")
_SET_BY_OVERLAYS = (".selector", ".containers", ".image")


def remove_patches(objects: dict[type[Object], list[Object]]) -> list[Problem]:
    """Remove incomplete objects that have a kustomization in or above their directory, and return their problems."""
    problems: list[Problem] = []
    for model in list(objects):
        for obj in objects.pop(model):
            absent = [error.path for error in obj.errors or () if error.incomplete]
            kustomization = _nearest_kustomization(Path(obj.file)) if absent else None
            if kustomization is None or not _may_be_completed(Path(obj.file), absent, kustomization):
                objects.setdefault(model, []).append(obj)
                continue
            command = f"kustomize build {kustomization.parent} | evenkeel audit -"
            message = f"a patch, not a complete {obj.kind}; render it first: {command}"
            problems.append(
                Problem(message=message, kind=obj.kind, object=obj.reference, file=obj.file, line=obj.line, patch=True)
            )
    return problems


def _may_be_completed(file: Path, absent: list[str], kustomization: Path) -> bool:
    """Return whether Kustomize may add the `absent` fields to an object in `file`.

    A file that the kustomization does not list under `resources` may be a patch, which can lack any field. For a listed
    file, one of the absent fields must be a selector, containers or an image, which overlays often set.
    """
    resources: list[str] = []
    with suppress(OSError):
        text = (bounded_file.read_regular_file(kustomization, MIB) or b"").decode(errors="replace")
        for document in unstructured.parse_embedded_yaml(text):
            resources += unstructured.texts(document, "resources")
    is_resource = any(kustomization.parent / resource == file for resource in resources)
    return not is_resource or any(path.endswith(_SET_BY_OVERLAYS) for path in absent)


def _nearest_kustomization(file: Path) -> Path | None:
    """Return the kustomization in or nearest above the directory of `file`, or None, as for standard input."""
    folders = file.parents if file.is_file() else ()
    return next(filter(Path.is_file, (folder / name for folder in folders for name in KUSTOMIZATION_FILES)), None)
