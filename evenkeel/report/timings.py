"""The durations that a fault has measured, under labels that last from run to run."""

from __future__ import annotations

import math

from msgspec import Struct, field

from evenkeel.base.result.model import Check, Experiment, Run, Verdict

NOT_SEEN = "not seen"


class Timing(Struct, frozen=True, kw_only=True):
    """A duration measured in one run. `seconds` is None if it was not observed or not part of the run."""

    seconds: float | None = None
    error_s: float = 0.0
    budget_s: float | None = None
    verdict: Verdict | None = None  # None: there is no limit
    cut_short: bool = False  # `seconds` is a lower bound
    missing_reason: str = field(default="", name="missing")


def timings(experiment: Experiment, run: Run) -> dict[tuple[str, str], Timing]:
    """Return all durations of an experiment, keyed by kind and by a label that is stable across runs.

    The kind is "outage" for a probed target that has a limit, "time" for a timed check, and "step" for an event of the
    recovery.
    """
    if experiment.injected is None:
        return {}
    by_key = {
        ("outage", f"{t.name} out"): Timing(
            seconds=t.affected_s,
            error_s=t.error_bar_s,
            budget_s=t.budget_s,
            verdict=t.verdict,
            cut_short=t.cut_short,
        )
        for t in experiment.targets
        if t.budget_s is not None
    }
    for check in sorted(experiment.checks, key=_completion_time):  # of several with one name, the last wins
        if check.seconds is not None or check.budget_s is not None:
            by_key["time", check.name + _component_suffix(check.subject)] = Timing(
                seconds=check.seconds,
                budget_s=check.budget_s,
                verdict=check.verdict if check.budget_s is not None else None,
                missing_reason="" if check.seconds is not None else NOT_SEEN,
            )
    steps = sorted(_steps(experiment, run).items(), key=lambda item: item[1])
    return by_key | {("step", label): Timing(seconds=offset_s) for label, offset_s in steps}


def _completion_time(check: Check) -> float:
    return math.inf if check.seconds is None else check.seconds


def _component_suffix(component: str) -> str:
    return f" of {component}" if component else ""


def _steps(experiment: Experiment, run: Run) -> dict[str, float]:
    """Return the time of the first detection, the first action and the last recovery of each event.

    Nodes are identified by role, because their names differ between runs.
    """
    roles = {node.name: node.role for node in run.cluster.nodes}
    offsets_s: dict[str, float] = {}
    for phase in experiment.phases:
        role = roles.get(phase.node)
        step = f"{phase.kind}: {phase.event}{_component_suffix(phase.subject)}" + (f" ({role})" if role else "")
        choose = max if phase.kind == "recovered" else min
        offsets_s[step] = choose(phase.since_injection_s, offsets_s.get(step, phase.since_injection_s))
    return offsets_s
