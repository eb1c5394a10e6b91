"""Compares the findings that fail two runs. Findings are matched by control, object and field, never by message."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterator

from evenkeel.base.profile.baseline import stable_name
from evenkeel.base.result.base_comparison import Difference, SourceLine
from evenkeel.base.result.cell_comparison import Direction
from evenkeel.base.result.matrix import MATRIX_CONTROL
from evenkeel.base.result.model import TESTS_LAYER, Control, Finding, Run, Verdict


def counted_findings(run: Run | None) -> Iterator[tuple[Control, Finding]]:
    """Yield the findings that fail a run, except those that only repeat the failure matrix."""
    for control in run.controls if run else ():
        if control.verdict is Verdict.FAIL and control.id != MATRIX_CONTROL:
            yield from ((control, finding) for finding in control.findings if not finding.advice and not finding.waiver)


def finding_differences(old_run: Run | None, new_run: Run) -> Iterator[Difference]:
    """Yield the failing findings that are new, and those that are gone although their control was evaluated."""
    known = Counter(_key(control, finding) for control, finding in counted_findings(old_run))
    for control, finding in counted_findings(new_run):
        known[_key(control, finding)] -= 1
        # A user's own test is reported even if it failed in the base, because it can't detect anything while it fails.
        if known[_key(control, finding)] < 0 or control.layer == TESTS_LAYER:
            yield _difference(control, finding, Direction.WORSE)
    remaining = {_key(control, finding) for control in new_run.controls for finding in control.findings}
    evaluated = {control.id for control in new_run.controls if control.verdict is not Verdict.UNKNOWN}
    for control, finding in counted_findings(old_run):
        if control.id in evaluated and _key(control, finding) not in remaining:
            yield _difference(control, finding, Direction.BETTER)


def _key(control: Control, finding: Finding) -> tuple[str, str, str]:
    return control.id, stable_name(finding.object), finding.field_key


def _difference(control: Control, finding: Finding, direction: Direction) -> Difference:
    is_new = direction is Direction.WORSE
    return Difference(
        kind="finding",
        direction=direction,
        fails=is_new,
        subject=finding.object,
        message=f"{finding.object}: {finding.message}"
        if is_new
        else f"{finding.object} no longer fails: {control.title}",
        control=control.id,
        objects=[finding.object],
        fields=[finding.path] if finding.path else [],
        remedy=control.remedy if is_new else "",
        source=SourceLine(file=finding.file, line=finding.line or 1) if finding.file and is_new else None,
    )
