"""DefaultPreemption: an unschedulable pod displaces pods of lower priority from one node.

Source: Kubernetes documentation, "Pod Priority and Preemption".
"""

from __future__ import annotations

from collections.abc import Callable, Collection, Sequence
from dataclasses import dataclass
from itertools import islice
from random import Random

from evenkeel.model.scheduling.pods import Pod, PodInfo
from evenkeel.model.scheduling.scheduler import SMALL_POOL, Filters, candidate_nodes, from_random_start
from evenkeel.model.scheduling.state import ClusterState, NodeInfo

BudgetCheck = Callable[[Sequence[Pod]], Collection[Pod]]
"""Returns those of the pods whose deletion, in the given order, would violate a PodDisruptionBudget."""


@dataclass(frozen=True)
class Preemption:
    """The pods to delete from `node`. PodDisruptionBudgets are respected only if possible."""

    node: NodeInfo
    victims: Sequence[Pod]
    budget_violations: int

    @property
    def cost(self) -> tuple[int, int, int, int]:
        """The criteria by which the scheduler compares nodes; the lowest wins."""
        priorities = [victim.info.priority for victim in self.victims]
        # The scheduler makes every priority positive first, so the number of victims outweighs their priorities.
        return self.budget_violations, max(priorities), len(priorities), sum(priorities)


def find_preemption(pod: PodInfo, state: ClusterState, violating: BudgetCheck, random: Random) -> Preemption | None:
    """Return the least harmful preemption that lets an unschedulable pod fit, or None. The state is not changed."""
    if not pod.may_preempt or pod.priority <= state.lowest_priority or not (nodes := candidate_nodes(pod, state)):
        return None
    options = (_select_victims(pod, node, state, violating) for node in from_random_start(nodes, random))
    return min(islice(filter(None, options), SMALL_POOL), key=lambda option: option.cost, default=None)


def _select_victims(pod: PodInfo, node: NodeInfo, state: ClusterState, violating: BudgetCheck) -> Preemption | None:
    """Return the pods to delete from the node so that `pod` fits, or None if preemption does not help there.

    All pods of lower priority are removed, and then as many as possible are put back. Those that a PodDisruptionBudget
    protects go back first, and then those with the highest priority. The state is not changed.
    """
    lower = [other for other in node.pods if other.info.priority < pod.priority]
    if not lower:
        return None
    lower.sort(key=lambda other: (-other.info.priority, other.start_order))
    with state.transaction():
        for other in lower:
            state.unbind(other)
        if not Filters(pod, state).accept(node):
            return None
        protected = violating(lower)
        victims = []
        for other in sorted(lower, key=lambda other: other not in protected):
            state.bind(other, node)
            if not Filters(pod, state).accept(node):
                state.unbind(other)
                victims.append(other)
    return Preemption(node, victims, sum(victim in protected for victim in victims)) if victims else None
