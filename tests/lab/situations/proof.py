"""Checks that an audit reports a situation exactly, and only while it exists."""

from __future__ import annotations

from tests.lab.situations.auditor import Auditor
from tests.lab.situations.situation import Situation

RESTORE_TIMEOUT_S = 90.0


def prove(situation: Situation, auditor: Auditor) -> None:
    """Create the situation, assert the expected changes, revert it, and assert that the audit equals the baseline."""
    baseline = auditor.baseline(evidence=situation.evidence)
    with situation.mutation(auditor.lab, auditor.rest):
        changes = auditor.until(baseline, situation.expected, within_s=situation.within_s, evidence=situation.evidence)
    left = auditor.until(baseline, {}, within_s=RESTORE_TIMEOUT_S, evidence=situation.evidence)
    assert changes == situation.expected, situation.why
    assert left == {}, f"not as it was after {situation.name}"
