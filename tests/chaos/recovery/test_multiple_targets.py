"""When one target of a control has an unknown result, its other targets are still evaluated."""

from __future__ import annotations

from evenkeel.audit.verdict import ControlOutcome
from evenkeel.base import profile as profiles
from evenkeel.chaos.result import FAIL, PASS, UNKNOWN, Check, Result
from tests.chaos.recovery.seen_failing import evaluate_recovery, reasons

UNHEALTHY = Result(name="partition", verdict=UNKNOWN, reason="the cluster is not healthy")
PASSED = Result(name="partition", verdict=PASS)
LOST = Result(name="partition", verdict=FAIL, checks=[Check(name="writes", verdict=FAIL, message="2 were lost")])


def evaluate_partitions(halves: Result, one_way: Result, minority: Result) -> tuple[ControlOutcome, list[str]]:
    by_target, broken = {"halves": halves, "one-way": one_way, "minority-master": minority}, []

    def run(_: str, target: str = "") -> Result:
        broken.append(target)
        return by_target[target]

    return evaluate_recovery("REC-34", run, profiles.load("lab")), broken


def test_remaining_targets_run_after_an_unknown_result() -> None:
    outcome, broken = evaluate_partitions(UNHEALTHY, PASSED, PASSED)
    assert outcome.verdict == UNKNOWN
    assert "the cluster is not healthy" in outcome.reason
    assert broken == ["halves", "one-way", "minority-master"]


def test_failed_target_outweighs_an_unknown_one() -> None:
    outcome, _ = evaluate_partitions(UNHEALTHY, PASSED, LOST)
    assert outcome.verdict == FAIL
    assert "2 were lost" in reasons(outcome)
