"""When an experiment fails one check and another is `unknown`, a control must not treat the second as passed."""

from __future__ import annotations

from evenkeel.audit.expect import Expect
from evenkeel.chaos.checks.evaluation import evaluate
from evenkeel.chaos.result import Check, RequestResult, Result


def evaluate_failed_result(*checks: Check, request_results: tuple[RequestResult, ...] = ()) -> Expect:
    expect = Expect()
    healthy = "2026-01-01T00:00:00.000Z"  # a cluster that never recovered is a finding of its own
    evaluate(
        Result(name="pod-kill", verdict="fail", healthy=healthy, checks=list(checks), targets=list(request_results)),
        expect,
    )
    return expect


def test_unknown_check_is_reported_as_unknown() -> None:
    failed = Check(name="audits", verdict="fail", message="something was left behind")
    unknown = Check(name="replacement-ready", verdict="unknown", message="nobody looked at the pods")
    expect = evaluate_failed_result(failed, unknown)
    assert expect.findings == []
    assert any("nobody looked at the pods" in reason.text for reason in expect.unknown_reasons)


def test_unmeasured_target_is_reported_as_unknown() -> None:
    expect = evaluate_failed_result(
        request_results=(RequestResult(name="app", kind="app", budget_s=1, verdict="unknown"),)
    )
    assert any("app" in reason.text for reason in expect.unknown_reasons)


def test_informational_check_is_ignored() -> None:
    informational = Check(name="prometheus-agrees", verdict="unknown", message="two stories", affects_verdict=False)
    assert evaluate_failed_result(informational).unknown_reasons == []
