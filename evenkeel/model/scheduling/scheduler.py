"""One scheduling cycle: filter the nodes, score the feasible ones and choose the best."""

from __future__ import annotations

import pkgutil
from collections import Counter
from collections.abc import Callable, Iterator, Sequence
from dataclasses import dataclass
from functools import partial
from importlib import import_module
from itertools import chain, filterfalse, islice
from random import Random

import msgspec

from evenkeel.kube.node_matching import ZONE_LABEL
from evenkeel.model.scheduling import plugins
from evenkeel.model.scheduling.framework import NodeFilter, Plugin
from evenkeel.model.scheduling.plugins import node_resources_fit
from evenkeel.model.scheduling.pods import PodInfo
from evenkeel.model.scheduling.state import ClusterState, NodeInfo
from evenkeel.model.scheduling.vacancies import Vacancies

PLUGINS: Sequence[Plugin] = sorted(
    (import_module(f"{plugins.__name__}.{module.name}").PLUGIN for module in pkgutil.iter_modules(plugins.__path__)),
    key=lambda plugin: plugin.order,
)
_OF_LABELS = [plugin for plugin in PLUGINS if plugin.labels_only]
_WITHOUT_PODS = [plugin for plugin in PLUGINS if not plugin.depends_on_pods]
_OF_ONE_NODE = [node_resources_fit.PLUGIN, *_WITHOUT_PODS]
SMALL_POOL = 32
"""Up to this many candidate nodes, all are scored. In a larger pool, the first `SAMPLE_SIZE` feasible ones are."""
SAMPLE_SIZE = 3
FEW_NODES = 8
"""A choice is contested if other pods leave fewer feasible nodes than this, or exclude over a quarter of them."""
SCORE_NOISE = 3.0
"""The range of a random addition to each score. It breaks ties, and stands for scores that are not modelled."""


@dataclass(frozen=True, slots=True)
class Decision:
    """The chosen node, or None if the pod is unschedulable.

    It is `contested` if other pods excluded a node from a choice among few, so that it could have been different had
    they been scheduled otherwise.
    """

    node: NodeInfo | None
    contested: bool


class Filters:
    """The filters that apply to one pod in the current state, except those that only read node labels."""

    def __init__(self, pod: PodInfo, state: ClusterState) -> None:
        self._checks = [
            (check, plugin.depends_on_pods)
            for plugin in PLUGINS
            if plugin.prefilter and not plugin.labels_only and (check := plugin.prefilter(pod, state))
        ]

    def accept(self, node: NodeInfo) -> bool:
        """Return whether a node from `candidate_nodes` can take the pod."""
        if node.removed:
            return False
        for check, _ in self._checks:  # noqa: SIM110 - several times as fast as any()
            if check(node):
                return False
        return True

    def apply(self, nodes: Sequence[NodeInfo]) -> tuple[list[NodeInfo], int]:
        """Return the nodes that `accept` does, and how many others were excluded because of the pods that exist."""
        feasible = [node for node in nodes if not node.removed]
        excluded = 0
        for check, depends_on_pods in self._checks:
            before, feasible = len(feasible), list(filterfalse(check, feasible))
            excluded += depends_on_pods * (before - len(feasible))
        return feasible, excluded


def candidate_nodes(pod: PodInfo, state: ClusterState) -> Sequence[NodeInfo]:
    """Return the nodes that the pod's selectors, node affinity and volumes allow, whatever their condition."""
    if pod.required_node:  # spares each pod of a DaemonSet a search of all nodes
        return [state.nodes[pod.required_node]] if pod.required_node in state.nodes else []
    return state.nodes_where(pod.node_constraints, partial(_test, pod, state, _OF_LABELS))


def eligible_nodes(pod: PodInfo, state: ClusterState) -> list[NodeInfo]:
    """Return the nodes that could take the pod if no other pod existed and they had enough resources."""
    checks = _node_filters(pod, state, [p for p in PLUGINS if not p.labels_only and not p.depends_on_pods])
    return [node for node in candidate_nodes(pod, state) if not any(check(node) for check in checks)]


def is_allowed_on(pod: PodInfo, node: NodeInfo, state: ClusterState) -> bool:
    """Return whether the labels and taints of a node, which need not be in the cluster, allow the pod."""
    return _test(pod, state, _WITHOUT_PODS)(node)


def feasible_nodes(pod: PodInfo, state: ClusterState) -> Iterator[NodeInfo]:
    """Yield the nodes that can take the pod without preemption, in the order of `state.nodes`."""
    return filter(Filters(pod, state).accept, candidate_nodes(pod, state))


def fits(pod: PodInfo, node: NodeInfo, state: ClusterState) -> bool:
    """Return whether the node passes every filter for the pod."""
    return _test(pod, state, PLUGINS)(node)


def select_node(pod: PodInfo, state: ClusterState, random: Random) -> Decision:
    """Return the node to which kube-scheduler would bind the pod. The state is not changed.

    In a small pool all feasible nodes are scored, and in a large pool only a sample. The decision is `contested` if the
    other pods leave so little choice that another placement of them could change the result.
    """
    candidates = candidate_nodes(pod, state)
    filters = Filters(pod, state)
    if len(candidates) <= SMALL_POOL:
        feasible, excluded = filters.apply(candidates)
        contested = bool(excluded) and len(feasible) < max(FEW_NODES, 3 * excluded)
    else:
        feasible = list(islice(filter(filters.accept, _search_order(pod, state, random)), SAMPLE_SIZE))
        contested = len(feasible) < SAMPLE_SIZE
    if len(feasible) < 2:
        return Decision(feasible[0] if feasible else None, contested)
    totals = [SCORE_NOISE * random.random() for _ in feasible]
    for plugin in PLUGINS:
        if plugin.score and (scores := plugin.score(pod, feasible, state)):
            weight = plugin.weight
            totals = [total + weight * score for total, score in zip(totals, scores, strict=True)]
    return Decision(feasible[totals.index(max(totals))], contested)


def any_feasible_node(pod: PodInfo, state: ClusterState, random: Random) -> NodeInfo | None:
    """Return a node that can take the pod, or None. It is the scheduler's choice only in a small pool."""
    if len(candidate_nodes(pod, state)) <= SMALL_POOL:
        return select_node(pod, state, random).node
    return first_fit(pod, state, random)


def first_fit(pod: PodInfo, state: ClusterState, random: Random) -> NodeInfo | None:
    """Return the first node that can take the pod, or None. In a large pool, the search begins at a random node."""
    if len(candidate_nodes(pod, state)) <= SMALL_POOL:
        return next(feasible_nodes(pod, state), None)
    return next(filter(Filters(pod, state).accept, _search_order(pod, state, random)), None)


def _search_order(pod: PodInfo, state: ClusterState, random: Random) -> Iterator[NodeInfo]:
    """Yield the nodes of a large pool in the order in which to try them.

    A few candidates from a random position come first, because one of them usually fits. Then come the nodes that have
    room, zone by zone, without the zones that a plugin rules out. Nodes without a zone come last.
    """
    first = dict.fromkeys(islice(from_random_start(candidate_nodes(pod, state), random), 2 * SAMPLE_SIZE))
    yield from first
    excluded = {zone for plugin in PLUGINS if plugin.excluded_zones for zone in plugin.excluded_zones(pod, state)}
    zones = [zone for zone in state.nodes_by_domain(ZONE_LABEL) if zone not in excluded]
    vacancies = _vacancies(pod, state)
    for zone in chain(from_random_start(zones, random), [""]):
        yield from (node for node in vacancies.in_zone(zone, random.random() * len(state.nodes)) if node not in first)


def _vacancies(pod: PodInfo, state: ClusterState) -> Vacancies:
    """Return the index of the nodes with room for such a pod. Pods with the same constraints and requests share it."""
    key = Vacancies, pod.node_constraints, msgspec.json.encode((pod.spec.tolerations, pod.requests))
    if key not in state.cache:
        passes = _test(pod, state, _OF_ONE_NODE)
        state.cache[key] = Vacancies(state, candidate_nodes(pod, state), lambda node: not node.removed and passes(node))
    vacancies: Vacancies = state.cache[key]
    return vacancies


def has_ample_capacity(pod: PodInfo, count: int, state: ClusterState) -> bool:
    """Return whether `count` such pods are sure to be schedulable, whichever nodes are chosen for them."""
    if pod.host_ports or pod.claims or pod.affinity or pod.anti_affinity or pod.required_spread:
        return False
    return len(list(islice(feasible_nodes(pod, state), count))) == count


def from_random_start[T](items: Sequence[T], random: Random) -> Iterator[T]:
    """Yield all items of a sequence, beginning at a random one and wrapping around."""
    start = int(random.random() * len(items))
    return map(items.__getitem__, chain(range(start, len(items)), range(start)))


def explain(pod: PodInfo, state: ClusterState) -> str:
    """Return why the pod is unschedulable, such as "0/3 nodes are available: 3 node(s) had too many pods"."""
    checks = _node_filters(pod, state, PLUGINS)
    nodes = [node for node in state.nodes.values() if not node.removed]
    reasons = Counter(next(filter(None, (check(node) for check in checks)), "") for node in nodes)
    available = reasons.pop("", 0)
    details = ", ".join(f"{count} node(s) {reason}" for reason, count in reasons.most_common())
    return f"{available}/{len(nodes)} nodes are available" + (f": {details}" if details else "")


def _node_filters(pod: PodInfo, state: ClusterState, selected: Sequence[Plugin]) -> list[NodeFilter]:
    return [check for plugin in selected if plugin.prefilter and (check := plugin.prefilter(pod, state))]


def _test(pod: PodInfo, state: ClusterState, selected: Sequence[Plugin]) -> Callable[[NodeInfo], bool]:
    checks = _node_filters(pod, state, selected)
    return lambda node: not any(check(node) for check in checks)
