"""The stop condition that needs no configuration: a total outage that nobody accepted is clearly over its limit."""

from __future__ import annotations

import logging
from collections.abc import Callable, Iterable

from evenkeel.base.profile import matches_any_glob
from evenkeel.chaos.checks.ongoing_outages import LimitedCalls, describe_total
from evenkeel.chaos.experiment.experiment_run import ExperimentRun
from evenkeel.chaos.history.poll_history import NEVER
from evenkeel.chaos.history.sample import SamplesError
from evenkeel.chaos.safety.monitor import StopCondition

logger = logging.getLogger("evenkeel.experiments")

NAME = "total outage that nobody accepted"


def conditions(run: ExperimentRun, clients: Callable[[], Iterable[LimitedCalls]]) -> list[StopCondition]:
    """Return the condition on the calls that `clients` returns, or none if any outage is accepted.

    A test that asserts survival decides for itself. A client that can't be read stops nothing, because the verdict
    reports that.
    """
    if run.settings.accept_outage or run.settings.must_survive or run.fault.id in run.profile.disruption.beyond:
        return []

    def is_accepted(client: LimitedCalls) -> bool:
        if not client.services:  # it may need any service whose outage was accepted
            return bool(run.injection.blast_radius)
        return any(matches_any_glob(service, run.profile.disruption.accept_outage) for service in client.services)

    def evaluate() -> str:
        if run.times.injected == NEVER:
            return ""
        try:
            outages = (describe_total(client, run.times.injected) for client in clients() if not is_accepted(client))
            return next(filter(None, outages), "")
        except (OSError, SamplesError) as error:
            logger.debug("not measured: %s", error)
            return ""

    return [StopCondition(NAME, evaluate)]


def has_stopped(run: ExperimentRun) -> bool:
    return run.trigger is not None and run.trigger.condition == NAME
