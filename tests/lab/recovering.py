"""A control of recovery on the lab: it breaks what it always breaks, and judges what was measured."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Any

from evenkeel.audit.verdict import Outcome
from evenkeel.chaos import runner
from evenkeel.chaos.result import Result
from evenkeel.chaos.settings import Settings
from tests.recovery import seen_failing


def judged(control: str, aimed: Settings, workloads: Sequence[Any] = ()) -> tuple[Outcome, list[Result]]:
    """The verdict, and the result of each experiment."""
    results: list[Result] = []

    def run(experiment: str, target: str = "") -> Result:
        results.append(runner.run(experiment, aimed, target))
        return results[-1]

    profile = aimed.load_profile()
    return seen_failing.judged(control, run, profile, workloads=workloads), results
