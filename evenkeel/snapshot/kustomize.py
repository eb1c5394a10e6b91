"""Recognizes Kustomize patches, which are partial objects and must not be evaluated as workloads."""

from __future__ import annotations

from pathlib import Path
from typing import Any

import msgspec

from evenkeel.kube.decode import Problem
from evenkeel.kube.objects.base import Object
from evenkeel.kube.objects.workload import CronJob, DaemonSet, Deployment, Job, StatefulSet

KUSTOMIZATION_FILES = ("kustomization.yaml", "kustomization.yml", "Kustomization")


def remove_patches(objects: dict[type[Object], list[Object]]) -> list[Problem]:
    """Remove incomplete workloads that have a kustomization in or above their directory, and return their problems."""
    problems: list[Problem] = []
    for model in (Deployment, StatefulSet, DaemonSet, Job, CronJob):
        for workload in objects.pop(model, []):
            folder = None if _is_complete(workload) else _kustomization_directory(Path(workload.file))
            if folder is None:
                objects.setdefault(model, []).append(workload)
                continue
            command = f"kustomize build {folder} | evenkeel audit --manifests -"
            message = f"a patch, not a complete {workload.kind}; render it first: {command}"
            problem = Problem(
                message=message, kind=workload.kind, object=workload.reference, file=workload.file, line=workload.line
            )
            problems.append(msgspec.structs.replace(problem, patch=True))
    return problems


def _is_complete(workload: Object) -> bool:
    """Return whether a workload has containers with images, and a selector unless it is generated."""
    generates_selector = isinstance(workload, Job | CronJob)
    template_owner: Any = workload.spec.job_template if isinstance(workload, CronJob) else workload
    containers = template_owner.spec.template.spec.containers
    return (
        bool(containers)
        and all(container.image for container in containers)
        and (generates_selector or template_owner.spec.selector is not None)
    )


def _kustomization_directory(file: Path) -> Path | None:
    """Return the nearest directory above `file` with a kustomization, or None, as for standard input."""
    folders = file.parents if file.is_file() else ()
    return next((folder for folder in folders if any((folder / name).is_file() for name in KUSTOMIZATION_FILES)), None)
