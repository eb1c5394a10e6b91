"""A node loses power: any node, or one of the control plane."""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import dataclass
from math import inf

from evenkeel.base.result.matrix import Scenario
from evenkeel.kube.snapshot.snapshot import NotApplicable, Unreadable
from evenkeel.model.scheduling.state import NodeInfo
from evenkeel.model.simulation import cloud
from evenkeel.model.simulation.engine import Simulation
from evenkeel.model.simulation.model import Cluster
from evenkeel.model.simulation.node_lifecycle import fail_nodes
from evenkeel.model.simulation.simulate import ScenarioModel
from evenkeel.model.simulation.timings import NODE_DELETION_S


@dataclass(frozen=True)
class NodeFailure:
    """The simultaneous failure of some nodes. A cloud terminates such instances after a while."""

    nodes: tuple[NodeInfo, ...]

    @property
    def target(self) -> str:
        return f"Node {', '.join(node.name for node in self.nodes)}"

    def inject(self, simulation: Simulation) -> None:
        replaced = all(map(cloud.is_cloud_instance, self.nodes))
        fail_nodes(simulation, self.nodes, NODE_DELETION_S if replaced else inf)


def _any_node(cluster: Cluster) -> Iterator[NodeFailure]:
    return (NodeFailure((node,)) for node in cluster.state.nodes.values() if node.pods)


def _control_plane_node(cluster: Cluster) -> list[NodeFailure]:
    if cluster.unknown_nodes:
        raise Unreadable(cluster.unknown_nodes.text, cluster.unknown_nodes.code)
    failures = [NodeFailure((node,)) for node in cluster.state.nodes.values() if node.node.control_plane]
    if not failures:
        raise NotApplicable("no control-plane node is visible")
    return failures


SCENARIOS = {
    Scenario.NODE: ScenarioModel(_any_node, "F-04"),
    Scenario.CONTROL_PLANE: ScenarioModel(_control_plane_node, "F-10"),
}
