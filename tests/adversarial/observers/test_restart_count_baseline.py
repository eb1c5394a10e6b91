"""A restart that happened before the first poll of the control-plane pods does not show in their restart counts."""

from __future__ import annotations

from evenkeel.chaos.checks import coupled_restarts
from evenkeel.chaos.history.poll_history import PollHistory


def test_coupled_restarts_are_unknown_without_a_poll_before_the_fault() -> None:
    poll_history = PollHistory(
        kind="static-pods", succeeded=[14.0, 15.0, 20.0], failed=[(11.0, "503 etcd is not ready")]
    )
    check = coupled_restarts.evaluate([], {"kube-apiserver-master-1"}, 10.0, poll_history)
    assert check.verdict == "unknown"
    assert "503 etcd is not ready" in check.message
