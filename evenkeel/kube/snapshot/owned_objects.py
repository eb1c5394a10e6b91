"""Removes exported Pods and ReplicaSets from manifests that also have their owner, so that nothing counts twice."""

from __future__ import annotations

from collections.abc import Mapping, Sequence

from evenkeel.kube import selectors
from evenkeel.kube.objects.base import Object
from evenkeel.kube.objects.pod import Pod
from evenkeel.kube.objects.workload import DaemonSet, Deployment, ReplicaSet, ReplicationController, StatefulSet
from evenkeel.kube.snapshot.snapshot import by_namespace
from evenkeel.kube.snapshot.views.indexes import POD_TEMPLATE_HASH, deployment_name

Objects = Mapping[type[Object], Sequence[Object]]


def without_owned(objects: Objects) -> Objects:
    """Return the objects without the Pods and ReplicaSets that another of them owns or would adopt.

    Source: Kubernetes documentation, "ReplicaSet" (non-template pod acquisitions) and "Deployments".
    """
    if not objects.get(Pod) and not objects.get(ReplicaSet):
        return objects
    existing = {(obj.namespace, obj.kind, obj.name) for of_kind in objects.values() for obj in of_kind}
    adopters = (Deployment, StatefulSet, DaemonSet, ReplicaSet, ReplicationController)
    workloads = by_namespace(workload for model in adopters for workload in objects.get(model, ()))

    def is_owned(obj: Object) -> bool:
        owners = [(owner.kind, owner.name) for owner in obj.metadata.owner_references or () if owner.kind != "Node"]
        if obj.controller is None:
            # Without a controller, only a reference to one of these workloads counts as ownership.
            owners = [(kind, name) for kind, name in owners if kind in {model.__name__ for model in adopters}]
            if any(_adopts(workload, obj) for workload in workloads.get(obj.namespace, ())):
                return True
        if isinstance(obj, Pod):
            owners.append(("Deployment", deployment_name(obj)))  # the ReplicaSet in between may be missing
        return any((obj.namespace, kind, name) in existing for kind, name in owners if name)

    remaining: Objects = {
        model: [obj for obj in objects.get(model, ()) if not is_owned(obj)] for model in (Pod, ReplicaSet)
    }
    return {model: remaining.get(model, of_kind) for model, of_kind in objects.items()}


def _adopts(workload: Object, orphan: Object) -> bool:
    """Return whether the workload's controller would adopt this Pod or ReplicaSet, which has no controller."""
    if isinstance(orphan, ReplicaSet):
        labels = orphan.labels or orphan.spec.template.metadata.labels or {}
        return isinstance(workload, Deployment) and _selects(workload, labels)
    if isinstance(workload, Deployment) and POD_TEMPLATE_HASH not in orphan.labels:
        return False  # its ReplicaSets also select by that label
    if isinstance(workload, StatefulSet) and orphan.name.rpartition("-")[0] != workload.name:
        return False  # a StatefulSet adopts only pods named <its name>-<ordinal>
    return _selects(workload, orphan.labels)


def _selects(workload: Object, labels: Mapping[str, str]) -> bool:
    if isinstance(workload, ReplicationController):
        return bool(workload.spec.selector) and selectors.matches_map(workload.spec.selector, labels)
    assert isinstance(workload, Deployment | StatefulSet | DaemonSet | ReplicaSet)
    selector = workload.spec.selector
    is_valid = selector is not None and bool(selector.match_labels or selector.match_expressions)
    return is_valid and selectors.matches(selector, labels)
