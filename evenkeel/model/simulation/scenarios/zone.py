"""All nodes of a zone lose power, or are cut off."""

from __future__ import annotations

from dataclasses import dataclass

from evenkeel.base.result.matrix import Scenario
from evenkeel.kube.snapshot.snapshot import NotApplicable, Unreadable
from evenkeel.model.simulation.engine import Simulation
from evenkeel.model.simulation.model import Cluster
from evenkeel.model.simulation.node_lifecycle import fail_nodes
from evenkeel.model.simulation.simulate import ScenarioModel


@dataclass(frozen=True)
class ZoneFailure:
    """The failure of a zone. The cloud can neither terminate its instances nor start new ones there."""

    zone: str

    @property
    def target(self) -> str:
        return f"Zone {self.zone}"

    def inject(self, simulation: Simulation) -> None:
        simulation.can_provision = lambda node: node.zone != self.zone
        fail_nodes(simulation, [node for node in simulation.state.nodes.values() if node.zone == self.zone])


def _disruptions(cluster: Cluster) -> list[ZoneFailure]:
    if cluster.unknown_nodes:
        raise Unreadable(cluster.unknown_nodes.text, cluster.unknown_nodes.code)
    zones = sorted({node.zone for node in cluster.state.nodes.values()} - {""})
    if len(zones) < 2:
        raise NotApplicable("the cluster has fewer than two zones")
    return [ZoneFailure(zone) for zone in zones]


SCENARIOS = {Scenario.ZONE: ScenarioModel(_disruptions, "F-09")}
