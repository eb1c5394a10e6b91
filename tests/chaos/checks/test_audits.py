"""The audits before and after a fault attribute only new findings to it, and to no later fault."""

from __future__ import annotations

from collections.abc import Iterator
from typing import Any

import msgspec
import pytest

from evenkeel.audit import catalogue
from evenkeel.audit.suites import READ_ONLY_SUITES
from evenkeel.base import profile as profiles
from evenkeel.base.profile import Profile
from evenkeel.base.timing import clock
from evenkeel.chaos.checks import audits
from evenkeel.chaos.checks.audits import AuditSummary, FindingKey
from evenkeel.chaos.experiment.audits import SETTLE_TIMEOUT_S, Audits
from evenkeel.kube.objects.cluster import Node
from evenkeel.kube.objects.pod import Pod
from evenkeel.kube.snapshot.snapshot import Snapshot

pytestmark = pytest.mark.usefixtures("manual_clock")

APP_FINDING = FindingKey("APP-02", "Deployment reference/web", "status.readyReplicas")
NODE_FINDING = FindingKey("SYS-01", "Node worker-1", "status.conditions")


def summary(*findings: FindingKey, unknown: tuple[str, ...] = (), evaluated: int = 90) -> AuditSummary:
    return AuditSummary(findings=frozenset(findings), unknown=frozenset(unknown), evaluated=evaluated)


def fake_audits(*summaries: AuditSummary | Exception) -> Audits:
    """Return audits that yield the given summaries in order and then repeat the last."""

    def generate() -> Iterator[AuditSummary | Exception]:
        yield from summaries
        while True:
            yield summaries[-1]

    remaining = generate()

    def next_summary() -> AuditSummary:
        item = next(remaining)
        if isinstance(item, Exception):
            raise item
        return item

    return Audits(next_summary)


def test_finding_from_before_the_fault_is_not_attributed_to_it() -> None:
    fault_audits = fake_audits(summary(APP_FINDING), summary(APP_FINDING))
    fault_audits.before()
    check = fault_audits.after()
    assert (check.verdict, check.message) == ("pass", "90 controls found nothing new 0.0 s after the fault")


def test_a_new_finding_is_named_with_control_object_and_field() -> None:
    fault_audits = fake_audits(summary(APP_FINDING), summary(APP_FINDING, NODE_FINDING))
    fault_audits.before()
    check = fault_audits.after()
    assert check.verdict == "fail"
    assert "SYS-01 Node worker-1 (status.conditions)" in check.message
    assert "APP-02" not in check.message
    assert clock.now() >= SETTLE_TIMEOUT_S


def test_finding_that_clears_within_the_settle_timeout_passes() -> None:
    fault_audits = fake_audits(summary(), summary(NODE_FINDING), summary(NODE_FINDING), summary())
    fault_audits.before()
    assert fault_audits.after().verdict == "pass"
    assert 0 < clock.now() < SETTLE_TIMEOUT_S


def test_finding_left_by_one_fault_is_not_attributed_to_the_next() -> None:
    fault_audits = fake_audits(summary(), summary(NODE_FINDING))
    fault_audits.before()
    assert fault_audits.after().verdict == "fail"
    fault_audits.before()
    assert fault_audits.after().verdict == "pass"


def test_control_that_becomes_unknown_after_the_fault_fails() -> None:
    fault_audits = fake_audits(summary(), summary(unknown=("SYS-06",)))
    fault_audits.before()
    check = fault_audits.after()
    assert check.verdict == "fail"
    assert "SYS-06 could be evaluated before the fault, but not after it" in check.message


@pytest.mark.parametrize(
    "summaries", [(OSError("no answer"),), (summary(), OSError("no answer")), (summary(evaluated=0),)]
)
def test_check_is_unknown_when_an_audit_cannot_run(summaries: Any) -> None:
    fault_audits = fake_audits(*summaries)
    fault_audits.before()
    assert fault_audits.after().verdict == "unknown"


def test_restart_counts_are_ignored_but_crash_loops_are_reported() -> None:
    restarts = FindingKey("APP-30", "Pod of ReplicaSet reference/web-1", "status.containerStatuses[0].restartCount")
    loop = FindingKey("APP-30", "Pod of ReplicaSet reference/web-1", "status.containerStatuses[0].state.waiting.reason")
    assert audits.new_findings(summary(), summary(restarts)) == []
    assert audits.new_findings(summary(), summary(restarts, loop)) == [str(loop)]


# The real controls, on synthetic snapshots -------------------------------------------------------------------------


@pytest.fixture(scope="module")
def profile() -> Profile:
    return profiles.load("lab")


def snapshot(*objects: Any) -> Snapshot:
    kinds: dict[type, list[Any]] = {}
    for obj in objects:
        kinds.setdefault(type(obj), []).append(obj)
    return Snapshot(kinds, source="live")


def node(name: str, unschedulable: bool = False) -> Node:
    return msgspec.convert(
        {
            "kind": "Node",
            "metadata": {"name": name},
            "spec": {"unschedulable": unschedulable},
            "status": {"conditions": [{"type": "Ready", "status": "True"}]},
        },
        Node,
    )


def pod(name: str, phase: str, restarts: int) -> Pod:
    waiting = {"waiting": {"reason": "CrashLoopBackOff"}}
    return msgspec.convert(
        {
            "kind": "Pod",
            "metadata": {
                "name": name,
                "namespace": "reference",
                "ownerReferences": [{"kind": "ReplicaSet", "name": "web-1", "controller": True}],
            },
            "status": {
                "phase": phase,
                "containerStatuses": [{"name": "web", "restartCount": restarts, "state": waiting}],
            },
        },
        Pod,
    )


def test_a_node_that_a_fault_left_cordoned_is_found_by_the_audits(profile: Profile) -> None:
    before = audits.summarize(snapshot(node("worker-1"), node("worker-2")), profile)
    after = audits.summarize(snapshot(node("worker-1"), node("worker-2", unschedulable=True)), profile)
    assert any(finding.startswith("SYS-19 ") for finding in audits.new_findings(before, after)), (
        after.findings - before.findings
    )
    assert audits.new_findings(before, before) == []


def test_replacement_pod_with_the_same_finding_is_not_a_new_finding(profile: Profile) -> None:
    before = audits.summarize(snapshot(pod("web-1-abc", "Running", 1)), profile)
    after = audits.summarize(snapshot(pod("web-1-xyz", "Running", 2)), profile)
    assert any(finding.object == "Pod of ReplicaSet reference/web-1" for finding in before.findings)
    assert audits.new_findings(before, after) == []


def test_findings_in_the_run_namespace_are_ignored(profile: Profile) -> None:
    prober = pod("prober-abc", "Running", 1)
    prober.metadata.namespace = "evenkeel"
    after = audits.summarize(snapshot(prober), profile)
    assert [finding for finding in after.findings if "evenkeel" in finding.object] == []


def test_audit_includes_every_read_only_control_of_the_cluster() -> None:
    audited = {c.id for c in audits.controls()}
    read_only = {c.id for c in catalogue.all_controls().values() if c.layer in READ_ONLY_SUITES}
    of_a_whole_run, of_the_core = {"APP-36", "LCM-25"}, {"APP-101", "APP-102", "APP-103"}
    assert read_only - audited == of_a_whole_run | of_the_core


@pytest.mark.parametrize(("restarts_before", "attributed"), [(3, False), (0, True)])
def test_crash_loop_is_attributed_to_the_fault_only_if_it_began_after_it(
    restarts_before: int, attributed: bool
) -> None:
    def audit(restarts: int, state: dict[str, Any]) -> AuditSummary:
        owner = {"kind": "ReplicaSet", "name": "broken-1", "controller": True}
        manifest = {
            "metadata": {"name": "broken-1-x", "namespace": "other", "ownerReferences": [owner]},
            "spec": {"containers": [{"name": "main"}]},
            "status": {"containerStatuses": [{"name": "main", "restartCount": restarts, "state": state}]},
        }
        return audits.summarize(
            Snapshot({Pod: [msgspec.convert(manifest, Pod)]}, source="live"), profiles.load("kubeadm")
        )

    new = audits.new_findings(audit(restarts_before, {}), audit(4, {"waiting": {"reason": "CrashLoopBackOff"}}))
    assert any("APP-30" in finding for finding in new) == attributed


@pytest.mark.parametrize(("hit", "verdict"), [("ReplicaSet reference/web-1", "fail"), ("Deployment shop/cart", "pass")])
def test_a_fault_on_pods_is_blamed_only_within_its_blast_radius(profile: Profile, hit: str, verdict: str) -> None:
    before = snapshot(node("worker-1"), node("worker-2"))
    after = snapshot(node("worker-1"), node("worker-2", unschedulable=True), pod("web-1-abc", "Running", 4))
    fault_audits = fake_audits(audits.summarize(before, profile), audits.summarize(after, profile))
    fault_audits.before()
    started = clock.now()
    assert fault_audits.after([hit]).verdict == verdict
    assert (clock.now() == started) is (verdict == "pass")
