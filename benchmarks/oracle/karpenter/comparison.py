"""Compares the `upgrade` cells with what the real Karpenter did. It needs no control plane.

A cell is the worst case of all orders and occasions, and a recording shows one of them. So a cell that says "may" is
counted separately: it can be too mild, but one recording can't show that it is too harsh.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Sequence
from dataclasses import dataclass

from benchmarks.oracle import comparison
from benchmarks.oracle.comparison import Verdict
from benchmarks.oracle.karpenter.recording import Observation, Rotation, Trigger
from evenkeel.base.result.matrix import Cell, Effect


@dataclass(frozen=True)
class Compared:
    """The estimate for one service, and what happened to it in one rotation."""

    rotation: Rotation
    service: str
    estimate: Cell
    verdict: Verdict

    @property
    def seen(self) -> Observation:
        return self.rotation.services[self.service]

    @property
    def is_harsher(self) -> bool:
        return self.verdict in (Verdict.TOO_HARSH, Verdict.FALSE_ALARM)

    @property
    def is_tested(self) -> bool:
        """Whether the rotation put the cell to the test. One that left the service alone or was cut short did not."""
        if self.seen.outages:
            return True
        return self.rotation.finished and (
            self.rotation.trigger is not Trigger.CONSOLIDATION or self.seen.evictions > 0
        )

    @property
    def is_disagreement(self) -> bool:
        return self.verdict is not Verdict.AGREE and not (self.estimate.possible and self.is_harsher)


def compare(rotation: Rotation) -> list[Compared]:
    """Run the simulator on the recorded cluster, with the default profile."""
    cells = []
    for cell in comparison.compare(rotation.cluster):
        # A blocked cell promises that the service keeps serving.
        broken_promise = cell.estimate.blocked and rotation.services[cell.service].outages
        verdict = Verdict.TOO_MILD if broken_promise else cell.verdict
        cells.append(Compared(rotation, cell.service, cell.estimate, verdict))
    return cells


def describe(cell: Compared) -> str:
    """Return the verdict with the simulator's first cause, and what was observed."""
    estimate, seen, rotation = cell.estimate, cell.seen, cell.rotation
    claim = f"{'may be ' * estimate.possible}{'blocked' if estimate.blocked else estimate.effect}"
    duration = f" for {estimate.seconds:.0f} s" if estimate.seconds else ""
    cause = f"{estimate.causes[0].object} {estimate.causes[0].what}" if estimate.causes else estimate.reason
    outcome = rotation.cluster.runs[0].outcome(cell.service)
    observed = (
        f"{outcome.effect}; {seen.evictions} evictions, no Ready pod for {seen.out_s:.1f} s, "
        f"held up a drain for {seen.held_s:.0f} s; {outcome.reason}"
    )
    return "\n".join(
        (
            f"{cell.verdict}: {rotation.cluster.name} {cell.service} {rotation.trigger}",
            f"  simulator: {claim}{duration}; {cause}".removesuffix("; "),
            f"  Karpenter: {observed}".removesuffix("; "),
        )
    )


def summarize(all_cells: Sequence[Compared]) -> str:
    """Return a table of the verdicts by trigger, and the figures for false `ok`, agreement and "may"."""
    cells = [cell for cell in all_cells if cell.is_tested]
    certain = [cell for cell in cells if not cell.estimate.possible]
    possible = [cell for cell in cells if cell.estimate.possible]
    lines = [f"{'':24}{'cells':>6}" + "".join(f"{verdict:>{len(verdict) + 3}}" for verdict in Verdict)]
    for label, group in (("certain", certain), ('"may"', possible)):
        for trigger in Trigger:
            counts = Counter(cell.verdict for cell in group if cell.rotation.trigger is trigger)
            columns = "".join(f"{counts[verdict]:>{len(verdict) + 3}}" for verdict in Verdict)
            lines.append(f"{f'{label}, {trigger}':24}{counts.total():>6}{columns}")
    said_ok = [cell for cell in cells if cell.estimate.effect is Effect.OK]
    outages = [cell for cell in cells if cell.estimate.effect is Effect.OUT and cell.seen.outages]
    longer = sum(cell.estimate.seconds is not None and cell.seen.out_s > cell.estimate.seconds for cell in outages)
    return "\n".join(
        (
            *lines,
            f"Cells: {len(cells)}, and {len(all_cells) - len(cells)} more that no rotation put to the test.",
            f"False ok: {_share(said_ok, Verdict.FALSE_OK)} that say ok.",
            f"Agreement: {_share(certain, Verdict.AGREE)} that are certain.",
            f'Came true: {_share(possible, Verdict.AGREE)} that say "may".',
            f'Agreement if "may" must come true: {_share(cells, Verdict.AGREE)}.',
            f"Longer than estimated: {longer} of {len(outages)} predicted outages.",
        )
    )


def _share(cells: Sequence[Compared], verdict: Verdict) -> str:
    count = sum(cell.verdict is verdict for cell in cells)
    return f"{count} of {len(cells)} cells ({100 * count / max(len(cells), 1):.1f} %)"
