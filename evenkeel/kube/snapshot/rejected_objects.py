"""Handles manifests that the API server would reject, so that predictions do not rely on them.

Rejected autoscalers and PodDisruptionBudgets are withheld from the model. `doubt` explains which rejected manifest
makes a prediction uncertain.
"""

from __future__ import annotations

from collections.abc import Iterable

from evenkeel.kube.objects.base import Object
from evenkeel.kube.objects.policy import HorizontalPodAutoscaler, PodDisruptionBudget
from evenkeel.kube.snapshot.snapshot import Snapshot

_WITHHELD: tuple[type[Object], ...] = (HorizontalPodAutoscaler, PodDisruptionBudget)
"""The kinds that would change the verdict on a valid workload. An invalid workload stays, to be reported in its row."""


def withhold(objects: dict[type[Object], list[Object]]) -> list[Object]:
    """Remove the rejected autoscalers and disruption budgets, and return them with only their metadata and errors."""
    withheld = []
    for model in filter(objects.__contains__, _WITHHELD):
        withheld += [_without_content(obj) for obj in objects[model] if obj.rejections]
        objects[model] = [obj for obj in objects[model] if not obj.rejections]
    return withheld


def _without_content(obj: Object) -> Object:
    return Object(**{field: getattr(obj, field) for field in Object.__struct_fields__})


def doubt(snapshot: Snapshot, objects: Iterable[Object]) -> str:
    """Return a message if a rejected manifest makes predictions about these objects uncertain, or an empty string.

    The rejected manifest is one of the objects, or an autoscaler or disruption budget in their namespace. A cluster may
    still run an earlier version of it, which is unknown here. The result is always empty for a live cluster.
    """
    withheld = snapshot.derive(_withheld_by_namespace)
    for obj in () if snapshot.live else objects:
        if rejected := obj if obj.rejections else withheld.get(obj.namespace):
            return f"the API server would reject {rejected.reference}; correct {rejected.rejections[0].path}"
    return ""


def _withheld_by_namespace(snapshot: Snapshot) -> dict[str, Object]:
    kinds = {model.__name__ for model in _WITHHELD}
    return {obj.namespace: obj for obj in snapshot.other_objects if obj.kind in kinds and obj.rejections}
