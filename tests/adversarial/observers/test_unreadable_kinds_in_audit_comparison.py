"""The comparison of audits before and after a fault must not pass merely because a kind could not be listed."""

from __future__ import annotations

import pytest

from evenkeel.chaos.checks.audits import AuditSummary, FindingKey
from evenkeel.chaos.experiment.audits import Audits
from evenkeel.chaos.result import Check

pytestmark = pytest.mark.usefixtures("manual_clock")

LEFTOVER_FINDING = FindingKey("ACC-01", "Service reference/left-behind", "spec.selector")


FORBIDDEN = 'services is forbidden: User "auditor" cannot list resource "services" in API group "" at the cluster scope'


def audit_summary(*findings: FindingKey, unread: str = "", error: str = "no answer") -> AuditSummary:
    return AuditSummary(
        findings=frozenset(findings),
        unknown=frozenset({"ACC-01"} if unread else ()),
        evaluated=89 if unread else 90,
        unread={unread: error} if unread else {},
    )


def compare_audits(before: AuditSummary, after: AuditSummary) -> Check:
    summaries = iter([before])
    audits = Audits(lambda: next(summaries, after))
    audits.before()
    return audits.after()


def test_unknown_when_a_kind_is_unreadable_before_and_after() -> None:
    check = compare_audits(audit_summary(unread="services"), audit_summary(unread="services"))
    assert check.verdict == "unknown"
    assert "services could not be read: no answer" in check.message


def test_finding_is_not_blamed_on_the_fault_when_its_kind_was_unreadable_before() -> None:
    check = compare_audits(audit_summary(unread="services"), audit_summary(LEFTOVER_FINDING))
    assert check.verdict == "unknown"
    assert "may be older than the fault: ACC-01 could not be evaluated before it" in check.message


def test_passes_when_the_audit_after_the_fault_is_complete_and_clean() -> None:
    assert compare_audits(audit_summary(unread="services"), audit_summary()).verdict == "pass"


def test_kind_that_rbac_always_forbids_is_reported_and_passes() -> None:
    check = compare_audits(
        audit_summary(unread="services", error=FORBIDDEN), audit_summary(unread="services", error=FORBIDDEN)
    )
    assert check.verdict == "pass"
    assert "this account may not list services" in check.message


def test_permission_lost_during_the_fault_does_not_pass() -> None:
    assert compare_audits(audit_summary(), audit_summary(unread="services", error=FORBIDDEN)).verdict != "pass"
