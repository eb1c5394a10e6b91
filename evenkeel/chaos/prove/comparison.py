"""Compares an experiment with the estimates that were made right before it."""

from __future__ import annotations

from collections.abc import Collection, Iterable
from dataclasses import dataclass, replace

from evenkeel.base.result.matrix import Cell, Row
from evenkeel.base.result.measurement import Agreement, Measurement, worst_measurement
from evenkeel.base.result.plan import Subject
from evenkeel.chaos.checks.verdict import with_checks
from evenkeel.chaos.result import FAIL, PASS, UNKNOWN, Check, Result, Verdict
from evenkeel.report import matrix

VERDICTS = {Agreement.CONFIRMED: PASS, Agreement.REFUTED: FAIL, Agreement.INCONCLUSIVE: UNKNOWN}


@dataclass(frozen=True)
class CellOutcome:
    """One cell with its experiment. `measurement` is None if the experiment shows nothing about the cell."""

    subject: Subject
    cell: Cell
    result: Result
    measurement: Measurement | None

    @property
    def verdict(self) -> Verdict:
        """`pass` if the measurement confirms the estimate and is within the cell's limit."""
        if self.measurement is None:
            return UNKNOWN
        return FAIL if self.measurement.over_limit else VERDICTS[self.measurement.agreement]


def compare(rows: Iterable[Row], planned: Collection[Subject], result: Result) -> tuple[Result, list[CellOutcome]]:
    """Return the result with a check for each outcome, and the outcomes.

    They are those of the `planned` cells, and of any other that exceeded its limit or whose estimate is refuted.
    """
    outcomes = [
        CellOutcome(Subject(row.name, cell.scenario), cell, result, worst_measurement(row, cell, [result]))
        for row in rows
        for cell in row.cells
    ]
    relevant = [each for each in outcomes if each.subject in planned or each.verdict is FAIL]
    checked = result if result.injected is None else with_checks(result, [_check(each) for each in relevant])
    return checked, [replace(each, result=checked) for each in relevant]


def _check(outcome: CellOutcome) -> Check:
    service = outcome.subject.service
    measurement = outcome.measurement
    if measurement is None:
        message = f"{service} was not hit, or not measured throughout the fault"
        return Check(name="estimate", subject=service, verdict=UNKNOWN, message=message)
    estimate = matrix.format_cell(measurement.estimate)
    conclusion = measurement.reason or measurement.agreement
    message = f"{service}: estimated {estimate}, measured {measurement.impact}: {conclusion}"
    if measurement.over_limit:
        message += f"; the limit is {outcome.cell.allowed_s:g} s"
    return Check(name="estimate", subject=service, verdict=outcome.verdict, message=message)
