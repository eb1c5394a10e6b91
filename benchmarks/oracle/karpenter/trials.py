"""Chooses how a cluster is disrupted.

A cell is the worst case of all that Karpenter may do, which one run seldom shows. So a whole drift is followed by an
expiry and a consolidation, if the NodePools allow them, and by a search for the outages that have not been seen yet.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from itertools import cycle, islice, permutations
from random import Random

from benchmarks.oracle.comparison import estimate_cells
from benchmarks.oracle.karpenter.generator import NAMESPACE, NODE_START_S, Cluster
from benchmarks.oracle.karpenter.recording import Rotations, Trigger
from evenkeel.base.result.matrix import Effect, Scenario
from evenkeel.model.impact.estimate import NEGLIGIBLE_OUTAGE_S

WHOLE_RUN_S = 1200.0
REPEAT_S = 200.0  # enough for a few nodes
ONE_STEP_S = 80.0  # enough for one consolidation with a replacement
SLOW_NODE_START_S = 180
HASTY = {"BATCH_MAX_DURATION": "5s", "PREFERENCE_POLICY": "Ignore"}
"""Settings with which Karpenter goes on sooner. No object shows them, so a cell must hold with them too."""

Nodes = frozenset[str]


@dataclass(frozen=True)
class Trial:
    """How a cluster is disrupted. `settings` are Karpenter's environment variables.

    A drift has its nodes in `order`. A trial that `is_partial` disrupts only those, and ends when they are gone.
    """

    trigger: Trigger
    node_start_s: int
    order: Sequence[str] = ()
    settings: Mapping[str, str] = field(default_factory=dict)
    is_partial: bool = False
    slow_pods: bool = True
    limit_s: float = REPEAT_S


def trials(
    cluster: Cluster, pools: Mapping[str, Nodes], hosts: Mapping[str, Nodes], seen: Rotations, searches: int
) -> Iterator[Trial]:
    """Yield the trials. The caller adds the result of each to `seen` before it asks for the next.

    `pools` has the nodes of each NodePool, and `hosts` those of each service. `searches` limits the partial trials.
    """
    rng = Random(cluster.seed)
    nodes = sorted(node for members in pools.values() for node in members)
    order = rng.sample(nodes, len(nodes))
    yield Trial(Trigger.DRIFT, cluster.node_start_s, order, slow_pods=False, limit_s=WHOLE_RUN_S)
    if any(pool.expires for pool in cluster.pools):
        yield Trial(Trigger.EXPIRY, SLOW_NODE_START_S)
    if any(pool.consolidates for pool in cluster.pools):
        yield Trial(Trigger.CONSOLIDATION, cluster.node_start_s)
    yield from islice(_search(cluster, pools, hosts, seen, rng), searches)


def _search(
    cluster: Cluster, pools: Mapping[str, Nodes], hosts: Mapping[str, Nodes], seen: Rotations, rng: Random
) -> Iterator[Trial]:
    """Yield trials that disrupt the nodes of one suspect in each pool, for as long as one has not been out.

    Karpenter notices drift node by node, and spares nodes for many passing reasons, so the others may well go later.
    """
    whole = seen.rotations[0]
    blocked = whole.nodes_left if whole.finished else []
    suspects = {name: hosts[name] for name in _suspects(cluster, seen)}

    def orders(pool: str) -> Iterator[list[str]]:
        return _orders(pools[pool].difference(blocked), suspects, seen, rng)

    drifts = list(map(orders, pools))
    consolidations = [orders(pool.name) for pool in cluster.pools if pool.consolidates_several]
    node_start_s = min(NODE_START_S)
    for settings in cycle((HASTY, HASTY, {})):
        if not (order := [node for pool_orders in drifts for node in next(pool_orders, ())]):
            return
        yield Trial(Trigger.DRIFT, node_start_s, order, settings, is_partial=True)
        if not settings and (order := [node for pool_orders in consolidations for node in next(pool_orders, ())]):
            yield Trial(Trigger.CONSOLIDATION, node_start_s, order, HASTY, is_partial=True, limit_s=ONE_STEP_S)


def _suspects(cluster: Cluster, seen: Rotations) -> list[str]:
    """Return the services that are estimated to be out, and those without protection, whatever their estimate."""
    cells = estimate_cells(seen.cluster)
    apps = {f"{NAMESPACE}/{app.name}": app for app in cluster.apps}
    return [name for name in apps if not apps[name].is_protected or cells[name, Scenario.UPGRADE].effect is Effect.OUT]


def _orders(pool: Nodes, suspects: Mapping[str, Nodes], seen: Rotations, rng: Random) -> Iterator[list[str]]:
    """Yield the nodes of a suspect in the pool that has not been out, for as long as there is one.

    Each try for the same nodes has another order. From the third on, more and more other nodes go first.
    """
    tries: Counter[Nodes] = Counter()
    while spared := [nodes for name, nodes in suspects.items() if nodes <= pool and not _was_out(name, seen)]:
        group = min(spared, key=lambda candidate: (tries[candidate], -sum(other <= candidate for other in spared)))
        others = rng.sample(sorted(pool - group), min(len(pool - group), tries[group] // 2))
        orders = list(permutations(sorted(group)))  # the first by name goes first, since Karpenter would spare it
        yield [*others, *orders[tries[group] % len(orders)]]
        tries[group] += 1


def _was_out(service: str, seen: Rotations) -> bool:
    return any(rotation.services[service].out_s > NEGLIGIBLE_OUTAGE_S for rotation in seen.rotations)
