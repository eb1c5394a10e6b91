"""Pods without a controller, which nothing replaces."""

from __future__ import annotations

from evenkeel.model.simulation.engine import Controller, Simulation
from evenkeel.model.simulation.model import SimulatedPod
from evenkeel.model.simulation.timeline import Obstacle, ObstacleKind


class NoController(Controller):
    """Only records that the pod is lost."""

    def on_terminating(self, simulation: Simulation, pod: SimulatedPod) -> None:
        simulation.note(Obstacle(ObstacleKind.UNMANAGED, pod))


CONTROLLERS = {"Pod": NoController()}
