"""The etcd and control-plane recovery controls fail on synthetic results and name the cause."""

from __future__ import annotations

import pytest
from msgspec.structs import replace

from evenkeel.base import profile as profiles
from evenkeel.chaos.result import Check, RequestResult, Result
from tests.chaos.recovery.seen_failing import evaluate_recovery, reasons, recordings

CONTROLS = {
    "REC-13": "F-13",
    "REC-14": "F-14",
    "REC-15": "F-15",
    "REC-16": "F-16",
    "REC-23": "F-23",
    "REC-31": "F-31",
    "REC-32": "F-32",
    "REC-33": "F-33",
}
LOST = Check(name="acknowledged-writes", verdict="fail", message="of 100 acknowledged writes: 1 acknowledged but lost")
each = pytest.mark.parametrize("control", CONTROLS)


def measured(control: str, *checks: Check, app_out_s: float = 0.0, verdict: str = "pass") -> Result:
    """A run in which only the application had an outage, if anything."""
    app = RequestResult(
        name="app",
        kind="app",
        budget_s=0.0,
        verdict="fail" if app_out_s else "pass",
        requests=400,
        failed=int(app_out_s * 20),
        longest_outage_s=app_out_s,
        error_bar_s=0.06,
    )
    stopped = RequestResult(name="api-write", kind="api-write", budget_s=None, verdict="pass", longest_outage_s=14.0)
    return Result(name=control, fault=CONTROLS[control], verdict=verdict, targets=[app, stopped], checks=list(checks))


def verdict_of(control: str, result: Result) -> tuple[str, str]:
    outcome = evaluate_recovery(control, lambda name, target="": result, profiles.load("lab"))
    return outcome.verdict, reasons(outcome) or outcome.reason


@each
def test_control_passes_only_when_the_named_checks_were_made_and_all_pass(control: str) -> None:
    (result,) = next(recording.results for recording in recordings().values() if recording.control == control)
    result.verdict = "pass"
    result.targets = [replace(request, verdict="pass") for request in result.targets]
    result.checks = [replace(check, verdict="pass") for check in result.checks]
    assert verdict_of(control, result)[0] == "pass"
    assert verdict_of(control, replace(result, checks=[]))[0] == "unknown"
    assert verdict_of(control, replace(result, checks=[*result.checks, replace(LOST, name="unnamed")]))[0] == "fail"


@each
def test_lost_acknowledged_write_fails_the_control(control: str) -> None:
    outcome = verdict_of(control, measured(control, LOST, verdict="fail"))
    assert outcome[0] == "fail"
    assert "acknowledged but lost" in outcome[1]


@each
def test_application_outage_fails_the_control(control: str) -> None:
    outcome = verdict_of(control, measured(control, app_out_s=3.0, verdict="fail"))
    assert outcome[0] == "fail"
    assert "app: longest outage 3.00 s" in outcome[1]


@each
def test_unknown_experiment_makes_the_control_unknown(control: str) -> None:
    assert verdict_of(control, measured(control, verdict="unknown"))[0] == "unknown"


@pytest.mark.parametrize(
    ("control", "name"),
    [
        ("REC-13", "takeover"),
        ("REC-14", "member-replaced"),
        ("REC-15", "api-write-refused"),
        ("REC-15", "clean-refusal"),
        ("REC-15", "api-read-return"),
        ("REC-16", "seen-by-SYS-11"),
        ("REC-16", "alarms-off"),
        ("REC-23", "seen-by-SYS-17"),
        ("REC-23", "renewed"),
        ("REC-31", "control-plane-replaced"),
        ("REC-32", "renewed"),
        ("REC-33", "restored"),
    ],
)
def test_failed_fault_specific_check_fails_the_control(control: str, name: str) -> None:
    broken = Check(name=name, verdict="fail", message="what was wrong")
    outcome = verdict_of(control, measured(control, broken, verdict="fail"))
    assert outcome[0] == "fail"
    assert f"check {name}: what was wrong" in outcome[1]
