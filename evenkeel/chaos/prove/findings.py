"""Collects what the faults of a run have shown."""

from __future__ import annotations

import dataclasses
from collections.abc import Collection, Iterable
from dataclasses import dataclass, field

from msgspec.structs import replace

from evenkeel.base.result import model
from evenkeel.base.result.dependency_outcomes import DependencyOutcome, Recovery, Response
from evenkeel.base.result.matrix import Cell, Matrix, Row
from evenkeel.base.result.measurement import (
    at_least_as_measured,
    is_node_or_zone,
    is_worst_case,
    measured_cell,
    worst_measurement,
)
from evenkeel.base.result.plan import Omission, Subject, Tested, Untested, Weakness
from evenkeel.base.result.probe_summary import bare_reason
from evenkeel.chaos.checks.verdict import with_checks
from evenkeel.chaos.clients.traffic import outages
from evenkeel.chaos.prove import comparison, weaknesses
from evenkeel.chaos.prove.comparison import CellOutcome
from evenkeel.chaos.prove.model import Application, PlannedFault
from evenkeel.chaos.result import FAIL, PASS, Check, Result, Verdict
from evenkeel.report.plan import describe_weakness


@dataclass
class Findings:
    """The results of a run so far. A subject that is in `tested` or `unmeasured` is not planned again."""

    experiments: list[Result] = field(default_factory=list)
    cells: list[CellOutcome] = field(default_factory=list)
    calls: dict[Subject, DependencyOutcome] = field(default_factory=dict)
    tested: dict[Subject, Tested] = field(default_factory=dict)
    unmeasured: dict[Subject, Untested] = field(default_factory=dict)
    weaknesses: list[Weakness] = field(default_factory=list)
    _measured_cells: dict[Subject, Cell] = field(default_factory=dict)

    @property
    def verdicts(self) -> list[Verdict]:
        """The verdicts of all experiments and of all tested subjects."""
        return [*(result.verdict for result in self.experiments), *(each.verdict for each in self.tested.values())]

    def pending(self, subjects: Iterable[Subject]) -> list[Subject]:
        """Return those of `subjects` that no fault has been run for."""
        return [subject for subject in subjects if subject not in self.tested and subject not in self.unmeasured]

    def with_measurements(self, estimates: Matrix) -> Matrix:
        """Return the matrix in which each tested cell is as it was at its worst fault, and none is better."""
        rows = [replace(row, cells=[self._final_cell(row, cell) for cell in row.cells]) for row in estimates.rows]
        return replace(estimates, rows=rows, evaluated=False)  # only the tested cells decide the verdict

    def _final_cell(self, row: Row, estimate: Cell) -> Cell:
        cell = self._measured_cells.get(Subject(row.name, estimate.scenario), estimate)
        return at_least_as_measured(row, cell, self.experiments)

    def add_cells(self, application: Application, fault: PlannedFault, result: Result) -> None:
        """Add the result of a fault of the failure matrix. `application` is from right before it."""
        rows = [service.row for service in application.services.values()]
        result, outcomes = comparison.compare(rows, fault.subjects, result)
        self.experiments.append(result)
        for outcome in outcomes:
            self.cells.append(outcome)
            if outcome.subject not in fault.subjects and outcome.subject not in self.tested:
                continue  # a bystander that failed still gets its own fault
            if any(each.verdict is FAIL for each in self.cells if each.subject == outcome.subject):
                self._add_tested(application, outcome.subject, FAIL)
            elif _hit_worst_case(outcome):
                self._add_tested(application, outcome.subject, outcome.verdict)
            else:
                self._add_unmeasured(outcome.subject, bare_reason(result))
        for row in rows:
            for cell in row.cells:
                worst = worst_measurement(row, cell, self.experiments)
                if worst is not None and worst.experiment_number == len(self.experiments):
                    measured = measured_cell(row, cell, self.experiments, current=True)
                    self._measured_cells[Subject(row.name, cell.scenario)] = measured

    def add_calls(self, application: Application, fault: PlannedFault, result: Result) -> list[Subject]:
        """Add the result of a fault on calls, and return those that must be blocked again, each by itself."""
        self.experiments.append(result)
        failing = weaknesses.still_failing(application, result)
        unclear = []
        for subject in fault.subjects:
            call = application.call(subject)
            ends = (application.services[call.caller].row.workloads[0], call.reference)
            outcome = next((each for each in result.dependencies if (each.caller, each.dependency) == ends), None)
            is_unknown = outcome is None or outcome.response is Response.UNKNOWN
            if is_unknown and len(fault.subjects) > 1 and outages.disturbed(result):
                unclear.append(subject)  # any of the calls may have made the user's requests fail
                continue
            if outcome is None or is_unknown:
                self._add_unmeasured(subject, bare_reason(result) if outcome is None else outcome.evidence)
                continue
            if outcome.recovers is Recovery.NO and weaknesses.is_explained(application, call.caller, failing):
                index = result.dependencies.index(outcome)
                outcome = result.dependencies[index] = replace(outcome, recovers=Recovery.UNKNOWN, remedy="")
                if len(fault.subjects) > 1:
                    unclear.append(subject)
                    continue
            revealed = list(weaknesses.of_call(call, outcome))
            self.calls[subject] = outcome
            self.add_weaknesses(revealed)
            self._add_tested(application, subject, FAIL if revealed else PASS)
        return unclear

    def add_weaknesses(self, revealed: Collection[Weakness]) -> None:
        """Add a failed check to the latest experiment for each weakness, and keep those that are not known yet."""
        checks = [
            Check(name=each.kind, subject=each.service, verdict=FAIL, message=describe_weakness(each))
            for each in revealed
        ]
        latest = self.experiments[-1]
        checked = self.experiments[-1] = with_checks(latest, checks)
        self.cells = [
            dataclasses.replace(each, result=checked) if each.result is latest else each for each in self.cells
        ]
        for weakness in revealed:
            if not any(_implies(known, weakness) for known in self.weaknesses):
                self.weaknesses = [*(known for known in self.weaknesses if not _implies(weakness, known)), weakness]

    def _add_tested(self, application: Application, subject: Subject, verdict: Verdict) -> None:
        revision = application.revision(subject)
        self.tested[subject] = Tested(subject=subject, at=model.timestamp(), verdict=verdict, revision=revision)
        self.unmeasured.pop(subject, None)

    def _add_unmeasured(self, subject: Subject, reason: str) -> None:
        self.unmeasured[subject] = Untested(subject, Omission.NOT_MEASURED, reason)


def _hit_worst_case(outcome: CellOutcome) -> bool:
    measurement = outcome.measurement
    if measurement is None:
        return False
    return not is_node_or_zone(measurement.target) or is_worst_case(outcome.cell, measurement.target)


def _implies(first: Weakness, second: Weakness) -> bool:
    """Return whether `second` is the same weakness, or one that only lacks the name of the dependency."""
    return (first.kind, first.service) == (second.kind, second.service) and second.dependency in ("", first.dependency)
