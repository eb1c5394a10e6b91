"""Orders the weaknesses of a planned run for its reports, and links them to the failure matrix.

A planned run is one of `evenkeel prove`. A weakness that fails no run has `accepted_by`, which names a waiver or the
baseline (`is_excused`), or says that it is only advice (`is_advice`).
"""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass
from datetime import timedelta

from evenkeel.base.result.baseline_line import DEBT_DAYS, baseline_line
from evenkeel.base.result.matrix import Cell, Row
from evenkeel.base.result.model import Run, parse_timestamp
from evenkeel.base.result.plan import Invariant, PlanResult, Weakness, WeaknessKind
from evenkeel.report import conclusion, plan, services, wording

_RANKS = {
    WeaknessKind.WORK_LOST: -3,
    WeaknessKind.NO_RECOVERY: -2,
    WeaknessKind.STATE_LOST: -1,
    WeaknessKind.LIMIT_EXCEEDED: 1,
}
"""Harm that outlasts the fault comes first, and what an audit may have said already comes last."""

UNTESTED_TITLE = "Not tested"


@dataclass(frozen=True)
class Weaknesses:
    """What the reports say about a planned run. For any other run, all lists are empty."""

    run: Run
    to_fix: Sequence[Weakness]  # confirmed and not accepted, the worst first
    accepted: Sequence[Weakness]
    advice: Sequence[Weakness]
    unconfirmed: Sequence[Weakness]
    notes: Sequence[str]
    untested: Sequence[str]

    @property
    def remarks(self) -> dict[str, Sequence[str]]:
        """The lines about everything but `to_fix`, by their title. Titles without lines are left out."""
        remarks: dict[str, Sequence[str]] = {
            "Not confirmed": [f"{with_evidence(weakness)} {doubt(weakness)}" for weakness in self.unconfirmed],
            "Advice": [with_remedy(weakness) for weakness in self.advice],
            "Accepted": [
                f"{with_evidence(weakness)} Accepted by {weakness.accepted_by}." for weakness in self.accepted
            ],
            services.TITLE: services.untested_lines(self.run.services),
            UNTESTED_TITLE: self.untested,
            "Notes": self.notes,
        }
        return {title: lines for title, lines in remarks.items() if lines}

    def of_row(self, row: Row) -> list[tuple[int, Weakness]]:
        """Return the weaknesses to fix in a service, each with its position from 1."""
        return [(number, weakness) for number, weakness in enumerate(self.to_fix, 1) if weakness.service == row.name]

    def of_cell(self, row: Row, cell: Cell) -> list[tuple[int, Weakness]]:
        """Return the entries of `of_row` that the cell's fault revealed in the service itself, not in a dependency."""
        return [(number, weakness) for number, weakness in self.of_row(row) if self._is_in(weakness, row, cell)]

    def cell_label(self, row: Row, cell: Cell) -> str:
        """Return a label for a cell whose fault revealed a weakness in the service's own pods, or an empty string."""
        groups = {"weakness": self.to_fix, "suspected weakness": self.unconfirmed, "accepted weakness": self.accepted}
        return next(
            (label for label, group in groups.items() for weakness in group if self._is_in(weakness, row, cell)), ""
        )

    def _is_in(self, weakness: Weakness, row: Row, cell: Cell) -> bool:
        """Return whether the weakness is in the row's own pods, and an experiment with the cell's fault revealed it."""
        if weakness.service != row.name or weakness.dependency or not cell.fault:
            return False
        return any(
            experiment.fault == cell.fault
            for n, experiment in enumerate(self.run.experiments)
            if n in weakness.experiments
        )

    def baseline_line(self, weakness: Weakness) -> str:
        """Return the line that accepts a weakness for as long as `evenkeel init` would."""
        expires = parse_timestamp(self.run.started).date() + timedelta(days=DEBT_DAYS)
        return baseline_line(weakness, expires, self.run.cluster.environment)


def of_run(run: Run) -> Weaknesses:
    """Return the weaknesses of a run, grouped by status. Weaknesses that do equal harm keep their order."""
    planned = run.plan or PlanResult()
    confirmed = sorted(planned.weaknesses, key=_least_harm)
    # Advice is left out if the same weakness was also confirmed as more than advice.
    harmful = {found.key for found in confirmed if not found.is_advice}
    return Weaknesses(
        run,
        to_fix=[weakness for weakness in confirmed if not weakness.accepted_by],
        accepted=[weakness for weakness in confirmed if weakness.is_excused],
        advice=[found for found in confirmed if found.key not in harmful],
        unconfirmed=planned.unconfirmed,
        notes=planned.notes,
        untested=[*planned.gaps, *plan.untested_lines(planned.untested)],
    )


def _least_harm(weakness: Weakness) -> tuple[bool, int, int]:
    return not weakness.is_incurable, _RANKS.get(weakness.kind, 0), [*Invariant, None].index(weakness.invariant)


def headline(run: Run) -> str:
    """Name the worst weakness to fix, and count the others. Without one, summarize the run."""
    to_fix = of_run(run).to_fix
    if not to_fix:
        return conclusion.headline(run)
    more = f" {wording.count(len(to_fix) - 1, 'more weakness')} found." if len(to_fix) > 1 else ""
    return wording.with_part(run, wording.one_line(plan.describe_weakness(to_fix[0])) + more)


def with_evidence(weakness: Weakness) -> str:
    """Return the sentence that names a weakness, and what was measured."""
    return f"{plan.describe_weakness(weakness)} Measured: {weakness.evidence.removesuffix('.')}."


def with_remedy(weakness: Weakness) -> str:
    """Return `with_evidence`, and what to do."""
    return f"{with_evidence(weakness)} {plan.remedy(weakness)}"


def doubt(weakness: Weakness) -> str:
    """Return a sentence that says why a weakness is not confirmed."""
    return f"Doubt: {weakness.doubt or 'it was seen only once'}."
