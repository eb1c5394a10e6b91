"""Recognizes custom resources of unregistered kinds that decide how many pods a workload has.

Only the metadata of such a resource is kept, so the reader of manifests records what it needs in annotations.
"""

from __future__ import annotations

import re
from typing import Any, NamedTuple

from evenkeel.kube import unstructured
from evenkeel.kube.objects.base import INTERNAL_PREFIX, Object
from evenkeel.kube.snapshot.snapshot import Snapshot

_TARGET_ANNOTATION = f"{INTERNAL_PREFIX}scales"
_MINIMUM_ANNOTATION = f"{INTERNAL_PREFIX}scales-from"
_SCALE_REFERENCES = ("scaleTargetRef", "scaleRef", "scaleTarget")
_GENERAL_REFERENCES = ("targetRef", "workloadRef", "deploymentRef", "target", "workload")
"""Policies, backups and vertical autoscalers have these too."""
_SCALING_KIND = re.compile(r"(?!.*Vertical).*([sS]cal(e|ing)|HPA|Canary)")
_MINIMUM_PATHS = (
    *("minReplicas", "minReplicaCount", "replicas.min", "constraints.minReplicas", "constraints.global.minReplicas"),
    "autoscalerRef.primaryScalerReplicas.minReplicas",
)


class CustomScaler(NamedTuple):
    """A resource that scales a workload. `minimum` is the value at `path`, or None unless that is 1 or more."""

    reference: str
    path: str
    minimum: int | None


def mark_if_it_scales(obj: Object, spec: Any) -> bool:
    """Annotate a resource whose `spec` targets the scale of a workload, and return whether it does.

    A field such as `scaleTargetRef` always counts. A general one, such as `targetRef`, counts only if the resource's
    kind suggests scaling or its spec has a minimum of replicas. The annotations record the workload, and the first
    positive minimum.
    """
    minimums = {path: unstructured.get_nested(spec, path) for path in _MINIMUM_PATHS}
    may_scale = _SCALING_KIND.match(obj.kind) or any(value is not None for value in minimums.values())
    for field in (*_SCALE_REFERENCES, *(_GENERAL_REFERENCES if may_scale else ())):
        names = (unstructured.text(spec, f"{field}.{key}") for key in ("name", "deploymentName", "deployment"))
        if name := next(filter(None, names), ""):
            kind = unstructured.text(spec, f"{field}.kind") or "Deployment"
            stated = (f"spec.{path}={value}" for path, value in minimums.items() if type(value) is int and value > 0)
            marks = {_TARGET_ANNOTATION: f"{kind}/{name}", _MINIMUM_ANNOTATION: next(stated, "")}
            obj.metadata.annotations = obj.annotations | marks
            return True
    return False


def by_target(snapshot: Snapshot) -> dict[tuple[str, str, str], CustomScaler]:
    """Return the custom scalers by the namespace, kind and name of the workload that they scale.

    If a workload has several scalers, the one with the lowest minimum is returned.
    """
    scalers: dict[tuple[str, str, str], CustomScaler] = {}
    for obj in snapshot.other_objects:
        if target := obj.annotations.get(_TARGET_ANNOTATION):
            kind, _, name = target.partition("/")
            path, _, minimum = obj.annotations.get(_MINIMUM_ANNOTATION, "").partition("=")
            scaler = CustomScaler(obj.reference, path, int(minimum) if minimum.isdecimal() else None)
            key = obj.namespace or "default", kind, name
            scalers[key] = min(scalers.get(key, scaler), scaler, key=lambda candidate: candidate.minimum or 0)
    return scalers
