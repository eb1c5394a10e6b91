"""An audit during a fault must report a finding about that fault's victim."""

from __future__ import annotations

import pytest

from evenkeel.audit import catalogue
from evenkeel.audit.expect import Finding
from evenkeel.audit.verdict import ControlOutcome
from evenkeel.chaos.checks import audit_detection


def outcome(verdict: str, *objects: str) -> ControlOutcome:
    findings = [Finding(name, "alarms", "NOSPACE", "alarm NOSPACE") for name in objects]
    return ControlOutcome(catalogue.all_controls()["SYS-11"], verdict, "why", findings)


@pytest.mark.parametrize(
    ("audit_outcome", "verdict"),
    [
        (outcome("fail", "etcd master-1", "etcd master-2"), "pass"),
        (outcome("waived", "etcd master-2"), "pass"),
        (outcome("fail", "etcd master-1"), "fail"),  # a finding about another member
        (outcome("pass"), "fail"),
        (outcome("unknown"), "unknown"),
    ],
)
def test_only_a_finding_about_the_victim_counts(audit_outcome: ControlOutcome, verdict: str) -> None:
    check = audit_detection.evaluate(audit_outcome, "master-2")
    assert (check.name, check.verdict) == ("seen-by-SYS-11", verdict)
    assert "SYS-11" in check.message
