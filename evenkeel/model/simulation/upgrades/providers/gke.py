"""Models upgrades of node pools in Google Kubernetes Engine.

Both of GKE's strategies end by deleting the pods that could not be evicted.

Source: GKE documentation, "Node upgrade strategies".
"""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass
from math import ceil
from typing import Any

from evenkeel.base.timing.durations import duration_s
from evenkeel.kube import unstructured
from evenkeel.model.scheduling.state import NodeInfo
from evenkeel.model.simulation.drain import drain, empty
from evenkeel.model.simulation.engine import Process, Simulation
from evenkeel.model.simulation.model import Cluster
from evenkeel.model.simulation.timeline import AtDeadline, Deadline
from evenkeel.model.simulation.upgrades.strategy import (
    Pool,
    Provider,
    Strategy,
    all_at_once,
    delete_node,
    described_taints,
)
from evenkeel.model.simulation.upgrades.surge import NewNodes, Surge

SOURCE = 'GKE documentation, "Node upgrade strategies"'
DRAIN_TIMEOUT_S = 3600.0


@dataclass(frozen=True, kw_only=True)
class BlueGreen(Strategy):
    """A second pool is created, and the old one is drained in batches. After a soak time, it is deleted at once."""

    batch_soak_s: float
    pool_soak_s: float

    def run(self, simulation: Simulation) -> Process:
        nodes = self.in_any_order(simulation)
        green = NewNodes(simulation, nodes, self.start_time_s(simulation))
        for _ in nodes:
            green.launch()
        yield lambda: green.ready == len(nodes)
        for node in nodes:
            simulation.state.set_cordoned(node, True)
        for first in range(0, len(nodes), self.parallel):
            batch = nodes[first : first + self.parallel]
            yield from drain(simulation, batch, Deadline("GKE", DRAIN_TIMEOUT_S, AtDeadline.POSTPONE))
            yield simulation.all_gone([pod for pod in simulation.evictable_pods(batch) if simulation.is_deleted(pod)])
            yield simulation.sleep(self.batch_soak_s)
        yield simulation.sleep(self.pool_soak_s)
        yield from all_at_once(simulation, [self._delete(simulation, node) for node in nodes])

    def _delete(self, simulation: Simulation, node: NodeInfo) -> Process:
        yield from empty(simulation, node, self.deadline)
        delete_node(simulation, node)


def _strategy(pool: Pool, _: Cluster) -> Strategy:
    settings = pool.settings
    if settings.strategy == "blue-green":
        return BlueGreen(
            pool=pool.name,
            name="a GKE blue-green upgrade",
            nodes=pool.nodes,
            parallel=max(1, pool.count_of(settings.max_unavailable, 1, "max_unavailable")),
            batch_soak_s=settings.soak_s or 0,
            pool_soak_s=pool.setting(settings.pool_soak_s, 3600, "pool_soak_s"),
            deadline=Deadline("GKE", 0, AtDeadline.DELETE),
            node_start_s=settings.node_start_s,
            assumed=pool.assumed(SOURCE),
        )
    unavailable = pool.count_of(settings.max_unavailable, 0, "max_unavailable")
    surge = pool.count_of(settings.max_surge, 1, "max_surge")
    surge = surge if surge or unavailable else 1
    return Surge(
        pool=pool.name,
        name="a GKE surge upgrade",
        nodes=pool.nodes,
        parallel=surge + unavailable,
        surge=surge,
        unavailable=unavailable,
        deadline=Deadline("GKE", settings.drain_timeout_s or DRAIN_TIMEOUT_S, AtDeadline.KILL),
        node_start_s=settings.node_start_s,
        assumed=pool.assumed(SOURCE),
    )


def _read_description(document: Mapping[str, Any]) -> tuple[str, Mapping[str, Any]] | None:
    """Read the output of `gcloud container node-pools describe --format=json`, which leaves out what is 0."""
    if "/nodePools/" not in unstructured.text(document, "selfLink"):
        return None
    name, upgrade = unstructured.text(document, "name"), unstructured.mapping(document, "upgradeSettings")
    if "ERROR" in unstructured.text(document, "status"):
        raise ValueError(f"node pool {name} reports an error; repair it before an upgrade")
    is_autoscaled = "autoscaledRolloutPolicy" in unstructured.mapping(upgrade, "blueGreenSettings")
    if is_autoscaled or upgrade.get("strategy", "SURGE") not in ("SURGE", "BLUE_GREEN"):
        raise ValueError(
            f"node pool {name} uses neither surge nor standard blue-green, and other GKE strategies are not modelled"
        )
    of_nodes = {
        "labels": unstructured.mapping(document, "config.labels"),
        "taints": described_taints(document, "config.taints"),
    }
    if upgrade.get("strategy") != "BLUE_GREEN":
        limits = {"max_surge": upgrade.get("maxSurge", 0), "max_unavailable": upgrade.get("maxUnavailable", 0)}
        return name, {"strategy": "surge", **of_nodes, **(limits if upgrade else {})}
    batches = unstructured.mapping(upgrade, "blueGreenSettings.standardRolloutPolicy")
    share = batches.get("batchPercentage")
    return name, {
        "strategy": "blue-green",
        **of_nodes,
        "max_unavailable": f"{ceil(100 * share)}%" if isinstance(share, int | float) else batches.get("batchNodeCount"),
        "soak_s": duration_s(unstructured.text(batches, "batchSoakDuration")),
        "pool_soak_s": duration_s(unstructured.text(upgrade, "blueGreenSettings.nodePoolSoakDuration")),
    }


PROVIDER = Provider(
    rank=30,
    pool_of=lambda node: node.labels.get("cloud.google.com/gke-nodepool"),
    strategy=_strategy,
    settings=(
        *("strategy: surge", "max_surge", "max_unavailable", "drain_timeout_s", "labels", "taints", "node_start_s"),
        *("strategy: blue-green", "soak_s", "pool_soak_s"),
    ),
    read_description=_read_description,
)
