"""Defines an outage for every kind of client. `compute_outage` is a pure function of the client's calls.

An *outage window* begins with a failed call, and ends when three calls in a row succeed. A service that fails every
other call at random has many short windows and no long one, so windows that follow each other closely form a *partial
outage*.

Calls only sample an outage, so it has two bounds. It lasted at least as long as calls kept failing, and at most as long
as none succeeded. A client that waits for each response makes no calls while one hangs, so its waiting counts as
failing. A prober keeps to its schedule, so its bounds are within one interval of the truth.

A *hole* is a gap in the measurement: requests were due, but none was conclusive. They were not sent or not recorded, a
cache responded, a rate limit refused them, the prober was stalled while it waited for the response, or the reference
probe, which no fault affects, failed too. The service may have been down during a hole, so the hole and the failures
next to it widen the error bar. Gaps up to `MAX_IGNORED_GAP_S` are ignored: the service is assumed to have been as it
was on both sides.
"""

from __future__ import annotations

from bisect import bisect_left
from collections import Counter
from collections.abc import Callable, Iterable, Sequence
from itertools import pairwise
from math import fsum, inf

import msgspec

from evenkeel.base.result import model
from evenkeel.chaos.history.calls import Call
from evenkeel.chaos.history.sample import ERRORS, ProbeOutcome, Sample, conclusive

SUCCESS_THRESHOLD = 3  # this many consecutive successes end an outage; a single one may be luck
STALL_THRESHOLD_S = 0.025  # a probe this late means that the prober did not run
MAX_IGNORED_GAP_S = 0.25  # shorter gaps are ignored: busy machines delay the prober by tens of milliseconds
MIN_BURSTS = 5  # fewer are separate events, such as the fault and its rollback, unless most calls fail
MIN_FAILED_FRACTION = 0.05
MAJORITY_FAILED_FRACTION = 0.5

NOT_SENT_REASON = ERRORS[ProbeOutcome.SKIPPED]
NO_ACCESS_REASONS = (ERRORS[ProbeOutcome.UNAUTHORIZED], ERRORS[ProbeOutcome.NO_PROXY])
THROTTLED_REASON = ERRORS[ProbeOutcome.THROTTLED]
REFERENCE_FAILED = "the reference target failed too"


class Interval(msgspec.Struct, frozen=True):
    start: float
    end: float

    @property
    def length(self) -> float:
        return self.end - self.start


class MeasurementGap(Interval, frozen=True):
    reason: str  # "no probe was sent", to be followed by "for 6.0 s"


class Window(Interval, frozen=True, kw_only=True):
    duration: float  # the length minus the holes in it
    error_bar: float  # the true duration is within ± this
    at_least: float  # the lower bound of the duration
    failed: int
    bursts: int  # runs of consecutive failures
    last_failed: float  # when the last failed call began
    position: Interval  # where the window lies in the sequence of calls, counted in calls instead of seconds


class PartialOutage(Interval, frozen=True):
    """A period from a first failure to a last, in which `share` of the calls failed."""

    share: float


NO_PARTIAL_OUTAGE = PartialOutage(0.0, 0.0, 0.0)


class Outage(msgspec.Struct, frozen=True, kw_only=True):
    requests: int  # conclusive probes
    failed: int
    windows: list[Window]
    holes: list[MeasurementGap]  # longer than the measurement's resolution
    at_most: float  # the upper bound of the longest outage, including holes
    longest_hole: MeasurementGap | None  # the longest hole within that upper bound
    is_scheduled: bool = True  # the calls had a fixed interval, so the missing ones are known
    has_partial: bool = True  # False where the policy limits the share of failures instead

    @property
    def longest(self) -> float:
        return max((window.duration for window in self.windows), default=0.0)

    @property
    def total(self) -> float:
        """Return the total seconds of outage. Windows can overlap when calls hang, and overlaps count once."""
        covered = merge_intervals(Interval(window.start, window.start + window.duration) for window in self.windows)
        return fsum(interval.length for interval in covered)

    @property
    def at_least(self) -> float:
        return max((window.at_least for window in self.windows), default=0.0)

    @property
    def error_bar(self) -> float:
        return max(self.longest - self.at_least, self.at_most - self.longest, 0.0)

    @property
    def proven_s(self) -> float:
        """Return the lower bound of the longest total or partial outage. It is 0 for a single failed probe."""
        return max(self.at_least, self.partial().length)

    def exceeds(self, limit_s: float) -> bool:
        """Return whether the outage is certain to be over its limit. A limit of 0 allows no failed call."""
        return self.proven_s > limit_s if limit_s else self.failed > 0

    def partial(self, min_bursts: int = MIN_BURSTS) -> PartialOutage:
        """Return the longest partial outage, or `NO_PARTIAL_OUTAGE` if none is longer than the longest window."""
        longest = NO_PARTIAL_OUTAGE
        if not self.has_partial:
            return longest
        first = None  # the first window of the current series
        bursts = failed = 0
        for previous, window in pairwise(self.windows):
            seconds_apart = window.start - previous.last_failed
            calls_apart = window.position.start - previous.position.end + 1
            if not is_relapse(seconds_apart, calls_apart):
                first = None
                continue
            if first is None:
                first, bursts, failed = previous, previous.bursts, previous.failed
            # Try each window as the end of the outage, so that a few late failures don't dilute the share.
            bursts += window.bursts
            failed += window.failed
            share = failed / max(failed, round(window.position.end - first.position.start, 3))
            required_share = MIN_FAILED_FRACTION if bursts >= min_bursts else MAJORITY_FAILED_FRACTION
            # End at the last failure, but count no more of this window than its proven length.
            end = min(window.last_failed, window.start + window.at_least)
            if share >= required_share and end - first.start > longest.length:
                longest = PartialOutage(first.start, end, share)
        return longest if longest.length > self.longest else NO_PARTIAL_OUTAGE

    def as_request_result(self, name: str, kind: str, timestamp: Callable[[float], str]) -> model.RequestResult:
        partial = self.partial()
        return model.RequestResult(
            name=name,
            kind=kind,
            verdict=model.Verdict.UNKNOWN,
            budget_s=None,
            requests=self.requests,
            failed=self.failed,
            longest_outage_s=round(self.longest, 3),
            total_outage_s=round(self.total, 3),
            error_bar_s=round(self.error_bar, 3),
            outage_lower_bound_s=round(self.at_least, 3),
            partial_outage_s=round(partial.length, 3),
            partial_share=round(partial.share, 3),
            outage_windows=[
                model.Window(
                    start=timestamp(window.start),
                    end=timestamp(window.end),
                    duration_s=round(window.duration, 3),
                    error_bar_s=round(window.error_bar, 3),
                    failed=window.failed,
                )
                for window in self.windows
            ],
            probe_gaps=[
                model.ProbeGap(start=timestamp(hole.start), end=timestamp(hole.end), why=hole.reason)
                for hole in self.holes
            ],
        )


def is_relapse(seconds: float, calls: float) -> bool:
    """Return whether two failures that are `seconds` and `calls` apart belong to the same partial outage."""
    return seconds <= model.EPISODE_GAP_S or calls <= 1 / MIN_FAILED_FRACTION


def merge_intervals(intervals: Iterable[Interval]) -> list[Interval]:
    result: list[Interval] = []
    for interval in sorted(intervals, key=lambda period: period.start):
        if result and interval.start <= result[-1].end:
            result[-1] = Interval(result[-1].start, max(result[-1].end, interval.end))
        elif interval.length > 0:
            result.append(interval)
    return result


def find_stalls(samples_by_probe: Iterable[Sequence[Sample]]) -> list[Interval]:
    """Return the intervals in which the prober was not running: from when a late probe was due until it was sent."""
    return merge_intervals(
        Interval(sample.scheduled, sample.start)
        for samples in samples_by_probe
        for sample in samples
        if sample.start - sample.scheduled > STALL_THRESHOLD_S or sample.outcome is ProbeOutcome.SKIPPED
    )


def overlap(intervals: Iterable[Interval], start: float, end: float) -> float:
    return sum(max(0.0, min(interval.end, end) - max(interval.start, start)) for interval in intervals)


def possible_outages(samples: Sequence[Sample], windows: Iterable[Window]) -> list[Interval]:
    """Return, for each window, the widest interval in which the service may have been down.

    It runs from when the last success before the window was sent until the first one after it finished, because a
    success only shows that the service was healthy at some moment during the request.
    """
    successes = [sample for sample in samples if sample.ok]
    due = [sample.scheduled for sample in successes]
    intervals = []
    for window in windows:
        before = bisect_left(due, window.start) - 1
        after = bisect_left(due, window.end)
        intervals.append(
            Interval(
                successes[before].start if before >= 0 else window.start,
                successes[after].end if after < len(successes) else window.end,
            )
        )
    return intervals


def inconclusive_reason(
    sample: Call, prober_stalls: Sequence[Interval] = (), reference: Sequence[Interval] = ()
) -> str:
    """Return why a sample is inconclusive, or an empty string.

    `prober_stalls` are the intervals in which the prober was not running, and `reference` those in which the reference
    probe may have failed.
    """
    if sample.ok or not isinstance(sample, Sample):
        return ""
    if not sample.outcome.conclusive:
        return sample.error
    # A timer may send a probe a little early, so that it ends before it was due.
    if any(
        interval.start < sample.end and min(sample.scheduled, sample.start) < interval.end for interval in reference
    ):
        return REFERENCE_FAILED
    elapsed_s = sample.end - sample.scheduled
    if (
        sample.outcome is ProbeOutcome.TIMEOUT
        and overlap(prober_stalls, sample.scheduled, sample.end) > elapsed_s / 2 > 0
    ):
        return ERRORS[ProbeOutcome.UNSEEN]
    return ""


class _UnhealthyPeriod:
    """The period between two healthy states of a probe, with the failed calls and holes in it."""

    def __init__(self, last_healthy: float) -> None:
        self.last_healthy = last_healthy
        self.failed: list[list[Call]] = [[]]  # the service may have been healthy between two of these lists
        self.positions: list[float] = []  # of the failed calls
        self.bursts = 0
        self.successes: list[Call] = []  # since the last failure or hole
        self.holes: list[MeasurementGap] = []
        self.end = self.at_most = 0.0

    def add_failure(self, call: Call, position: float, success_threshold: int) -> None:
        """`position` is the call's number among all calls that were due."""
        if self.successes and self.positions and round(position - self.positions[-1]) > success_threshold:
            self.failed.append([])  # samples are missing, so the service may have recovered since the last failure
        self.bursts += bool(self.successes) or not self.positions
        self.failed[-1].append(call)
        self.positions.append(position)
        self.successes = []

    def add_hole(self, hole: MeasurementGap) -> None:
        self.holes.append(hole)
        self.failed.append([])
        self.successes = []

    def close(self, end: float, sent: float) -> _UnhealthyPeriod:
        """End the period. The first successful call was due at `end`, and began at `sent`."""
        self.end = end
        self.at_most = sent - self.last_healthy
        return self

    def window(self) -> Window:
        """The lower bound comes from a single run of failures, because the service may have recovered unseen between
        two runs.
        """
        runs = [run for run in self.failed if run]
        start = runs[0][0].due
        if isinstance(runs[0][0], Sample):  # a prober keeps sending, so only the start times of failures are proof
            at_least = max(run[-1].start - run[0].start for run in runs)
            end = self.end
        else:  # this client may wait for each response, so the time that it waited counts as failing
            end = max(call.end for call in runs[0])
            at_least = end - start
        duration = end - start - sum(hole.length for hole in self.holes if hole.start > start)
        return Window(
            start,
            end,
            duration=duration,
            error_bar=max(duration - at_least, self.at_most - duration),
            at_least=at_least,
            failed=len(self.positions),
            bursts=self.bursts,
            last_failed=runs[-1][-1].start,
            position=Interval(self.positions[0], self.positions[-1] + 1),
        )


def compute_outage(
    calls: Sequence[Call],
    interval: float = 0.0,
    *,
    success_threshold: int = SUCCESS_THRESHOLD,
    prober_stalls: Sequence[Interval] = (),
    reference: Sequence[Interval] = (),
    since: float | None = None,
    until: float | None = None,
) -> Outage:
    """Compute the outage from the calls of one client, in the order in which they were due.

    `interval` is the seconds between calls. Without one there are no holes, and any time without a success may hide an
    outage. The service was healthy at `since` and should have been called until `until`; they default to one interval
    before the first call and after the last. `prober_stalls` and `reference` are as in `inconclusive_reason`.
    """
    if since is None:
        since = calls[0].due - interval if calls else 0.0
    if until is None:
        until = calls[-1].due + interval if calls else since
    periods: list[_UnhealthyPeriod] = []
    current: _UnhealthyPeriod | None = None
    gap_reasons: list[str] = []  # one for each probe since the last conclusive one
    last_healthy = last_conclusive = since
    max_gap_s = longest_gap(interval) if interval else inf
    for index, call in enumerate(calls):
        if reason := inconclusive_reason(call, prober_stalls, reference):
            gap_reasons.append(reason)
            continue
        if call.due - last_conclusive > max_gap_s:
            current = current or _UnhealthyPeriod(last_healthy)
            current.add_hole(_hole(last_conclusive, call.due, interval, gap_reasons))
        last_conclusive, gap_reasons = call.due, []
        if not call.ok:
            current = current or _UnhealthyPeriod(last_healthy)
            current.add_failure(call, call.due / interval if interval else index, success_threshold)
        elif current is not None:
            current.successes.append(call)
            if len(current.successes) == success_threshold:
                periods.append(current.close(current.successes[0].due, current.successes[0].start))
                current = None
        if current is None:
            last_healthy = call.start
    end = last_conclusive + interval
    if until - last_conclusive > max_gap_s:
        current = current or _UnhealthyPeriod(last_healthy)
        end = until
        current.add_hole(_hole(last_conclusive, until, interval, gap_reasons))
    if current is not None:
        periods.append(current.close(end, end))
    windows = [period.window() for period in periods if period.positions]
    failed = sum(window.failed for window in windows)
    widest = max(periods, key=lambda period: period.at_most, default=_UnhealthyPeriod(last_healthy))
    return Outage(
        requests=sum(call.ok for call in calls) + failed,
        failed=failed,
        windows=windows,
        holes=[hole for period in periods for hole in period.holes],
        is_scheduled=bool(interval),
        at_most=widest.at_most if interval else _longest_gap_s(calls, since, until),
        longest_hole=max(widest.holes, key=lambda hole: hole.length, default=None),
    )


def _longest_gap_s(calls: Iterable[Call], start: float, end: float) -> float:
    successes = sorted(call.end for call in calls if call.ok)
    return max(later - earlier for earlier, later in pairwise([start, *successes, end]))


def longest_gap(interval: float) -> float:
    """Return the most seconds between two conclusive probes that do not count as a hole."""
    return max(MAX_IGNORED_GAP_S, 1.5 * interval) + 1e-6


def _hole(previous: float, following: float, interval: float, gap_reasons: Sequence[str]) -> MeasurementGap:
    """Return the hole between two conclusive probes. Probes that are missing from the file count as not sent."""
    reasons = Counter(gap_reasons)
    reasons[NOT_SENT_REASON] += max(0, round((following - previous) / interval) - 1 - len(gap_reasons))
    return MeasurementGap(previous + interval, following, reasons.most_common(1)[0][0])


def last_healthy_interval(samples: Sequence[Sample], interval: float) -> Interval | None:
    """Return the latest interval without failures or holes, or None if the last conclusive probe failed."""
    healthy: Interval | None = None
    for sample in conclusive(samples):
        if not sample.ok:
            healthy = None
        elif healthy is None or sample.scheduled - healthy.end > longest_gap(interval):
            healthy = Interval(sample.scheduled, sample.scheduled)
        else:
            healthy = Interval(healthy.start, sample.scheduled)
    return healthy
