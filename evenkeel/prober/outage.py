"""Computes outages from samples. Pure functions: a verdict can be computed again from the samples file.

An *outage window* runs from the first failed probe's scheduled time to the scheduled time of the first of the next
run of good ones. The target was last seen well one probe before the window and first seen well at its end, so the true
duration lies within ± the distance between neighbouring probes: the *error bar*.

A *hole* is a stretch in which probes were due and none said anything about the target: it was not sent, or not written
down; a cache answered; the prober did not run while it should have waited for the answer; or the reference target,
which no fault touches, failed as well. The target may have been out all that time. So a hole is part of the error bar,
together with the failed probes beside it, and there are two figures: how long the longest outage surely lasted, and how
long it may have. Holes up to `RESOLUTION_S` are the measurement's own: the target was then as it was on both sides.
"""

from __future__ import annotations

from bisect import bisect_left
from collections import Counter
from collections.abc import Iterable, Sequence

import msgspec

from evenkeel.prober.sample import Outcome, Sample

GOOD_RUN = 3  # this many good probes in a row end an outage: one alone may be luck
STALL_S = 0.025  # a probe this late means that the prober did not run
RESOLUTION_S = 0.25  # nothing shorter is looked at: busy machines hold up the prober for some hundredths of a second

NOT_SENT = "no probe was sent"
WHY = {
    Outcome.SKIPPED: NOT_SENT,
    Outcome.UNAUTHORIZED: "the cluster credentials were expired or rejected (401)",
    Outcome.NO_PROXY: "the proxy could not be used",
    Outcome.CACHED: "answers came from a cache",
    Outcome.UNSEEN: "the prober did not run",
    Outcome.TIMEOUT: "the prober did not run",  # only one that is excused
    Outcome.ABANDONED: "the prober was stopped before the answers came",
}
NO_ACCESS = (WHY[Outcome.UNAUTHORIZED], WHY[Outcome.NO_PROXY])
REFERENCE_FAILED = "the reference target failed too"


class Interval(msgspec.Struct, frozen=True):
    """A stretch of time, readings of the monotonic clock."""

    start: float
    end: float

    @property
    def length(self) -> float:
        return self.end - self.start


class Hole(Interval, frozen=True):
    """Nobody knows how the target was."""

    why: str  # "no probe was sent", to be followed by "for 6.0 s"


class Window(Interval, frozen=True, kw_only=True):
    """One outage."""

    duration: float  # its length less the holes in it
    error_bar: float  # the true duration is within ± this
    at_least: float  # it surely lasted this long
    failed: int


class Outage(msgspec.Struct, frozen=True, kw_only=True):
    """All that one target's probes say about a stretch of time."""

    requests: int  # that say something about the target
    failed: int
    windows: list[Window]
    holes: list[Hole]  # longer than the measurement's resolution
    at_most: float  # the longest outage may have lasted this long, holes included
    doubt: Hole | None  # the longest hole in that one

    @property
    def longest(self) -> float:
        return max((w.duration for w in self.windows), default=0.0)

    @property
    def total(self) -> float:
        return sum(w.duration for w in self.windows)

    @property
    def at_least(self) -> float:
        """The longest outage surely lasted this long."""
        return max((w.at_least for w in self.windows), default=0.0)

    @property
    def error_bar(self) -> float:
        """The longest outage is within ± this."""
        return max(self.longest - self.at_least, self.at_most - self.longest, 0.0)


def merged(intervals: Iterable[Interval]) -> list[Interval]:
    """The same stretches of time, sorted and without overlaps."""
    result: list[Interval] = []
    for one in sorted(intervals, key=lambda i: i.start):
        if result and one.start <= result[-1].end:
            result[-1] = Interval(result[-1].start, max(result[-1].end, one.end))
        elif one.length > 0:
            result.append(one)
    return result


def stalls(targets: Iterable[Sequence[Sample]]) -> list[Interval]:
    """When the prober itself did not run: from when a probe was due to when it really left."""
    return merged(
        Interval(s.scheduled, s.started)
        for samples in targets
        for s in samples
        if s.started - s.scheduled > STALL_S or s.outcome is Outcome.SKIPPED
    )


def overlap(intervals: Iterable[Interval], start: float, end: float) -> float:
    """Seconds of start…end that lie in any of the (merged) intervals."""
    return sum(max(0.0, min(one.end, end) - max(one.start, start)) for one in intervals)


def doubtful(samples: Sequence[Sample], windows: Iterable[Window]) -> list[Interval]:
    """When the target may have been out: from when the last good probe before a window was sent to when the first good
    one after it was answered. A good answer says that the target was well at some time between, not throughout."""
    good = [s for s in samples if s.ok]
    due = [s.scheduled for s in good]
    found = []
    for window in windows:
        before, after = bisect_left(due, window.start) - 1, bisect_left(due, window.end)
        found.append(
            Interval(
                good[before].started if before >= 0 else window.start,
                good[after].finished if after < len(good) else window.end,
            )
        )
    return found


def silent(sample: Sample, own: Sequence[Interval] = (), reference: Sequence[Interval] = ()) -> str:
    """Why a probe says nothing about its target; empty when it does. `own` are the prober's stalls, `reference`
    when the reference target may have been out.

    A timeout that had less than half of its time awake is the prober's. A good answer is always the target's.
    """
    if sample.ok:
        return ""
    if not sample.outcome.judged:
        return WHY[sample.outcome]
    # A timer may send a probe a little early, so that it ends before it was due.
    if any(out.start < sample.finished and min(sample.scheduled, sample.started) < out.end for out in reference):
        return REFERENCE_FAILED
    life = sample.finished - sample.scheduled
    if sample.outcome is Outcome.TIMEOUT and overlap(own, sample.scheduled, sample.finished) > life / 2 > 0:
        return WHY[Outcome.TIMEOUT]
    return ""


class _Stretch:
    """From when the target was last seen well until it was again, with failed probes or holes between."""

    def __init__(self, well: float) -> None:
        self.well = well
        self.failed: list[list[Sample]] = [[]]  # between two of these lists it may have been well
        self.holes: list[Hole] = []
        self.end = self.at_most = 0.0

    def interrupted(self, hole: Hole) -> None:
        self.holes.append(hole)
        self.failed.append([])

    def ended(self, end: float, seen: float) -> _Stretch:
        """`end` by the schedule; `seen`: when the probe that showed it really left."""
        self.end, self.at_most = end, seen - self.well
        return self

    def window(self) -> Window | None:
        """None where there was nothing but holes."""
        parts = [part for part in self.failed if part]
        if not parts:
            return None
        start = parts[0][0].scheduled
        duration = self.end - start - sum(hole.length for hole in self.holes if hole.start > start)
        at_least = max(part[-1].started - part[0].started for part in parts)
        error_bar = max(duration - at_least, self.at_most - duration)
        failed = sum(map(len, parts))
        return Window(start, self.end, duration=duration, error_bar=error_bar, at_least=at_least, failed=failed)


def outage(
    samples: Sequence[Sample],
    interval: float,
    *,
    good_run: int = GOOD_RUN,
    own: Sequence[Interval] = (),
    reference: Sequence[Interval] = (),
    since: float | None = None,
    until: float | None = None,
) -> Outage:
    """What one target's samples, in order of schedule, come to.

    The target was well at `since`, and was to be probed from then `until` the prober was told to stop; where these are
    not given, from its first probe to its last. `own` and `reference` are as for `silent`.
    """
    if since is None:
        since = samples[0].scheduled - interval if samples else 0.0
    if until is None:
        until = samples[-1].scheduled + interval if samples else since
    found: list[_Stretch] = []
    current: _Stretch | None = None
    run: list[Sample] = []  # of good ones, while the target is not known to be well
    silence: list[str] = []  # of the probes since the last one that said something
    well = previous = since
    for sample in samples:
        if why := silent(sample, own, reference):
            silence.append(why)
            continue
        if sample.scheduled - previous > longest_gap(interval):
            current = current or _Stretch(well)
            current.interrupted(_hole(previous, sample.scheduled, interval, silence))
            run = []
        previous, silence = sample.scheduled, []
        if not sample.ok:
            current = current or _Stretch(well)
            last = current.failed[-1]
            if run and last and round((sample.scheduled - last[-1].scheduled) / interval) > good_run:
                current.failed.append([])  # with those that are missing between them, the good ones may be enough
            current.failed[-1].append(sample)
            run = []
        elif current is None:
            well = sample.started
        else:
            run.append(sample)
            if len(run) == good_run:
                found.append(current.ended(run[0].scheduled, run[0].started))
                current, run, well = None, [], sample.started
    end = previous + interval
    if until - previous > longest_gap(interval):
        current, end = current or _Stretch(well), until
        current.interrupted(_hole(previous, until, interval, silence))
    if current is not None:
        found.append(current.ended(end, end))
    windows = [window for stretch in found if (window := stretch.window()) is not None]
    failed = sum(window.failed for window in windows)
    widest = max(found, key=lambda stretch: stretch.at_most, default=_Stretch(well))
    return Outage(
        requests=sum(s.ok for s in samples) + failed,
        failed=failed,
        windows=windows,
        holes=[hole for stretch in found for hole in stretch.holes],
        at_most=widest.at_most,
        doubt=max(widest.holes, key=lambda hole: hole.length, default=None),
    )


def longest_gap(interval: float) -> float:
    """Seconds between two probes that say something, beyond which there is a hole."""
    return max(RESOLUTION_S, 1.5 * interval) + 1e-6


def _hole(previous: float, following: float, interval: float, silence: Sequence[str]) -> Hole:
    """Between two probes that say something. Of those that were due and are not in the file none is known to have been
    sent."""
    reasons = Counter(silence)
    reasons[NOT_SENT] += max(0, round((following - previous) / interval) - 1 - len(silence))
    return Hole(previous + interval, following, reasons.most_common(1)[0][0])


def steady(samples: Sequence[Sample], interval: float) -> Interval | None:
    """The newest stretch in which every probe was good and none was missing for long; None when the last one was
    not."""
    found: Interval | None = None
    for sample in samples:
        if not sample.outcome.judged:
            continue
        if not sample.ok:
            found = None
        elif found is None or sample.scheduled - found.end > longest_gap(interval):
            found = Interval(sample.scheduled, sample.scheduled)
        else:
            found = Interval(found.start, sample.scheduled)
    return found
