"""Checks whether the pods of failed nodes fit on the other nodes, by placing them greedily under hard constraints."""

from __future__ import annotations

from collections import defaultdict
from dataclasses import dataclass
from functools import lru_cache
from heapq import heappop, heappush
from math import ceil

from msgspec import Struct
from msgspec.structs import replace

from evenkeel.kube import selectors
from evenkeel.kube.objects.cluster import Node, Taint
from evenkeel.kube.objects.pod import Container, Pod
from evenkeel.kube.quantities import InvalidValueError, quantity
from evenkeel.snapshot.snapshot import Snapshot
from evenkeel.snapshot.views.placement import HOSTNAME_LABEL, matches_node_affinity, tolerates

CPU = "cpu"
MEMORY = "memory"
NODE_BOUND_OWNER_KINDS = ("DaemonSet", "Node")  # their pods are not rescheduled to another node
PodRequests = tuple[int, int]  # CPU in millicores, memory in bytes


class FreeCapacity(Struct):
    """The unreserved capacity of a node: `cpu` in millicores, `memory` in bytes, and the number of `pods`."""

    node: Node
    cpu: int
    memory: int
    pods: int
    taints: list[Taint]  # only NoSchedule and NoExecute
    bound_pods: list[Pod] = []
    moved_pods: tuple[Pod, ...] = ()  # placed here by a simulated node failure

    def heap_entry(self, tie_breaker: int) -> HeapEntry:
        """Return a heap entry that sorts the node with the most free memory, then CPU, first."""
        return -self.memory, -self.cpu, tie_breaker, self

    def fits(self, pod: Pod, requests: PodRequests) -> bool:
        """Return whether the pod can be scheduled here, given its requests, tolerations, selectors and anti-affinity.

        Source: Kubernetes documentation, "Assigning Pods to Nodes" and "Taints and Tolerations".
        """
        return (
            self.pods >= 1
            and self.cpu >= requests[0]
            and self.memory >= requests[1]
            and (not self.taints or all(tolerates(pod.spec.tolerations, taint) for taint in self.taints))
            and matches_node_affinity(self.node, pod.spec)
            and not _violates_anti_affinity(pod, self)
        )

    def with_pod(self, pod: Pod, requests: PodRequests) -> FreeCapacity:
        """Return the capacity that would remain if the pod moved to this node."""
        cpu = self.cpu - requests[0]
        memory = self.memory - requests[1]
        return replace(self, cpu=cpu, memory=memory, pods=self.pods - 1, moved_pods=(*self.moved_pods, pod))

    def reserve(self, pod: Pod, requests: PodRequests) -> None:
        """Bind the pod to this node and subtract its requests."""
        self.cpu -= requests[0]
        self.memory -= requests[1]
        self.pods -= 1
        self.bound_pods.append(pod)


HeapEntry = tuple[int, int, int, FreeCapacity]


@dataclass(frozen=True)
class ClusterCapacity:
    """The free capacity of each schedulable node, and the pods that the failure of each node would displace."""

    free_by_node: dict[str, FreeCapacity]
    by_free_capacity: list[HeapEntry]
    displaced_pods_by_node: dict[str, list[tuple[PodRequests, Pod]]]


def effective_requests(pod: Pod) -> PodRequests:
    """Return the CPU (millicores) and memory (bytes) that the scheduler reserves for a pod.

    Each is the sum over containers and sidecars, or the request of the largest init container if that is more.

    Source: Kubernetes documentation, "Init Containers" and "Sidecar Containers".
    """
    cpu = memory = 0
    for container in pod.spec.running_containers:
        cpu += _container_request(container, CPU)
        memory += _container_request(container, MEMORY)
    for container in pod.spec.init_containers or ():
        if container.restart_policy != "Always":
            cpu = max(cpu, _container_request(container, CPU))
            memory = max(memory, _container_request(container, MEMORY))
    return cpu, memory


def _container_request(container: Container, resource: str) -> int:
    for amounts in (container.resources.requests, container.resources.limits):
        if amounts and resource in amounts:
            try:
                return _scheduler_units(amounts[resource], resource)
            except InvalidValueError:
                return 0
    return 0


@lru_cache(maxsize=16_384)
def _scheduler_units(value: str | int | float, resource: str) -> int:
    """Return a quantity in millicores or bytes, rounded up. Raise `InvalidValueError` if it is malformed."""
    return ceil(quantity(value) * 1000) if resource == CPU else ceil(quantity(value))


def cluster_capacity(snapshot: Snapshot) -> ClusterCapacity:
    """Return the free capacity of every Ready, schedulable node. Call this through `Snapshot.derive`.

    Raises:
        Unreadable: The nodes or the pods of all namespaces could not be read.
    """
    snapshot.require_cluster()  # pods of every namespace take capacity
    free_by_node: dict[str, FreeCapacity] = {}
    for node in snapshot.list_objects(Node):
        if node.ready and not node.spec.unschedulable:
            allocatable = node.status.allocatable or {}
            try:
                cpu = _scheduler_units(allocatable.get(CPU, 0), CPU)
                memory = _scheduler_units(allocatable.get(MEMORY, 0), MEMORY)
                taints = [taint for taint in node.spec.taints or () if taint.effect in ("NoSchedule", "NoExecute")]
                free_by_node[node.name] = FreeCapacity(
                    node, cpu, memory, int(quantity(allocatable.get("pods", 110))), taints
                )
            except InvalidValueError:
                continue
    displaced: dict[str, list[tuple[PodRequests, Pod]]] = defaultdict(list)
    for pod in snapshot.list_objects(Pod):
        if pod.finished or not pod.spec.node_name:
            continue
        requests = effective_requests(pod)
        node_name = pod.spec.node_name
        if node_name in free_by_node:
            free_by_node[node_name].reserve(pod, requests)
        owner = pod.controller
        if owner is not None and owner.kind not in NODE_BOUND_OWNER_KINDS:
            displaced[node_name].append((requests, pod))
    for node_pods in displaced.values():
        node_pods.sort(key=lambda entry: entry[0], reverse=True)
    return ClusterCapacity(
        free_by_node,
        sorted(capacity.heap_entry(index) for index, capacity in enumerate(free_by_node.values())),
        displaced,
    )


def unschedulable_pods(snapshot: Snapshot, *failed_nodes: str) -> list[Pod]:
    """Return the pods of the failed nodes that would fit on no other node.

    The largest pods are placed first, each on the node with the most free capacity.
    """
    cluster = snapshot.derive(cluster_capacity)
    heap = [heap_entry for heap_entry in cluster.by_free_capacity if heap_entry[-1].node.name not in failed_nodes]
    unschedulable: list[Pod] = []
    displaced = [item for node in failed_nodes for item in cluster.displaced_pods_by_node.get(node, ())]
    if len(failed_nodes) > 1:
        displaced.sort(key=lambda item: item[0], reverse=True)
    for requests, pod in displaced:
        rejected: list[HeapEntry] = []
        while heap:
            heap_entry = heappop(heap)
            _, _, index, capacity = heap_entry
            if capacity.fits(pod, requests):
                heappush(heap, capacity.with_pod(pod, requests).heap_entry(index))
                break
            rejected.append(heap_entry)
        else:
            unschedulable.append(pod)
        for heap_entry in rejected:
            heappush(heap, heap_entry)
    return unschedulable


def _violates_anti_affinity(pod: Pod, capacity: FreeCapacity) -> bool:
    """Return whether required pod anti-affinity excludes the node. Topologies wider than a node are ignored.

    Source: Kubernetes documentation, "Assigning Pods to Nodes".
    """
    for term in pod.spec.affinity.pod_anti_affinity.required or ():
        if term.topology_key != HOSTNAME_LABEL:
            continue
        namespaces = term.namespaces or [pod.namespace]
        neighbours = (*capacity.bound_pods, *capacity.moved_pods)
        if any(p.namespace in namespaces and selectors.matches(term.label_selector, p.labels) for p in neighbours):
            return True
    return False
