"""Who belongs to whom. Each function is built once a snapshot, through `Snapshot.derive`."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Mapping, Sequence
from typing import TypeVar

from evenkeel.kube import selectors
from evenkeel.kube.matching import ByLabels, BySelector
from evenkeel.kube.objects.access import EndpointSlice, Service
from evenkeel.kube.objects.pod import Pod
from evenkeel.kube.objects.policy import HorizontalPodAutoscaler, PodDisruptionBudget, ScaledObject
from evenkeel.kube.objects.workload import Job, ReplicaSet
from evenkeel.snapshot.snapshot import Snapshot

T = TypeVar("T")
Key = tuple[str, str, str]  # namespace, kind, name
DEEPEST = 10  # owners of owners that are followed: the API server accepts objects that own each other
SERVICE_NAME = "kubernetes.io/service-name"


def selects(service: Service, labels: Mapping[str, str]) -> bool:
    """ExternalName Services route by name: whatever selector they carry is ignored."""
    return service.spec.type != "ExternalName" and selectors.matches_map(service.spec.selector, labels)


def guards(budget: PodDisruptionBudget, labels: Mapping[str, str]) -> bool:
    return selectors.matches(budget.spec.selector, labels)


def near(budget: PodDisruptionBudget, index: ByLabels[T]) -> Sequence[T]:
    """Candidates for the budget's selector. Check each with `guards`."""
    selector = budget.spec.selector
    return () if selector is None else index.candidates(budget.namespace, selector.match_labels or {})


def autoscalers(snapshot: Snapshot) -> dict[Key, HorizontalPodAutoscaler | ScaledObject]:
    """By target. KEDA's own HorizontalPodAutoscaler says less than the ScaledObject it was made from."""
    every: list[HorizontalPodAutoscaler | ScaledObject] = [*snapshot.of(HorizontalPodAutoscaler)]
    # A namespace's roles rarely cover KEDA. Each active ScaledObject owns an autoscaler, so their absence shows anyway.
    hidden = snapshot.namespace and ScaledObject in snapshot.unreadable
    if not hidden or any(each.controller for each in every):
        every += snapshot.of(ScaledObject)
    return {(each.namespace, each.target.kind, each.target.name): each for each in every}


def _parents(snapshot: Snapshot) -> dict[Key, Key]:
    """From ReplicaSets and Jobs to the top of their owner chains: mostly a Deployment or a CronJob."""
    found: dict[Key, Key] = {}
    for model in (ReplicaSet, Job):
        for each in snapshot.of(model):
            owner = each.controller
            if owner is not None:
                found[each.namespace, each.kind, each.name] = (each.namespace, owner.kind, owner.name)
    for key, parent in found.items():
        for _ in range(DEEPEST):
            if parent not in found:
                break
            parent = found[key] = found[parent]
    return found


def owners(snapshot: Snapshot) -> dict[int, Key]:
    """By a pod's identity: the workload at the top of its owner chain. A pod that nobody manages is left out."""
    found: dict[int, Key] = {}
    pods, parents = snapshot.of(Pod), snapshot.derive(_parents)
    for pod in pods:
        owner = pod.controller
        if owner is not None:
            key = (pod.metadata.namespace, owner.kind, owner.name)
            found[id(pod)] = parents.get(key, key)
    return found


def owner_of(snapshot: Snapshot, pod: Pod) -> Key | None:
    """The workload at the top of a pod's owner chain; None for a pod that nobody manages."""
    return snapshot.derive(owners).get(id(pod))


def pods_by_owner(snapshot: Snapshot) -> dict[Key, list[Pod]]:
    """Pods by the workload at the top of their owner chain, without finished ones and those being deleted."""
    found: dict[Key, list[Pod]] = defaultdict(list)
    owned = snapshot.derive(owners)
    for pod in snapshot.of(Pod):
        key = owned.get(id(pod))
        if key is not None and not pod.finished and not pod.metadata.deletion_timestamp:
            found[key].append(pod)
    return dict(found)


def pods_by_labels(snapshot: Snapshot) -> ByLabels[Pod]:
    """Pods, to be found by a selector."""
    return ByLabels((pod.namespace, pod.labels, pod) for pod in snapshot.of(Pod))


def services_by_selector(snapshot: Snapshot) -> BySelector[Service]:
    """Services that have a selector, to be found by a pod's labels."""
    return BySelector((s.namespace, s.spec.selector, s) for s in snapshot.of(Service) if s.spec.selector)


def budgets_by_selector(snapshot: Snapshot) -> BySelector[PodDisruptionBudget]:
    """Disruption budgets that have a selector, to be found by a pod's labels."""
    return BySelector(
        (b.namespace, b.spec.selector.match_labels or {}, b)
        for b in snapshot.of(PodDisruptionBudget)
        if b.spec.selector is not None
    )


def slices_by_service(snapshot: Snapshot) -> dict[tuple[str, str], list[EndpointSlice]]:
    """EndpointSlices by namespace and name of their Service."""
    found: dict[tuple[str, str], list[EndpointSlice]] = defaultdict(list)
    for each in snapshot.of(EndpointSlice):
        service = each.labels.get(SERVICE_NAME)
        if service:
            found[each.namespace, service].append(each)
    return dict(found)
