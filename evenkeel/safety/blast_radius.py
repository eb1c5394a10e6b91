"""Finds the services that a fault would leave without a Ready pod.

A service is a Service with endpoints, or a workload without a Service of its own, such as a queue consumer. Services
are read from their EndpointSlices, which also covers those without a selector.
"""

from __future__ import annotations

import math
from collections import defaultdict
from collections.abc import Collection, Iterable, Sequence

import msgspec

from evenkeel.kube.objects.access import EndpointSlice
from evenkeel.kube.objects.pod import Pod
from evenkeel.kube.objects.policy import PodDisruptionBudget
from evenkeel.kube.rest import Rest, resource
from evenkeel.kube.selectors import matches
from evenkeel.safety.preflight import Permission

PERMISSIONS = (Permission("list", "pods"), Permission("list", "endpointslices", "discovery.k8s.io"))
"""The permissions needed for a fault that reaches beyond the application's namespace."""

LIST_TIMEOUT_S = 60.0
SERVICE_NAME = "kubernetes.io/service-name"
NOT_SERVICES = ("DaemonSet", "Node", "Job")  # owners whose pods belong to a node, or run to completion


class Footprint(msgspec.Struct, frozen=True, kw_only=True):
    """The pods that a fault hits at the same time: all on `nodes`, and those with one of `uids`."""

    nodes: Collection[str] = ()
    uids: Collection[str] = ()
    namespace: str = ""  # set if all of them are in one namespace, so that no cluster-wide list is needed
    max_pods: float = math.inf  # the fault picks at most this many of them
    budgets: Sequence[PodDisruptionBudget] = ()  # honoured, because the pods are evicted

    def covers(self, pods: Sequence[Pod]) -> bool:
        """Return whether all of `pods` can be unavailable at once."""
        if len(pods) > self.max_pods or any(_keeps_one(budget, pods) for budget in self.budgets):
            return False
        return all(pod.spec.node_name in self.nodes or pod.metadata.uid in self.uids for pod in pods)


class AffectedService(msgspec.Struct, frozen=True, order=True):
    """A Service or workload whose Ready pods are all hit by a fault."""

    namespace: str
    name: str
    kind: str
    pods: tuple[str, ...]

    def __str__(self) -> str:
        count = "1 Ready pod" if len(self.pods) == 1 else f"{len(self.pods)} Ready pods"
        return f"{self.kind} {self.namespace}/{self.name} ({count})"


def read_affected(rest: Rest, footprints: Sequence[Footprint]) -> list[AffectedService]:
    """Return the services of a live cluster that any one of `footprints` covers, sorted by namespace and name.

    Raises:
        RestError: Pods or EndpointSlices could not be listed.
    """
    services: set[AffectedService] = set()
    for namespace in {footprint.namespace for footprint in footprints}:
        pods_path = "/api/v1/pods"
        slices_path = "/apis/discovery.k8s.io/v1/endpointslices"
        if namespace:
            pods_path = resource("pods", namespace)
            slices_path = resource("discovery.k8s.io/v1/endpointslices", namespace)
        pods = rest.items(pods_path, Pod, timeout_s=LIST_TIMEOUT_S)
        slices = rest.items(slices_path, EndpointSlice, timeout_s=LIST_TIMEOUT_S)
        services.update(affected(footprints, pods, slices))
    return sorted(services)


def affected(
    footprints: Sequence[Footprint], pods: Iterable[Pod], slices: Iterable[EndpointSlice]
) -> list[AffectedService]:
    """Return the services whose Ready pods are all covered by one of `footprints`.

    A service that has no Ready pod now is left out, because the fault takes nothing from it.
    """
    ready = [pod for pod in pods if pod.ready]
    groups = _pods_by_service(ready, slices)
    # A Service that also selects other pods, such as one for metrics, must not hide the loss of a whole workload.
    represented = {frozenset(pod.metadata.uid for pod in members) for members in groups.values()}
    for workload, members in _pods_by_workload(ready).items():
        if frozenset(pod.metadata.uid for pod in members) not in represented:
            groups[workload] = members
    return sorted(
        AffectedService(namespace, name, kind, tuple(sorted(pod.name for pod in members)))
        for (namespace, name, kind), members in groups.items()
        if any(footprint.covers(members) for footprint in footprints)
    )


_Groups = dict[tuple[str, str, str], list[Pod]]  # by namespace, name and kind


def _pods_by_service(ready: Sequence[Pod], slices: Iterable[EndpointSlice]) -> _Groups:
    # An endpoint that was written by hand has an address and no reference to its pod.
    index = {(pod.namespace, key): pod for pod in ready for key in (pod.name, pod.status.pod_ip)}
    groups: dict[tuple[str, str, str], dict[str, Pod]] = defaultdict(dict)
    for endpoint_slice in slices:
        service = endpoint_slice.labels.get(SERVICE_NAME)
        for endpoint in endpoint_slice.ready:
            pod = index.get((endpoint_slice.namespace, endpoint))
            if service and pod is not None:
                groups[pod.namespace, service, "Service"][pod.name] = pod  # a dual-stack pod is in two slices
    return {key: list(members.values()) for key, members in groups.items()}


def _pods_by_workload(ready: Sequence[Pod]) -> _Groups:
    groups: _Groups = defaultdict(list)
    for pod in ready:
        owner = pod.controller
        revision = pod.labels.get("pod-template-hash")
        if owner is None:
            if pod.labels.get("app.kubernetes.io/managed-by") != "evenkeel":
                groups[pod.namespace, pod.name, "Pod"].append(pod)
        elif owner.kind == "ReplicaSet" and revision:
            groups[pod.namespace, owner.name.removesuffix(f"-{revision}"), "Deployment"].append(pod)
        elif owner.kind not in NOT_SERVICES:
            groups[pod.namespace, owner.name, owner.kind].append(pod)
    return groups


def _keeps_one(budget: PodDisruptionBudget, pods: Sequence[Pod]) -> bool:
    selected = sum(pod.namespace == budget.namespace and matches(budget.spec.selector, pod.labels) for pod in pods)
    return budget.status is not None and selected > budget.status.disruptions_allowed
