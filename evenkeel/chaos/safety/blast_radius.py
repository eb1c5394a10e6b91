"""Finds the services that a fault would leave without a Ready pod.

A service is a Service with endpoints, or a workload without a Service of its own, such as a queue consumer. Services
are read from their EndpointSlices, which also covers those without a selector.
"""

from __future__ import annotations

import math
from collections import defaultdict
from collections.abc import Collection, Iterable, Sequence
from enum import Enum, auto
from http import HTTPStatus

import msgspec

from evenkeel.chaos.safety.preflight import Permission
from evenkeel.kube.objects.networking import EndpointSlice
from evenkeel.kube.objects.pod import Pod
from evenkeel.kube.objects.policy import PodDisruptionBudget
from evenkeel.kube.rest import Rest, RestError, resource_path
from evenkeel.kube.selectors import matches

PERMISSIONS = (Permission("list", "pods"), Permission("list", "endpointslices", "discovery.k8s.io"))
"""The permissions needed for a fault that reaches beyond the application's namespace."""

LIST_TIMEOUT_S = 60.0
SERVICE_NAME_LABEL = "kubernetes.io/service-name"
NON_SERVICE_OWNER_KINDS = ("DaemonSet", "Node", "Job")  # owners whose pods belong to a node, or run to completion


class Effect(Enum):
    NONE = auto()  # they keep running, and only requests fail
    UNRESPONSIVE = auto()  # they keep running, unless a liveness probe restarts them
    RESTARTED = auto()  # their processes end, and they keep their volumes
    STOPPED = auto()  # they are deleted, and have stopped before their replacements start
    DELETED = auto()


class Footprint(msgspec.Struct, frozen=True, kw_only=True):
    """The pods that a fault hits at the same time: all on `nodes`, and those with one of `uids`."""

    nodes: Collection[str] = ()
    uids: Collection[str] = ()
    namespace: str = ""  # set if all of them are in one namespace, so that no cluster-wide list is needed
    max_pods: float = math.inf  # the fault picks at most this many of them
    # How many of `max_pods` a scale-down removes. They are removed only once, whereas a rollout moves on to other pods.
    scaled_down_by: int = 0
    max_nodes: float = math.inf  # the fault picks at most this many of `nodes`
    budgets: Sequence[PodDisruptionBudget] = ()  # honoured, because the pods are evicted
    effect: Effect = Effect.DELETED
    once: bool = False  # `max_pods` is the total; otherwise the fault may go on to all the others, as a rollout does

    def remaining(self, pods: Iterable[Pod]) -> Footprint:
        """Return this footprint with `max_pods` reduced by the pods that its scale-down has already removed.

        `pods` are the current pods of the namespace.
        """
        left = sum(self.includes(pod) and not pod.metadata.deletion_timestamp for pod in pods)
        removed = min(self.scaled_down_by, max(len(self.uids) - left, 0))
        return msgspec.structs.replace(self, max_pods=self.max_pods - removed)

    def covers(self, pods: Sequence[Pod]) -> bool:
        """Return whether all of `pods` can be unavailable at once."""
        if len(pods) > self.max_pods or any(_keeps_one(budget, pods) for budget in self.budgets):
            return False
        return self.covers_nodes({pod.spec.node_name or "" for pod in pods if pod.metadata.uid not in self.uids})

    def includes(self, pod: Pod) -> bool:
        return pod.metadata.uid in self.uids or pod.spec.node_name in self.nodes

    def takes(self, pod: Pod) -> bool:
        """Return whether the fault hits `pod` for certain."""
        return self.includes(pod) and self.max_pods >= len(self.uids)

    def covers_with(self, others: Sequence[Footprint], pods: Sequence[Pod]) -> bool:
        """Return whether all of `pods` can be unavailable at once, if the faults `others` are in place too.

        PodDisruptionBudgets are ignored if several faults hit these pods. A budget counts a pod as healthy as long as
        the pod is Ready, even if another fault has broken it.
        """
        overlapping = [other for other in others if any(map(other.includes, pods))]
        if not overlapping or not any(map(self.includes, pods)):
            return self.covers(pods)
        together = [self, *overlapping]
        most = sum(min(footprint.max_pods, sum(map(footprint.includes, pods))) for footprint in together)
        return most >= len(pods) and all(any(footprint.includes(pod) for footprint in together) for pod in pods)

    def covers_nodes(self, names: Collection[str]) -> bool:
        return len(names) <= self.max_nodes and all(name in self.nodes for name in names)


class AffectedService(msgspec.Struct, frozen=True, order=True):
    """A Service or workload whose Ready pods are all hit by a fault."""

    namespace: str
    name: str
    kind: str
    pods: tuple[str, ...]

    def __str__(self) -> str:
        count = "1 Ready pod" if len(self.pods) == 1 else f"{len(self.pods)} Ready pods"
        return f"{self.kind} {self.namespace}/{self.name} ({count})"


def read_affected(
    rest: Rest,
    footprints: Sequence[Footprint],
    others: Sequence[Footprint] = (),
    *,
    confined: bool = False,
    under_test: Collection[str] = (),
) -> list[AffectedService]:
    """Return the services of a live cluster that any one of `footprints` covers, sorted by namespace and name.

    A Service without a selector can point to pods of another namespace. It is found unless the run is `confined` to
    one namespace, or the account may not list the EndpointSlices of all.
    """
    services: set[AffectedService] = set()
    for namespace in {footprint.namespace for footprint in footprints}:
        pods = read_pods(rest, namespace)
        services.update(affected(footprints, pods, _read_slices(rest, namespace, confined), others, under_test))
    return sorted(services)


def read_pods(rest: Rest, namespace: str) -> list[Pod]:
    """Return the pods of a namespace, or of all if it is empty. Raises `RestError`."""
    return rest.items(resource_path("pods", namespace) if namespace else "/api/v1/pods", Pod, timeout_s=LIST_TIMEOUT_S)


def _read_slices(rest: Rest, namespace: str, confined: bool) -> list[EndpointSlice]:
    if not (namespace and confined):
        try:
            return rest.items("/apis/discovery.k8s.io/v1/endpointslices", EndpointSlice, timeout_s=LIST_TIMEOUT_S)
        except RestError as error:
            if not namespace or error.status != HTTPStatus.FORBIDDEN:
                raise
    path = resource_path("discovery.k8s.io/v1/endpointslices", namespace)
    return rest.items(path, EndpointSlice, timeout_s=LIST_TIMEOUT_S)


def affected(
    footprints: Sequence[Footprint],
    pods: Sequence[Pod],
    slices: Iterable[EndpointSlice],
    others: Sequence[Footprint] = (),
    under_test: Collection[str] = (),
) -> list[AffectedService]:
    """Return the services that one of `footprints` would leave without a Ready pod, on any one of their ports.

    `others` belong to the faults that are in place meanwhile. A service that has no Ready pod now is left out, because
    it has nothing to lose. A workload `under_test`, such as "DaemonSet shop/agent", is a service whatever its kind.
    """
    others = [other.remaining(pods) for other in others]
    ready = [pod for pod in pods if pod.ready]
    groups = _pods_by_service_port(ready, slices)
    # A Service that also selects other pods, such as one for metrics, must not hide the loss of a whole workload.
    represented = {frozenset(pod.metadata.uid for pod in members) for _, members in groups}
    for workload, members in _pods_by_workload(ready, under_test).items():
        if frozenset(pod.metadata.uid for pod in members) not in represented:
            groups.append((workload, members))
    covered = {
        key: members
        for key, members in groups
        if any(footprint.covers_with(others, members) for footprint in footprints)
    }
    return sorted(AffectedService(*key, tuple(sorted(pod.name for pod in members))) for key, members in covered.items())


_Key = tuple[str, str, str]  # namespace, name and kind
_Groups = dict[_Key, list[Pod]]


def _pods_by_service_port(ready: Sequence[Pod], slices: Iterable[EndpointSlice]) -> list[tuple[_Key, list[Pod]]]:
    """Return the Ready pods behind each port of each Service. A Service appears once for each port."""
    by_name = {(pod.namespace, pod.name): pod for pod in ready}
    by_address = {pod.status.pod_ip: pod for pod in ready}
    groups: dict[tuple[_Key, str], dict[str, Pod]] = defaultdict(dict)
    for endpoint_slice in slices:
        service = endpoint_slice.labels.get(SERVICE_NAME_LABEL)
        ports = [port.name or "" for port in endpoint_slice.ports or ()] or [""]
        for endpoint in endpoint_slice.endpoints or ():
            if endpoint.target_ref is None:  # it was written by hand
                pod = by_address.get(endpoint.name)
            else:
                pod = by_name.get((endpoint.target_ref.namespace or endpoint_slice.namespace, endpoint.name))
            if service and pod is not None and endpoint.conditions.ready is not False:
                for port in ports:
                    # A dual-stack pod is in two slices.
                    groups[(endpoint_slice.namespace, service, "Service"), port][pod.metadata.uid] = pod
    # A Job's pod that a Service happens to select is no replica. It counts only for a Service that has no other pods.
    replicas = {group: [pod for pod in pods.values() if not belongs_to_job(pod)] for group, pods in groups.items()}
    replicated = {key for (key, _), pods in replicas.items() if pods}
    counted = (
        (key, replicas[key, port] if key in replicated else [*pods.values()]) for (key, port), pods in groups.items()
    )
    return [(key, pods) for key, pods in counted if pods]


def belongs_to_job(pod: Pod) -> bool:
    return pod.controller is not None and pod.controller.kind == "Job"


def _pods_by_workload(ready: Sequence[Pod], under_test: Collection[str]) -> _Groups:
    """Group the Ready pods by workload. A pod without an owner is its own group, unless it is Evenkeel's."""
    groups: _Groups = defaultdict(list)
    for pod in ready:
        owner = pod.controller
        revision = pod.labels.get("pod-template-hash")
        if owner is None:
            if pod.labels.get("app.kubernetes.io/managed-by") != "evenkeel":
                groups[pod.namespace, pod.name, "Pod"].append(pod)
        elif owner.kind == "ReplicaSet" and revision:
            groups[pod.namespace, owner.name.removesuffix(f"-{revision}"), "Deployment"].append(pod)
        elif owner.kind not in NON_SERVICE_OWNER_KINDS or f"{owner.kind} {pod.namespace}/{owner.name}" in under_test:
            groups[pod.namespace, owner.name, owner.kind].append(pod)
    return groups


def _keeps_one(budget: PodDisruptionBudget, pods: Sequence[Pod]) -> bool:
    selected = sum(pod.namespace == budget.namespace and matches(budget.spec.selector, pod.labels) for pod in pods)
    return budget.status is not None and selected > budget.status.disruptions_allowed
