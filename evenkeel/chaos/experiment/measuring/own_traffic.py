"""Runs the user's locustfile during an experiment, and evaluates it and the policy's objectives."""

from __future__ import annotations

from evenkeel.base import progress
from evenkeel.chaos.clients.traffic import locustfile, objectives, outages
from evenkeel.chaos.clients.traffic.user_traffic import UserTraffic
from evenkeel.chaos.experiment.experiment_run import ExperimentRun
from evenkeel.chaos.result import UNKNOWN, Check, Result


def start(run: ExperimentRun) -> None:
    """Start the traffic, and wait until it works and the objectives are met.

    Raises:
        LocustfileError: The traffic does not work.
        ObjectiveError: An objective is not met, or can't be evaluated.
    """
    if traffic := locustfile.configured(run.settings, run.profile):
        limit_s = run.limits.of_traffic(run.context.applications[0], traffic.max_outage_s).seconds
        progress.report(f"starting {traffic.users} users of {traffic.locustfile}")
        run.traffic = UserTraffic(traffic, locustfile.default_host(run.settings), limit_s)
        run.traffic.wait_for_baseline()
    run.objectives = objectives.configured(run.settings, run.profile, run.context.cluster)
    if run.objectives is not None:
        run.objectives.wait_for_baseline()


def finish(run: ExperimentRun) -> None:
    """Let the traffic reach its verdict, and evaluate the objectives while their metrics still have traffic."""
    end = run.clock.now()
    if run.traffic is not None:
        run.traffic.wait_until_conclusive(run.injected)
    if run.objectives is not None:
        progress.report("evaluating the objectives after the next scrape")
        run.objective_checks = [
            Check(
                name=objectives.CHECK_NAME,
                subject=outcome.objective.name,
                verdict=outcome.verdict,
                message=outcome.message,
            )
            for outcome in run.objectives.evaluate(run.injected, end)
        ]


def add_results(run: ExperimentRun, result: Result) -> None:
    """Add a target for each named request, and a check for Locust and for each objective."""
    if run.traffic is not None:
        period = outages.Period(
            start=run.injected,
            end=run.rollback_finished,
            rollback=None if run.journal_entry is None else run.rollback_started,
            format_timestamp=run.clock.format_timestamp,
        )
        targets, check = run.traffic.evaluate(period)
        result.targets += targets
        result.checks.append(check)
    result.checks += run.objective_checks or [
        Check(
            name=objectives.CHECK_NAME,
            subject=objective.name,
            verdict=UNKNOWN,
            message=f"{objective.name}: the experiment ended before it was evaluated",
        )
        for objective in run.profile.objectives
    ]
