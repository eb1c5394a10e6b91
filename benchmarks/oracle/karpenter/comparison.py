"""Compares the `upgrade` cells with what the real Karpenter did. It needs no control plane.

A cell that says "may" agrees only if that happened in one of the runs. Any other cell must hold in the whole drift,
and no run may be worse. As in the matrix, an outage of up to a second is none.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Sequence
from dataclasses import dataclass

from msgspec.structs import replace

from benchmarks.oracle import comparison
from benchmarks.oracle.comparison import CellComparison, Verdict
from benchmarks.oracle.karpenter.recording import Observation, Rotation, Rotations
from benchmarks.oracle.recording import Run
from evenkeel.base.result.matrix import Cell, Effect
from evenkeel.model.impact.estimate import NEGLIGIBLE_OUTAGE_S


@dataclass(frozen=True)
class Compared:
    """The estimate for one service, and what happened to it in each run."""

    cell: CellComparison
    seen: Sequence[Observation]

    @property
    def estimate(self) -> Cell:
        return self.cell.estimate

    @property
    def out_s(self) -> float:
        """The longest time in which no pod served, in any run."""
        return max(observation.out_s for observation in self.seen)

    @property
    def verdict(self) -> Verdict:
        if self.estimate.blocked and self.out_s > NEGLIGIBLE_OUTAGE_S:
            return Verdict.TOO_MILD  # a blocked cell promises that the service keeps serving
        return self.cell.verdict

    @property
    def first_run_agrees(self) -> bool:
        """Whether the whole drift alone shows what the cell says."""
        return self.cell.runs[0].outcome(self.cell.service).effect is self.estimate.effect


def compare(recorded: Rotations) -> list[Compared]:
    """Run the simulator on the recorded cluster, with the default profile."""
    runs = list(map(_without_negligible_outages, recorded.cluster.runs, recorded.rotations, strict=False))
    return [
        Compared(cell, [rotation.services[cell.service] for rotation in recorded.rotations])
        for cell in comparison.compare(replace(recorded.cluster, runs=runs))
    ]


def _without_negligible_outages(run: Run, rotation: Rotation) -> Run:
    outcomes = {
        service: outcome
        for service, outcome in run.outcomes.items()
        if outcome.effect is not Effect.OUT or rotation.services[service].out_s > NEGLIGIBLE_OUTAGE_S
    }
    return replace(run, outcomes=outcomes)


def describe(compared: Compared) -> str:
    """Return the verdict with the simulator's first cause, and what was observed."""
    estimate, cell = compared.estimate, compared.cell
    claim = f"{'may be ' * estimate.possible}{'blocked' if estimate.blocked else estimate.effect}"
    duration = f" for {estimate.seconds:.0f} s" if estimate.seconds else ""
    cause = f"{estimate.causes[0].object} {estimate.causes[0].what}" if estimate.causes else estimate.reason
    outages = " ".join(f"{observation.out_s:.1f}" if observation.outages else "-" for observation in compared.seen)
    return "\n".join(
        (
            f"{compared.verdict}: {cell.recording} {cell.service}",
            f"  simulator: {claim}{duration}; {cause}".removesuffix("; "),
            f"  Karpenter: {cell.observed}; seconds without a serving pod in each run: {outages}",
        )
    )


def summarize(cells: Sequence[Compared]) -> str:
    """Return a table of the verdicts by what the cells say, and the figures for false `ok` and agreement."""
    groups = {
        "ok": [cell for cell in cells if cell.estimate.effect is Effect.OK],
        "certain": [cell for cell in cells if cell.estimate.effect is not Effect.OK and not cell.estimate.possible],
        '"may"': [cell for cell in cells if cell.estimate.possible],
        "all": list(cells),
    }
    lines = [f"{'':10}{'cells':>6}" + "".join(f"{verdict:>{len(verdict) + 3}}" for verdict in Verdict)]
    for label, group in groups.items():
        counts = Counter(cell.verdict for cell in group)
        columns = "".join(f"{counts[verdict]:>{len(verdict) + 3}}" for verdict in Verdict)
        lines.append(f"{label:10}{len(group):>6}{columns}")
    outages = [cell for cell in cells if cell.estimate.effect is Effect.OUT and cell.out_s > NEGLIGIBLE_OUTAGE_S]
    longer = [cell.estimate.seconds is not None and cell.out_s > cell.estimate.seconds for cell in outages]
    bridged = [any(seen.lost_all_ready_pods for seen in cell.seen) for cell in groups["ok"]]
    return "\n".join(
        (
            *lines,
            f"False ok: {_share([cell.verdict is Verdict.FALSE_OK for cell in groups['ok']])} that say ok.",
            f"Without a Ready pod, whether or not a terminating one served: {_share(bridged)} that say ok.",
            f"Agreement: {_share([cell.verdict is Verdict.AGREE for cell in cells])}.",
            f"With the first run alone: {_share([cell.first_run_agrees for cell in cells])}.",
            f"Longer than estimated in some run: {_share(longer)} with an outage.",
        )
    )


def _share(holds: Sequence[bool]) -> str:
    return f"{sum(holds)} of {len(holds)} cells ({100 * sum(holds) / max(len(holds), 1):.1f} %)"
