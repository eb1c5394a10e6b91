"""Evaluates node selectors, node affinity, taints and topology constraints as the scheduler does."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterable, Sequence
from typing import NamedTuple

import msgspec

from evenkeel.kube import selectors
from evenkeel.kube.objects.cluster import Node, Taint
from evenkeel.kube.objects.pod import NodeSelectorTerm, PodSpec, Requirement, SpreadConstraint, Toleration
from evenkeel.snapshot.snapshot import Snapshot

HOSTNAME_LABEL = "kubernetes.io/hostname"
_BLOCKING_EFFECTS = ("NoSchedule", "NoExecute")
_CORDON_TAINT = Taint(key="node.kubernetes.io/unschedulable", effect="NoSchedule")
_PREFIX = "node.kubernetes.io"
DAEMONSET_TOLERATIONS = [
    Toleration(key=f"{_PREFIX}/{name}", operator="Exists", effect=effect)
    for effect, names in {
        "NoExecute": ("not-ready", "unreachable"),
        "NoSchedule": ("disk-pressure", "memory-pressure", "pid-pressure", "unschedulable"),
    }.items()
    for name in names
]
"""The tolerations that the DaemonSet controller adds to its pods.

Source: Kubernetes documentation, "DaemonSet".
"""
_HOST_NETWORK_TOLERATION = Toleration(key=f"{_PREFIX}/network-unavailable", operator="Exists", effect="NoSchedule")


def tolerates(tolerations: Iterable[Toleration] | None, taint: Taint) -> bool:
    """Return whether any of the tolerations matches the taint."""
    return any(toleration_matches(toleration, taint) for toleration in tolerations or ())


def toleration_matches(toleration: Toleration, taint: Taint) -> bool:
    """Return whether the toleration matches the taint. An empty key with Exists matches every key.

    Source: Kubernetes documentation, "Taints and Tolerations".
    """
    if toleration.effect and toleration.effect != taint.effect:
        return False
    if toleration.key and toleration.key != taint.key:
        return False
    if toleration.operator == "Exists":
        return True
    return toleration.operator in ("", "Equal") and bool(toleration.key) and toleration.value == taint.value


def matches_node_affinity(node: Node, spec: PodSpec) -> bool:
    """Return whether the pod's node selector and required node affinity allow this node.

    Source: Kubernetes documentation, "Assigning Pods to Nodes".
    """
    if spec.node_selector and not spec.node_selector.items() <= node.labels.items():
        return False
    affinity = spec.affinity.node_affinity
    if affinity is None or affinity.required is None:
        return True
    return any(_matches_term(term, node) for term in affinity.required.node_selector_terms or ())


def _matches_term(term: NodeSelectorTerm, node: Node) -> bool:
    if not term.match_expressions and not term.match_fields:
        return False  # an empty term matches no node
    if not all(_matches_requirement(requirement, node.labels) for requirement in term.match_expressions or ()):
        return False
    return all(
        _matches_requirement(requirement, {"metadata.name": node.name}) for requirement in term.match_fields or ()
    )


def _matches_requirement(requirement: Requirement, labels: dict[str, str]) -> bool:
    if requirement.operator not in ("Gt", "Lt"):
        return selectors.matches_requirement(requirement, labels)
    try:
        value = int(labels[requirement.key])
        bound = int((requirement.values or [""])[0])
    except (KeyError, ValueError):
        return False
    return value > bound if requirement.operator == "Gt" else value < bound


def tolerates_node(node: Node, tolerations: Sequence[Toleration] | None) -> bool:
    """Return whether the tolerations cover the node's NoSchedule and NoExecute taints, and its cordon."""
    taints = [taint for taint in node.spec.taints or () if taint.effect in _BLOCKING_EFFECTS]
    if node.spec.unschedulable:
        taints.append(_CORDON_TAINT)
    return all(tolerates(tolerations, taint) for taint in taints)


class PodCapacity(NamedTuple):
    """How many pods a hard constraint allows, now and after the worst single node failure. None is unlimited."""

    now: int | None
    after_node_failure: int | None


class Placement:
    """Computes where pods can be scheduled. Results are cached, because many pods have the same constraints."""

    def __init__(self, nodes: Sequence[Node]) -> None:
        self.nodes = nodes
        self._usable_nodes: dict[bytes, list[Node]] = {}
        self._domains: dict[tuple[bytes, str], Counter[str]] = {}
        self._eligible_domain_counts: dict[tuple[bytes, str, bool, bool], int] = {}

    def eligible_nodes(self, spec: PodSpec) -> list[Node]:
        """Return the Ready nodes whose labels and taints allow the pod. Resources and other pods are ignored."""
        key = _constraints_key(spec)
        if key not in self._usable_nodes:
            self._usable_nodes[key] = [
                node
                for node in self.nodes
                if node.ready and matches_node_affinity(node, spec) and tolerates_node(node, spec.tolerations)
            ]
        return self._usable_nodes[key]

    def node_count_by_domain(self, spec: PodSpec, topology_key: str) -> Counter[str]:
        """Return the number of usable nodes in each topology domain. Nodes without the label are not counted."""
        key = (_constraints_key(spec), topology_key)
        if key not in self._domains:
            labelled = (node for node in self.eligible_nodes(spec) if topology_key in node.labels)
            self._domains[key] = Counter(node.labels[topology_key] for node in labelled)
        return self._domains[key]

    def daemonset_nodes(self, spec: PodSpec) -> list[Node]:
        """Return the nodes, Ready or not, on which the DaemonSet controller would run this pod."""
        added = [*DAEMONSET_TOLERATIONS, _HOST_NETWORK_TOLERATION] if spec.host_network else DAEMONSET_TOLERATIONS
        tolerations = [*(spec.tolerations or ()), *added]
        return [n for n in self.nodes if matches_node_affinity(n, spec) and tolerates_node(n, tolerations)]

    def anti_affinity_capacity(self, spec: PodSpec, topology_key: str) -> PodCapacity:
        """Return the capacity under a required anti-affinity between the pods, which allows one pod per domain."""
        domains = self.node_count_by_domain(spec, topology_key)
        if domains.total() < len(self.eligible_nodes(spec)):
            return PodCapacity(None, None)  # a node without the label accepts any number of pods
        failed_domains = 1 if 1 in domains.values() else 0
        return PodCapacity(len(domains), len(domains) - failed_domains)

    def spread_capacity(self, spec: PodSpec, constraint: SpreadConstraint) -> PodCapacity:
        """Return the capacity under a topology spread constraint with DoNotSchedule.

        A domain may have maxSkew pods more than the emptiest eligible one. If an eligible domain can't take any pod,
        all others are therefore limited to maxSkew. By default, failed, cordoned and tainted nodes stay eligible.

        Source: Kubernetes documentation, "Pod Topology Spread Constraints".
        """
        domains = self.node_count_by_domain(spec, constraint.topology_key)
        eligible_domains = self._eligible_domain_count(spec, constraint)
        failed_domains = 1 if 1 in domains.values() else 0
        ignored_domains = failed_domains if constraint.node_taints_policy == "Honor" else 0

        def limit(usable: int, eligible: int) -> int | None:
            emptiest_stays_empty = eligible > usable or eligible < (constraint.min_domains or 0)
            return constraint.max_skew * usable if emptiest_stays_empty or not usable else None

        return PodCapacity(
            limit(len(domains), eligible_domains),
            limit(len(domains) - failed_domains, eligible_domains - ignored_domains),
        )

    def _eligible_domain_count(self, spec: PodSpec, constraint: SpreadConstraint) -> int:
        """Return how many domains the scheduler compares, including those whose nodes accept no pod."""
        honor_affinity = constraint.node_affinity_policy != "Ignore"
        honor_taints = constraint.node_taints_policy == "Honor"
        key = (_constraints_key(spec), constraint.topology_key, honor_affinity, honor_taints)
        if key not in self._eligible_domain_counts:
            nodes = [node for node in self.nodes if not honor_affinity or matches_node_affinity(node, spec)]
            nodes = [node for node in nodes if not honor_taints or tolerates_node(node, spec.tolerations)]
            domains = {node.labels.get(constraint.topology_key) for node in nodes} - {None}
            self._eligible_domain_counts[key] = len(domains)
        return self._eligible_domain_counts[key]


def _constraints_key(spec: PodSpec) -> bytes:
    """Return a cache key for the pod's node selector, node affinity and tolerations."""
    return msgspec.json.encode((spec.node_selector, spec.affinity.node_affinity, spec.tolerations))


def placement(snapshot: Snapshot) -> Placement:
    """Return the `Placement` for the snapshot's nodes. Call it through `Snapshot.derive`."""
    return Placement(snapshot.list_objects(Node))
