"""Where pods may run: node selectors, affinity, taints and topology, read as the scheduler reads them."""

from __future__ import annotations

from collections import Counter
from collections.abc import Callable, Hashable, Iterable, Sequence
from typing import Any, NamedTuple, TypeVar, cast

import msgspec

from evenkeel.kube import selectors
from evenkeel.kube.objects.cluster import Node, Taint
from evenkeel.kube.objects.pod import NodeSelectorTerm, PodSpec, Requirement, SpreadConstraint, Toleration
from evenkeel.snapshot.snapshot import Snapshot

T = TypeVar("T")
HOSTNAME = "kubernetes.io/hostname"
_EVICTS = ("NoSchedule", "NoExecute")
_CORDON = Taint(key="node.kubernetes.io/unschedulable", effect="NoSchedule")
_PREFIX = "node.kubernetes.io"
DAEMON = [
    Toleration(key=f"{_PREFIX}/{name}", operator="Exists", effect=effect)
    for effect, names in {
        "NoExecute": ("not-ready", "unreachable"),
        "NoSchedule": ("disk-pressure", "memory-pressure", "pid-pressure", "unschedulable"),
    }.items()
    for name in names
]
"""What the DaemonSet controller adds to its pods (pkg/controller/daemon/util)."""
_DAEMON_HOST = Toleration(key=f"{_PREFIX}/network-unavailable", operator="Exists", effect="NoSchedule")


def tolerates(tolerations: Iterable[Toleration] | None, taint: Taint) -> bool:
    """Whether one of the tolerations matches the taint; without a key, Exists matches every one."""
    return any(tolerates_one(each, taint) for each in tolerations or ())


def tolerates_one(toleration: Toleration, taint: Taint) -> bool:
    if toleration.effect and toleration.effect != taint.effect:
        return False
    if toleration.key and toleration.key != taint.key:
        return False
    if toleration.operator == "Exists":
        return True
    return toleration.operator in ("", "Equal") and bool(toleration.key) and toleration.value == taint.value


def admits(node: Node, spec: PodSpec) -> bool:
    """Whether the pod's node selector and required node affinity allow this node."""
    if spec.node_selector and not spec.node_selector.items() <= node.labels.items():
        return False
    affinity = spec.affinity.node_affinity
    if affinity is None or affinity.required is None:
        return True
    return any(_term(term, node) for term in affinity.required.node_selector_terms or ())


def _term(term: NodeSelectorTerm, node: Node) -> bool:
    if not term.match_expressions and not term.match_fields:
        return False  # an empty term matches no node
    if not all(_holds(each, node.labels) for each in term.match_expressions or ()):
        return False
    return all(_holds(each, {"metadata.name": node.name}) for each in term.match_fields or ())


def _holds(requirement: Requirement, labels: dict[str, str]) -> bool:
    if requirement.operator not in ("Gt", "Lt"):
        return selectors.holds(requirement, labels)
    try:
        found, bound = int(labels[requirement.key]), int((requirement.values or [""])[0])
    except (KeyError, ValueError):
        return False
    return found > bound if requirement.operator == "Gt" else found < bound


def accepts(node: Node, tolerations: Sequence[Toleration] | None) -> bool:
    """Whether no taint, nor a cordon, keeps a pod with these tolerations off the node."""
    taints = [taint for taint in node.spec.taints or () if taint.effect in _EVICTS]
    if node.spec.unschedulable:
        taints.append(_CORDON)
    return all(tolerates(tolerations, taint) for taint in taints)


class Room(NamedTuple):
    """How many pods a hard rule lets run: now, and when the worst single node is lost. None means without limit."""

    now: int | None
    after_loss: int | None


class Placement:
    """The nodes of a snapshot as pods see them. Answers are remembered: many pods ask the same."""

    def __init__(self, nodes: Sequence[Node]) -> None:
        self.nodes = nodes
        self._known: dict[tuple[Hashable, ...], Any] = {}

    def _once(self, key: tuple[Hashable, ...], build: Callable[[], T]) -> T:
        if key not in self._known:
            self._known[key] = build()
        return cast("T", self._known[key])

    def usable(self, spec: PodSpec) -> list[Node]:
        """Ready nodes that would take such a pod now, whatever else runs there."""
        return self._once(
            ("usable", _asks(spec)),
            lambda: [n for n in self.nodes if n.ready and admits(n, spec) and accepts(n, spec.tolerations)],
        )

    def domains(self, spec: PodSpec, topology_key: str) -> Counter[str]:
        """How many usable nodes are in each domain; nodes without the label are in none."""
        return self._once(
            ("domains", _asks(spec), topology_key),
            lambda: Counter(n.labels[topology_key] for n in self.usable(spec) if topology_key in n.labels),
        )

    def for_daemon(self, spec: PodSpec) -> list[Node]:
        """Nodes, Ready or not, that the DaemonSet controller wants such a pod on."""
        added = [*DAEMON, _DAEMON_HOST] if spec.host_network else DAEMON
        tolerations = [*(spec.tolerations or ()), *added]
        return [n for n in self.nodes if admits(n, spec) and accepts(n, tolerations)]

    def apart(self, spec: PodSpec, topology_key: str) -> Room:
        """Under a required anti-affinity of the pods to each other: one a domain."""
        domains = self.domains(spec, topology_key)
        if domains.total() < len(self.usable(spec)):
            return Room(None, None)  # a node is in no domain: nothing is ever in the way there
        lost = 1 if 1 in domains.values() else 0
        return Room(len(domains), len(domains) - lost)

    def spread(self, spec: PodSpec, constraint: SpreadConstraint) -> Room:
        """Under DoNotSchedule: maxSkew more than the emptiest domain. A domain that counts and can take no pod stays at
        none, so that all others end at maxSkew. By default lost, cordoned and tainted nodes go on counting.
        """
        domains, counted = self.domains(spec, constraint.topology_key), self._counting(spec, constraint)
        lost = 1 if 1 in domains.values() else 0
        gone = lost if constraint.node_taints_policy == "Honor" else 0

        def limit(usable: int, counting: int) -> int | None:
            emptiest_stays_empty = counting > usable or counting < (constraint.min_domains or 0)
            return constraint.max_skew * usable if emptiest_stays_empty or not usable else None

        return Room(limit(len(domains), counted), limit(len(domains) - lost, counted - gone))

    def _counting(self, spec: PodSpec, constraint: SpreadConstraint) -> int:
        """How many domains the scheduler compares, with those whose nodes take no pod."""
        affinity, taints = constraint.node_affinity_policy != "Ignore", constraint.node_taints_policy == "Honor"

        def count() -> int:
            nodes = [n for n in self.nodes if not affinity or admits(n, spec)]
            nodes = [n for n in nodes if not taints or accepts(n, spec.tolerations)]
            return len({node.labels.get(constraint.topology_key) for node in nodes} - {None})

        return self._once(("counting", _asks(spec), constraint.topology_key, affinity, taints), count)


def _asks(spec: PodSpec) -> bytes:
    """What a pod asks of nodes, to be remembered by."""
    return msgspec.json.encode((spec.node_selector, spec.affinity.node_affinity, spec.tolerations))


def placement(snapshot: Snapshot) -> Placement:
    """For `Snapshot.derive`."""
    return Placement(snapshot.of(Node))
