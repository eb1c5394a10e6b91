"""Merges the samples of several probe pods, which may be replaced over time, into one series for each probe.

A probe may fail because of its own pod, for example while the pod's node shuts down. Such failures are left out, and so
are that pod's successes right after them. That period is then covered by another pod, or becomes a gap in the
measurement.
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterator, Sequence
from math import floor, inf

from msgspec.structs import replace

from evenkeel.chaos.clients.outages import (
    SUCCESS_THRESHOLD,
    Interval,
    find_stalls,
    inconclusive_reason,
    merge_intervals,
)
from evenkeel.chaos.history.probe import Probe
from evenkeel.chaos.history.sample import ProbeOutcome, ProbeRecording, Sample

MARGIN_S = 5.0  # how long before and after a sign of trouble a pod's failures may be its own
# The pod with the most failures is chosen once for each period of this length. Choosing the worst result for each
# single probe would inflate the share of failures.
PERIOD_S = 5.0


class Witness:
    """Decides which samples of one probe pod say something about the service."""

    def __init__(self) -> None:
        self._doubts: list[Interval] = []
        self._lags: list[Interval] = []
        # For each probe that has succeeded in this pod: the time until which its successes are ignored.
        self._blind_until: dict[str, float] = {}

    def doubt(self, start: float, end: float) -> None:
        self._doubts = _with(self._doubts, start, end)

    def lagged(self, start: float, end: float) -> None:
        """Record that the pod's log was unreadable from `start` to `end`. Its node may have been cut off, or busy."""
        self._lags = _with(self._lags, start, end)

    def counts(self, probe: Probe, sample: Sample, *, any_succeeded: bool) -> bool:
        """Return whether a conclusive sample of this pod is evidence about the service.

        Call this once for each sample, in order of schedule. `any_succeeded` says whether the probe succeeded in any
        pod at that time.
        """
        # After a failure that was ignored, `_blind_until` also hides the successes that follow, so that the pod does
        # not report only its good samples.
        if sample.ok:
            return sample.scheduled > self._blind_until.setdefault(probe.name, -inf)
        if probe.name not in self._blind_until:  # a new node may not have the routes of Services yet
            return False
        trouble = [*self._doubts, *self._lags] if any_succeeded else self._doubts
        if any(period.start < sample.end and sample.scheduled < period.end for period in trouble):
            self._blind_until[probe.name] = sample.scheduled + max(MARGIN_S, SUCCESS_THRESHOLD * probe.interval_s)
            return False
        return True


def _with(intervals: Sequence[Interval], start: float, end: float) -> list[Interval]:
    return merge_intervals([*intervals, Interval(start - MARGIN_S, end + MARGIN_S)])


class Merger:
    """Aligns the samples of all pods to one schedule that begins at the time `zero`."""

    def __init__(self, probes: Sequence[Probe], zero: float) -> None:
        self._probes = probes
        self._zero = zero
        self._next_slot = [0] * len(probes)
        self._written = [0] * len(probes)

    def merge(self, recordings: Sequence[tuple[Witness, ProbeRecording]], until: float) -> Iterator[Sample]:
        """Yield at most one sample for each probe and slot, from the previous call's `until` up to this one's.

        Within each `PERIOD_S`, the pod with the most failures is used, and the other pods fill its gaps.
        """
        stalls = [find_stalls(recording.samples.values()) for _, recording in recordings]
        for index, probe in enumerate(self._probes):
            slots = range(self._next_slot[index], floor((until - self._zero) / probe.interval_s) + 1)
            self._next_slot[index] += len(slots)
            in_slots = [
                (witness, slot, sample)
                for (witness, recording), own_stalls in zip(recordings, stalls, strict=True)
                for sample in recording.samples[probe.name]
                if (slot := round((sample.scheduled - self._zero) / probe.interval_s)) in slots
                and (_is_throttled(sample) or not inconclusive_reason(sample, own_stalls))
            ]
            succeeded = {slot for _, slot, sample in in_slots if sample.ok}
            measured = {slot for _, slot, sample in in_slots if not _is_throttled(sample)}
            periods: dict[float, dict[Witness, dict[int, Sample]]] = defaultdict(lambda: defaultdict(dict))
            for witness, slot, sample in in_slots:
                if _is_throttled(sample):  # it only says why the slot has no result
                    is_used = slot not in measured
                else:
                    is_used = witness.counts(probe, sample, any_succeeded=slot in succeeded)
                if is_used:
                    period = (slot - slots.start) * probe.interval_s // PERIOD_S
                    periods[period][witness][slot] = sample
            for _, by_witness in sorted(periods.items()):
                chosen: dict[int, Sample] = {}
                for samples in sorted(by_witness.values(), key=_failures):  # the worst pod is last, so it wins
                    chosen |= samples
                for slot, sample in sorted(chosen.items()):
                    yield self._moved(sample, index, self._zero + slot * probe.interval_s)

    def _moved(self, sample: Sample, index: int, due: float) -> Sample:
        seq = self._written[index]
        self._written[index] += 1
        return replace(sample, seq=seq, scheduled=round(due, 6), start=round(due + sample.start - sample.scheduled, 6))


def _failures(samples: dict[int, Sample]) -> int:
    return sum(not (sample.ok or _is_throttled(sample)) for sample in samples.values())


def _is_throttled(sample: Sample) -> bool:
    return sample.outcome is ProbeOutcome.THROTTLED
