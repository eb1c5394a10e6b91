"""Decides which of the user's services may be loaded, how much, and when the load must stop."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import contextmanager
from functools import partial

from evenkeel.base.profile import Profile, matches_any_glob
from evenkeel.base.profile.fields import MAX_LOCUST_USERS
from evenkeel.chaos.context.application import Application, resolve
from evenkeel.chaos.experiment.experiment_run import ExperimentRun
from evenkeel.chaos.experiment.steps import stop_conditions, unaccepted_outage
from evenkeel.chaos.load.context import LoadContext, NotApplicableError
from evenkeel.chaos.load.load_block import LoadTestError
from evenkeel.chaos.load.traffic import LoadTraffic
from evenkeel.chaos.new_pods import evidence
from evenkeel.chaos.safety.monitor import StopCondition
from evenkeel.chaos.safety.preflight import RefusedError
from evenkeel.kube.clusters.cluster import Cluster

DEFAULT_PROBE_USERS = 100  # on an existing cluster; each sends one request a second
UNACCEPTED_OUTAGE_S = 30.0


def require_consent(app: Application, profile: Profile, cluster: Cluster, *, is_named: bool) -> None:
    """Raise `LoadTestError` or `NotApplicableError` unless `app` may be loaded. `is_named`: the user has chosen it."""
    if cluster.confined_to not in ("", app.namespace):
        raise LoadTestError(f"refused: {app} is outside namespace {cluster.confined_to}")
    permitted = profile.disruption.namespaces or (cluster.confined_to, *profile.night.namespaces)
    if not (is_named or cluster.disposable or matches_any_glob(app.namespace, permitted)):
        raise NotApplicableError(
            f"load is not permitted in namespace {app.namespace}; add it to disruption.namespaces in the policy"
        )


def require_working_new_pods(run: ExperimentRun, app: Application) -> None:
    """Raise `LoadTestError` unless the pods that an autoscaler adds may serve users, and may outlast the old ones."""
    context = run.context.with_guard(run.active_session.guard.check, run.monitor.change)
    if not context.cluster.disposable:
        context = context.about(resolve(context.rest, app))
        if obstacles := evidence.obstacles(context, run.settings, context.app_pods()):
            raise LoadTestError(str(RefusedError(obstacles)))


def flood_users(profile: Profile, *, disposable: bool) -> int:
    """Return the most users that may send the policy's requests even if they write, or 0 if none may."""
    return profile.traffic.max_users or (MAX_LOCUST_USERS if disposable else 0)


def max_users(context: LoadContext, traffic: LoadTraffic) -> int:
    """Return the most users with which `traffic` may drive an autoscaler."""
    if users := flood_users(context.profile, disposable=context.cluster.disposable):
        return users
    return DEFAULT_PROBE_USERS if traffic.locustfile is None else traffic.locustfile.users


@contextmanager
def stopping(run: ExperimentRun, context: LoadContext) -> Iterator[None]:
    """Raise `Stopped` in a `with` statement when a stop condition triggers, and end the traffic."""
    outage_over = partial(_outage_over, context)
    conditions = [
        stop_conditions.on_watchdog(run),
        *stop_conditions.on_prometheus(run),
        *stop_conditions.on_outage(run, outage_over),
    ]
    app = context.settings.applications[0]
    is_accepted = matches_any_glob(f"{app.namespace}/{app.name}", run.profile.disruption.accept_outage)
    if not (context.cluster.disposable or context.settings.accept_outage or is_accepted):
        conditions.append(StopCondition(unaccepted_outage.NAME, partial(outage_over, UNACCEPTED_OUTAGE_S)))
    with run.monitor.watching(conditions, context.end_traffic):
        yield


def _outage_over(context: LoadContext, limit_s: float) -> str:
    outages = (outage for locust in list(context.traffic.values()) for outage in locust.outages_s().items())
    return next((f"{name} has failed for {seconds:.0f} s" for name, seconds in outages if seconds > limit_s), "")
