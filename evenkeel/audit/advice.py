"""Which findings count, and how much. A finding counts when a loss that must be survived is not, because of it, or when
its control speaks of harm that needs no loss. All others are advice.
"""

from __future__ import annotations

from evenkeel.audit.control import LAYERS, SEVERITIES, Control
from evenkeel.audit.expect import Finding
from evenkeel.result.matrix import Effect, Matrix, Row, Scenario

ADVICE = "advice"
ANY = ""
HIGH, MEDIUM, _ = SEVERITIES


class Weights:
    """What the failure matrix says about findings. Without one every finding counts, as its control says."""

    def __init__(self, matrix: Matrix | None = None, *, confined: bool = False) -> None:
        """`confined`: only one namespace was read, so that unknown zones and capacity are no trait of a workload."""
        rows = matrix.rows if matrix is not None else []
        self.known = bool(rows)
        self.causes: dict[tuple[str, str], str] = {}  # severity, by control and object
        for cell in (cell for row in rows for cell in row.cells if cell.causes and cell.over):
            severity = HIGH if cell.effect in (Effect.OUT, Effect.STUCK) and not cell.possible else MEDIUM
            for control in cell.causes[0].controls:  # what must change first
                for key in ((control, cell.causes[0].object), (control, ANY)):
                    if self.causes.get(key) != HIGH:
                        self.causes[key] = severity
        self.unsure = {name for row in rows if _unsure(row, confined) for name in row.workloads}
        self.said: dict[tuple[str, str, str], str] = {}  # the control that spoke first, by object, field and value

    def severity(self, control: Control, finding: Finding) -> str:
        """high, medium or low; `ADVICE` when nothing depends on it, or when another control has said the same."""
        about = ANY if control.layer == LAYERS["SYS"] else finding.object  # all services share what the cluster has
        needed = self.causes.get((control.id, about))
        if not needed and control.advice and self.known and finding.object not in self.unsure:
            return ADVICE
        if (finding.same_as, finding.object) in self.causes:
            return ADVICE
        where = finding.object, finding.path, repr(finding.value)  # one field can be wrong in two ways
        if finding.path and self.known and self.said.setdefault(where, control.id) != control.id:
            return ADVICE
        return needed or control.severity


def _unsure(row: Row, confined: bool) -> bool:
    """Whether nobody can tell what its findings cost: it is down already, or a loss could not be estimated."""
    cells = [cell for cell in row.cells if not confined or cell.loss in (Scenario.POD, Scenario.NODE)]
    return bool(row.down) or any(cell.effect is Effect.UNKNOWN for cell in cells)
