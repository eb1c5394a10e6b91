"""Computes the result of calls that are not sent at a fixed rate, such as those of a locustfile or a function."""

from __future__ import annotations

import math
from collections.abc import Callable, Sequence

import msgspec

from evenkeel.base.result.measurement import TRAFFIC_KIND
from evenkeel.base.result.model import Latency, RequestResult, Verdict
from evenkeel.chaos.checks.outage_limit import SPARSE_BURSTS, Comparison, compare
from evenkeel.chaos.clients.outages import Outage, compute_outage
from evenkeel.chaos.clients.traffic.outages import MIN_REQUESTS, describe_failures, is_failing, split
from evenkeel.chaos.history.calls import RESOLUTION_S, Call
from evenkeel.chaos.history.latency import latency_quantiles, timeline

MORE_USERS = "add users"
MORE_REQUESTS_HINT = f"{MORE_USERS}, or list it under traffic.observe_only in the policy"


class Period(msgspec.Struct, frozen=True, kw_only=True):
    """The times of a fault or a load scenario on the monotonic clock."""

    start: float
    end: float  # of the rollback, or of the scenario
    rollback: float | None = None  # when a rollback began that may have ended an outage
    injected: float | None = None  # the zero of the timeline, for a client that may have started later
    format_timestamp: Callable[[float], str]


def measure(
    name: str, requests: Sequence[Call], period: Period, until: float, *, limit_s: float | None, timeout_s: float
) -> RequestResult:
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
    comparison = compare(outage, limit_s, cut_short=cut_short)
    verdict, reason = comparison.verdict, _reason(comparison, outage, limit_s, describe_failures(since_start))
    if limit_s is not None and (doubt := _too_few(baseline, len(during), outage, comparison)):
        verdict, reason = Verdict.UNKNOWN, doubt
    return msgspec.structs.replace(
        outage.as_request_result(name, TRAFFIC_KIND, period.format_timestamp),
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


def _too_few(baseline: Sequence[Call], sent_during: int, outage: Outage, comparison: Comparison) -> str:
    if errors := describe_failures(baseline):
        return f"it failed already before the disruption ({errors})"
    if outage.failed and not baseline:
        return f"it failed, but was never sent before the disruption: {MORE_REQUESTS_HINT}"
    if sent_during < MIN_REQUESTS and comparison not in (Comparison.OVER, Comparison.CUT_SHORT):
        return f"only {sent_during} sent during the disruption: {MORE_REQUESTS_HINT}"
    return ""


def _reason(comparison: Comparison, outage: Outage, limit_s: float | None, errors: str) -> str:
    match comparison:
        case Comparison.WITHIN:
            return ""
        case Comparison.CUT_SHORT:
            return f"it still failed at the rollback or at the end ({errors})"
        case Comparison.GAP:
            gap = f"none succeeded for {outage.at_most:.1f} s"
            return f"{gap}, which may hide an outage over {limit_s:g} s: {MORE_REQUESTS_HINT}"
        case Comparison.SPARSE:
            sparse = outage.partial(SPARSE_BURSTS)
            return f"{sparse.share:.0%} failed for {sparse.length:.1f} s, but too few were sent: {MORE_REQUESTS_HINT}"
    return errors
