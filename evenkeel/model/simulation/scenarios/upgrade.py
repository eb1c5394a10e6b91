"""Every node is drained in turn, and is then restarted or, on a cloud, replaced."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass

from evenkeel.base.result.matrix import Scenario
from evenkeel.kube.snapshot.snapshot import NotApplicable
from evenkeel.model.scheduling.scheduler import SMALL_POOL, candidate_nodes
from evenkeel.model.scheduling.state import NodeInfo
from evenkeel.model.simulation import cloud
from evenkeel.model.simulation.cloud import KARPENTER_NODE_POOL
from evenkeel.model.simulation.drain import drain
from evenkeel.model.simulation.engine import Process, Simulation
from evenkeel.model.simulation.model import Cluster, SimulatedPod, Traffic, Trigger, pods_on
from evenkeel.model.simulation.pod_states import Phase
from evenkeel.model.simulation.scenarios.drain import Drain
from evenkeel.model.simulation.simulate import ScenarioModel
from evenkeel.model.simulation.timeline import Obstacle, ObstacleKind
from evenkeel.model.simulation.timings import NODE_RESTART_S


@dataclass(frozen=True)
class Upgrade:
    """The upgrade of some nodes, one after another. Evicted pods collect on the nodes whose turn is still to come."""

    nodes: tuple[NodeInfo, ...]
    target = ""

    def inject(self, simulation: Simulation) -> None:
        simulation.timeline.contested = True  # the order of the nodes is arbitrary
        nodes = simulation.random.sample(self.nodes, len(self.nodes))
        simulation.start(_upgrade(simulation, nodes), operation=True)


def _upgrade(simulation: Simulation, nodes: Sequence[NodeInfo]) -> Process:
    for node in nodes:
        if KARPENTER_NODE_POOL in node.labels and (protected := list(filter(_forbids_disruption, pods_on(node)))):
            simulation.timeline.blocked |= {pod.owner: Obstacle(ObstacleKind.DO_NOT_DISRUPT, pod) for pod in protected}
            continue
        was_cordoned = node.cordoned
        replaced = cloud.is_cloud_instance(node)
        if replaced:
            cloud.provision(simulation, node)
        evictable = [pod for pod in pods_on(node) if simulation.controller_for(pod.owner).evictable]
        yield from drain(simulation, [node])
        # If the drain is stuck, the upgrade is continued without this node to find the other problems.
        if all(map(simulation.is_deleted, evictable)):
            yield simulation.all_gone(evictable)
            yield from _replace(simulation, node) if replaced else _restart(simulation, node)
        simulation.state.set_cordoned(node, was_cordoned)
        simulation.retry_unschedulable(node)
        yield simulation.sleep(NODE_RESTART_S / 4)  # until the next drain, the pods that waited for the node start


def _forbids_disruption(pod: SimulatedPod) -> bool:
    """Source: Karpenter documentation, "Disruption"."""
    workload = pod.owner.workload
    annotations = workload.template.metadata.annotations if workload is not None else None
    return (annotations or {}).get("karpenter.sh/do-not-disrupt") == "true"


def _restart(simulation: Simulation, node: NodeInfo) -> Process:
    pods = [pod for pod in pods_on(node) if simulation.is_ready(pod) or _is_starting(simulation, pod)]
    for pod in pods:
        simulation.set_unready(pod)
        simulation.set_traffic(pod, Traffic.NONE, Trigger.NODE_RESTARTED)
    yield simulation.sleep(NODE_RESTART_S)
    for pod in pods:
        simulation.restart(pod)


def _is_starting(simulation: Simulation, pod: SimulatedPod) -> bool:
    return pod.node is None and simulation.status(pod).phase is Phase.RUNNING  # it was created during the simulation


def _replace(simulation: Simulation, node: NodeInfo) -> Process:
    """Delete the node. Its DaemonSet pods are left as they are, and stand for those of the new node."""
    simulation.state.remove_node(node)
    for pod in pods_on(node):
        if simulation.controller_for(pod.owner).evictable:  # it came back after its eviction
            simulation.delete(pod, Trigger.NODE_RESTARTED)
    yield simulation.sleep(NODE_RESTART_S)


def _disruptions(cluster: Cluster) -> list[Upgrade | Drain]:
    """Return an upgrade of the nodes in small pools, and a drain of each other node.

    In a large pool, evicted pods rarely meet again and need not wait for their node, so each drain stands alone.
    """
    if cluster.from_manifests:
        raise NotApplicable("manifests don't show the cluster's nodes")
    state = cluster.state
    in_small_pools: set[NodeInfo] = set()
    for owner in cluster.owners:
        for info in {pod.replacement_info for pod in owner.pods if not pod.replacement_info.required_node}:
            if len(pool := candidate_nodes(info, state)) <= SMALL_POOL:
                in_small_pools.update(pool)
    if len(state.nodes) <= SMALL_POOL:
        in_small_pools.update(state.nodes.values())
    nodes = [node for node in state.nodes.values() if node.node.ready]
    in_turn = tuple(node for node in nodes if node in in_small_pools)
    return [Upgrade(in_turn), *(Drain((node,)) for node in nodes if node.pods and node not in in_small_pools)]


SCENARIOS = {Scenario.UPGRADE: ScenarioModel(_disruptions, evicts=True)}
