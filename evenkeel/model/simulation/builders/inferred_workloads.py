"""Reconstructs the workloads that are missing from a cluster dump from their pods, so that they can be simulated."""

from __future__ import annotations

from collections.abc import Sequence

from msgspec import structs

from evenkeel.kube.decode import Problem
from evenkeel.kube.objects.base import INTERNAL_PREFIX, Metadata, Object
from evenkeel.kube.objects.networking import Service
from evenkeel.kube.objects.pod import LabelSelector, Pod, PodTemplate
from evenkeel.kube.objects.workload import (
    DaemonSet,
    DaemonSetSpec,
    Deployment,
    DeploymentSpec,
    ReplicaSet,
    StatefulSet,
    StatefulSetSpec,
    WorkloadSpec,
)
from evenkeel.kube.snapshot.snapshot import Snapshot
from evenkeel.kube.snapshot.views import indexes
from evenkeel.kube.snapshot.views.services import CONTROLLER_ADDED_LABELS

INFERRED_ANNOTATION = f"{INTERNAL_PREFIX}inferred-from-pods"
NO_SERVICES = Problem(kind="Service", message="the dump has no Services", not_dumped=True)


def with_inferred_workloads(snapshot: Snapshot) -> Snapshot:
    """Return a dump with a workload for each that only its pods show. Any other snapshot is returned as it is.

    If the dump has no Services, the result lists none, and has the problem `NO_SERVICES`.
    """
    if snapshot.source != "dump":
        return snapshot
    objects = {model: list(of_kind) for model, of_kind in snapshot.objects.items()}
    existing = {(obj.namespace, obj.kind, obj.name) for of_kind in objects.values() for obj in of_kind}
    for key, pods in snapshot.derive(indexes.pods_by_owner).items():
        if key not in existing and (workload := _workload(key, pods)) is not None:
            objects.setdefault(type(workload), []).append(workload)
    completed = snapshot.with_objects(objects)
    if completed.unreadable.pop(Service, ""):
        completed.problems.append(NO_SERVICES)
    return completed


def _workload(key: indexes.OwnerKey, pods: Sequence[Pod]) -> Object | None:
    namespace, kind, name = key
    owner = pods[0].controller
    if owner is None or owner.api_version.partition("/")[0] != "apps":  # OpenKruise has kinds with the same names
        return None
    labels = {
        label: value
        for label, value in pods[0].labels.items()
        if label not in CONTROLLER_ADDED_LABELS and all(pod.labels.get(label) == value for pod in pods)
    }
    selector = LabelSelector(match_labels=labels)
    template = PodTemplate(metadata=Metadata(labels=labels), spec=structs.replace(pods[0].spec, node_name=""))
    replicas = len(pods)
    workload: Object
    match kind:
        case "Deployment":
            workload = Deployment(spec=DeploymentSpec(selector=selector, template=template, replicas=replicas))
        case "StatefulSet":
            workload = StatefulSet(spec=StatefulSetSpec(selector=selector, template=template, replicas=replicas))
        case "ReplicaSet":
            workload = ReplicaSet(spec=WorkloadSpec(selector=selector, template=template, replicas=replicas))
        case "DaemonSet":
            workload = DaemonSet(spec=DaemonSetSpec(selector=selector, template=template))
        case _:
            return None
    metadata = Metadata(name=name, namespace=namespace, annotations={INFERRED_ANNOTATION: "true"})
    return structs.replace(workload, api_version="apps/v1", kind=kind, metadata=metadata)
