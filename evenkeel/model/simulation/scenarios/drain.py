"""A node is drained and stays cordoned."""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import dataclass

from evenkeel.base.result.matrix import Scenario
from evenkeel.model.scheduling.state import NodeInfo
from evenkeel.model.simulation.drain import drain, kubectl_refusal
from evenkeel.model.simulation.engine import Simulation
from evenkeel.model.simulation.model import Cluster
from evenkeel.model.simulation.simulate import ScenarioModel


@dataclass(frozen=True)
class Drain:
    """The simultaneous drain of some nodes."""

    nodes: tuple[NodeInfo, ...]

    @property
    def target(self) -> str:
        return f"Node {', '.join(node.name for node in self.nodes)}"

    def inject(self, simulation: Simulation) -> None:
        simulation.start(drain(simulation, self.nodes, own_refusal=kubectl_refusal), operation=True)


def _disruptions(cluster: Cluster) -> Iterator[Drain]:
    return (Drain((node,)) for node in cluster.state.nodes.values() if node.pods)


SCENARIOS = {Scenario.DRAIN: ScenarioModel(_disruptions, "F-08", evicts=True)}
