"""Marks the failures in a fault's result that a weakness accounts for, so that the report shows each only once."""

from __future__ import annotations

from collections.abc import Collection

from msgspec.structs import replace

from evenkeel.base.result.measurement import TRAFFIC_KIND
from evenkeel.base.result.plan import Stage, WeaknessKind
from evenkeel.chaos.checks.summary import Conclusion
from evenkeel.chaos.prove.judge import coverage
from evenkeel.chaos.prove.judge.trial import Occurrence, Trial
from evenkeel.chaos.result import FAIL, PASS, RequestResult

_UNHEALTHY = {WeaknessKind.COUPLED_LIVENESS, WeaknessKind.RESTARTS}  # their back-off outlasts the fault


def with_explanations(shown: Conclusion, trial: Trial, occurrences: Collection[Occurrence]) -> Conclusion:
    """Return the conclusion `shown`, in which the failures that `occurrences` account for are marked.

    If the fault has no proof because none of its victims made a call that it could disturb, the conclusion is marked as
    not applicable instead.
    """
    if not shown.record.proven and len(trial.unused) == len(trial.fault.victims):
        return shown.with_facts(not_applicable=coverage.NO_LOOKUP if trial.fault.kind is Stage.DNS else coverage.UNUSED)
    damage_outlasts_fault = any(
        occurrence.weakness.kind in _UNHEALTHY or occurrence.lasts for occurrence in occurrences
    )
    request_results = [_with_service(request, trial, occurrences) for request in shown.measured.targets]
    request_results = [
        replace(request, shows_weakness=_shows_weakness(request, occurrences)) for request in request_results
    ]
    shown = replace(shown, measured=replace(shown.measured, targets=request_results))
    was_rolled_back = shown.measured.healed is not None
    return shown.with_facts(
        has_explained_outages=not all(occurrence.is_advice for occurrence in occurrences),
        has_explained_health=damage_outlasts_fault and was_rolled_back,
    )


def _witnesses(occurrences: Collection[Occurrence]) -> set[tuple[str, str]]:
    return {
        (seen.requests.name, seen.requests.service or seen.weakness.service) for seen in occurrences if seen.requests
    }


def _with_service(request: RequestResult, trial: Trial, occurrences: Collection[Occurrence]) -> RequestResult:
    """Return the result of a journey or Locust request with its `service` set, if only one service fits."""
    called = {service for name, service in _witnesses(occurrences) if name == request.name}
    candidates = called or {test.service for test in trial.fault.tests if request.verdict in (PASS, FAIL)}
    return (
        replace(request, service=min(candidates)) if request.kind == TRAFFIC_KIND and len(candidates) == 1 else request
    )


def _shows_weakness(request: RequestResult, occurrences: Collection[Occurrence]) -> bool:
    """An occurrence names only one client, but other clients of the same service fail for the same reason."""
    return any(
        name == request.name or (request.failed > 0 and service == request.service)
        for name, service in _witnesses(occurrences)
    )
