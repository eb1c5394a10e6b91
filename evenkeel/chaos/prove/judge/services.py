"""Decides which services a run has tested."""

from __future__ import annotations

from collections.abc import Collection, Iterator, Mapping

from msgspec.structs import replace

from evenkeel.base.result.plan import PlannedTest, Stage
from evenkeel.base.result.services import Evidence, ServiceResult
from evenkeel.chaos.prove.judge.scene import suspects
from evenkeel.chaos.prove.judge.trial import MIN_CALLS, Trial
from evenkeel.chaos.prove.plan.measurable import is_user_facing
from evenkeel.chaos.prove.plan.model import Application


def tested_by(application: Application, trial: Trial, test: PlannedTest) -> Iterator[tuple[str, str]]:
    """Yield each service that the test's fault has tested, with the request that did it.

    Only real requests count, which show more than that a service is reachable. A request to the test's service always
    counts. So does the user's own code, if that service is the application's only entry point.

    A caller's request or a journey counts if it failed when only that service was disturbed. A configured address or an
    open connection is not enough, because the request may never use it.
    """
    real = [requests for requests in trial.requests if requests.is_real]
    yield from ((test.service, requests.label) for requests in real if requests.service == test.service)
    entry_points = [name for name in application.services if is_user_facing(application, name)]
    if application.is_whole and entry_points == [test.service]:  # the user's code has no other way in
        yield from ((test.service, requests.name) for requests in real if requests.is_users)
    if trial.fault.hits_nodes or test.stage is Stage.AWAY_AT_START:
        return
    for requests in real:
        has_one_cause = suspects(application, trial.fault, requests) == {trial.fault.victim_of(test)}
        if has_one_cause and len(trial.failures(requests)) >= MIN_CALLS:
            yield from ((name, f"through {requests.name}") for name in (test.service, test.dependency) if name)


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
