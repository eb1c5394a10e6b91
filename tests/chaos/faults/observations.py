"""Builds victims and observations for the unit tests of faults."""

from __future__ import annotations

from collections.abc import Sequence
from types import SimpleNamespace
from typing import Any, cast

from evenkeel.chaos.context.experiment_context import ExperimentContext
from evenkeel.chaos.faults.fault import Fault
from evenkeel.chaos.faults.observation import Observation
from evenkeel.chaos.faults.observers import recovery_steps
from evenkeel.chaos.faults.victim import Victim
from evenkeel.chaos.history.observer import Change

CONTROL_PLANE_NODE = Victim(kind="Node", name="master-1", nodes=("master-1",))
CONTEXT = cast(
    ExperimentContext,
    SimpleNamespace(app_name="web", app_namespace="reference", app="Deployment reference/web", on=None),
)


def change(at: float, subject: str, old: Any, new: Any) -> Change:
    return Change(at=at, key=subject, old=old, new=new)


def observation_of(changes: Sequence[Change], injected: float, victim: Victim = CONTROL_PLANE_NODE) -> Observation:
    return Observation(CONTEXT, victim, changes, injected)


def required_steps(fault: Fault, observation: Observation) -> dict[str, float | None]:
    """Return the seconds that each required recovery step took, by its name and subject; None if it was not seen."""
    return {
        f"{step.name} {step.component}".strip(): None
        if step.at is None
        else round(step.at - (observation.injected if step.since is None else step.since), 6)
        for step in recovery_steps(fault.observers, observation)
        if step.poller
    }


def observed_steps(fault: Fault, observation: Observation) -> list[tuple[str, float]]:
    """Return the kind and time of each observed step, in chronological order."""
    steps = [(step.kind, step.at) for step in recovery_steps(fault.observers, observation) if step.at is not None]
    return sorted(steps, key=lambda step: step[1])
