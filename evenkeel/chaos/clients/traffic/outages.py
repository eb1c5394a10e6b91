"""Gives a verdict for calls that are not sent at a fixed rate, such as the requests of a locustfile or a function.

The calls of one name fail if the lower bound of their outage exceeds the limit, and pass if the upper bound is within
it. Otherwise the verdict is unknown.
"""

from __future__ import annotations

import math
from collections import Counter
from collections.abc import Callable, Sequence

import msgspec

from evenkeel.base.result.measurement import TRAFFIC_KIND
from evenkeel.base.result.model import Experiment, Latency, Target, Verdict
from evenkeel.chaos.clients.outages import SUCCESS_THRESHOLD, Outage, compute_outage, is_relapse
from evenkeel.chaos.history.calls import RESOLUTION_S, Call
from evenkeel.chaos.history.latency import latency_quantiles, timeline

MIN_REQUESTS = 3  # of one name during the fault
MORE_REQUESTS_HINT = "add users, or list it under traffic.observe_only in the policy"


class Period(msgspec.Struct, frozen=True, kw_only=True):
    """The times of a fault or a load scenario on the monotonic clock."""

    start: float
    end: float  # of the rollback, or of the scenario
    rollback: float | None = None  # when a rollback began that may have ended an outage
    injected: float | None = None  # the zero of the timeline, for a client that may have started later
    format_timestamp: Callable[[float], str]


def split(requests: Sequence[Call], start: float, timeout_s: float) -> tuple[list[Call], list[Call]]:
    """Return the requests whose outcome was decided before `start`, and the others."""
    before: list[Call] = []
    after: list[Call] = []
    for request in requests:
        (before if min(request.end, request.start + timeout_s) < start else after).append(request)
    return before, after


def is_failing(requests: Sequence[Call], at: float, within_s: float) -> bool:
    """Return whether one of the last requests before `at` failed, or any within the `within_s` seconds before it."""
    sent = [request for request in requests if request.start <= at]
    recent = [request for request in sent if request.end > at - within_s]
    return any(request.error for request in (*sent[-SUCCESS_THRESHOLD:], *recent))


def may_relapse(requests: Sequence[Call]) -> bool:
    """Return whether a failure of the next request might count as a part of an earlier outage."""
    failed = [index for index, request in enumerate(requests) if request.error]
    return bool(failed) and is_relapse(requests[-1].start - requests[failed[-1]].start, len(requests) - 1 - failed[-1])


def describe_failures(requests: Sequence[Call]) -> str:
    """Return the most frequent errors, such as "12 × status 503"."""
    errors = Counter(request.error for request in requests if request.error)
    return ", ".join(f"{count} × {error}" for error, count in errors.most_common(3))


def disturbed(experiment: Experiment) -> list[Target]:
    """Return the named requests of the locustfile of which any failed after the injection."""
    return [target for target in experiment.targets if target.kind == TRAFFIC_KIND and target.outage_windows]


def measure(
    name: str, requests: Sequence[Call], period: Period, until: float, *, limit_s: float | None, timeout_s: float
) -> Target:
    """Return the outage, latency and verdict for the `requests` of one name.

    `period` has the times of the disruption. `requests` are ordered by their start, and are complete up to the time
    `until`. `limit_s` is the longest outage allowed, or None if the requests are only observed. In that case any
    failure makes the verdict unknown. Failures are blamed on the disruption only if the same request was seen to work
    without errors before it.

    The counts in the result cover the disruption, and its timeline covers the whole run.
    """
    baseline, since_start = split(requests, period.start, timeout_s)
    outage = compute_outage(since_start, since=period.start, until=until)
    # An outage that was still going on at the rollback or at the end might have lasted longer.
    ends = (until,) if period.rollback is None else (period.rollback, until)
    cut_short = any(is_failing(since_start, at, RESOLUTION_S) for at in ends)
    during = [request for request in since_start if request.start < period.end]
    # A failure after the rollback is still due to the fault, so the count extends to the last failed request.
    last_failure = outage.windows[-1].last_failed if outage.failed else -math.inf
    counted = [request for request in since_start if request.start < period.end or request.start <= last_failure]
    if limit_s is None:
        verdict = Verdict.UNKNOWN if outage.failed else Verdict.PASS
        reason = describe_failures(since_start)
    elif errors := describe_failures(baseline):
        verdict, reason = Verdict.UNKNOWN, f"it failed already before the disruption ({errors})"
    elif outage.failed and not baseline:
        verdict, reason = Verdict.UNKNOWN, f"it failed, but was never sent before the disruption: {MORE_REQUESTS_HINT}"
    elif outage.exceeds(limit_s):
        verdict, reason = Verdict.FAIL, describe_failures(since_start)
    else:
        reason = _doubt(since_start, len(during), outage, limit_s, cut_short=cut_short)
        verdict = Verdict.UNKNOWN if reason else Verdict.PASS
    return msgspec.structs.replace(
        outage.as_target(name, TRAFFIC_KIND, period.format_timestamp),
        functional=True,
        budget_s=limit_s,
        verdict=verdict,
        reason=reason,
        requests=len(counted),
        cut_short=cut_short,
        latency=Latency(
            before=latency_quantiles(baseline),
            during=latency_quantiles(during),
            after=latency_quantiles(since_start[len(during) :]),
        ),
        timeline=timeline(requests, period.start if period.injected is None else period.injected),
    )


def _doubt(affected: Sequence[Call], sent_during: int, outage: Outage, limit_s: float, *, cut_short: bool) -> str:
    """Return why an outage over the limit can't be ruled out, or an empty string if it can.

    The caller has already established that the requests don't prove such an outage.

    `affected` are the requests since the disruption began, and `sent_during` is how many were sent while it lasted.
    `cut_short` says that requests still failed at the rollback or at the end.
    """
    if cut_short:
        return f"it still failed at the rollback or at the end ({describe_failures(affected)})"
    if sent_during < MIN_REQUESTS:
        return f"only {sent_during} sent during the disruption: {MORE_REQUESTS_HINT}"
    if outage.at_most > max(limit_s, RESOLUTION_S):
        silence = f"none succeeded for {outage.at_most:.1f} s"
        return f"{silence}, which may hide an outage over {limit_s:g} s: {MORE_REQUESTS_HINT}"
    # Look for intermittent failures again, with fewer bursts of failures than it takes to prove a partial outage.
    if (sparse := outage.partial(min_bursts=3)).length > limit_s:
        return f"{sparse.share:.0%} failed for {sparse.length:.1f} s, but too few were sent: {MORE_REQUESTS_HINT}"
    return ""
