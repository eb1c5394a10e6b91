"""PodTopologySpread: limits how unevenly a group of pods is distributed over zones, nodes or other domains.

Source: Kubernetes documentation, "Pod Topology Spread Constraints".
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterator, Sequence
from itertools import repeat
from math import log
from operator import add

from evenkeel.kube.node_matching import CORDON_TAINT, ZONE_LABEL, tolerates
from evenkeel.kube.objects.pod import SpreadConstraint
from evenkeel.model.scheduling.framework import MAX_SCORE, NodeFilter, Plugin
from evenkeel.model.scheduling.plugins import node_affinity
from evenkeel.model.scheduling.plugins.taint_toleration import tolerates_taints
from evenkeel.model.scheduling.pods import PodInfo, Term
from evenkeel.model.scheduling.state import ClusterState, NodeInfo


def is_eligible(node: NodeInfo, pod: PodInfo, constraint: SpreadConstraint) -> bool:
    """Return whether the node and its pods count for the constraint, even if the node cannot take the pod.

    By default, failed and cordoned nodes count. Their domain then stays the emptiest, which limits all others.
    """
    if node.removed or constraint.topology_key not in node.labels:
        return False
    if constraint.node_affinity_policy != "Ignore" and not node_affinity.allows(pod, node):
        return False
    if constraint.node_taints_policy != "Honor":
        return True
    # A cordon becomes a taint within moments.
    tolerates_cordon = not node.cordoned or tolerates(pod.spec.tolerations, CORDON_TAINT)
    return tolerates_cordon and tolerates_taints(pod.spec.tolerations, node)


def _pods_by_domain(
    pod: PodInfo, constraint: SpreadConstraint, term: Term, state: ClusterState, required_keys: set[str]
) -> Counter[str]:
    """Count the pods that `term` selects in each domain, except terminating ones.

    A node counts only if it is eligible and has all `required_keys`, the topology keys of the pod's hard constraints.
    """
    if term.selector is None or not (term.selector.match_labels or term.selector.match_expressions):
        return Counter()  # unlike elsewhere, an empty selector counts no pod
    return Counter(
        node.labels[constraint.topology_key]
        for other, node in state.bound_pods(term)
        if other not in state.terminating and required_keys <= node.labels.keys() and is_eligible(node, pod, constraint)
    )


def _global_minimum(
    pod: PodInfo, constraint: SpreadConstraint, counts: Counter[str], state: ClusterState, required_keys: set[str]
) -> int:
    """Return the number of pods in the emptiest eligible domain, or 0 if there are fewer domains than minDomains."""
    if len(counts) < (constraint.min_domains or 1):
        return 0
    for domain, nodes in state.nodes_by_domain(constraint.topology_key).items():
        if domain not in counts and any(
            required_keys <= node.labels.keys() and is_eligible(node, pod, constraint) for node in nodes
        ):
            return 0
    return min(counts.values())


def _limits(pod: PodInfo, state: ClusterState) -> Iterator[tuple[str, Counter[str], int]]:
    """Yield each required constraint's topology key, the pods by domain, and the most that a chosen domain may have."""
    keys = {constraint.topology_key for constraint, _ in pod.required_spread}
    for constraint, term in pod.required_spread:
        counts = _pods_by_domain(pod, constraint, term, state, keys)
        minimum = _global_minimum(pod, constraint, counts, state, keys)
        # If the new pod matches its own selector, it takes up one of the places that maxSkew allows.
        yield constraint.topology_key, counts, minimum + constraint.max_skew - term.matches(pod)


def _excluded_zones(pod: PodInfo, state: ClusterState) -> Iterator[str]:
    for key, counts, most_allowed in _limits(pod, state):
        if key == ZONE_LABEL:
            yield from (zone for zone, count in counts.items() if count > most_allowed)


def _prefilter(pod: PodInfo, state: ClusterState) -> NodeFilter | None:
    if not pod.required_spread:
        return None
    limits = list(_limits(pod, state))

    def check(node: NodeInfo) -> str:
        for key, counts, most_allowed in limits:
            if key not in node.labels or counts[node.labels[key]] > most_allowed:
                return "didn't match pod topology spread constraints"
        return ""

    return check


def _score(pod: PodInfo, nodes: Sequence[NodeInfo], state: ClusterState) -> Sequence[float] | None:
    """Score the nodes by the pod's soft spread constraints, or return None if they make no difference.

    As in kube-scheduler, each constraint adds a penalty for the matching pods in the node's domain. A pod weighs more
    if there are more domains. The node with the lowest penalty gets the highest score.
    """
    penalties = [0.0] * len(nodes)
    for constraint, term in pod.preferred_spread:
        counts = _pods_by_domain(pod, constraint, term, state, set())
        key, empty_penalty = constraint.topology_key, constraint.max_skew - 1
        domains = [node.labels.get(key) for node in nodes]
        weight = log(len(set(domains)) + 2)
        penalty_of: dict[str | None, float] = {
            domain: count * weight + empty_penalty for domain, count in counts.items()
        }
        penalty_of[None] = 0  # for the nodes without the label
        penalties = list(map(add, penalties, map(penalty_of.get, domains, repeat(empty_penalty)), strict=False))
    rounded = list(map(round, penalties))
    lowest = min(rounded)
    highest = max(rounded)
    return [MAX_SCORE * (highest + lowest - penalty) / highest for penalty in rounded] if highest > lowest else None


PLUGIN = Plugin(
    "PodTopologySpread", 9, _prefilter, _score, weight=2, depends_on_pods=True, excluded_zones=_excluded_zones
)
