"""Chooses what a run does next. The plan is already in order, and has no fault that can't be measured."""

from __future__ import annotations

from collections.abc import Sequence
from typing import NamedTuple

from evenkeel.chaos.prove.plan.model import Plan, PlannedFault
from evenkeel.chaos.result import PASS, Result

MAX_FAULTS_IN_VAIN = 2  # the run ends after this many faults in a row could not start
MAX_OVERLOADS = 4  # the run ends after this many faults in a row overloaded the cluster
STOPPED = "a stop condition ended an earlier fault"
OVERLOADED = "the cluster stays overloaded; give it more CPU, or test fewer services at a time"


class Watch(NamedTuple):
    """Wait for late damage after the last fault of the run or of a lane. Any other shows during the next fault."""


class End(NamedTuple):
    reason: str = ""


def next_step(
    plan: Plan, results: Sequence[Result], unhealthy: Sequence[str], *, has_watched: bool
) -> PlannedFault | Watch | End:
    if unhealthy and results[-1].starvation:
        return End(OVERLOADED)
    if unhealthy:
        return End(f"the cluster is not healthy: {'; '.join(unhealthy)}; repair that, and run this again")
    if plan.faults:
        return plan.faults[0]
    return Watch() if results and not has_watched else End()


def reason_to_abort(results: Sequence[Result], *, is_namespace: bool) -> str:
    """Return why a run must end at once, without waiting or restarting anything. It is empty if the run may go on.

    `is_namespace` says that whole namespaces are tested, and not one service. Only then does a stop condition end the
    run. A result has `starvation` if its fault overloaded the cluster.
    """
    if results[-1].stop_reason and is_namespace:
        return STOPPED
    results = _in_a_row(results)
    if sum(result.injected is None for result in results[-MAX_FAULTS_IN_VAIN:]) == MAX_FAULTS_IN_VAIN:
        return f"{MAX_FAULTS_IN_VAIN} faults in a row could not start"
    overloads = sum(bool(result.starvation) and result.verdict != PASS for result in results[-MAX_OVERLOADS:])
    return OVERLOADED if overloads == MAX_OVERLOADS else ""


def _in_a_row(results: Sequence[Result]) -> list[Result]:
    """Leave out the faults that ran beside a later one, because one mishap hits all lanes."""
    kept: list[Result] = []
    for result in reversed(results):
        if not (kept and result.finished and kept[0].started and result.finished > kept[0].started):
            kept.insert(0, result)
    return kept
