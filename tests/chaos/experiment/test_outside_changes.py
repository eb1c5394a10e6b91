"""What others change during a fault is named and kept, and the application is not blamed for it."""

from __future__ import annotations

from typing import Any

import pytest

from evenkeel.chaos.checks import verdict
from evenkeel.chaos.checks.acknowledged_writes import DATA_CHECK_NAME
from evenkeel.chaos.checks.audits import AuditSummary, FindingKey
from evenkeel.chaos.experiment.audits import Audits
from evenkeel.chaos.history.outside_changes import REPLICAS, SPEC, Scaling, between
from evenkeel.chaos.history.record import ExperimentRecord, Influence, Interference
from evenkeel.chaos.result import FAIL, RequestResult, checked
from evenkeel.kube.merging import undone


def deployment(replicas: int, manager: str, time: str = "later") -> dict[str, Any]:
    managed = [{"manager": manager, "time": time, "fieldsV1": {"f:spec": {"f:replicas": {}}}}]
    return {"kind": "Deployment", "metadata": {"name": "web", "managedFields": managed}, "spec": {"replicas": replicas}}


@pytest.mark.parametrize(
    ("replicas", "manager", "found"),
    [
        (2, "evenkeel", []),
        (4, "kubectl", [Scaling.UP]),
        (2, "kube-controller-manager", [Scaling.DOWN]),
        (1, "kube-controller-manager", [None]),
        (2, "kubectl", [None]),
        pytest.param(3, "argocd-controller", [None], id="reverted between two readings"),
    ],
)
def test_a_change_is_attributed_to_its_field_manager(replicas: int, manager: str, found: list[Scaling | None]) -> None:
    before = deployment(3, "argocd-controller", "earlier")
    changes = between(before, deployment(replicas, manager), [SPEC, REPLICAS], was_writing=True)
    assert [(change.managers, change.scaling) for change in changes] == [((manager,), scaling) for scaling in found]


@pytest.mark.parametrize(
    ("measured", "verdicts"),
    [
        ({}, "pass pass unknown"),
        ({"healthy": False}, "unknown unknown unknown"),
        ({"request_results": (RequestResult(name="app", verdict=FAIL, budget_s=0),)}, "fail unknown unknown"),
        ({"checks": (checked(DATA_CHECK_NAME, False, "lost"),)}, "fail fail fail"),
    ],
)
def test_a_change_excuses_only_what_it_can_explain(measured: dict[str, Any], verdicts: str) -> None:
    fields: dict[str, Any] = {"injected": True, "proven": True, "healthy": True, "needs_limit": False, **measured}
    records = [ExperimentRecord(interference=(Interference("scaled", influence),), **fields) for influence in Influence]
    assert [verdict.decide(record).verdict for record in records] == verdicts.split()


@pytest.mark.parametrize(
    ("old", "new", "now", "restored"),
    [
        (
            [{"name": "a", "cpu": 1}],
            [{"name": "a", "cpu": 2}],
            [{"name": "a", "cpu": 2, "image": 2}],
            [{"name": "a", "cpu": 1, "image": 2}],
        ),
        ([{"name": "a"}], [{"name": "test"}], [{"name": "test"}, {"name": "b"}], [{"name": "b"}, {"name": "a"}]),
        (None, [{"key": "test"}], [{"key": "test"}, {"key": "b"}], [{"key": "b"}]),
        (None, ["run", "test"], ["run", "b"], ["run", "b"]),
        (["run"], ["run", "--test"], ["run", "--test", "--b"], ["run", "--b"]),
        ("a=1\nb=1\n", "a=test\nb=1\n", "a=test\nb=2\n", "a=1\nb=2\n"),
        ("a=1\nb=1\n", "a=test\nb=1\n", "a=2\nb=1\n", "a=2\nb=1\n"),
        ("a=1\nb=1\n", "b=1\n", "a=2\nb=1\n", "a=2\nb=1\n"),
        ("old", "test", "other", "other"),
        ({"a": 1}, {"a": 2}, None, None),
    ],
)
def test_undoing_a_change_keeps_later_ones(old: Any, new: Any, now: Any, restored: Any) -> None:
    assert undone(old, new, now) == restored


@pytest.mark.parametrize(
    ("changed", "path", "passes"),
    [("web", "spec.replicas", True), ("web", "status.replicas", False), ("db", "spec", False)],
)
@pytest.mark.usefixtures("manual_clock")
def test_the_audit_after_a_fault_leaves_out_what_others_have_configured(changed: str, path: str, passes: bool) -> None:
    findings: set[FindingKey] = set()

    def audit() -> AuditSummary:
        return AuditSummary(findings=frozenset(findings), unknown=frozenset(), evaluated=1)

    audits = Audits(audit)
    audits.before()
    findings.add(FindingKey("LCM-21", "web", path))
    assert (audits.after(changed=[changed]).verdict == "pass") == passes
