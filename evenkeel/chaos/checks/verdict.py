"""Decides the verdict of an experiment from its record. It never passes if the fault is not proven or not measured."""

from __future__ import annotations

from collections.abc import Sequence

from evenkeel.base.result.verdict import merge
from evenkeel.base.wording import join_truncated
from evenkeel.chaos.history.record import Assertions, ExperimentRecord, Influence, Stop
from evenkeel.chaos.history.record import Decision as Decision
from evenkeel.chaos.result import FAIL, NOT_APPLICABLE, PASS, UNKNOWN, Check, RequestResult, Verdict, explain

INTEGRITY_CHECKS = ("acknowledged-writes", "data", "single-leader")
"""The checks whose failure no change by somebody else excuses."""
NEW_PODS_CHECK = "new-pods"  # it fails in the place of a fault whose replacements would not work
_ENDED = Decision(PASS, "the fault was proven and has ended")


def decide(record: ExperimentRecord) -> Decision:
    """Return the experiment's verdict, which depends on nothing but `record`.

    An experiment that a stop condition has ended never passes. New findings of the audits fail an experiment that would
    otherwise pass. The application is not blamed for what somebody else's change may explain. Inner blocks, a test's
    assertions and a plan's weaknesses can only make the verdict worse.
    """
    decision = _worst(_of_block(record), [decide(inner) for inner in record.inner])
    # `evenkeel prove` has discarded this fault, because it overloaded the cluster or somebody interfered.
    if record.set_aside is not None:
        decision = Decision(NOT_APPLICABLE if record.set_aside.is_repeated else UNKNOWN, record.set_aside.reason)
    if record.assertions is not None and decision.verdict == PASS:
        decision = _asserted(record.assertions, interference(record))
    return _worst(decision, [Decision(check.verdict, check.message) for check in record.weaknesses])


def _worst(own: Decision, others: Sequence[Decision]) -> Decision:
    objections = [other for other in others if other.verdict != PASS]
    verdict = merge(decision.verdict for decision in (own, *objections))
    if verdict == own.verdict:
        return own
    cause = next(other.reason for other in objections if other.verdict == verdict)
    return Decision(verdict, cause if own.verdict == PASS else f"{cause}; {own.reason}")


def _asserted(assertions: Assertions, changes: str) -> Decision:
    """Return the decision for a block that has passed, given the outcome of the test that used it.

    `changes` describes what others have changed meanwhile, which excuses a failed test.
    """
    test = assertions.outcome
    if test.verdict == FAIL and changes:
        return excused(changes, test.reason)
    if test.verdict != PASS:
        return test
    if not assertions.calls:
        return Decision(UNKNOWN, "the test passed, but no client measured the application during the fault")
    return Decision(PASS, f"{test.reason}; {assertions.failed:,} of {assertions.calls:,} calls failed")


def _of_block(record: ExperimentRecord) -> Decision:
    decision = _undisturbed(record)
    changes = interference(record)
    is_invalid = any(change.influence is Influence.INVALIDATES for change in record.interference)
    if changes and (is_invalid or decision.verdict != PASS):
        return excused(changes, "" if decision.verdict == PASS else decision.reason)
    return decision


def excused(changes: str, observed: str = "") -> Decision:
    reason = f"{changes} during the test; run it again, or pause what makes that change"
    return Decision(UNKNOWN, f"{reason}; with that change: {observed}" if observed else reason)


def interference(record: ExperimentRecord) -> str:
    """Describe the changes by others that may explain a failure, or return an empty string.

    No change excuses a failed integrity check. Changes that only delay pods excuse neither an outage nor a stop, and
    don't matter to an experiment that passes anyway.
    """
    if not record.interference or has_failed_integrity(record):
        return ""
    only_delays = all(change.influence is Influence.DELAYS for change in record.interference)
    has_outage = any(request.verdict == FAIL for request in record.request_results) or record.stop is not None
    if only_delays and (has_outage or _undisturbed(record).verdict == PASS):
        return ""
    return describe_changes(record)


def has_failed_integrity(record: ExperimentRecord) -> bool:
    return any(check.name in INTEGRITY_CHECKS and check.verdict == FAIL for check in record.checks)


def describe_changes(record: ExperimentRecord) -> str:
    return join_truncated(list(dict.fromkeys(change.text for change in record.interference)))


def _undisturbed(record: ExperimentRecord) -> Decision:
    """Return the decision that the block would have if nobody else had changed anything."""
    decision = _not_run(record) or _unproven(record) or _failed(record) or _uncertain(record) or _passed(record)
    if record.starvation and decision.verdict == UNKNOWN:
        decision = Decision(UNKNOWN, f"{record.starvation}; {decision.reason}")
    if record.stop is not None:
        return _stopped(decision, stop_check(record.stop))
    if decision.verdict == PASS and record.audit is not None and record.audit.verdict == FAIL:
        return Decision(FAIL, _describe(record.audit))
    return decision


def stop_check(stop: Stop) -> Check:
    during_fault = stop.since_injection_s is not None
    when = f"{stop.since_injection_s:.1f} s after the injection" if during_fault else "before the injection"
    return Check(
        name="stop-condition",
        verdict=FAIL if stop.met and during_fault else UNKNOWN,
        message=f"stopped {when} by a stop condition: {stop.message}",
    )


def _not_run(record: ExperimentRecord) -> Decision | None:
    if record.not_applicable:
        return Decision(NOT_APPLICABLE, record.not_applicable)
    if any(check.name == NEW_PODS_CHECK for check in record.checks):
        return Decision(FAIL, "; ".join(record.problems))
    if record.refusals:
        return Decision(UNKNOWN, "; ".join(record.refusals))
    if not record.injected:
        return Decision(UNKNOWN, "; ".join(record.problems) or "nothing was injected")
    return None


def _unproven(record: ExperimentRecord) -> Decision | None:
    """Without proof of the fault, neither an outage nor its absence can be attributed to it."""
    if record.proven:
        return None
    unproven = "is not proven to have happened" if record.stop is None else "was stopped before it was verified"
    causes = dict.fromkeys(outcome.evidence for outcome in record.dependencies)
    return Decision(UNKNOWN, "; ".join([f"the fault {unproven}", *causes, *record.problems]))


def _failed(record: ExperimentRecord) -> Decision | None:
    """Return a failure if a request or a check failed, or the cluster did not become healthy. Otherwise return None.

    If the weaknesses of `evenkeel prove` explain all of the failures, the block itself passes. The weaknesses then
    decide the verdict, so that a failure is confirmed first and can be waived.
    """
    # `failures` maps the message of each failure to whether a weakness explains it.
    over_limit = [request for request in record.request_results if request.verdict == FAIL]
    failures = {explain(request): record.has_explained_outages and request.kind == "app" for request in over_limit}
    failures |= dict.fromkeys(_checks_with(FAIL, record), False)
    if record.awaited_health and not (record.healthy or record.interrupted or record.lost_access):
        failures |= dict.fromkeys(record.problems or ["not healthy again"], record.has_explained_health)
    if not failures:
        return None
    return _ENDED if all(failures.values()) else Decision(FAIL, "; ".join(failures))


def _uncertain(record: ExperimentRecord) -> Decision | None:
    doubts = [*record.problems, *_checks_with(UNKNOWN, record)]
    doubts += [
        f"{request.name}: {request.reason}"
        for request in record.request_results
        if request.verdict == UNKNOWN and (request.budget_s is not None or request.requests == 0)
    ]
    if record.hit_unprobed:
        doubts.append("the fault hit an application that was not probed: give it a Service, or pass --app-url")
    elif record.unmeasured:
        doubts.append(f"no request was sent to {', '.join(record.unmeasured)}: give it a Service, or pass --app-url")
    if doubts:
        return Decision(UNKNOWN, "; ".join(doubts))
    if record.needs_limit and not _limited_requests(record):
        return Decision(
            UNKNOWN, "no target had a recovery objective" if record.request_results else "nothing was measured"
        )
    return None


def _passed(record: ExperimentRecord) -> Decision:
    if record.dependencies:
        return Decision(PASS, "no caller hangs, and each recovers by itself")
    limited = _limited_requests(record)
    if not limited:
        return _ENDED
    # A request that exceeds its limit by less than its error bar passes too.
    within = all(request.longest_outage_s <= (request.budget_s or 0) for request in limited)
    summary = "within every limit" if within else "no outage is proven to exceed its limit"
    worst = max(limited, key=lambda request: request.affected_s + request.error_bar_s)
    return Decision(PASS, f"{summary}; {explain(worst)}")


def _stopped(measured: Decision, stop: Check) -> Decision:
    reason = stop.message if measured.verdict == PASS else f"{stop.message}; {measured.reason}"
    return Decision(merge([measured.verdict, stop.verdict]), reason)


def _limited_requests(record: ExperimentRecord) -> list[RequestResult]:
    return [request for request in record.request_results if request.budget_s is not None]


def _checks_with(verdict: Verdict, record: ExperimentRecord) -> list[str]:
    return [_describe(check) for check in record.checks if check.affects_verdict and check.verdict == verdict]


def _describe(check: Check) -> str:
    return f"{check.name}: {check.message}"
