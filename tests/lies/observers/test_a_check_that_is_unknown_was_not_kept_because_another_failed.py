"""An experiment failed for one reason, and another of its checks could not be judged. A control that does not go by the
first one took the second for kept."""

from __future__ import annotations

from evenkeel.audit.expect import Expect
from evenkeel.chaos.judging import judge
from evenkeel.chaos.result import Check, Result, Target


def judged(*checks: Check, targets: tuple[Target, ...] = ()) -> Expect:
    expect = Expect()
    healthy = "2026-01-01T00:00:00.000Z"  # a cluster that never recovered is a finding of its own
    judge(Result(name="pod-kill", verdict="fail", healthy=healthy, checks=list(checks), targets=list(targets)), expect)
    return expect


def test_a_check_that_could_not_be_judged_is_uncertain() -> None:
    left = Check(name="audits", verdict="fail", message="something was left behind")
    blind = Check(name="replacement-ready", verdict="unknown", message="nobody looked at the pods")
    expect = judged(left, blind)
    assert expect.findings == []
    assert any("nobody looked at the pods" in one for one in expect.unsure)


def test_a_target_that_was_not_measured_is_uncertain() -> None:
    expect = judged(targets=(Target(name="app", kind="app", budget_s=1, verdict="unknown"),))
    assert any("app" in one for one in expect.unsure)


def test_what_is_only_said_is_not_judged() -> None:
    apart = Check(name="prometheus-agrees", verdict="unknown", message="two stories", judged=False)
    assert judged(apart).unsure == []
