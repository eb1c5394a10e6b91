"""A new version of one workload is rolled out, or its pods are restarted."""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import dataclass

from evenkeel.base.result.matrix import Scenario
from evenkeel.model.simulation.engine import Simulation
from evenkeel.model.simulation.model import Cluster, Owner
from evenkeel.model.simulation.simulate import ScenarioModel


@dataclass(frozen=True)
class Rollout:
    """The rollout of a revision that behaves like the current one."""

    owner: Owner

    @property
    def target(self) -> str:
        return self.owner.reference

    def inject(self, simulation: Simulation) -> None:
        simulation.start(simulation.controller_for(self.owner).roll_out(simulation, self.owner), operation=True)


def _disruptions(cluster: Cluster) -> Iterator[Rollout]:
    return (Rollout(owner) for owner in cluster.owners if any(pod.backends for pod in owner.pods))


SCENARIOS = {Scenario.ROLLOUT: ScenarioModel(_disruptions, "F-26", cluster_wide=False)}
