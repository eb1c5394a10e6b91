"""Compares an experiment with the estimates that were made right before it."""

from __future__ import annotations

from collections.abc import Collection, Iterable
from dataclasses import dataclass

from evenkeel.base.result.matrix import Cell, Row
from evenkeel.base.result.measurement import Agreement, Measurement, worst_measurement
from evenkeel.base.result.plan import Subject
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


def compare(rows: Iterable[Row], planned: Collection[Subject], result: Result) -> list[CellOutcome]:
    """Return the outcomes of the `planned` cells, and of any other whose estimate the experiment refutes.

    Each is added to `result` as a check, so that the report agrees with the exit code.
    """
    outcomes = [
        CellOutcome(Subject(row.name, cell.scenario), cell, result, worst_measurement(row, cell, [result]))
        for row in rows
        for cell in row.cells
    ]
    relevant = [each for each in outcomes if each.subject in planned or (each.measurement and each.measurement.refuted)]
    for outcome in relevant if result.injected is not None else ():
        add_check(result, _check(outcome))
    return relevant


def _check(outcome: CellOutcome) -> Check:
    service = outcome.subject.service
    measurement = outcome.measurement
    if measurement is None:
        message = f"{service} was not hit, or not measured throughout the fault"
        return Check(name="estimate", subject=service, verdict=UNKNOWN, message=message)
    estimate = matrix.format_cell(measurement.estimate)
    conclusion = measurement.reason or measurement.agreement
    message = f"{service}: estimated {estimate}, measured {measurement.impact}: {conclusion}"
    return Check(name="estimate", subject=service, verdict=VERDICTS[measurement.agreement], message=message)


def add_check(result: Result, check: Check) -> None:
    """Add `check` to a finished experiment, and lower its verdict to that of the check."""
    result.checks.append(check)
    if check.verdict != PASS and result.verdict not in (FAIL, check.verdict):
        result.reason = check.message if result.verdict == PASS else f"{check.message}; {result.reason}"
        result.verdict = check.verdict
