"""Runs the user's locustfile during an experiment or a load test, and evaluates it and the policy's objectives."""

from __future__ import annotations

from collections.abc import Callable

from evenkeel.base import progress
from evenkeel.chaos.clients.traffic import locustfile, objectives, outages
from evenkeel.chaos.clients.traffic.user_traffic import UserTraffic
from evenkeel.chaos.experiment.experiment_run import ExperimentRun
from evenkeel.chaos.experiment.measuring.measurement import Measurement
from evenkeel.chaos.result import UNKNOWN, Check, Result
from evenkeel.model.impact.outage_limit import OutageLimit


def start(run: ExperimentRun, measurement: Measurement, limit: Callable[[float | None], OutageLimit]) -> None:
    """Start the traffic, and wait until it works and the objectives are met.

    `limit` returns the longest outage of a request, given the seconds that the traffic's own settings allow, if any.

    Raises:
        LocustfileError: The traffic does not work.
        ObjectiveError: An objective is not met, or can't be evaluated.
    """
    if traffic := locustfile.configured(run.settings, run.profile):
        limit_s = limit(traffic.max_outage_s).seconds
        progress.report(f"starting {traffic.users} users of {traffic.locustfile}")
        measurement.traffic = UserTraffic(traffic, locustfile.default_host(run.settings), limit_s)
        measurement.traffic.wait_for_baseline()
    measurement.objectives = objectives.configured(run.settings, run.profile, run.context.cluster)
    if measurement.objectives is not None:
        measurement.objectives.wait_for_baseline()


def finish(measurement: Measurement, start: float, end: float) -> None:
    """Let the traffic reach its verdict, and evaluate the objectives while their metrics still have traffic."""
    if measurement.traffic is not None:
        measurement.traffic.wait_until_conclusive(start)
    if measurement.objectives is not None:
        progress.report("evaluating the objectives after the next scrape")
        measurement.objective_outcomes = measurement.objectives.evaluate(start, end)


def add_results(run: ExperimentRun, measurement: Measurement, result: Result) -> None:
    """Add a target for each named request, and a check for Locust and for each objective."""
    if measurement.traffic is not None:
        period = outages.Period(
            start=run.times.injected,
            end=run.times.rollback_finished,
            rollback=None if run.injection.journal_entry is None else run.times.rollback_started,
            format_timestamp=run.clock.format_timestamp,
        )
        targets, check = measurement.traffic.evaluate(period)
        result.targets += targets
        result.checks.append(check)
    outcomes = measurement.objective_outcomes or [
        objectives.Outcome(objective, UNKNOWN, "the experiment ended before it was evaluated")
        for objective in run.profile.objectives
    ]
    result.checks += [
        Check(name=objectives.CHECK_NAME, subject=each.objective.name, verdict=each.verdict, message=each.message)
        for each in outcomes
    ]
