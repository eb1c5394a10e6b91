"""Runs the user's locustfile during an experiment or a load test, and reads the policy's objectives."""

from __future__ import annotations

from collections.abc import Callable

from evenkeel.base import progress
from evenkeel.chaos.clients.addresses import relay
from evenkeel.chaos.clients.traffic import locustfile, objectives
from evenkeel.chaos.clients.traffic.user_traffic import UserTraffic
from evenkeel.chaos.experiment.experiment_run import ExperimentRun
from evenkeel.chaos.experiment.measuring.measurement import Measurement
from evenkeel.model.impact.outage_limit import OutageLimit


def start(run: ExperimentRun, measurement: Measurement, limit: Callable[[], OutageLimit]) -> None:
    """Start the traffic, and wait until it works and the objectives are met.

    `limit` returns the longest outage of a request. It is called only if there is a locustfile.

    Raises:
        LocustfileError: The traffic does not work.
        ObjectiveError: An objective is not met, or can't be evaluated.
    """
    if traffic := locustfile.configured(run.settings, run.profile):
        limit_s = limit().seconds
        relay.connect_policy(run.settings)
        progress.report(f"starting {traffic.users} users of {traffic.locustfile}")
        measurement.traffic = UserTraffic(traffic, locustfile.default_host(run.settings), limit_s)
        measurement.traffic.wait_for_baseline()
    start_objectives(run, measurement)


def start_objectives(run: ExperimentRun, measurement: Measurement) -> None:
    """Wait until the objectives are met. Raises `ObjectiveError` if one is not, or can't be evaluated."""
    measurement.objectives = objectives.configured(run.settings, run.profile, run.context.cluster)
    if measurement.objectives is not None:
        measurement.objectives.wait_for_baseline()


def finish(measurement: Measurement, start: float, end: float) -> None:
    """Wait until the user's traffic has a conclusive result, and then read the objectives for `start` to `end`.

    The traffic keeps running meanwhile, because the objectives' metrics may depend on it.
    """
    if measurement.traffic is not None:
        measurement.traffic.wait_until_conclusive(start)
    if measurement.objectives is not None:
        progress.report("evaluating the objectives after the next scrape")
        measurement.objective_readings = measurement.objectives.read(start, end)
