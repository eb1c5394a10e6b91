"""Finds how many replicas carry a service's load in the worst case of a scenario."""

from __future__ import annotations

from collections import Counter
from collections.abc import Sequence
from contextlib import suppress
from math import ceil
from random import Random
from typing import NamedTuple

from evenkeel.base.result.matrix import Scenario
from evenkeel.kube.quantities import InvalidValueError
from evenkeel.kube.snapshot.views.budgets import desired_healthy
from evenkeel.kube.snapshot.views.rollout import rollout_bounds
from evenkeel.model.scheduling import scheduler
from evenkeel.model.scheduling.pods import Pod
from evenkeel.model.scheduling.state import NodeInfo
from evenkeel.model.simulation import cloud
from evenkeel.model.simulation.builders.loads import NEGLIGIBLE_DEMAND
from evenkeel.model.simulation.model import Backend, Cluster, Owner

MAX_GROWTH = 4
"""The search ends at this multiple of the pods that the load needs, or of the current pods if there are more."""
MAX_UTILIZATION = 0.8
"""The share of their CPU that the remaining pods may need. Above it, a pod may not work off the requests that queue.

It is also the default target of a HorizontalPodAutoscaler.
"""


class Recommendation(NamedTuple):
    """The number of `replicas` that carries the load, or an `obstacle` that says why no number does."""

    replicas: int = 0
    obstacle: str = ""


def replicas_for_load(owner: Owner, backend: Backend, cluster: Cluster, scenario: Scenario) -> Recommendation:
    """Return the fewest replicas of the owner that still carry the backend's load in the worst case of the scenario.

    All of the owner's pods are scheduled anew for this, in a transaction that is undone. The result is cached.
    """
    key = replicas_for_load, owner, backend, scenario
    if key not in cluster.state.cache:
        with cluster.state.transaction():
            cluster.state.cache[key] = _search(owner, backend, cluster, scenario)
    recommendation: Recommendation = cluster.state.cache[key]
    return recommendation


def _search(owner: Owner, backend: Backend, cluster: Cluster, scenario: Scenario) -> Recommendation:
    """Remove the owner's pods, and schedule new ones one at a time until those that survive can carry the load.

    A demand is the number of fully used pods that a load needs. The recommended number is always more than the current
    number of pods. This changes `cluster.state`, so call it in a transaction.
    """
    assert owner.load is not None
    state = cluster.state
    info = owner.pods[0].replacement_info
    for pod in owner.pods:
        if pod.node is not None:
            state.unbind(pod)
    other_pods_nodes = [
        pod.node for pod in backend.pods if pod.owner is not owner and pod.ready and pod.node is not None
    ]
    new_pods_nodes: list[NodeInfo] = []
    random = Random(0)
    # `load.share` is the part of the measured peak that the current pods get before an autoscaler adds more.
    max_replicas = MAX_GROWTH * max(ceil(backend.demand / owner.load.share), len(owner.pods))
    for replicas in range(1, max_replicas + 1):
        for quota in cluster.quotas.get(owner.namespace, ()):
            if replicas - len(owner.pods) > quota.room_for(info):
                return Recommendation(obstacle=f"{quota.reference} allows only {replicas - 1}")
        node = scheduler.select_node(info, state, random).node
        if node is None:
            return Recommendation(obstacle=f"only {replicas - 1} fit on the nodes")
        state.bind(Pod(f"{owner.name}-{replicas}", info), node)
        new_pods_nodes.append(node)
        demand = backend.demand - owner.load.demand + owner.load.demand_at(replicas)
        lost = _lost([*new_pods_nodes, *other_pods_nodes], owner, replicas, cluster, scenario)
        remaining = replicas + len(other_pods_nodes) - lost
        if replicas > len(owner.pods) and remaining * MAX_UTILIZATION >= demand - NEGLIGIBLE_DEMAND:
            return Recommendation(replicas)
    return Recommendation(obstacle="too many would be lost together")


def _lost(nodes: Sequence[NodeInfo], owner: Owner, replicas: int, cluster: Cluster, scenario: Scenario) -> int:
    """Return how many of the pods on `nodes` the scenario takes at once, at worst."""
    on_one_node = max(Counter(nodes).values())
    match scenario:
        case Scenario.POD:
            return 1
        case Scenario.ZONE:
            return max(Counter(node.zone for node in nodes).values())
        case Scenario.SPOT:
            return sum(map(cloud.is_spot, nodes))
        case Scenario.ROLLOUT:
            with suppress(InvalidValueError):
                if owner.workload is not None and (bounds := rollout_bounds(owner.workload, replicas)):
                    return bounds.unavailable
            return 1
        case Scenario.DRAIN | Scenario.UPGRADE:
            # Pods from a drained node collect on the other nodes, so a later drain may hit more pods than any node has
            # now. The disruption budget limits how many of them go at once.
            node_count = len(scheduler.eligible_nodes(owner.pods[0].replacement_info, cluster.state))
            return min(max(on_one_node, ceil(len(nodes) / max(1, node_count - 1))), _evictable(owner, replicas))
    return on_one_node


def _evictable(owner: Owner, replicas: int) -> int:
    """Return how many of `replicas` pods the owner's first disruption budget lets a drain evict.

    Without a valid budget, the result is all of them.
    """
    with suppress(InvalidValueError):
        for budget in owner.pods[0].budgets:
            return max(0, replicas - desired_healthy(budget.object, replicas))
    return replicas
