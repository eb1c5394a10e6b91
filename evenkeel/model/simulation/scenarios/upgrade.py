"""Simulates a cluster upgrade: each node is drained and then restarted or replaced, as its pool's provider would.

A `Strategy` upgrades one pool, and a backend is the set of pods behind the same Services. `Perhaps` wraps a disruption
that need not happen, so that its impact is reported only as possible.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from dataclasses import dataclass, replace

from evenkeel.base.result.matrix import Scenario
from evenkeel.kube.snapshot.snapshot import NotApplicable
from evenkeel.model.scheduling.scheduler import SMALL_POOL
from evenkeel.model.scheduling.state import NodeInfo
from evenkeel.model.simulation.engine import Process, Simulation
from evenkeel.model.simulation.model import Backend, Cluster, Owner
from evenkeel.model.simulation.pod_states import slow_start_s
from evenkeel.model.simulation.simulate import Disruption, Perhaps, ScenarioModel
from evenkeel.model.simulation.timeline import Deadline
from evenkeel.model.simulation.timings import NODE_PROVISIONING_S
from evenkeel.model.simulation.upgrades import pools
from evenkeel.model.simulation.upgrades.strategy import Caveat, Strategy, all_at_once


@dataclass(frozen=True)
class Upgrade:
    """The upgrade of some pools. Unless it `must_finish`, it does not matter if a drain is blocked.

    If `only` has owners, the pods of all others are left out of the drains.
    """

    strategies: tuple[Strategy, ...]
    target: str = ""
    must_finish: bool = True
    only: frozenset[Owner] = frozenset()

    @property
    def nodes(self) -> list[NodeInfo]:
        """The nodes of all pools."""
        return [node for strategy in self.strategies for node in strategy.nodes]

    @property
    def caveats(self) -> list[Caveat]:
        """What is not modelled in any of the pools."""
        return [caveat for strategy in self.strategies for caveat in strategy.caveats]

    def inject(self, simulation: Simulation) -> None:
        for caveat in self.caveats if self.must_finish else ():
            simulation.timeline.caveats |= dict.fromkeys(caveat.owners, caveat.text)
        if self.only:
            simulation.drains_owner = self.only.__contains__
        simulation.start(self._run(simulation), operation=True)

    def _run(self, simulation: Simulation) -> Process:
        """Upgrade the pools one after another, or in a pessimistic run all at once, and record when that ends."""
        processes = [strategy.run(simulation) for strategy in self.strategies]
        if len(processes) > 1 and simulation.assume_worst():
            processes = [all_at_once(simulation, processes)]
        for process in processes:
            yield from process
        simulation.timeline.finished_s = simulation.now
        if not self.must_finish:
            simulation.timeline.blocked.clear()


def with_unlucky_orders(cluster: Cluster, upgrade: Upgrade) -> list[Disruption]:
    """Return the upgrade, followed by those with the worst orders of nodes."""
    return [upgrade, *_unlucky_orders(cluster, upgrade)]


def _unlucky_orders(cluster: Cluster, upgrade: Upgrade) -> list[Disruption]:
    """Return, for each backend that no PodDisruptionBudget protects, an upgrade of only that backend's nodes.

    A provider may drain any nodes together or in quick succession. In a large pool, simulating a few random orders
    would miss the order that is worst for a particular backend.

    The result is empty if no pool has a known provider and every pool is upgraded one node at a time.
    """
    strategy_of = {node: strategy for strategy in upgrade.strategies for node in strategy.nodes}
    is_one_by_one = not pools.provided(upgrade.strategies) and all(
        strategy.parallel == 1 for strategy in upgrade.strategies
    )
    # In a large pool, only the pods of the backend's own workloads are drained. Simulating the other pods would take
    # most of the time, and their backends get upgrades of their own.
    is_large = len(strategy_of) > SMALL_POOL
    unlucky: dict[Disruption, None] = {}
    for backend in () if is_one_by_one else cluster.backends:
        nodes = list(dict.fromkeys(pod.node for pod in backend.pods if pod.ready and pod.node in strategy_of))
        if len(nodes) > 1 and _is_unprotected(backend, {strategy_of[node].deadline for node in nodes}):
            parts = (
                replace(strategy, nodes=own)
                for strategy in upgrade.strategies
                if (own := tuple(node for node in nodes if strategy_of[node] is strategy))
            )
            drained_owners = frozenset(pod.owner for pod in backend.pods if is_large)  # if empty, all are drained
            unlucky[Perhaps(Upgrade(tuple(parts), upgrade.target, must_finish=False, only=drained_owners))] = None
    return list(unlucky)


def _is_unprotected(backend: Backend, deadlines: Iterable[Deadline | None]) -> bool:
    """Return whether evictions may leave the backend with too few pods for its quorum or its load.

    A PodDisruptionBudget gives no protection if the provider's drain deadline can pass in the time that it takes to
    provision a node and to start each of the backend's pods.
    """
    waiting_s = NODE_PROVISIONING_S + sum(slow_start_s(pod.lifecycle) for pod in backend.pods)
    if any(
        deadline.seconds_for(pod) < waiting_s for deadline in deadlines if deadline is not None for pod in backend.pods
    ):
        return True
    needed = max(backend.required, backend.pods_for_load)
    return any(
        not pod.budgets or backend.serving - (pod.budgets[0].healthy - pod.budgets[0].desired_healthy) < needed
        for pod in backend.pods
    )


def _disruptions(cluster: Cluster) -> Iterator[Disruption]:
    """Yield the upgrade of all pools, and then each other occasion on which a provider replaces a pool's nodes.

    Karpenter's expiry and consolidation are such occasions. Where the order of the nodes is open, the orders that are
    worst for each backend are yielded too.
    """
    if cluster.from_manifests:
        raise NotApplicable("manifests don't show the cluster's nodes")
    strategies = pools.strategies(cluster)
    yield from with_unlucky_orders(cluster, Upgrade(tuple(strategies)))
    for strategy in strategies:
        for occasion, other in strategy.other_occasions().items():
            upgrade = Upgrade((other,), f"{occasion} in NodePool {strategy.pool}", must_finish=False)
            # With neither a fixed order nor more parallel drains, it is no worse than the upgrade above.
            if other.has_fixed_order or other.parallel > strategy.parallel:
                yield Perhaps(upgrade)
            yield from () if other.has_fixed_order else _unlucky_orders(cluster, upgrade)


SCENARIOS = {Scenario.UPGRADE: ScenarioModel(_disruptions, evicts=True)}
