"""Runs a recovery control's experiments on the lab and evaluates the control."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Any

from evenkeel.audit.verdict import ControlOutcome
from evenkeel.chaos.context.settings import Settings
from evenkeel.chaos.experiment import runner
from evenkeel.chaos.result import Result
from tests.chaos.recovery import seen_failing


def evaluate_recovery(
    control: str, run_settings: Settings, workloads: Sequence[Any] = ()
) -> tuple[ControlOutcome, list[Result]]:
    """Return the control's outcome and the result of each experiment."""
    results: list[Result] = []

    def run(experiment: str, target: str = "") -> Result:
        results.append(runner.run(experiment, run_settings, target))
        return results[-1]

    profile = run_settings.load_profile()
    return seen_failing.evaluate_recovery(control, run, profile, workloads=workloads), results
