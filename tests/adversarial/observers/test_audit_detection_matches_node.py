"""An audit detects a fault only if a new finding names the broken node exactly: worker-10 does not match worker-1."""

from __future__ import annotations

import pytest

from evenkeel.audit import catalogue
from evenkeel.audit.expect import Finding
from evenkeel.audit.verdict import ControlOutcome
from evenkeel.chaos.checks import audit_detection


@pytest.mark.parametrize(
    ("subject", "node", "verdict"),
    [
        ("certificate of kubelet worker-10", "worker-1", "fail"),
        ("certificate of kubelet worker-1", "", "fail"),
        ("certificate of kubelet worker-1", "worker-1", "pass"),
        ("certificate of kube-apiserver-master-3", "master-3", "pass"),
    ],
)
def test_finding_must_match_the_whole_node_name(subject: str, node: str, verdict: str) -> None:
    findings = [Finding(subject, "notAfter", "2026-01-01", "expires")]
    outcome = ControlOutcome(catalogue.all_controls()["SYS-17"], "fail", "", findings)
    assert audit_detection.evaluate(outcome, node).verdict == verdict


def test_finding_from_before_the_fault_is_not_a_detection() -> None:
    finding = Finding("etcd master-2", "alarms", "NOSPACE", "alarm NOSPACE")
    outcome = ControlOutcome(catalogue.all_controls()["SYS-11"], "fail", "", [finding])
    check = audit_detection.evaluate(outcome, "master-2", before=["etcd master-2: alarm NOSPACE"])
    assert (check.verdict, "found nothing new about master-2" in check.message) == ("fail", True)
