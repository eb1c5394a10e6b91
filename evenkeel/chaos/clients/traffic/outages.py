"""Computes the outage and latency of the calls of one name: a request of a locustfile, or a function.

These clients wait for each response, so a service that hangs gets no requests and fails none. An outage therefore has
two bounds. It lasted at least as long as requests kept failing or waiting, and at most as long as none succeeded. A
request fails by the first bound and passes by the second; in between it is unknown.
"""

from __future__ import annotations

import math
from collections import Counter
from collections.abc import Callable, Iterator, Sequence
from itertools import groupby

import msgspec

from evenkeel.base.result.model import EPISODE_GAP_S, Experiment, Latency, Target, Verdict, Window
from evenkeel.chaos.clients.outages import (
    MIN_FAILED_FRACTION,
    Burst,
    PartialOutage,
    exceeds,
    longest_silence,
    partial_outage,
)
from evenkeel.chaos.clients.prober.outage import SUCCESS_THRESHOLD, Interval, merge_intervals
from evenkeel.chaos.history.calls import Call
from evenkeel.chaos.history.latency import latency_quantiles, timeline

KIND = "traffic"
MIN_REQUESTS = 3  # of one name during the fault
RESOLUTION_S = 1.0  # a shorter time without a success is not held against a lower limit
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


def failing_s(requests: Sequence[Call]) -> float:
    """Return the seconds of the longest outage that the requests prove, total or partial."""
    return max([partial_outage(_bursts(requests)).seconds, *map(_span_s, _failure_runs(requests))])


def is_failing(requests: Sequence[Call], at: float, within_s: float) -> bool:
    """Return whether one of the last requests before `at` failed, or any within the `within_s` seconds before it."""
    sent = [request for request in requests if request.start <= at]
    recent = [request for request in sent if request.end > at - within_s]
    return any(request.error for request in (*sent[-SUCCESS_THRESHOLD:], *recent))


def may_relapse(requests: Sequence[Call]) -> bool:
    """Return whether a failure of the next request might count as a part of an earlier outage."""
    failed = [index for index, request in enumerate(requests) if request.error]
    return bool(failed) and _are_close(requests, failed[-1], len(requests) - 1)


def describe_failures(requests: Sequence[Call]) -> str:
    """Return the most frequent errors, such as "12 × status 503"."""
    errors = Counter(request.error for request in requests if request.error)
    return ", ".join(f"{count} × {error}" for error, count in errors.most_common(3))


def disturbed(experiment: Experiment) -> list[Target]:
    """Return the named requests of the locustfile of which any failed after the injection."""
    return [target for target in experiment.targets if target.kind == KIND and target.outage_windows]


def measure(
    name: str, requests: Sequence[Call], period: Period, until: float, *, limit_s: float | None, timeout_s: float
) -> Target:
    """Return the result for the `requests` of one name, which are in the order of their start and known `until` then.

    Without `limit_s` the result is only observed. Its counts cover the disruption, and its timeline the whole run.
    """
    baseline, affected = split(requests, period.start, timeout_s)
    runs = _failure_runs(affected)
    longest_s = max(map(_span_s, runs), default=0.0)
    silence_s = longest_silence(affected, period.start, until).length
    partial = partial_outage(_bursts(affected))
    if partial.seconds <= longest_s:
        partial = PartialOutage()
    ends = (until,) if period.rollback is None else (period.rollback, until)
    cut_short = any(is_failing(affected, at, RESOLUTION_S) for at in ends)
    during = [request for request in affected if request.start < period.end]
    # A failure after the rollback is still due to the fault.
    last_failure = runs[-1][-1].start if runs else -math.inf
    counted = [request for request in affected if request.start < period.end or request.start <= last_failure]
    if limit_s is None:
        verdict, reason = Verdict.UNKNOWN if runs else Verdict.PASS, describe_failures(affected)
    elif errors := describe_failures(baseline):
        verdict, reason = Verdict.UNKNOWN, f"it failed already before the disruption ({errors})"
    elif runs and not baseline:
        verdict, reason = Verdict.UNKNOWN, f"it failed, but was never sent before the disruption: {MORE_REQUESTS_HINT}"
    elif exceeds(limit_s, proven_s=max(longest_s, partial.seconds), failed=sum(map(len, runs))):
        verdict, reason = Verdict.FAIL, describe_failures(affected)
    else:
        reason = _doubt(affected, len(during), silence_s, limit_s, cut_short=cut_short)
        verdict = Verdict.UNKNOWN if reason else Verdict.PASS
    return Target(
        name=name,
        kind=KIND,
        functional=True,
        budget_s=limit_s,
        verdict=verdict,
        reason=reason,
        requests=len(counted),
        failed=sum(bool(request.error) for request in counted),
        longest_outage_s=round(longest_s, 3),
        total_outage_s=round(_total_s(runs), 3),
        error_bar_s=round(max(0.0, silence_s - longest_s), 3),
        outage_lower_bound_s=round(longest_s, 3),
        partial_outage_s=round(partial.seconds, 3),
        partial_share=round(partial.share, 3),
        cut_short=cut_short,
        outage_windows=[
            Window(
                start=period.format_timestamp(run[0].start),
                end=period.format_timestamp(run[0].start + _span_s(run)),
                duration_s=round(_span_s(run), 3),
                failed=len(run),
            )
            for run in runs
        ],
        latency=Latency(
            before=latency_quantiles(baseline),
            during=latency_quantiles(during),
            after=latency_quantiles(affected[len(during) :]),
        ),
        timeline=timeline(requests, period.start if period.injected is None else period.injected),
    )


def _doubt(affected: Sequence[Call], sent_during: int, silence_s: float, limit_s: float, *, cut_short: bool) -> str:
    """Return why requests that prove no outage over the limit do not rule one out either, or an empty string."""
    if cut_short:
        return f"it still failed at the rollback or at the end ({describe_failures(affected)})"
    if sent_during < MIN_REQUESTS:
        return f"only {sent_during} sent during the disruption: {MORE_REQUESTS_HINT}"
    if silence_s > max(limit_s, RESOLUTION_S):
        return (
            f"none succeeded for {silence_s:.1f} s, which may hide an outage over {limit_s:g} s: {MORE_REQUESTS_HINT}"
        )
    if (sparse := partial_outage(_bursts(affected), min_bursts=3)).seconds > limit_s:
        return f"{sparse.share:.0%} failed for {sparse.seconds:.1f} s, but too few were sent: {MORE_REQUESTS_HINT}"
    return ""


def _failure_runs(requests: Sequence[Call]) -> list[list[Call]]:
    return [list(run) for failed, run in groupby(requests, key=lambda request: bool(request.error)) if failed]


def _span_s(run: Sequence[Call]) -> float:
    return max(request.end for request in run) - run[0].start


def _total_s(runs: Sequence[Sequence[Call]]) -> float:
    """Return the seconds that the runs cover. They overlap where requests hang."""
    merged = merge_intervals(Interval(run[0].start, run[0].start + _span_s(run)) for run in runs)
    return math.fsum(interval.length for interval in merged)


def _are_close(requests: Sequence[Call], earlier: int, later: int) -> bool:
    """Without a fixed rate, failures belong together if they are close in time or in order."""
    seconds = requests[later].start - requests[earlier].start
    return seconds <= EPISODE_GAP_S or later - earlier <= 1 / MIN_FAILED_FRACTION


def _bursts(requests: Sequence[Call]) -> Iterator[Burst]:
    """Yield the runs of failures."""
    previous = 0
    for ok, group in groupby(range(len(requests)), key=lambda index: requests[index].ok):
        if not ok:
            run = list(group)
            start, end = requests[run[0]].start, requests[run[-1]].start
            is_close = _are_close(requests, previous, run[0])
            yield Burst(start, end, len(run), Interval(run[0], run[-1] + 1), is_relapse=is_close)
            previous = run[-1]
