"""The provider reclaims all spot nodes at once, and has no new ones to offer."""

from __future__ import annotations

from dataclasses import dataclass

from evenkeel.base.result.matrix import Scenario
from evenkeel.kube.snapshot.snapshot import NotApplicable
from evenkeel.model.simulation import cloud
from evenkeel.model.simulation.engine import Simulation
from evenkeel.model.simulation.model import Cluster
from evenkeel.model.simulation.node_lifecycle import fail_nodes
from evenkeel.model.simulation.simulate import ScenarioModel


@dataclass(frozen=True)
class SpotReclaim:
    """The termination of all spot instances. The notice is too short to rely on, so no drain precedes it."""

    target = "all spot nodes"

    def inject(self, simulation: Simulation) -> None:
        simulation.can_provision = lambda node: not cloud.is_spot(node)
        fail_nodes(simulation, list(filter(cloud.is_spot, simulation.state.nodes.values())), deleted_after_s=0)


def _disruptions(cluster: Cluster) -> list[SpotReclaim]:
    if not any(map(cloud.is_spot, cluster.state.nodes.values())):
        raise NotApplicable("no spot node is visible")
    return [SpotReclaim()]


SCENARIOS = {Scenario.SPOT: ScenarioModel(_disruptions, objective_of="F-09")}
