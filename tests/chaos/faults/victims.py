"""Victims for claims about proofs, and what was seen around them."""

from __future__ import annotations

from collections.abc import Sequence
from types import SimpleNamespace
from typing import Any, cast

from evenkeel.chaos.context import ExperimentContext
from evenkeel.chaos.faults.fault import Fault, Observation, Victim
from evenkeel.chaos.observing.observer import Change

MASTER = Victim(kind="Node", name="master-1", node="master-1")
SCENE = cast(
    ExperimentContext, SimpleNamespace(app_name="web", app_namespace="reference", app="Deployment reference/web")
)


def change(at: float, subject: str, old: Any, new: Any) -> Change:
    return Change(at=at, subject=subject, old=old, new=new)


def seen(changes: Sequence[Change], injected: float, victim: Victim = MASTER) -> Observation:
    return Observation(SCENE, victim, changes, injected)


def due(fault: Fault, found: Observation) -> dict[str, float | None]:
    """What must happen, by the profile's word for it and its component, and how long it took."""
    return {
        f"{step.name} {step.subject}".strip(): None
        if step.at is None
        else round(step.at - (found.injected if step.since is None else step.since), 6)
        for step in fault.steps(found)
        if step.looks
    }


def told(fault: Fault, found: Observation) -> list[tuple[str, float]]:
    """The steps that were seen, as a report has them."""
    steps = [(step.kind, step.at) for step in fault.steps(found) if step.at is not None]
    return sorted(steps, key=lambda step: step[1])
