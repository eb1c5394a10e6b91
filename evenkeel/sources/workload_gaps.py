"""Finds the workloads of an environment that would otherwise be counted twice, or not at all."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Sequence

from evenkeel.base.result.coverage import CoverageGap
from evenkeel.kube.objects.base import Object
from evenkeel.kube.objects.workload import DaemonSet, Deployment, StatefulSet

_KINDS = ("deployment", "statefulset", "daemonset", "replicaset", "replicationcontroller", "cronjob")
_REPEATED = "it is defined twice, differently, and only the last was evaluated; remove one definition"


def without_repeats(objects: Iterable[Object]) -> tuple[list[Object], list[CoverageGap]]:
    """Return the objects with only the last definition of each workload, as kubectl applies them, and the gaps."""
    others = []
    workloads: dict[str, Deployment | StatefulSet | DaemonSet] = {}
    gaps = []
    for obj in objects:
        if not isinstance(obj, Deployment | StatefulSet | DaemonSet) or not obj.name:
            others.append(obj)
            continue
        if (earlier := workloads.get(obj.reference)) is not None and earlier.spec != obj.spec:
            gaps.append(_gap(earlier, _REPEATED, (earlier.kind,)))
        workloads[obj.reference] = obj
    return [*others, *workloads.values()], gaps


def unserved(other_objects: Sequence[Object]) -> Iterator[CoverageGap]:
    """Yield a gap for each workload with a removed or misspelled API. The groups of custom resources have a dot."""
    for obj in other_objects:
        if obj.kind.lower() in _KINDS and "." not in obj.api_version.rpartition("/")[0]:
            yield _gap(obj, f"Kubernetes serves no {obj.kind} in {obj.api_version}; correct its apiVersion and kind")


def _gap(obj: Object, reason: str, kinds: tuple[str, ...] = ()) -> CoverageGap:
    namespaces = (obj.namespace,) if obj.namespace and not obj.unplaced else ()
    return CoverageGap(
        name=obj.reference, reason=reason, file=obj.file, line=obj.line, kinds=kinds, namespaces=namespaces
    )
