"""Computes outages from samples. The functions are pure, so a verdict can be recomputed from the samples file.

An *outage window* runs from the scheduled time of the first failed probe to that of the first probe of the next run of
successes. The target was last healthy one probe before the window and healthy again at its end, so the true duration is
within ± the probe interval: the *error bar*.

A *hole* is a gap in the measurement: probes were due, but none was conclusive. They were not sent or not recorded, a
cache responded, the prober was stalled while it waited for the response, or the reference target, which no fault
affects, failed too. The target may have been down during a hole, so the hole and the failed probes next to it widen the
error bar, and the longest outage has a lower and an upper bound. Gaps up to `RESOLUTION_S` are ignored: the target is
assumed to have been as it was on both sides.
"""

from __future__ import annotations

from bisect import bisect_left
from collections import Counter
from collections.abc import Iterable, Sequence

import msgspec

from evenkeel.chaos.clients.prober.sample import ERRORS, Outcome, Sample, conclusive

SUCCESS_THRESHOLD = 3  # this many consecutive successes end an outage; a single one may be luck
STALL_THRESHOLD_S = 0.025  # a probe this late means that the prober did not run
RESOLUTION_S = 0.25  # shorter gaps are ignored: busy machines delay the prober by tens of milliseconds

NOT_SENT_REASON = ERRORS[Outcome.SKIPPED]
NO_ACCESS_REASONS = (ERRORS[Outcome.UNAUTHORIZED], ERRORS[Outcome.NO_PROXY])
REFERENCE_FAILED = "the reference target failed too"


class Interval(msgspec.Struct, frozen=True):
    """A period of time, in seconds on the monotonic clock."""

    start: float
    end: float

    @property
    def length(self) -> float:
        """Return the interval's length in seconds."""
        return self.end - self.start


class MeasurementGap(Interval, frozen=True):
    """A gap in the measurement, in which the target's state is unknown."""

    reason: str  # "no probe was sent", to be followed by "for 6.0 s"


class Window(Interval, frozen=True, kw_only=True):
    """One continuous outage of a target. Durations are in seconds."""

    duration: float  # the length minus the holes in it
    error_bar: float  # the true duration is within ± this
    at_least: float  # the lower bound of the duration
    failed: int


class Outage(msgspec.Struct, frozen=True, kw_only=True):
    """The outage windows and measurement gaps of one target over a period. Durations are in seconds."""

    requests: int  # conclusive probes
    failed: int
    windows: list[Window]
    holes: list[MeasurementGap]  # longer than the measurement's resolution
    at_most: float  # the upper bound of the longest outage, including holes
    longest_hole: MeasurementGap | None  # the longest hole within that upper bound

    @property
    def longest(self) -> float:
        """Return the duration of the longest outage window, in seconds."""
        return max((w.duration for w in self.windows), default=0.0)

    @property
    def total(self) -> float:
        """Return the total duration of all outage windows, in seconds."""
        return sum(w.duration for w in self.windows)

    @property
    def at_least(self) -> float:
        """Return the lower bound of the longest outage, in seconds."""
        return max((w.at_least for w in self.windows), default=0.0)

    @property
    def error_bar(self) -> float:
        """Return the uncertainty of `longest`: the true value is within ± this many seconds."""
        return max(self.longest - self.at_least, self.at_most - self.longest, 0.0)


def merge_intervals(intervals: Iterable[Interval]) -> list[Interval]:
    """Return the intervals sorted by start, with overlapping ones merged."""
    result: list[Interval] = []
    for interval in sorted(intervals, key=lambda i: i.start):
        if result and interval.start <= result[-1].end:
            result[-1] = Interval(result[-1].start, max(result[-1].end, interval.end))
        elif interval.length > 0:
            result.append(interval)
    return result


def find_stalls(targets: Iterable[Sequence[Sample]]) -> list[Interval]:
    """Return the intervals in which the prober was not running: from when a late probe was due until it was sent.

    `targets` has one sequence of samples for each target.
    """
    return merge_intervals(
        Interval(s.scheduled, s.start)
        for samples in targets
        for s in samples
        if s.start - s.scheduled > STALL_THRESHOLD_S or s.outcome is Outcome.SKIPPED
    )


def overlap(intervals: Iterable[Interval], start: float, end: float) -> float:
    """Return the seconds between `start` and `end` that the non-overlapping intervals cover."""
    return sum(max(0.0, min(interval.end, end) - max(interval.start, start)) for interval in intervals)


def possible_outages(samples: Sequence[Sample], windows: Iterable[Window]) -> list[Interval]:
    """Return, for each window, the widest interval in which the target may have been down.

    It runs from when the last successful probe before the window was sent until the first one after it finished. A
    success only shows that the target was healthy at some moment during the probe.
    """
    successes = [s for s in samples if s.ok]
    due = [s.scheduled for s in successes]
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
    sample: Sample, prober_stalls: Sequence[Interval] = (), reference: Sequence[Interval] = ()
) -> str:
    """Return why a probe is inconclusive, or an empty string if it is conclusive.

    `prober_stalls` are the intervals in which the prober was not running, and `reference` those in which the reference
    target may have been down. A timeout is inconclusive if the prober was stalled for more than half of it. A success
    is always conclusive.
    """
    if sample.ok:
        return ""
    if not sample.outcome.conclusive:
        return sample.error
    # A timer may send a probe a little early, so that it ends before it was due.
    if any(
        interval.start < sample.end and min(sample.scheduled, sample.start) < interval.end for interval in reference
    ):
        return REFERENCE_FAILED
    elapsed_s = sample.end - sample.scheduled
    if sample.outcome is Outcome.TIMEOUT and overlap(prober_stalls, sample.scheduled, sample.end) > elapsed_s / 2 > 0:
        return ERRORS[Outcome.UNSEEN]
    return ""


class _UnhealthyPeriod:
    """The period between two healthy states of a target, with the failed probes and holes in it."""

    def __init__(self, last_healthy: float) -> None:
        self.last_healthy = last_healthy
        self.failed: list[list[Sample]] = [[]]  # the target may have been healthy between two of these lists
        self.holes: list[MeasurementGap] = []
        self.end = self.at_most = 0.0

    def add_hole(self, hole: MeasurementGap) -> None:
        self.holes.append(hole)
        self.failed.append([])

    def close(self, end: float, sent: float) -> _UnhealthyPeriod:
        """End the period. `end` is the scheduled time of the first successful probe, and `sent` is when it was sent."""
        self.end = end
        self.at_most = sent - self.last_healthy
        return self

    def window(self) -> Window | None:
        """Return the outage window, or None if the period has only holes."""
        parts = [part for part in self.failed if part]
        if not parts:
            return None
        start = parts[0][0].scheduled
        duration = self.end - start - sum(hole.length for hole in self.holes if hole.start > start)
        at_least = max(part[-1].start - part[0].start for part in parts)
        error_bar = max(duration - at_least, self.at_most - duration)
        failed = sum(map(len, parts))
        return Window(start, self.end, duration=duration, error_bar=error_bar, at_least=at_least, failed=failed)


def compute_outage(
    samples: Sequence[Sample],
    interval: float,
    *,
    success_threshold: int = SUCCESS_THRESHOLD,
    prober_stalls: Sequence[Interval] = (),
    reference: Sequence[Interval] = (),
    since: float | None = None,
    until: float | None = None,
) -> Outage:
    """Compute the outage windows and holes from one target's samples, which are in order of schedule.

    `interval` is the seconds between probes, and `success_threshold` the number of consecutive successes that end an
    outage. The target was healthy at `since` and should have been probed until `until`; they default to one interval
    before the first sample and after the last. `prober_stalls` and `reference` are as in `inconclusive_reason`.
    """
    if since is None:
        since = samples[0].scheduled - interval if samples else 0.0
    if until is None:
        until = samples[-1].scheduled + interval if samples else since
    periods: list[_UnhealthyPeriod] = []
    current: _UnhealthyPeriod | None = None
    successes: list[Sample] = []  # consecutive ones, until the target counts as healthy
    gap_reasons: list[str] = []  # one for each probe since the last conclusive one
    last_healthy = previous = since
    for sample in samples:
        if reason := inconclusive_reason(sample, prober_stalls, reference):
            gap_reasons.append(reason)
            continue
        if sample.scheduled - previous > longest_gap(interval):
            current = current or _UnhealthyPeriod(last_healthy)
            current.add_hole(_hole(previous, sample.scheduled, interval, gap_reasons))
            successes = []
        previous = sample.scheduled
        gap_reasons = []
        if not sample.ok:
            current = current or _UnhealthyPeriod(last_healthy)
            last = current.failed[-1]
            if successes and last and round((sample.scheduled - last[-1].scheduled) / interval) > success_threshold:
                current.failed.append([])  # with the missing probes, the successes may have been enough
            current.failed[-1].append(sample)
            successes = []
        elif current is None:
            last_healthy = sample.start
        else:
            successes.append(sample)
            if len(successes) == success_threshold:
                periods.append(current.close(successes[0].scheduled, successes[0].start))
                current = None
                successes = []
                last_healthy = sample.start
    end = previous + interval
    if until - previous > longest_gap(interval):
        current = current or _UnhealthyPeriod(last_healthy)
        end = until
        current.add_hole(_hole(previous, until, interval, gap_reasons))
    if current is not None:
        periods.append(current.close(end, end))
    windows = [window for period in periods if (window := period.window()) is not None]
    failed = sum(window.failed for window in windows)
    widest = max(periods, key=lambda period: period.at_most, default=_UnhealthyPeriod(last_healthy))
    return Outage(
        requests=sum(s.ok for s in samples) + failed,
        failed=failed,
        windows=windows,
        holes=[hole for period in periods for hole in period.holes],
        at_most=widest.at_most,
        longest_hole=max(widest.holes, key=lambda hole: hole.length, default=None),
    )


def longest_gap(interval: float) -> float:
    """Return the most seconds between two conclusive probes that do not count as a hole."""
    return max(RESOLUTION_S, 1.5 * interval) + 1e-6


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
