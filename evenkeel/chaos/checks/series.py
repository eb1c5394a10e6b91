"""Reduces the samples of one probe to its outages, a slice at a time, so that hours of them fit into memory."""

from __future__ import annotations

from bisect import bisect_left
from collections.abc import Sequence
from math import inf

from msgspec import Struct, field
from msgspec.structs import replace

from evenkeel.base.result.model import BUCKET_S, Bucket
from evenkeel.chaos.clients.outages import (
    SUCCESS_THRESHOLD,
    Interval,
    MeasurementGap,
    Outage,
    Window,
    compute_outage,
    find_stalls,
    merge_intervals,
    overlap,
)
from evenkeel.chaos.history.latency import timeline
from evenkeel.chaos.history.probe import Probe
from evenkeel.chaos.history.sample import Sample, conclusive

SLICE_SAMPLES = 100  # a slice ends after these once the probe is healthy
MAX_SLICE_SAMPLES = 5_000
MAX_WINDOWS = 5_000  # and as many gaps; the shortest are dropped
MAX_BUCKETS = 15_000  # about an hour of outages and disruptions


class OutageSeries(Struct):
    """The outages and measurement gaps of one probe over a long observation.

    Samples are collected in a slice, which is reduced to outage windows and then discarded. The timeline is kept only
    for the slices that have an outage or overlap one of the periods `of_interest`.
    """

    probe: Probe = field(name="target")
    zero: float  # on the monotonic clock, when the probe was healthy
    of_interest: Sequence[Interval] = ()
    requests: int = 0
    windows: list[Window] = []
    holes: list[MeasurementGap] = []
    buckets: list[Bucket] = []
    dropped: int = 0  # how many windows and gaps were dropped to stay within `MAX_WINDOWS`
    timeline_until: float = inf  # when the timeline was full
    still_failing: bool = False
    _since: float = -inf  # the end of the last slice
    _early: dict[int, Sample] = {}  # by sequence number, samples that finished before an earlier one
    _next: int = 0
    _slice: list[Sample] = []

    def __post_init__(self) -> None:
        self._since = max(self._since, self.zero)
        self.of_interest = merge_intervals(self.of_interest)

    def add(self, sample: Sample) -> None:
        """Samples arrive in the order in which they finished, so each waits in `_early` for all earlier ones.

        A slice ends when the probe is healthy, if possible, so that it does not split an outage.
        """
        self._early[sample.seq] = sample
        while (next_sample := self._early.pop(self._next, None)) is not None:
            self._next += 1
            if next_sample.scheduled <= self.zero:
                continue
            if len(self._slice) >= MAX_SLICE_SAMPLES or (len(self._slice) >= SLICE_SAMPLES and self._is_healthy()):
                self._reduce(None)
            self._slice.append(next_sample)

    def finish(self, until: float) -> None:
        """Evaluate the remaining samples. The probe should have been probed until `until`."""
        self._slice += [sample for _, sample in sorted(self._early.items())]
        self._early.clear()
        latest = conclusive(self._slice)[-SUCCESS_THRESHOLD:]
        self.still_failing = not all(sample.ok for sample in latest)
        self._reduce(until)

    def _is_healthy(self) -> bool:
        return all(sample.ok for sample in self._slice[-SUCCESS_THRESHOLD:])

    def _reduce(self, until: float | None) -> None:
        samples, self._slice = self._slice, []
        interval_s = self.probe.interval_s
        stalls = find_stalls([samples])
        outage = compute_outage(samples, interval_s, prober_stalls=stalls, since=self._since, until=until)
        self.requests += outage.requests
        for window in outage.windows:
            if self.windows and window.start - self.windows[-1].end < SUCCESS_THRESHOLD * interval_s - 1e-6:
                self.windows[-1] = _joined(self.windows[-1], window)  # the end of a slice has cut it
            else:
                self.windows.append(window)
        self.holes += outage.holes
        self.windows, self.holes = self._longest(self.windows), self._longest(self.holes)
        if not samples:
            return
        end = samples[-1].scheduled
        if self.timeline_until == inf and (outage.windows or overlap(self.of_interest, self._since, end)):
            self._add_buckets(timeline(conclusive(samples), self.zero))
            if len(self.buckets) >= MAX_BUCKETS:
                self.timeline_until = end
        self._since = end

    def _add_buckets(self, buckets: list[Bucket]) -> None:
        if buckets and self.buckets and self.buckets[-1].t_s == buckets[0].t_s:
            first, second = self.buckets.pop(), buckets[0]
            slowest = max(first.max_latency_s or 0.0, second.max_latency_s or 0.0) or None
            buckets[0] = Bucket(first.t_s, first.ok + second.ok, first.failed + second.failed, slowest)
        self.buckets += buckets

    def _longest[IntervalT: Interval](self, intervals: list[IntervalT]) -> list[IntervalT]:
        if len(intervals) <= MAX_WINDOWS:
            return intervals
        kept = sorted(intervals[:-1], key=lambda interval: -interval.length)[: MAX_WINDOWS // 2]
        self.dropped += len(intervals) - len(kept) - 1
        return [*sorted(kept, key=lambda interval: interval.start), intervals[-1]]

    def timeline(self, period: Interval, zero: float, without: Sequence[Interval] = ()) -> list[Bucket]:
        """Return the buckets of `period`, with their times counted from `zero`.

        A bucket with failures is left out if it overlaps one of the intervals in `without`.
        """
        first, last = (
            bisect_left(self.buckets, moment - self.zero, key=lambda bucket: bucket.t_s)
            for moment in (period.start - BUCKET_S, period.end)
        )
        without = [
            interval
            for interval in without
            if interval.start < period.end + BUCKET_S and period.start - BUCKET_S < interval.end
        ]
        timed = ((self.zero + bucket.t_s, bucket) for bucket in self.buckets[first:last])
        return [
            replace(bucket, t_s=round(start - zero, 3))
            for start, bucket in timed
            if not (bucket.failed and overlap(without, start, start + BUCKET_S))
        ]

    def outage(self, windows: Sequence[Window], period: Interval, requests: int) -> Outage:
        """Return an `Outage` made of `windows`, and of the measurement gaps (holes) that overlap `period`.

        Its upper bound `at_most` is the longest window plus its error bar, or the longest gap, because the probe may
        have been down throughout a gap.
        """
        interval_s = self.probe.interval_s
        holes = [hole for hole in self.holes if hole.start < period.end and period.start < hole.end]
        # Merge the gaps that have too few successes between them to end an outage. The margin that is added for this is
        # subtracted again below.
        margin_s = SUCCESS_THRESHOLD * interval_s
        unseen = merge_intervals(Interval(hole.start - interval_s, hole.end + margin_s) for hole in holes)
        bounds = [
            *(gap.length - margin_s for gap in unseen),
            *(window.duration + window.error_bar for window in windows),
        ]
        failed = sum(window.failed for window in windows)
        return Outage(
            requests=max(requests, failed),
            failed=failed,
            windows=list(windows),
            holes=holes,
            at_most=max(bounds, default=0.0),
            longest_hole=max(holes, key=lambda hole: hole.length, default=None),
        )


def _joined(first: Window, second: Window) -> Window:
    return Window(
        first.start,
        second.end,
        duration=first.duration + second.duration + max(0.0, second.start - first.end),
        error_bar=first.error_bar + second.error_bar,
        at_least=first.at_least + second.at_least,
        failed=first.failed + second.failed,
        bursts=first.bursts + second.bursts - 1,
        last_failed=second.last_failed,
        position=Interval(first.position.start, second.position.end),
    )
