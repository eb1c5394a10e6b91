"""Whether the pods of one node would fit on the others: the scheduler's hard rules, greedily."""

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
from evenkeel.kube.quantities import Malformed, quantity
from evenkeel.snapshot.snapshot import Snapshot
from evenkeel.snapshot.views.placement import HOSTNAME, admits, tolerates

CPU, MEMORY = "cpu", "memory"
STAYS = ("DaemonSet", "Node")  # owners whose pods belong to their node, and die with it
Needs = tuple[int, int]  # thousandths of a core, and bytes


class Room(Struct):
    """What is left on a node: thousandths of cores, bytes, pods."""

    node: Node
    cpu: int
    memory: int
    pods: int
    taints: list[Taint]  # those that keep pods away
    here: list[Pod] = []
    moved: tuple[Pod, ...] = ()  # from a node that is supposed to be lost

    def entry(self, number: int) -> Entry:
        """Its entry in a heap that starts with the node with the most room. The number orders nodes with equal room."""
        return -self.memory, -self.cpu, number, self

    def takes(self, pod: Pod, needs: Needs) -> bool:
        return (
            self.pods >= 1
            and self.cpu >= needs[0]
            and self.memory >= needs[1]
            and (not self.taints or all(tolerates(pod.spec.tolerations, taint) for taint in self.taints))
            and admits(self.node, pod.spec)
            and not _repelled(pod, self)
        )

    def after(self, pod: Pod, needs: Needs) -> Room:
        """As it would be if the pod moved here."""
        cpu, memory = self.cpu - needs[0], self.memory - needs[1]
        return replace(self, cpu=cpu, memory=memory, pods=self.pods - 1, moved=(*self.moved, pod))

    def put(self, pod: Pod, needs: Needs) -> None:
        self.cpu, self.memory, self.pods = self.cpu - needs[0], self.memory - needs[1], self.pods - 1
        self.here.append(pod)


Entry = tuple[int, int, int, Room]


@dataclass(frozen=True)
class Load:
    """Every node that accepts new pods, the one with the most room first, and the pods that a loss of each node would
    displace.
    """

    rooms: dict[str, Room]
    roomiest: list[Entry]
    leaving: dict[str, list[tuple[Needs, Pod]]]


def requests(pod: Pod) -> Needs:
    """What the scheduler reserves for a pod: the containers and sidecars together, or the largest init container where
    that is more.
    """
    cpu = memory = 0
    for container in pod.spec.running_containers:
        cpu += _asked(container, CPU)
        memory += _asked(container, MEMORY)
    for container in pod.spec.init_containers or ():
        if container.restart_policy != "Always":
            cpu, memory = max(cpu, _asked(container, CPU)), max(memory, _asked(container, MEMORY))
    return cpu, memory


def _asked(container: Container, what: str) -> int:
    for given in (container.resources.requests, container.resources.limits):
        if given and what in given:
            try:
                return _whole(given[what], what)
            except Malformed:
                return 0
    return 0


@lru_cache(maxsize=16_384)
def _whole(value: str | int | float, what: str) -> int:
    """As the scheduler counts: thousandths of cores, whole bytes, rounded up. Raises `Malformed`."""
    return ceil(quantity(value) * 1000) if what == CPU else ceil(quantity(value))


def load(snapshot: Snapshot) -> Load:
    """The room left on every node that accepts new pods. Use `snapshot.derive(load)`."""
    snapshot.require_cluster()  # pods of every namespace take capacity
    found: dict[str, Room] = {}
    for node in snapshot.of(Node):
        if node.ready and not node.spec.unschedulable:
            sizes = node.status.allocatable or {}
            try:
                cpu, memory = _whole(sizes.get(CPU, 0), CPU), _whole(sizes.get(MEMORY, 0), MEMORY)
                taints = [taint for taint in node.spec.taints or () if taint.effect in ("NoSchedule", "NoExecute")]
                found[node.name] = Room(node, cpu, memory, int(quantity(sizes.get("pods", 110))), taints)
            except Malformed:
                continue
    leaving: dict[str, list[tuple[Needs, Pod]]] = defaultdict(list)
    for pod in snapshot.of(Pod):
        if pod.finished or not pod.spec.node_name:
            continue
        needs, host = requests(pod), pod.spec.node_name
        if host in found:
            found[host].put(pod, needs)
        owner = pod.controller
        if owner is not None and owner.kind not in STAYS:
            leaving[host].append((needs, pod))
    for moving in leaving.values():
        moving.sort(key=lambda each: each[0], reverse=True)
    return Load(found, sorted(room.entry(number) for number, room in enumerate(found.values())), leaving)


def homeless(snapshot: Snapshot, *lost: str) -> list[Pod]:
    """Pods that would fit on no node if these nodes failed. The largest are placed first, each on the node with the
    most room.
    """
    now = snapshot.derive(load)
    heap = [entry for entry in now.roomiest if entry[-1].node.name not in lost]
    stranded: list[Pod] = []
    leaving = [each for node in lost for each in now.leaving.get(node, ())]
    if len(lost) > 1:
        leaving.sort(key=lambda each: each[0], reverse=True)
    for needs, pod in leaving:
        passed: list[Entry] = []
        while heap:
            entry = heappop(heap)
            _, _, number, room = entry
            if room.takes(pod, needs):
                heappush(heap, room.after(pod, needs).entry(number))
                break
            passed.append(entry)
        else:
            stranded.append(pod)
        for entry in passed:
            heappush(heap, entry)
    return stranded


def _repelled(pod: Pod, room: Room) -> bool:
    """Whether required anti-affinity excludes the node, because of pods on it. Topologies wider than a node are
    ignored.
    """
    for term in pod.spec.affinity.pod_anti_affinity.required or ():
        if term.topology_key != HOSTNAME:
            continue
        spaces = term.namespaces or [pod.namespace]
        beside = (*room.here, *room.moved)
        if any(p.namespace in spaces and selectors.matches(term.label_selector, p.labels) for p in beside):
            return True
    return False
