"""Turns the user's locustfile and the policy's objectives into figures of a load test."""

from __future__ import annotations

import time
from collections.abc import Iterator
from contextlib import contextmanager

from evenkeel.base.result.loads import LoadMetric
from evenkeel.chaos.checks import locust_requests
from evenkeel.chaos.clients.traffic import objectives, outages
from evenkeel.chaos.experiment.experiment_run import ExperimentRun
from evenkeel.chaos.experiment.measuring import own_traffic
from evenkeel.chaos.experiment.measuring.measurement import Measurement
from evenkeel.chaos.result import PASS, UNKNOWN, Check, Target, outage_text
from evenkeel.model.impact.outage_limit import ServiceClass, allowed_outage


@contextmanager
def measured(run: ExperimentRun, control: str) -> Iterator[list[LoadMetric]]:
    """Send the traffic throughout the block. Yield a list that has the figures, as those of `control`, afterwards.

    Raises:
        LocustfileError: The traffic does not work before the block.
        ObjectiveError: An objective is not met before the block.
    """
    figures: list[LoadMetric] = []
    measurement = Measurement()
    own_s = run.profile.traffic.max_outage_s
    try:
        own_traffic.start(
            run, measurement, lambda: allowed_outage(run.profile, control, ServiceClass(), override_s=own_s)
        )
        start = time.monotonic()
        yield figures
        period = outages.Period(start=start, end=time.monotonic(), format_timestamp=run.clock.format_timestamp)
        own_traffic.finish(measurement, period.start, period.end)
        if measurement.traffic is not None:
            locust, limit_s = measurement.traffic.finish(), measurement.traffic.limit_s
            targets, check = locust_requests.evaluate(locust, period, limit_s, run.profile.traffic.observe_only)
            figures += [figure for target in targets for figure in _request_figures(target, control)]
            figures.append(_locust_figure(check, control))
        for objective in run.profile.objectives:
            figures.append(_objective_figure(objectives.evaluate(objective, measurement.objective_readings), control))
    finally:
        measurement.stop()


def _request_figures(target: Target, control: str) -> Iterator[LoadMetric]:
    yield LoadMetric(
        control=control,
        name=f"outage of {target.name}",
        what=f"{target.name}: longest outage {outage_text(target)}, {target.failed} of {target.requests} failed",
        value=target.affected_s,
        budget=target.budget_s,
        why=target.reason,
        verdict=target.verdict,
    )
    latency = target.latency.during
    if latency.p99_s is not None:
        yield LoadMetric(
            control=control,
            name=f"p99 of {target.name}",
            what=f"{target.name}: p50 {latency.p50_s:.3f} s, p99 {latency.p99_s:.3f} s, max {latency.max_s:.3f} s",
            value=latency.p99_s,
            verdict=PASS,
        )


def _locust_figure(check: Check, control: str) -> LoadMetric:
    """Only a figure with a limit counts in the verdict, so a Locust that did not keep working gets one."""
    worked = check.verdict == PASS
    return LoadMetric(
        control=control,
        name=check.name,
        what=check.message,
        value=0 if worked else None,
        budget=None if worked else 0,
        unit="problems",
        verdict=PASS if worked else UNKNOWN,
    )


def _objective_figure(outcome: objectives.Outcome, control: str) -> LoadMetric:
    objective = outcome.objective
    return LoadMetric(
        control=control,
        name=f"objective {objective.name}",
        what=f"{objective.name}: {outcome.description}",
        value=outcome.worst,
        budget=objective.limit,
        unit="",
        at_least=objective.min is not None,
        verdict=outcome.verdict,
    )
