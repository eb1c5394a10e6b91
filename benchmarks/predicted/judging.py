"""What the prober saw of each service during a loss, and whether that is what the failure matrix had said."""

from __future__ import annotations

from collections.abc import Iterable, Mapping, Sequence
from pathlib import Path

import msgspec

from evenkeel.impact.estimate import MOMENT_S
from evenkeel.load.runner import PREFIX
from evenkeel.prober.config import REFERENCE
from evenkeel.prober.outage import GOOD_RUN, Interval, Window, outage, silent, stalls
from evenkeel.prober.sample import Sample, read
from evenkeel.result.matrix import Cell, Effect, Matrix, Scenario

TOGETHER_S = 3.0  # failures with less between them belong together: where a share of requests fails, others succeed
FACTOR = 2.0  # within which seconds are right
DOUBT = 0.25  # of an outage that may not have been seen, beyond which it was not measured


class Seen(msgspec.Struct, frozen=True, kw_only=True, omit_defaults=True):
    """What a loss did to a service. `trouble`: why that is not known; then nothing else is."""

    effect: Effect = Effect.UNKNOWN
    seconds: float = 0.0
    error_bar_s: float = 0.0
    share: float = 0.0  # of the requests in these seconds that failed
    trouble: str = ""


class Lost(msgspec.Struct, frozen=True, kw_only=True):
    """One loss. `what` is named as in a cell: Node worker-1. `trouble`: why nothing counts that was measured."""

    loss: Scenario
    what: str
    rows: Mapping[str, str]  # of the matrix, by the prober's target
    samples: str = ""  # file
    since: float = 0.0  # readings of the monotonic clock: the loss, and the end of the observation
    until: float = 0.0
    held: list[str] = []  # rows that did not let go on what was done on purpose
    trouble: str = ""


class Judged(msgspec.Struct, frozen=True, kw_only=True):
    """A cell, and what became of it. `right` None: not measured."""

    service: str
    cell: Cell
    seen: Seen
    what: str

    @property
    def measured(self) -> bool:
        return self.seen.effect is not Effect.UNKNOWN

    @property
    def right(self) -> bool:
        """Whether clients noticed what the cell says. What was not measured is not right."""
        return self.measured and self.seen.effect is self.cell.effect

    @property
    def timed(self) -> bool:
        """Whether there are seconds on both sides."""
        return self.right and self.cell.seconds is not None

    @property
    def near(self) -> bool:
        """Whether the estimated seconds are within a factor of two of those measured."""
        if self.cell.seconds is None:
            return False
        least, most = self.seen.seconds - self.seen.error_bar_s, self.seen.seconds + self.seen.error_bar_s
        return least / FACTOR <= self.cell.seconds <= most * FACTOR


def seen(
    samples: Sequence[Sample],
    interval_s: float,
    *,
    since: float,
    until: float,
    own: Sequence[Interval] = (),
    reference: Sequence[Interval] = (),
    held: bool = False,
) -> Seen:
    """One service from the loss to the end of the observation, by the monotonic clock. `held`: it did not let go on
    what was being done on purpose."""
    after = [sample for sample in samples if sample.scheduled > since]
    found = outage(after, interval_s, own=own, reference=reference, since=since, until=until)
    if not found.requests:
        return Seen(trouble="no probe said anything")
    windows = max(_together(found.windows), key=lambda group: sum(w.failed for w in group), default=[])
    start, end = (windows[0].start, windows[-1].end) if windows else (since, since)
    seconds = end - start
    blind = sum(hole.length for hole in found.holes)
    if blind > max(MOMENT_S, DOUBT * seconds):
        return Seen(trouble=f"nothing is known of {blind:.1f} s: {found.holes[0].why}")
    judged = [s for s in after if start <= s.scheduled < end and not silent(s, own, reference)]
    share = sum(not s.ok for s in judged) / len(judged) if judged else 0.0
    bar = blind + interval_s / share if share else 0.0
    out = _unserved(judged, interval_s)
    effect = Effect.OK
    if held:
        effect = Effect.STUCK
    elif seconds > MOMENT_S + interval_s:
        effect = Effect.PART
        if out.length > max(MOMENT_S, seconds / 2):
            effect, seconds, share = Effect.OUT, out.length, 1.0
            if out.end > until - GOOD_RUN * interval_s:
                effect = Effect.STUCK  # for as long as anybody looked
    return Seen(effect=effect, seconds=round(seconds, 2), error_bar_s=round(bar, 2), share=round(share, 3))


def _unserved(judged: Sequence[Sample], interval_s: float) -> Interval:
    """The longest time in which every request failed."""
    longest, began = Interval(0.0, 0.0), None
    for sample in judged:
        began = None if sample.ok else sample.scheduled if began is None else began
        if began is not None and sample.scheduled + interval_s - began > longest.length:
            longest = Interval(began, sample.scheduled + interval_s)
    return longest


def _together(windows: Iterable[Window]) -> list[list[Window]]:
    groups: list[list[Window]] = []
    for window in windows:
        if groups and window.start - groups[-1][-1].end < TOGETHER_S:
            groups[-1].append(window)
        else:
            groups.append([window])
    return groups


def every(lost: Lost, folder: Path) -> dict[str, Seen]:
    """What was seen of each row; `folder` has the samples."""
    if lost.trouble:
        return {row: Seen(trouble=lost.trouble) for row in lost.rows.values()}
    recording = read(folder / lost.samples)
    known = {target.name: target for target in recording.targets}
    own = stalls(recording.samples.values())
    reference = [
        Interval(window.start, window.end)
        for name, target in known.items()
        if target.kind == REFERENCE
        for window in outage(recording.samples[name], target.interval_s, own=own).windows
    ]
    return {
        row: seen(
            recording.samples[name],
            known[name].interval_s,
            since=lost.since,
            until=lost.until,
            own=own,
            reference=reference,
            held=row in lost.held,
        )
        for name, row in lost.rows.items()
    }


def judged(matrix: Matrix, lost: Lost, found: Mapping[str, Seen]) -> list[Judged]:
    """The cells that this loss has tested: those that name it as the worst, and those that say nobody would notice."""
    return [
        Judged(service=short(row.name), cell=cell, seen=found[row.name], what=lost.what)
        for row in matrix.rows
        if row.name in found
        for cell in row.cells
        if tests(cell, lost)
    ]


def short(row: str) -> str:
    """Without the namespace that was made for the benchmark."""
    return row.rpartition("/")[2] if row.startswith(PREFIX) else row


def tests(cell: Cell, lost: Lost) -> bool:
    """Whether the loss is the one that the cell speaks of. Of pods and workloads each service has lost its own."""
    if lost.loss is Scenario.MASTER and cell.loss is Scenario.NODE:
        return cell.worst == lost.what  # a node like any other for the pods on it
    return cell.loss is lost.loss and (cell.loss in (Scenario.POD, Scenario.ROLLOUT) or cell.worst in ("", lost.what))


def telling(found: Iterable[Judged]) -> dict[tuple[str, Scenario], Judged]:
    """One for each cell, where several losses have tested it: one that was measured before one that was not, one that
    was wrong before one that was right."""
    kept: dict[tuple[str, Scenario], Judged] = {}
    for one in found:
        key = (one.service, one.cell.loss)
        before = kept.get(key)
        if before is None or (one.measured, not one.right) > (before.measured, not before.right):
            kept[key] = one
    return kept
