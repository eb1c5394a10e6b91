"""An assertion on a measured fault agrees with its checks, and never holds for what was not measured."""

from __future__ import annotations

import math
from operator import attrgetter
from typing import Any

import pytest
from msgspec.structs import replace

from evenkeel.base import profile
from evenkeel.chaos.result import FAIL, PASS, UNKNOWN, Check, RequestResult, Result, Verdict
from evenkeel.testing import Outcome
from tests.chaos.recovery.seen_failing import evaluate_recovery

APP = RequestResult(
    name="app", kind="app", verdict=PASS, budget_s=1, requests=100, longest_outage_s=0.5, error_bar_s=0.1
)
RESTART = Check(name="restart", verdict=PASS, seconds=2, budget_s=5)


def result(app: RequestResult = APP, *checks: Check, verdict: Verdict = PASS, **fields: Any) -> Result:
    healthy = "2026-01-01T00:00:00.000Z"
    return Result(name="fault", verdict=verdict, healthy=healthy, targets=[app], checks=list(checks), **fields)


def judged(control: str, measured: Result) -> tuple[str, int]:
    """Return the control's verdict, and the number of its findings."""
    outcome = evaluate_recovery(control, lambda *_: measured, profile.load("lab"))
    assert outcome.error is None
    return outcome.verdict, len(outcome.findings)


def test_a_figure_is_the_worst_of_its_measurements() -> None:
    outcome = Outcome(result(APP, RESTART, replace(RESTART, verdict=FAIL, seconds=9), verdict=FAIL))
    assert (outcome.time_to_restart.value, outcome.time_to_restart.within_objective) == (9, False)
    assert (outcome.app.outage.value, outcome.app.outage.within_objective) == (0.6, True)


def test_an_outage_that_did_not_end_meets_no_limit() -> None:
    assert Outcome(result(replace(APP, cut_short=True))).app.outage.value == math.inf


def test_a_figure_by_itself_is_not_true() -> None:
    with pytest.raises(TypeError):
        assert Outcome(result()).app.outage


@pytest.mark.parametrize(
    "figure", ["time_to_new_leader", "api_reads", "recovered_in_prometheus", "time_to_restart.value", "app.all_refused"]
)
def test_what_was_not_measured_fails_a_test_that_is_no_control(figure: str) -> None:
    informational = Check(name="takeover", verdict=PASS, affects_verdict=False)
    with pytest.raises(pytest.fail.Exception):
        attrgetter(figure)(Outcome(result(APP, informational, replace(RESTART, verdict=UNKNOWN))))


@pytest.mark.parametrize(
    ("measured", "expected"),
    [
        (result(APP, RESTART), (PASS, 0)),
        (result(APP), (UNKNOWN, 0)),
        (result(APP, RESTART, unprobed=["Deployment shop/db"]), (UNKNOWN, 0)),
        (result(replace(APP, verdict=FAIL), RESTART, verdict=UNKNOWN), (UNKNOWN, 0)),
        (result(replace(APP, verdict=FAIL), replace(RESTART, verdict=FAIL), verdict=FAIL), (FAIL, 2)),
        (result(replace(APP, verdict=UNKNOWN), replace(RESTART, verdict=FAIL), verdict=FAIL), (FAIL, 1)),
    ],
    ids=["all is well", "no restart", "not probed", "no verdict", "two violations", "a doubt and a violation"],
)
def test_a_control_reports_each_violation_once_and_doubts_the_rest(measured: Result, expected: object) -> None:
    assert judged("REC-02", measured) == expected


@pytest.mark.parametrize(("starvation", "expected"), [("", (FAIL, 1)), ("starved", (UNKNOWN, 0))])
def test_an_assertion_may_ask_for_more_than_the_policy(starvation: str, expected: object) -> None:
    assert judged("REC-26", result(replace(APP, failed=1), starvation=starvation)) == expected
