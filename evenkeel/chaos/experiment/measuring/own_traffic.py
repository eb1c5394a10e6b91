"""Runs the user's locustfile during an experiment or a load test, and reads the policy's objectives."""

from __future__ import annotations

from collections.abc import Callable, Iterator, Mapping
from contextlib import contextmanager

from evenkeel.base import progress
from evenkeel.chaos.clients.addresses import relay
from evenkeel.chaos.clients.client import running
from evenkeel.chaos.clients.traffic import locustfile, objectives
from evenkeel.chaos.clients.traffic.objectives import Objectives
from evenkeel.chaos.clients.traffic.user_traffic import UserTraffic
from evenkeel.chaos.experiment.experiment_run import ExperimentRun
from evenkeel.chaos.history.metrics import Reading
from evenkeel.model.impact.outage_limit import OutageLimit


@contextmanager
def users(run: ExperimentRun, limit: Callable[[], OutageLimit]) -> Iterator[UserTraffic | None]:
    """Run the locustfile, if there is one, once its requests work. Raises `LocustfileError`."""
    if not (traffic := locustfile.configured(run.settings, run.profile)):
        yield None
        return
    limit_s = limit().seconds
    relay.connect_policy(run.settings)
    progress.report(f"starting {traffic.users} users of {traffic.locustfile}")
    with running(UserTraffic(traffic, locustfile.default_host(run.settings), limit_s)) as client:
        client.wait_for_baseline()
        yield client


def await_objectives(run: ExperimentRun) -> Objectives | None:
    """Return the policy's objectives once they are met. Raises `ObjectiveError`."""
    configured = objectives.configured(run.settings, run.profile, run.context.cluster)
    if configured is not None:
        configured.wait_for_baseline()
    return configured


def read_objectives(configured: Objectives | None, start: float, end: float) -> Mapping[str, Reading]:
    """Return the readings by query. Any traffic on which their metrics depend must still run."""
    if configured is None:
        return {}
    progress.report("evaluating the objectives after the next scrape")
    return configured.read(start, end)
