"""Compares an experiment with the estimates that were made right before it."""

from __future__ import annotations

from collections.abc import Collection
from dataclasses import dataclass

from msgspec.structs import replace

from evenkeel.base.result.matrix import Cell, Row
from evenkeel.base.result.measurement import Agreement, Measurement, is_node_or_zone, is_worst_case, worst_measurement
from evenkeel.base.result.plan import PlannedTest
from evenkeel.chaos.result import PASS, UNKNOWN, Check, Result
from evenkeel.report import matrix

ESTIMATE_CHECK = "estimate"


@dataclass(frozen=True)
class CellOutcome:
    """`measurement` is None if the experiment shows nothing about the cell."""

    test: PlannedTest
    cell: Cell
    result: Result
    measurement: Measurement | None
    has_tested_cause: bool = False  # the estimate is due to a dependency that has its own place in the plan

    @property
    def doubt(self) -> str:
        """Why the cell may exceed its limit although this experiment did not; empty if nothing suggests that.

        There is a doubt if the cell was not measured, if the fault hit a node or zone other than the cell's worst case,
        or if the estimate fails and the measurement is inconclusive. If the estimate is due to a dependency,
        `cell.chain` leads from this service to that dependency, and a test of the dependency itself can remove the
        doubt.
        """
        measurement, cell = self.measurement, self.cell
        if measurement is None:
            return "it was not hit, or not measured throughout the fault"
        if is_node_or_zone(measurement.target) and not is_worst_case(cell, measurement.target):
            if not cell.chain:
                return f"{measurement.target} is not its worst case"
            if cell.fails and not self.has_tested_cause:
                return f"its worst case is the loss of {cell.chain[-1]}; test that service too"
            cell = measurement.estimate  # go on with the estimate for the node or zone that was hit
        dependency_gets_own_fault = bool(cell.chain) and cell.scenario.traits.hits_one_workload
        is_undecided = measurement.agreement is Agreement.INCONCLUSIVE and not measurement.over_limit
        return measurement.reason if is_undecided and cell.fails and not dependency_gets_own_fault else ""

    @property
    def comparison(self) -> str:
        if self.measurement is None:
            return "not measured"
        return f"estimated {matrix.format_cell(self.measurement.estimate)}, measured {self.measurement.impact}"

    @property
    def check(self) -> Check:
        """The comparison for the report. A wrong estimate is Evenkeel's mistake, so it changes no verdict."""
        is_confirmed = self.measurement is not None and self.measurement.agreement is Agreement.CONFIRMED
        reason = f": {self.measurement.reason or self.measurement.agreement}" if self.measurement else ""
        return Check(
            name=ESTIMATE_CHECK,
            subject=self.test.service,
            verdict=PASS if is_confirmed else UNKNOWN,
            message=f"{self.test.service}: {self.comparison}{reason}",
            affects_verdict=False,
        )


def compare(rows: Collection[Row], planned: Collection[PlannedTest], result: Result) -> list[CellOutcome]:
    """Return the outcomes of the `planned` cells, and of any other that exceeded its limit or refutes its estimate."""
    names = {row.name for row in rows}
    tests = {(test.service, test.scenario): test for test in planned}
    outcomes = []
    for row in rows:
        for cell in row.cells:
            test = tests.get((row.name, cell.scenario)) or PlannedTest(row.name, cell.scenario)
            measurement = _measurement(row, cell, result, test.workload)
            outcomes.append(CellOutcome(test, cell, result, measurement, not names.isdisjoint(cell.chain[-1:])))
    return [
        outcome
        for outcome in outcomes
        if outcome.test in planned
        or (outcome.measurement and (outcome.measurement.over_limit or outcome.measurement.refuted))
    ]


def _measurement(row: Row, cell: Cell, result: Result, workload: str) -> Measurement | None:
    """A `workload` that shares the row with others is taken as its only one, because each gets a fault of its own."""
    if workload:
        request_results = [
            replace(request, application=workload) if request.application in row.workloads else request
            for request in result.targets
        ]
        row, result = replace(row, workloads=[workload]), replace(result, targets=request_results)
    return worst_measurement(row, cell, [result])
