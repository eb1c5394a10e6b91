"""Indexes of owners, selectors and autoscalers. Build each once per snapshot, through `Snapshot.derive`."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Mapping, Sequence

from evenkeel.kube import selectors
from evenkeel.kube.matching import LabelIndex, SelectorIndex
from evenkeel.kube.objects.networking import EndpointSlice, Service
from evenkeel.kube.objects.pod import Pod
from evenkeel.kube.objects.policy import HorizontalPodAutoscaler, PodDisruptionBudget, ScaledObject
from evenkeel.kube.objects.workload import Job, ReplicaSet
from evenkeel.kube.snapshot.snapshot import Snapshot

OwnerKey = tuple[str, str, str]  # namespace, kind, name
MAX_OWNER_DEPTH = 10  # the API server accepts cycles of owner references
POD_TEMPLATE_HASH = "pod-template-hash"
SERVICE_NAME_LABEL = "kubernetes.io/service-name"


def selects(service: Service, labels: Mapping[str, str]) -> bool:
    """Return whether a Service selects pods with these labels. The selector of an ExternalName Service is ignored."""
    return service.spec.type != "ExternalName" and selectors.matches_map(service.spec.selector, labels)


def budget_selects(budget: PodDisruptionBudget, labels: Mapping[str, str]) -> bool:
    """Return whether a PodDisruptionBudget's selector matches these labels."""
    return selectors.matches(budget.spec.selector, labels)


def budget_candidates[T](budget: PodDisruptionBudget, index: LabelIndex[T]) -> Sequence[T]:
    """Return the objects that the budget may select. Check each with `budget_selects`."""
    selector = budget.spec.selector
    return () if selector is None else index.candidates(budget.namespace, selector.match_labels or {})


def autoscalers(snapshot: Snapshot) -> dict[OwnerKey, HorizontalPodAutoscaler | ScaledObject]:
    """Return the autoscalers by their target. A KEDA ScaledObject replaces the HorizontalPodAutoscaler that it owns."""
    scalers: list[HorizontalPodAutoscaler | ScaledObject] = [*snapshot.list_objects(HorizontalPodAutoscaler)]
    # A user with rights in only one namespace can rarely list ScaledObjects, and `list_objects` would then raise. Each
    # active ScaledObject owns a HorizontalPodAutoscaler, so if none has an owner, the ScaledObjects can be skipped.
    keda_unreadable = snapshot.namespace and ScaledObject in snapshot.unreadable
    if not keda_unreadable or any(scaler.controller for scaler in scalers):
        scalers += snapshot.list_objects(ScaledObject)
    return {(scaler.namespace, scaler.target.kind, scaler.target.name): scaler for scaler in scalers}


def _top_level_owners(snapshot: Snapshot) -> dict[OwnerKey, OwnerKey]:
    """Map each owned ReplicaSet and Job to its top-level owner, usually a Deployment or a CronJob."""
    parents: dict[OwnerKey, OwnerKey] = {}
    for model in (ReplicaSet, Job):
        for obj in snapshot.list_objects(model):
            owner = obj.controller
            if owner is not None:
                parents[obj.namespace, obj.kind, obj.name] = (obj.namespace, owner.kind, owner.name)
    for key, parent in parents.items():
        for _ in range(MAX_OWNER_DEPTH):
            if parent not in parents:
                break
            parent = parents[key] = parents[parent]
    return parents


def owners(snapshot: Snapshot) -> dict[int, OwnerKey]:
    """Map `id(pod)` to the pod's top-level owner. Pods without a controller are omitted."""
    owner_by_pod: dict[int, OwnerKey] = {}
    pods = snapshot.list_objects(Pod)
    parents = snapshot.derive(_top_level_owners)
    for pod in pods:
        owner = pod.controller
        if owner is not None:
            key = (pod.metadata.namespace, owner.kind, owner.name)
            if key not in parents and snapshot.source == "dump" and (name := deployment_name(pod)):
                key = (pod.metadata.namespace, "Deployment", name)  # its ReplicaSet was not dumped
            owner_by_pod[id(pod)] = parents.get(key, key)
    return owner_by_pod


def deployment_name(pod: Pod) -> str:
    """Return the name of the Deployment that the pod's ReplicaSet is named after, or an empty string.

    Source: Kubernetes documentation, "Deployments" (pod-template-hash label).
    """
    owner = pod.controller
    if owner is None or owner.kind != "ReplicaSet":
        return ""
    name, _, suffix = owner.name.rpartition("-")
    return name if suffix == pod.labels.get(POD_TEMPLATE_HASH) else ""


def owner_of(snapshot: Snapshot, pod: Pod) -> OwnerKey | None:
    """Return the pod's top-level owner, or None if it has no controller."""
    return snapshot.derive(owners).get(id(pod))


def pods_by_owner(snapshot: Snapshot) -> dict[OwnerKey, list[Pod]]:
    """Return the pods by their top-level owner, excluding finished and terminating pods."""
    pods: dict[OwnerKey, list[Pod]] = defaultdict(list)
    owner_by_pod = snapshot.derive(owners)
    for pod in snapshot.list_objects(Pod):
        key = owner_by_pod.get(id(pod))
        if key is not None and not pod.finished and not pod.metadata.deletion_timestamp:
            pods[key].append(pod)
    return dict(pods)


def pods_by_labels(snapshot: Snapshot) -> LabelIndex[Pod]:
    """Return an index of all pods, to be searched with a selector."""
    return LabelIndex((pod.namespace, pod.labels, pod) for pod in snapshot.list_objects(Pod))


def services_by_selector(snapshot: Snapshot) -> SelectorIndex[Service]:
    """Return an index of the Services that have a selector, to be searched with a pod's labels."""
    return SelectorIndex((s.namespace, s.spec.selector, s) for s in snapshot.list_objects(Service) if s.spec.selector)


def budgets_by_selector(snapshot: Snapshot) -> SelectorIndex[PodDisruptionBudget]:
    """Return an index of the PodDisruptionBudgets that have a selector, to be searched with a pod's labels."""
    return SelectorIndex(
        (b.namespace, b.spec.selector.match_labels or {}, b)
        for b in snapshot.list_objects(PodDisruptionBudget)
        if b.spec.selector is not None
    )


def slices_by_service(snapshot: Snapshot) -> dict[tuple[str, str], list[EndpointSlice]]:
    """Return the EndpointSlices by the namespace and name of their Service."""
    slices: dict[tuple[str, str], list[EndpointSlice]] = defaultdict(list)
    for endpoint_slice in snapshot.list_objects(EndpointSlice):
        service = endpoint_slice.labels.get(SERVICE_NAME_LABEL)
        if service:
            slices[endpoint_slice.namespace, service].append(endpoint_slice)
    return dict(slices)
