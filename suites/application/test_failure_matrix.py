"""The failure matrix: every cell counts for the verdict, whether or not a control checks for its cause.

A row is a service, and a cell is its outage in one failure scenario. A row that is a `gap` stands for a part of the
input that could not be read. A *violation* is one root cause with the cells that it takes over their limit. For a
service that is down now, the violation has None in place of a cell.
"""

from __future__ import annotations

from collections import defaultdict

from evenkeel.audit.fixtures import Expect, MatrixAudit, control
from evenkeel.audit.violations import Violation
from evenkeel.audit.waivers import as_acceptance
from evenkeel.base.result.matrix import Cause, Effect, Matrix
from evenkeel.base.result.model import Verdict
from evenkeel.base.result.reasons import Reason, ReasonCode
from evenkeel.report.matrix import describe_cell
from evenkeel.report.wording import count

MAX_UNKNOWN_REASONS = 5


@control(
    "APP-36",
    "No outage exceeds its limit for a cause that other controls miss",
    severity="high",
    reason="A service can be out for too long although each object looks right, for example because of where its "
    "pods and volumes are, or because of a service that it needs.",
    remedy="Remove the cause that the finding names. If you accept it, waive the finding. An outage that follows a "
    "failure or maintenance can also be allowed in evenkeel.yaml, by a tier.",
    source="Evenkeel: docs/explanation/failure-matrix.md",
    last=True,
)
def test_cells_are_within_their_limits(matrix_audit: MatrixAudit, expect: Expect) -> None:
    """This control runs after the others and after all faults, whose measurements replace estimates. No service of the
    failure matrix may be down now, and no cell may exceed its limit. That includes possible and partial outages,
    blocked drains and rollouts, and the rows API, Controllers and DNS. Each root cause is one finding, however many
    services it affects. A cause is skipped if another control or a fault already fails for it, or if it is waived for
    one of the controls that check for it. The result is unknown if any cell is unknown.
    """
    matrix = matrix_audit.matrix
    if gaps := sum(row.gap for row in matrix.rows):
        expect.uncertain("input", f"{count(gaps, 'part')} could not be rendered or read")
    if matrix.has_no_workload:
        expect.not_applicable(matrix.reason)
    if matrix.reason or not matrix.rows:
        expect.unknown(f"there is no failure matrix: {matrix.reason}", matrix.reason_code)
    for row in matrix.rows:
        expect(row.name, True)
    reported = set()
    for violation in sorted(matrix_audit.violations, key=_certain_outages, reverse=True):
        verdict = matrix_audit.other_verdict(violation)
        # `verdict` comes from another control or a fault that covers the same cause. If it is None, report the cause.
        if verdict is None and (starvation := matrix_audit.starvation(violation)):
            # The test machine lacked CPU, which alone may explain the measured outage.
            expect.uncertain(violation.cause.object, f"{starvation}; {_describe(violation)}")
        elif verdict is None:
            # Causes that need the same change are one finding. A violation that the baseline accepts has a `debt`, and
            # gets a separate finding, so that it does not hide a new one.
            change = (_change(violation.cause), violation.debt is None)
            if change in reported:
                continue
            reported.add(change)
            subject = matrix_audit.subject(violation.cause.object)
            if violation.debt is None:
                expect(subject, False, _describe(violation))
            else:
                expect.accepted(subject, _describe(violation), as_acceptance(violation.debt))
        elif verdict is Verdict.WAIVED:
            expect.note("some estimated outages are not reported here, because a waiver already accepts their cause")
    _report_unknown_cells(matrix, expect)


def _change(cause: Cause) -> tuple[str, str]:
    """Return the cause's object and the change that it needs. Causes with the same result are reported once.

    All causes that come from having a single pod need the same change: more replicas.
    """
    return cause.object, "replicas" if "APP-01" in cause.controls else cause.remedy or cause.what


def _certain_outages(violation: Violation) -> int:
    """Return how many of the violation's effects are certain outages, including services that are down now."""
    return sum(cell is None or (cell.is_outage and not cell.possible) for _, cell in violation.cells)


def _describe(violation: Violation) -> str:
    """Return the finding's message: the cause, its most direct effect, the number of other cells, and the remedy."""
    cause = violation.cause
    cells = [(row, cell) for row, cell in violation.cells if cell is not None]
    remedy = f". {cause.remedy}" if cause.remedy else ""
    if not cells:
        down = [row.name for row, _ in violation.cells if row.down_cause is not None]
        return cause.what + (f". Down now: {', '.join(down)}" if down else "") + remedy
    # The most direct effect has the shortest chain of dependencies. Among those, a certain outage comes first.
    row, cell = min(cells, key=lambda pair: (len(pair[1].chain), pair[1].possible))
    more = f", and {count(len(cells) - 1, 'more cell')}" if len(cells) > 1 else ""
    return f"{cause.what}. {row.name}: {describe_cell(cell)}{more}{remedy}"


def _report_unknown_cells(matrix: Matrix, expect: Expect) -> None:
    """Report each reason for unknown cells once, up to `MAX_UNKNOWN_REASONS`, on the first service that has it."""
    services_by_reason: dict[Reason, dict[str, None]] = defaultdict(dict)
    for row in matrix.rows:
        for cell in row.cells:
            if cell.effect is Effect.UNKNOWN and not row.gap:
                services_by_reason[Reason(cell.reason_code, cell.reason)][row.name] = None
    # Reports collapse a control that is unknown for lack of cluster-wide access. That would hide the other reasons, so
    # this reason is reported only if there is no other.
    reasons = [reason for reason in services_by_reason if reason.code is not ReasonCode.NEEDS_CLUSTER]
    reasons = reasons or list(services_by_reason)
    for reason in reasons[:MAX_UNKNOWN_REASONS]:
        first, *others = services_by_reason[reason]
        expect.uncertain(
            first, f"as for {count(len(others), 'other service')}, {reason}" if others else reason.text, reason.code
        )
