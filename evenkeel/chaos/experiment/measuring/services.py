"""Refuses a fault that no client would measure, and says which applications a fault has tested."""

from __future__ import annotations

from collections.abc import Sequence

from msgspec.structs import replace

from evenkeel.base.result.services import Evidence, ServiceResult
from evenkeel.chaos.clients.probes import routes, served
from evenkeel.chaos.clients.probes.served import Sent
from evenkeel.chaos.clients.probes.user_probes import ProfileProbes
from evenkeel.chaos.clients.traffic import locustfile
from evenkeel.chaos.clients.traffic.user_traffic import UserTraffic
from evenkeel.chaos.context.application import Application
from evenkeel.chaos.experiment.experiment_run import ExperimentRun
from evenkeel.chaos.experiment.steps import selection
from evenkeel.chaos.experiment.steps.preparation import NotStartedError
from evenkeel.chaos.faults.observers import further_probes
from evenkeel.chaos.history.poll_history import NEVER
from evenkeel.chaos.history.probe import Probe
from evenkeel.kube.clusters.cluster import ClusterError


class UnmeasuredError(NotStartedError):
    """Nothing would measure the application."""


def require_requests(run: ExperimentRun, probes: ProfileProbes, planned: Sequence[Probe]) -> None:
    if all(probe.application != run.context.app for probe in planned):
        _refuse(run, probes, [])


def require_responses(run: ExperimentRun, probes: ProfileProbes, sent: Sequence[Sent]) -> None:
    """Raise `UnmeasuredError` if the first application's responses so far could not show a fault's effect."""
    app = run.context.applications[0]
    sent = _to(app, sent)
    if not served.can_measure(sent, accepted=_judge(run, app, sent).accepted):
        _refuse(run, probes, sent)


def _refuse(run: ExperimentRun, probes: ProfileProbes, sent: Sequence[Sent]) -> None:
    """Raise `UnmeasuredError` if the fault hits the application and nothing else would measure it."""
    context = run.context
    has_other_client = (
        run.settings.data_url or run.profile.objectives or locustfile.configured(run.settings, run.profile)
    )
    if has_other_client or not context.applications:
        return
    try:
        if _is_measured_through_caller(run, probes):
            return
        victim = run.fault.select(context, run.experiment.variant)
        own_probes = further_probes(run.fault.observers, context)
    except ClusterError:
        return  # the injection reports the error
    if selection.hits_application(run, victim) and all(probe.application != context.app for probe in own_probes):
        raise UnmeasuredError(
            f"refused: nothing would measure {context.app} ({_judge(run, context.applications[0], sent).detail}); "
            "define a request to its Service under `probes` in the policy, or pass --app-url"
        )


def _is_measured_through_caller(run: ExperimentRun, probes: ProfileProbes) -> bool:
    """Return whether the application has no Service, and the policy probes another one that `--app` names."""
    context = run.context
    has_caller = any(
        probe.functional and probe.application != context.app for probe in (*probes.inside, *probes.outside)
    )
    return has_caller and not routes.services_of(context.rest, context.applications[0])[0]


def results(
    run: ExperimentRun, sent: Sequence[Sent], traffic: UserTraffic | None
) -> list[tuple[Application, ServiceResult]]:
    """Return each application with a result that says whether real requests to it were measured during the fault.

    If the fault was not proven, no application counts as tested. Only the untested ones are then returned.
    """
    services = [(app, _judge(run, app, _to(app, sent))) for app in run.context.applications]
    if run.times.proven == NEVER:
        return [(app, service) for app, service in services if service.evidence is not Evidence.TESTED]
    user_requests = _locust_requests(run, traffic)
    speaks_http = any(probe.protocol != "tcp" for probe, _ in sent if probe.application == run.context.app)
    # The writes of --data test the first application only if it is not an HTTP service.
    user_requests += ["the writes of --data"] if run.settings.data_url and not speaks_http else []
    # The locustfile and --data count as a test of the application that the user has named. They don't count for an
    # application that a plan has chosen among several.
    if user_requests and services and (len(services) == 1 or not run.context.on):
        app, service = services[0]
        detail = ", ".join(user_requests)
        services[0] = app, replace(service, evidence=Evidence.TESTED, detail=detail, suggested_policy={})
    return services


def _locust_requests(run: ExperimentRun, traffic: UserTraffic | None) -> list[str]:
    if traffic is None:
        return []
    calls = traffic.history(run.times.started).between(run.times.injected, run.times.rollback_finished)
    return sorted({call.name for call in calls})


def _judge(run: ExperimentRun, app: Application, sent: Sequence[Sent]) -> ServiceResult:
    name = next((probe.service for probe, _ in sent if probe.service), f"{app.namespace}/{app.service or app.name}")
    accepted = run.profile.accepts_untested(name, f"{app.namespace}/{app.name}")
    return replace(served.judge(name, sent, run.context.internal_routes), accepted=accepted)


def _to(app: Application, sent: Sequence[Sent]) -> list[Sent]:
    own = [request for request in sent if request.probe.application == str(app)]
    return [request for request in own if not app.is_custom or request.probe.service.endswith(app.service)]
