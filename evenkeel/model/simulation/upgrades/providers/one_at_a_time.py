"""Models the upgrade of nodes without a known provider: `kubectl drain` empties one node at a time, with no timeout."""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import dataclass

from evenkeel.model.scheduling.state import NodeInfo
from evenkeel.model.simulation import cloud
from evenkeel.model.simulation.drain import empty, kubectl_refusal
from evenkeel.model.simulation.engine import Process, Simulation
from evenkeel.model.simulation.model import Cluster, SimulatedPod, Trigger, pods_on
from evenkeel.model.simulation.pod_states import Phase
from evenkeel.model.simulation.timings import NODE_RESTART_S
from evenkeel.model.simulation.upgrades.strategy import Pool, Provider, Strategy, all_at_once, delete_node, uncordon

POOL = "other"


@dataclass(frozen=True, kw_only=True)
class OneAtATime(Strategy):
    """Each node is restarted or, on a cloud, replaced. Evicted pods collect on the nodes whose turn is to come."""

    def run(self, simulation: Simulation) -> Process:
        nodes = iter(self.in_any_order(simulation))
        yield from all_at_once(simulation, [_upgrade(simulation, nodes) for _ in range(self.parallel)])


def _upgrade(simulation: Simulation, nodes: Iterator[NodeInfo]) -> Process:
    """Drain each node, and then restart it or, on a cloud, replace it with a node that is added before the drain.

    If the drain is stuck, the node is only uncordoned. Parallel upgrades take their nodes from the same iterator.
    """
    for node in nodes:
        is_replaced = cloud.is_cloud_instance(node)
        if is_replaced:
            cloud.provision(simulation, node)
        if (yield from empty(simulation, node, own_refusal=kubectl_refusal)):
            yield from _replace(simulation, node) if is_replaced else _restart(simulation, node)
        uncordon(simulation, node)
        yield simulation.sleep(NODE_RESTART_S / 4)  # until the next drain, the pods that waited for the node start


def _replace(simulation: Simulation, node: NodeInfo) -> Process:
    delete_node(simulation, node)
    yield simulation.sleep(NODE_RESTART_S)


def _restart(simulation: Simulation, node: NodeInfo) -> Process:
    """Restart a drained node. The pods that are still on it, such as those of DaemonSets, stop serving meanwhile."""
    # The simulation may be narrowed to some workloads. The pods of the others were not drained, and are ignored.
    remaining = (pod for pod in pods_on(node) if simulation.drains_owner(pod.owner))
    pods = [pod for pod in remaining if simulation.is_ready(pod) or _is_starting(simulation, pod)]
    for pod in pods:
        simulation.stop_serving(pod, Trigger.NODE_RESTARTED)
    yield simulation.sleep(NODE_RESTART_S)
    for pod in pods:
        simulation.restart(pod)


def _is_starting(simulation: Simulation, pod: SimulatedPod) -> bool:
    return pod.node is None and simulation.status(pod).phase is Phase.RUNNING  # it was created during the simulation


def _strategy(pool: Pool, _: Cluster) -> Strategy:
    parallel = max(1, pool.count(pool.settings.max_unavailable or 1))
    is_guessed = pool.settings.max_unavailable is None and any(map(cloud.is_cloud_instance, pool.nodes))
    assumed = ("nodes of no known pool are upgraded one at a time, and no drain is forced",) * is_guessed
    return OneAtATime(pool=POOL, name="kubectl drain", nodes=pool.nodes, parallel=parallel, assumed=assumed)


PROVIDER = Provider(rank=100, pool_of=lambda _: POOL, strategy=_strategy, settings=("max_unavailable",))
