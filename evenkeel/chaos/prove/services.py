"""Decides which subjects the clients can measure, and which services a run has tested.

A subject is one test of the plan, such as a rollout of one service. A row of the failure matrix has `probed_as` if the
service has a Kubernetes Service.
"""

from __future__ import annotations

from collections.abc import Collection, Iterator, Mapping

from msgspec.structs import replace

from evenkeel.base.result.plan import Omission, Stage, Subject, Untested
from evenkeel.base.result.services import Evidence, ServiceResult
from evenkeel.chaos.prove.model import Application, Clients, hits_nodes
from evenkeel.chaos.prove.scene import suspects
from evenkeel.chaos.prove.trial import MIN_CALLS, Trial

NO_CLIENT = "nothing would measure the fault, because no request to it succeeds"
NO_SERVICE = "nothing would measure the fault, because it has no Service; add a journey to the policy"


def is_user_facing(application: Application, name: str) -> bool:
    """Return whether users may call a service: it is exposed, or no other Service is known to be in front of it."""
    row = application.services[name].row
    # These are its callers, except those that it calls in turn.
    in_front = application.callers_of(name) - application.needs(name, with_soft=True)
    is_backend = any(application.services[caller].row.probed_as for caller in in_front)
    return bool(row.probed_as and row.workloads) and (row.entry_point or not is_backend)


def unmeasurable(application: Application, clients: Clients, subject: Subject) -> Untested | None:
    """Return why no client would show what a fault does to the subject's service, or None if some client would.

    A service is measured by its own requests. Unless the fault hits nodes, a request to one of its callers or a journey
    of the user is enough. The omission `NOT_MEASURED` makes the run incomplete, and `UNSUPPORTED` does not.
    """
    name = subject.service
    if responses := clients.failed_probes.get(name):
        reason = f"its probe fails without any fault ({responses}); correct `probes` in the policy"
        return Untested(subject, Omission.NOT_MEASURED, reason)
    has_caller = clients.has_own or not clients.serving.isdisjoint(application.callers_of(name))
    if name in clients.measured or (has_caller and not hits_nodes(subject.kind)):
        return None
    has_service = bool(application.services[name].row.probed_as)
    if not has_service:
        # The restarts and the readiness of a worker show how it copes without a dependency.
        return None if subject.dependency and clients.measured else Untested(subject, Omission.UNSUPPORTED, NO_SERVICE)
    is_required = is_user_facing(application, name) and name not in clients.accepted
    return Untested(subject, Omission.NOT_MEASURED if is_required else Omission.UNSUPPORTED, NO_CLIENT)


def tested_by(application: Application, trial: Trial, subject: Subject) -> Iterator[tuple[str, str]]:
    """Yield each service that the subject's fault has tested, with the request that did it.

    `trial` is the record of the fault. Only real requests count, which show more than that a service is reachable. A
    request to the subject's service always counts. So does the user's own code, if that service is the application's
    only entry point.

    A caller's request or a journey counts if it failed when only that service was disturbed. A configured address or an
    open connection is not enough, because the request may never use it.
    """
    real = [requests for requests in trial.requests if requests.is_real]
    yield from ((subject.service, requests.label) for requests in real if requests.service == subject.service)
    entry_points = [name for name in application.services if is_user_facing(application, name)]
    if application.is_whole and entry_points == [subject.service]:  # the user's code has no other way in
        yield from ((subject.service, requests.name) for requests in real if requests.is_users)
    if trial.fault.hits_nodes or subject.stage is Stage.AWAY_AT_START:
        return
    for requests in real:
        has_one_cause = suspects(application, trial.fault, requests) == {trial.fault.target_of(subject)}
        if has_one_cause and len(trial.failures(requests)) >= MIN_CALLS:
            yield from ((name, f"through {requests.name}") for name in (subject.service, subject.dependency) if name)


def results(
    application: Application, names: Collection[str], responses: Mapping[str, ServiceResult], tested: Mapping[str, str]
) -> list[ServiceResult]:
    """Return a result for each service in `names` or `tested`, sorted by name.

    `responses` says how each service responded before the first fault. `tested` has, for each tested service, the
    request that has tested it.
    """
    accepted = application.clients.accepted if application.clients else ()
    found = []
    for name in sorted(application.services.keys() & {*names, *tested}):
        reason = application.services[name].unsupported_reason or "no request is sent to it"
        result = responses.get(name) or ServiceResult(name=name, evidence=Evidence.NOT_REACHED, detail=reason)
        if name in tested:
            result = ServiceResult(name=name, evidence=Evidence.TESTED, detail=tested[name])
        elif result.evidence is Evidence.TESTED:
            detail = f"it serves {result.detail}, but no fault on it has a result"
            result = replace(result, evidence=Evidence.REACHABLE, detail=detail)
        found.append(replace(result, user_facing=is_user_facing(application, name), accepted=name in accepted))
    return found
