"""Computes how many pods of one template the nodes can take, ignoring other pods. Controls use this in findings."""

from __future__ import annotations

from collections import Counter
from collections.abc import Sequence
from typing import NamedTuple

import msgspec
from msgspec.structs import replace

from evenkeel.kube.objects.cluster import Node
from evenkeel.kube.objects.pod import PodSpec, SpreadConstraint, Toleration
from evenkeel.kube.snapshot.snapshot import Snapshot
from evenkeel.model.scheduling.plugins import pod_topology_spread
from evenkeel.model.scheduling.pods import PodInfo
from evenkeel.model.scheduling.scheduler import eligible_nodes
from evenkeel.model.scheduling.state import ClusterState, NodeInfo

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


def with_daemonset_tolerations(spec: PodSpec) -> PodSpec:
    """Return the spec with the tolerations that the DaemonSet controller adds."""
    added = [*DAEMONSET_TOLERATIONS, _HOST_NETWORK_TOLERATION] if spec.host_network else DAEMONSET_TOLERATIONS
    return replace(spec, tolerations=[*(spec.tolerations or ()), *added])


class PodCapacity(NamedTuple):
    """How many pods a hard constraint allows, now and after the worst single node failure. None is unlimited."""

    now: int | None
    after_node_failure: int | None


class Placement:
    """Computes where pods can be scheduled. Results are cached, because many pods have the same constraints."""

    def __init__(self, nodes: Sequence[Node]) -> None:
        self.nodes = nodes
        self._state = ClusterState(map(NodeInfo, nodes))
        self._usable_nodes: dict[bytes, list[Node]] = {}
        self._domains: dict[tuple[bytes, str], Counter[str]] = {}
        self._eligible_domain_counts: dict[tuple[bytes, str, str, str], int] = {}

    def eligible_nodes(self, spec: PodSpec) -> list[Node]:
        """Return the Ready nodes whose labels and taints allow the pod. Resources and other pods are ignored."""
        key = _constraints_key(spec)
        if key not in self._usable_nodes:
            nodes = eligible_nodes(PodInfo("", {}, spec), self._state)
            self._usable_nodes[key] = [node.node for node in nodes if node.node.ready]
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
        pod = PodInfo("", {}, with_daemonset_tolerations(spec))
        return [node.node for node in eligible_nodes(pod, self._state)]

    def anti_affinity_capacity(self, spec: PodSpec, topology_key: str) -> PodCapacity:
        """Return the capacity under a required anti-affinity between the pods, which allows one pod per domain."""
        domains = self.node_count_by_domain(spec, topology_key)
        if domains.total() < len(self.eligible_nodes(spec)):
            return PodCapacity(None, None)  # a node without the label accepts any number of pods
        # A node failure takes a whole domain away only if some domain has a single node.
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
        # A node failure takes a whole domain away only if some domain has a single node.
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
        key = (
            _constraints_key(spec),
            constraint.topology_key,
            constraint.node_affinity_policy,
            constraint.node_taints_policy,
        )
        if key not in self._eligible_domain_counts:
            pod = PodInfo("", {}, spec)
            self._eligible_domain_counts[key] = sum(
                any(pod_topology_spread.is_eligible(node, pod, constraint) for node in nodes)
                for nodes in self._state.nodes_by_domain(constraint.topology_key).values()
            )
        return self._eligible_domain_counts[key]


def _constraints_key(spec: PodSpec) -> bytes:
    """Return a cache key for the pod's node selector, node affinity and tolerations."""
    return msgspec.json.encode((spec.node_selector, spec.affinity.node_affinity, spec.tolerations))


def placement(snapshot: Snapshot) -> Placement:
    """Return the `Placement` for the snapshot's nodes. Call it through `Snapshot.derive`."""
    return Placement(snapshot.list_objects(Node))
