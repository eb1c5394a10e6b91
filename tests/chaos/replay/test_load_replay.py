"""`evenkeel report judge` judges an autoscaling test that was recorded on the lab again."""

from __future__ import annotations

from pathlib import Path

import pytest

from evenkeel.chaos.result import FAIL, PASS, UNKNOWN, Verdict
from tests.chaos.replay.record import unpack
from tests.chaos.replay.test_replay import judge


@pytest.mark.parametrize(
    ("policy", "code", "verdict"),
    [
        ("", 0, PASS),
        ("budgets: {ELA-01: {decision: 100}}", 0, PASS),
        ("budgets: {ELA-01: {latency-target: 0.0001}}", 1, FAIL),
        ("budgets: {ELA-02: {prometheus-down: 9}}", 1, FAIL),
        ("objectives: [{name: new, query: up, min: 1}]", 5, UNKNOWN),
    ],
)
def test_another_policy_applies_to_the_recorded_requests_and_series(
    tmp_path: Path, policy: str, code: int, verdict: Verdict
) -> None:
    unpack("autoscaling", tmp_path / "run")
    assert judge(tmp_path / "run", policy) == (code, [verdict])


def test_a_truncated_history_of_a_load_test_is_invalid_input(tmp_path: Path) -> None:
    [load] = unpack("autoscaling", tmp_path / "run").loads
    history = tmp_path / "run" / str(load.history)
    history.write_bytes(history.read_bytes()[:-1])
    assert judge(history.parent) == (4, [])
