"""Only a new, Ready node of the same role and pool replaces a lost one."""

from __future__ import annotations

from typing import Any

import msgspec
import pytest

from evenkeel.chaos.checks import audits
from evenkeel.chaos.history.node_replacement import lost_nodes
from evenkeel.kube.objects.cluster import Node

POOL = "eks.amazonaws.com/nodegroup"


def node(name: str, instance: str, labels: dict[str, str] | None = None, ready: bool = True, **spec: Any) -> Node:
    document = {
        "metadata": {"name": name, "labels": {POOL: "web", **(labels or {})}},
        "spec": {"providerID": f"aws:///eu-west-1a/{instance}", **spec},
        "status": {"conditions": [{"type": "Ready", "status": str(ready)}]},
    }
    return msgspec.convert(document, Node)


VICTIM = node("n1", "i-1")
OTHER = node("n2", "i-2")
NEW = node("n3", "i-3")
NO_REPLACEMENTS = {
    "was there before": OTHER,
    "replaces another node": node("n2", "i-3"),
    "not Ready": node("n3", "i-3", ready=False),
    "cordoned": node("n3", "i-3", unschedulable=True),
    "tainted": node("n3", "i-3", taints=[{"key": "gpu", "effect": "NoSchedule"}]),
    "another pool": node("n3", "i-3", {POOL: "batch"}),
    "control plane": node("n3", "i-3", {"node-role.kubernetes.io/control-plane": ""}),
    "another role": node("n3", "i-3", {"node-role.kubernetes.io/infra": ""}),
}


@pytest.mark.parametrize("new", [NEW, node("n1", "i-3"), node("n3", "i-3", {f"{POOL}-image": "ami-2"})])
def test_a_new_machine_of_the_pool_is_a_replacement(new: Node) -> None:
    assert lost_nodes([VICTIM, OTHER], [OTHER, new], ["n1"]) == [(VICTIM, new)]


@pytest.mark.parametrize("case", NO_REPLACEMENTS)
def test_unsuitable_node_is_not_a_replacement(case: str) -> None:
    assert lost_nodes([VICTIM, OTHER], [NO_REPLACEMENTS[case]], ["n1"]) == [(VICTIM, None)]


def test_one_new_node_replaces_only_one_of_two_lost_nodes() -> None:
    assert lost_nodes([VICTIM, OTHER], [NEW], ["n1", "n2"]) == [(VICTIM, NEW), (OTHER, None)]


def test_ready_node_is_not_lost_unless_its_instance_was_terminated() -> None:
    assert lost_nodes([VICTIM], [VICTIM], ["n1"]) == []
    assert lost_nodes([VICTIM], [VICTIM], ["n1"], terminated=["n1"]) == [(VICTIM, None)]


def test_the_audit_after_a_fault_reports_only_what_is_new_about_a_replacement() -> None:
    def audit_summary(audited_node: Node, *controls: str) -> audits.AuditSummary:
        findings = frozenset(audits.FindingKey(control, f"Node {audited_node.name}", "") for control in controls)
        return audits.AuditSummary(findings=findings, unknown=frozenset(), evaluated=2, nodes=[audited_node])

    assert audits.new_findings(audit_summary(VICTIM, "SYS-01"), audit_summary(NEW, "SYS-01", "SYS-02")) == [
        "SYS-02 Node n3"
    ]
