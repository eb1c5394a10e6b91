"""Every command orders its exit codes in the same way."""

from __future__ import annotations

from typing import Any

import pytest

from evenkeel.base.result import plan
from evenkeel.base.result.coverage import Coverage
from evenkeel.base.result.matrix import MATRIX_CONTROL, Matrix
from evenkeel.base.result.model import Control, Run, State, Verdict
from evenkeel.base.result.verdict import exit_code_for, exit_code_of_parts, merge, summarize, worst_exit_code


@pytest.mark.parametrize(
    ("verdicts", "merged", "code"),
    [
        ("", "not-applicable", 5),
        ("not-applicable pass", "pass", 0),
        ("pass advice", "advice", 0),
        ("advice waived", "waived", 0),
        ("pass waived unknown", "unknown", 5),
        ("pass unknown fail", "fail", 1),
    ],
)
def test_the_worst_verdict_decides_in_any_order(verdicts: str, merged: str, code: int) -> None:
    parts = [Verdict(verdict) for verdict in verdicts.split()]
    assert merge(parts) == merge(reversed(parts)) == merged
    assert exit_code_for(parts) == code


@pytest.mark.parametrize(
    ("verdict", "outcome", "code"),
    [
        (Verdict.UNKNOWN, {"if_unknown": 0}, 0),
        (Verdict.PASS, {"evaluated": False}, 5),
        (Verdict.FAIL, {"evaluated": False}, 1),
        (Verdict.FAIL, {"bad_input": True}, 4),
        (Verdict.FAIL, {"bad_input": True, "interrupted": True}, 2),
    ],
)
def test_an_incomplete_result_outranks_a_failure(verdict: Verdict, outcome: dict[str, Any], code: int) -> None:
    assert exit_code_for([verdict], **outcome) == code


@pytest.mark.parametrize("code", [1, 2, 3, 4, 137, -9])
def test_a_part_that_passes_never_hides_one_that_does_not(code: int) -> None:
    assert worst_exit_code([0, code]) == exit_code_of_parts([0, 5, code]) != 0


def test_a_whole_has_evaluated_nothing_only_if_no_part_has_evaluated_anything() -> None:
    assert [exit_code_of_parts(codes) for codes in ([0, 5], [5, 5], [])] == [0, 5, 5]


def controls(*verdicts: str, control_id: str = "APP-01") -> list[Control]:
    return [Control(id=control_id, title="", verdict=Verdict(verdict)) for verdict in verdicts]


FAILED_CELL = plan.Tested(test=plan.PlannedTest("shop/web"), at="", verdict=Verdict.FAIL, revision="")
INCOMPLETE = Coverage(workloads=2, unknown_workloads=1)


@pytest.mark.parametrize(
    ("fields", "status", "verdict", "code"),
    [
        ({}, 0, "pass", 0),
        ({}, 1, "pass", 1),
        ({}, 5, "not-applicable", 5),
        ({"controls": controls("pass", "fail")}, 0, "fail", 1),
        ({"controls": controls("advice", "waived")}, 0, "pass", 0),
        ({"controls": controls("not-applicable")}, 0, "not-applicable", 5),
        ({"controls": controls("unknown")}, 0, "unknown", 0),
        ({"controls": controls("unknown"), "strict": True}, 0, "unknown", 1),
        ({"coverage": INCOMPLETE}, 0, "unknown", 0),
        ({"coverage": INCOMPLETE, "strict": True}, 0, "unknown", 1),
        ({"plan": plan.PlanResult(tested=[FAILED_CELL])}, 0, "fail", 1),
        ({"plan": plan.PlanResult(), "controls": controls("fail")}, 0, "fail", 1),
        ({"problems": ["invalid YAML"]}, 0, "unknown", 4),
        ({"state": State.INTERRUPTED}, 0, "unknown", 2),
        ({"matrix": Matrix()}, 0, "pass", 0),
        ({"matrix": Matrix(), "controls": controls("pass", control_id=MATRIX_CONTROL)}, 0, "not-applicable", 5),
    ],
)
def test_the_results_of_a_run_can_only_make_its_exit_code_worse(
    fields: dict[str, Any], status: int, verdict: str, code: int
) -> None:
    run = Run(id="", started="", **{"state": State.FINISHED, "controls": controls("pass")} | fields)
    summarize(run, status)
    assert (run.summary.verdict, run.summary.exit_code) == (verdict, code)
