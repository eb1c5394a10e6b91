"""Groups the cells that exceed their limit by root cause, and finds the findings and waivers that cover each cause."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, field
from functools import cached_property

from msgspec.structs import replace

from evenkeel.audit.advice import ADVICE
from evenkeel.audit.expect import Finding
from evenkeel.audit.verdict import ControlOutcome
from evenkeel.audit.waivers import Waivers
from evenkeel.base.profile.baseline import Entry
from evenkeel.base.result.cause_codes import CauseCode
from evenkeel.base.result.matrix import MATRIX_CONTROL, Cause, Cell, Matrix, Row
from evenkeel.base.result.model import Experiment, Verdict
from evenkeel.kube.objects.base import Object
from evenkeel.kube.snapshot.snapshot import Snapshot

_SERVICE_DOWN_CONTROLS = ["APP-02", "APP-27", "ACC-02"]
_DNS_DOWN_CONTROLS = ["SYS-25"]


@dataclass
class Violation:
    """A root cause, with the cells that it takes over their limit. A service that is down now has the cell None.

    `fault_verdict` is the verdict of the experiment, if the cells are measured. `debt` is set if the baseline
    accepts the cells; those of the same cause that it does not accept are another violation.
    """

    cause: Cause
    cells: list[tuple[Row, Cell | None]] = field(default_factory=list)
    fault_verdict: Verdict | None = None
    debt: Entry | None = None

    @property
    def objects(self) -> list[str]:
        """The objects on which a control may report the cause.

        These are the cause's own object, and the workloads and Service of each row that is down for lack of Ready pods.
        """
        without_pods = (row for row, cell in self.cells if cell is None and row.down_cause is None)
        down = [name for row in without_pods for name in (*row.workloads, f"Service {row.name}")]
        return list(dict.fromkeys([self.cause.object, *down]))


@dataclass
class MatrixAudit:
    """The failure matrix of a run, with everything else that decides how its cells count for the verdict."""

    matrix: Matrix
    snapshot: Snapshot
    waivers: Waivers = field(default_factory=Waivers)
    outcomes: Sequence[ControlOutcome] = ()
    experiments: Sequence[Experiment] = ()

    @cached_property
    def violations(self) -> list[Violation]:
        """The root causes of all cells over their limit, and of all services that are down now.

        A cell's first cause is its root cause; the others merely prolong the outage. An inherited cell has the causes
        of the service that fails, so the two are grouped.
        """
        by_cause: dict[tuple[str, str, Verdict | None, bool], Violation] = {}
        for row in self.matrix.rows:
            for cell, cause in _root_causes(row):
                measured = cell.measured if cell is not None else None
                verdict = self.experiments[measured.experiment].verdict if measured is not None else None
                debt = self.waivers.debt.for_cell(row.name, cell)
                key = cause.object, cause.what, verdict, debt is None
                by_cause.setdefault(key, Violation(cause, fault_verdict=verdict, debt=debt)).cells.append((row, cell))
        return list(by_cause.values())

    def subject(self, reference: str) -> Object | str:
        """Return the object with this reference, or the reference itself for a cause such as "the control plane"."""
        return self._objects.get(reference, reference)

    def other_verdict(self, violation: Violation) -> Verdict | None:
        """Return the verdict that another control or a fault already gives to the cause of this violation.

        The result is `fail`, `waived`, or None if nothing else reports the cause. The verdict of a fault that measured
        the cells comes first. Otherwise the findings about the cause decide: `waived` if all are waived, and `fail` if
        an open one is reported, which it is not if `--owner` or `--namespace` leaves it out.
        """
        if violation.fault_verdict in (Verdict.FAIL, Verdict.WAIVED):
            return violation.fault_verdict
        # If these cells are not in the baseline (`debt`), ignore findings that are: an old finding must not excuse a
        # new outage.
        findings = [
            finding
            for finding in self._findings_about(violation)
            if violation.debt or not (finding.waiver and finding.waiver.baseline)
        ]
        if findings:
            if all(finding.waiver for finding in findings):
                return Verdict.WAIVED
            is_reported = any(not finding.waiver and id(finding) not in self._outside_part for finding in findings)
            return Verdict.FAIL if is_reported else None
        # The waiver of a control that was not selected still applies.
        waived = any(self._has_waiver(control, violation) for control in violation.cause.controls)
        return Verdict.WAIVED if waived else None

    def starvation(self, violation: Violation) -> str:
        """Return the description of the test machine's CPU shortage, if that alone may explain the violation.

        It may if every cell was estimated within its limit, and was measured over it by an experiment whose verdict is
        unknown and whose machine lacked CPU. Otherwise the result is empty.
        """
        reason = ""
        for _, cell in violation.cells:
            if cell is None or cell.measured is None or cell.estimate.exceeds_limit:
                return ""
            experiment = self.experiments[cell.measured.experiment]
            reason = experiment.starvation
            if not reason or experiment.verdict is not Verdict.UNKNOWN:
                return ""
        return reason

    def with_waivers(self) -> Matrix:
        """Return the matrix with `waived` set on the cells and rows that a waiver or the baseline accepts."""
        waived = {
            (row.name, cell.scenario if cell is not None else None)
            for violation in self.violations
            if self._is_waived(violation)
            for row, cell in violation.cells
        }
        if not waived:
            return self.matrix
        rows = [
            replace(
                row,
                waived=(row.name, None) in waived,
                cells=[replace(cell, waived=(row.name, cell.scenario) in waived) for cell in row.cells],
            )
            for row in self.matrix.rows
        ]
        return replace(self.matrix, rows=rows)

    def _is_waived(self, violation: Violation) -> bool:
        verdict = self.other_verdict(violation)
        if verdict is not None:
            return verdict is Verdict.WAIVED
        return self._has_waiver(MATRIX_CONTROL, violation) or violation.debt is not None

    def _has_waiver(self, control: str, violation: Violation) -> bool:
        references = [violation.cause.object] if control == MATRIX_CONTROL else violation.objects
        findings = (Finding(reference, "", None, "", self._objects.get(reference)) for reference in references)
        return any(self.waivers.find(control, finding) for finding in findings)

    def _findings_about(self, violation: Violation) -> Iterator[Finding]:
        """Yield the open and the waived findings by which the controls that a cause names report it."""
        for control in violation.cause.controls:
            by_object = self._counted_findings.get(control, {})
            # A system control reports a cause on whichever object shows it, such as a pod of the control plane.
            for reference in by_object if control.startswith("SYS-") else violation.objects:
                yield from by_object.get(reference, ())

    @cached_property
    def _counted_findings(self) -> dict[str, dict[str, list[Finding]]]:
        """The findings that are not advice, by control and object, including those that a narrowed run leaves out.

        A finding that is advice but has the same object, field and value (`evidence`) as an earlier one that is not
        advice is a duplicate. The earlier finding is listed in its place.
        """
        first_by_evidence: dict[tuple[str, str, str], Finding] = {}
        counted: dict[str, dict[str, list[Finding]]] = defaultdict(lambda: defaultdict(list))
        for outcome in self.outcomes:
            for finding in (*outcome.findings, *outcome.outside_part):
                if finding.severity != ADVICE:
                    first_by_evidence.setdefault(finding.evidence, finding)
                    counted[outcome.control.id][finding.object].append(finding)
                elif finding.path and finding.evidence in first_by_evidence:
                    counted[outcome.control.id][finding.object].append(first_by_evidence[finding.evidence])
        return counted

    @cached_property
    def _outside_part(self) -> set[int]:
        """The identities of the findings that a narrowed run does not report, so that they fail nothing."""
        return {id(finding) for outcome in self.outcomes for finding in outcome.outside_part}

    @cached_property
    def _objects(self) -> dict[str, Object]:
        """The snapshot's objects of the kinds that causes name, by reference."""
        kinds = {reference.partition(" ")[0] for violation in self.violations for reference in violation.objects}
        groups = (*self.snapshot.objects.values(), self.snapshot.other_objects)
        return {resource.reference: resource for group in groups for resource in group if resource.kind in kinds}


def accept_rows(snapshot: Snapshot, waivers: Waivers, rows: list[Row]) -> list[Row]:
    """Return rows that were estimated outside an audit, with `waived` set as it would be in one."""
    return MatrixAudit(Matrix(rows=rows), snapshot, waivers).with_waivers().rows


def _root_causes(row: Row) -> Iterator[tuple[Cell | None, Cause]]:
    """Yield each cell of the row that exceeds its limit, with its first cause. None stands for being down now."""
    subject = row.workloads[0] if row.workloads else row.name
    if row.down_cause is not None:
        yield None, row.down_cause
    elif row.down_reason:
        controls = _DNS_DOWN_CONTROLS if row.shared else _SERVICE_DOWN_CONTROLS
        what = f"is down now: {row.down_reason}"
        remedy = "Get a pod running and Ready, or remove the service if it is no longer needed"
        yield None, Cause(code=CauseCode.DOWN_NOW, object=subject, what=what, remedy=remedy, controls=controls)
    for cell in row.cells:
        if cell.exceeds_limit:
            yield (
                cell,
                cell.causes[0]
                if cell.causes
                else Cause(code=CauseCode.OVER_LIMIT, object=subject, what="exceeds its limit"),
            )
