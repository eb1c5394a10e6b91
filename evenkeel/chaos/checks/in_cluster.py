"""Combines the samples of the probe pods into one result for each route to an application."""

from __future__ import annotations

from collections.abc import Sequence

import msgspec

from evenkeel.base.profile import Profile
from evenkeel.chaos.checks import probe_results
from evenkeel.chaos.faults.fault_checks import OfProbes
from evenkeel.chaos.faults.injection_record import InjectionRecord
from evenkeel.chaos.history.history import History, RecordedProbes
from evenkeel.chaos.result import FAIL, PASS, UNKNOWN, Check, RequestResult

CHECK_NAME = "clients-inside"
_RANKING = (UNKNOWN, PASS, FAIL)  # among the results of several clients, the last of these wins


def request_results(history: History, policy: Profile) -> list[RequestResult]:
    """Clients on a node that the fault affected are ignored: their own isolation is not an outage of the service."""
    by_name: dict[str, list[RequestResult]] = {}
    for client in history.probes.pods:
        if client.was_hit:
            continue
        for request in probe_results.request_results(history, policy, client.recording):
            by_name.setdefault(request.name, []).append(mark_incomplete(request, client.node, client.log_problem))
    return [worst_result(results) for results in by_name.values()]


def checks(history: History, policy: Profile, of_probes: OfProbes) -> list[Check]:
    """Evaluate a fault's check on the probes of each client, and return the worst result for each check's name."""
    by_name: dict[str, list[Check]] = {}
    for client in history.probes.pods:
        if client.was_hit:
            continue
        record = InjectionRecord.of(history.experiment.fault, policy, client.recording.samples, history.times)
        for check in of_probes.evaluate(record):
            by_name.setdefault(check.name, []).append(check)
    return [max(results, key=lambda check: _RANKING.index(check.verdict)) for results in by_name.values()]


def mark_incomplete(request: RequestResult, node: str, problem: str) -> RequestResult:
    """Return `request` as unknown if the client's log has a `problem`, which may hide an outage. A failure is kept."""
    if not problem or request.verdict == FAIL:
        return request
    reason = f"the client on {node} did not see everything: {problem}"
    return msgspec.structs.replace(request, verdict=UNKNOWN, reason=reason)


def worst_result(results: Sequence[RequestResult]) -> RequestResult:
    """Return the worst of several results for one request: a failure before a pass, then the longest outage.

    An `unknown` result ranks last, because another probe pod may have measured what one pod could not. But a result
    that was cut short outranks every pass.
    """
    alarming = [request for request in results if request.verdict == FAIL or request.cut_short]
    return max(
        alarming or results, key=lambda request: (_RANKING.index(request.verdict), request.affected_s, request.failed)
    )


def coverage_checks(probes: RecordedProbes) -> list[Check]:
    """Return a list with one informational check on the probe pods, or an empty list if there is nothing to say.

    The check passes if nothing was left unprobed, and at least one pod has a complete log and was not hit by the fault.
    It does not affect the verdict, because a request that was not measured is already `unknown`.
    """
    if not probes.pods and not probes.unprobed_reasons:
        return []
    details = [
        f"on {client.node}, "
        + ("which the fault hit: ignored" if client.was_hit else client.log_problem or "all that it wrote was read")
        + f", its clock known to {client.clock_error_s * 1000:.0f} ms"
        for client in probes.pods
    ]
    complete = not probes.unprobed_reasons and any(
        not client.log_problem and not client.was_hit for client in probes.pods
    )
    message = "; ".join([*probes.unprobed_reasons, *details])
    return [Check(name=CHECK_NAME, verdict=PASS if complete else UNKNOWN, message=message, affects_verdict=False)]
