"""Runs one disruption on a cluster."""

from __future__ import annotations

from collections.abc import Callable, Iterable
from dataclasses import dataclass
from typing import Protocol

from evenkeel.model.simulation import cloud, horizontal_scaling
from evenkeel.model.simulation.engine import Simulation
from evenkeel.model.simulation.model import Cluster
from evenkeel.model.simulation.registry import controller_for
from evenkeel.model.simulation.timeline import Timeline


class Disruption(Protocol):
    """One thing that happens to a cluster, such as the drain of a particular node. Equal disruptions are hashable."""

    @property
    def target(self) -> str:
        """What is disrupted, such as "Node worker-2". It is empty if there is no single such object."""

    def inject(self, simulation: Simulation) -> None:
        """Start the disruption."""


@dataclass(frozen=True)
class Perhaps:
    """A disruption that need not happen. Only its pessimistic variant is simulated, and its impact is `possible`."""

    disruption: Disruption

    @property
    def target(self) -> str:
        return self.disruption.target

    def inject(self, simulation: Simulation) -> None:
        self.disruption.inject(simulation)


@dataclass(frozen=True)
class ScenarioModel:
    """A column of the failure matrix.

    `disruptions` yields every way in which the scenario can happen to a cluster. It raises `NotApplicable` if it cannot
    happen, and `Unreadable` if that is not known. `fault` is the id of the fault that tests the scenario, and whose
    recovery objective limits the outage. If no fault tests it, it may share the objective of the fault `objective_of`.
    A `cluster_wide` scenario is the same event for all services, and one that `evicts` depends on PodDisruptionBudgets.
    """

    disruptions: Callable[[Cluster], Iterable[Disruption]]
    fault: str = ""
    cluster_wide: bool = True
    evicts: bool = False
    objective_of: str = ""


def simulate(cluster: Cluster, disruption: Disruption, variant: int = 0, *, exhaustive: bool = False) -> Timeline:
    """Return what happens to the cluster, which is left unchanged. The same arguments give the same timeline.

    If the timeline is contested, other variants may end differently. Set `exhaustive` to also follow the pods whose
    replacement does not matter to any service.
    """
    with cluster.state.transaction():
        simulation = Simulation(cluster, controller_for, variant, exhaustive)
        disruption.inject(simulation)
        if cluster.autoscaler is not None:
            simulation.start(cloud.autoscale(simulation, cluster.autoscaler))
        if cluster.has_load:
            simulation.start(horizontal_scaling.react_to_overloads(simulation))
        return simulation.run()
