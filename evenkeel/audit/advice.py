"""Decides which findings count as failures, and their severity.

A finding counts as a failure if it is marked `broken`: something does not work now, or a way to recover is disabled. It
also counts if it causes an outage in a scenario that the service must survive, or if its control is not marked as
`advice`. Every other finding is advice, which is reported but does not fail the run.
"""

from __future__ import annotations

from collections.abc import Collection

from evenkeel.audit.control import LAYERS, SEVERITIES, Control
from evenkeel.audit.expect import Finding
from evenkeel.audit.losses import Losses
from evenkeel.base.result.matrix import MATRIX_CONTROL, SINGLE_NODE_CONTROL, Effect, Matrix, Row, Scenario
from evenkeel.base.result.reasons import ReasonCode
from evenkeel.kube.snapshot.views.workloads import Workload

ADVICE = "advice"
ANY_OBJECT = ""
HIGH, MEDIUM, _ = SEVERITIES
POSSIBLE_CAUSES = frozenset({"APP-01", "APP-03", "APP-09", "APP-12", "APP-13", "APP-17", "APP-18", "APP-19", "APP-20"})
"""The `advice` controls whose finding on a workload can be the primary cause of an outage.

They count where the impact is unknown. The others would be advice whatever it is.
"""


class FindingClassifier:
    """Assigns severities to findings from the failure matrix. Without a matrix, each has its control's severity.

    A finding is a "cause" if the matrix names its control and object as the first cause of an outage over a limit.
    """

    def __init__(
        self, matrix: Matrix | None = None, *, confined: bool = False, best_effort: Collection[str] = ()
    ) -> None:
        """Work out from the failure matrix which findings would explain an outage, and how severe that outage is.

        Only the first cause of a cell that exceeds its limit counts. Its severity is high if the service is certain to
        be out or stuck, and medium otherwise. A cause of several cells gets the highest of their severities.

        Set `confined` if only one namespace was read: unknown zones and capacity then say nothing about a workload.
        `best_effort` are the tiers whose services need not survive anything.
        """
        rows = matrix.rows if matrix is not None else []
        self.has_matrix = bool(rows) or (matrix is not None and matrix.has_no_workload)
        self.severity_by_cause: dict[tuple[str, str], str] = {}  # severity, by control and object
        for cell in (cell for row in rows for cell in row.cells if cell.causes and cell.exceeds_limit):
            severity = HIGH if cell.effect in (Effect.OUT, Effect.STUCK) and not cell.possible else MEDIUM
            primary_cause = cell.causes[0]
            for control in (*primary_cause.controls, MATRIX_CONTROL):
                for key in ((control, primary_cause.object), (control, ANY_OBJECT)):
                    if self.severity_by_cause.get(key) != HIGH:
                        self.severity_by_cause[key] = severity
        self.losses = Losses(rows)
        self.unknown_impact = {name for row in rows if _impact_is_unknown(row, confined) for name in row.workloads}
        with_objective = {name for row in rows if row.tier not in best_effort for name in row.workloads}
        self.without_objective = {name for row in rows for name in row.workloads} - with_objective
        self.has_single_node = (SINGLE_NODE_CONTROL, ANY_OBJECT) in self.severity_by_cause
        self.explained: set[tuple[str, str]] = set()  # the controls and objects that already have a finding that counts
        self.reported_by: dict[tuple[str, str, str], str] = {}  # the first control, by object, field and value

    def severity(self, control: Control, finding: Finding) -> str:
        """Return "high", "medium" or "low", or `ADVICE` if the finding causes no outage or was already reported.

        The finding is remembered, so that a later report of the same problem does not count again.
        """
        subject = (
            ANY_OBJECT if control.layer == LAYERS["SYS"] else finding.object
        )  # system findings affect all services
        cause_severity = self.severity_by_cause.get((control.id, subject))
        if not finding.broken and self._is_only_hardening(control, finding, is_cause=bool(cause_severity)):
            return ADVICE
        if (finding.same_as, finding.object) in self.severity_by_cause:
            return ADVICE  # the control `same_as` reports this problem as the cause of an outage
        if finding.path and self.has_matrix and self.reported_by.setdefault(finding.evidence, control.id) != control.id:
            return ADVICE  # an earlier control has reported the same object, field and value
        self.explained.add((control.id, finding.object))
        return cause_severity or control.severity

    def _is_only_hardening(self, control: Control, finding: Finding, *, is_cause: bool) -> bool:
        """Return whether the finding is only a recommendation, and so does not count as a failure.

        A `minor` finding is one, unless it is a cause and its control has no finding that counts for the object yet.
        Any other cause counts. The remaining findings are recommendations if they are irrelevant, or if their control
        is marked as `advice` and they can't be the cause of an outage that the matrix was unable to estimate.
        """
        if finding.minor and self.has_matrix and (not is_cause or (control.id, finding.object) in self.explained):
            return True
        if is_cause:
            return False
        may_be_cause = control.id in POSSIBLE_CAUSES and finding.object in self.unknown_impact
        return self._is_irrelevant(control, finding) or (control.advice and self.has_matrix and not may_be_cause)

    def _is_irrelevant(self, control: Control, finding: Finding) -> bool:
        """Return whether the finding is about a workload that need not stay available, or follows from a single node.

        A workload need not stay available if it is scaled to zero or serves only best-effort services. That excuses it
        only from the controls that are marked as `for_services` or `advice`.
        """
        has_no_pods = isinstance(finding.subject, Workload) and finding.subject.scaled_to_zero
        if (has_no_pods or finding.object in self.without_objective) and (control.for_services or control.advice):
            return True
        return control.needs_nodes and self.has_single_node


def _impact_is_unknown(row: Row, confined: bool) -> bool:
    """Return whether no pod of the service is Ready, or a scenario could not be estimated for its own pods.

    If only one namespace was read (`confined`), only the loss of a pod or a node is considered. An unknown cell is
    ignored if its pods were simulated and the doubt lies elsewhere, or if a dependency causes it (`chain`).
    """
    cells = [cell for cell in row.cells if not confined or cell.scenario in (Scenario.POD, Scenario.NODE)]
    simulated = (ReasonCode.UNKNOWN_REPLICATION, ReasonCode.NOT_IN_MANIFESTS, ReasonCode.MAY_BE_UNREACHABLE)
    cells = [cell for cell in cells if cell.reason_code not in simulated]
    has_no_pod = bool(row.down_reason) and row.down_cause is None
    return has_no_pod or any(cell.effect is Effect.UNKNOWN and not cell.chain for cell in cells)
