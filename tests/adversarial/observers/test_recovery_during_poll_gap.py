"""A recovery that was not observed, or observed late, is `unknown` if pods were not polled at the time."""

from __future__ import annotations

from evenkeel.chaos.checks import recoveries
from evenkeel.chaos.history.poll_history import PollHistory
from evenkeel.chaos.history.recovery_step import RecoveryStep
from evenkeel.chaos.result import Check

ERROR = "GET /api/v1/namespaces/reference/pods: no answer"


def check_recovery(seconds: float | None, *poll_times: float, transient: bool = False) -> Check:
    """Return the check of a replacement pod with a recovery objective of 10 s, observed for 40 s."""
    step = RecoveryStep(
        "recovered", seconds, "replacement-ready", "a replacement is Ready", poller="pods", transient=transient
    )
    return recoveries.evaluate(
        step, 10, PollHistory(kind="pods", succeeded=poll_times, failed=[(3.0, ERROR)]), injected=0, until=40
    )


def test_unobserved_recovery_is_unknown_when_polls_end_early() -> None:
    check = check_recovery(None, -1.0, 1.0, 2.0)
    assert check.verdict == "unknown"
    assert check.message == (
        f"not seen: a replacement is Ready, but pods were last read 2.0 s after the injection (last error: {ERROR})"
    )


def test_unobserved_recovery_is_unknown_without_any_poll() -> None:
    assert check_recovery(None).verdict == "unknown"


def test_unobserved_step_in_a_poll_gap_is_unknown_only_if_transient() -> None:
    assert check_recovery(None, -1.0, 2.0, 38.0, transient=True).verdict == "unknown"
    assert check_recovery(None, -1.0, 2.0, 38.0).verdict == "fail"


def test_late_recovery_is_unknown_when_it_follows_a_poll_gap() -> None:
    check = check_recovery(15.0, -1.0, 2.0, 15.0, 16.0)
    assert check.verdict == "unknown"
    assert "pods could not be read in the 13.0 s before that" in check.message
    assert check_recovery(15.0, -1.0, 2.0, 14.0, 15.0, 16.0).verdict == "fail"
