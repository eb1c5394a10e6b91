"""A recovery step is compared with its time limit, allowing for the interval between polls."""

from __future__ import annotations

import pytest

from evenkeel.chaos.checks import recoveries
from evenkeel.chaos.history.poll_history import PollHistory
from evenkeel.chaos.history.recovery_step import RecoveryStep
from evenkeel.chaos.result import Check

INJECTED, ENDED = 100.0, 130.0
CONTINUOUS_POLLS = tuple(95 + n / 4 for n in range(141))


def evaluate(seconds: float | None, poll_times: tuple[float, ...] = CONTINUOUS_POLLS, *, timed: bool = True) -> Check:
    """Evaluate a replacement that took `seconds` against a limit of 5 s."""
    at = None if seconds is None else INJECTED + seconds
    step = RecoveryStep("recovered", at, "replacement-ready", "a replacement is Ready", poller="pods", timed=timed)
    return recoveries.evaluate(step, 5, PollHistory(kind="pods", succeeded=poll_times), INJECTED, ENDED)


@pytest.mark.parametrize(("seconds", "verdict"), [(5.2, "pass"), (5.3, "fail")])
def test_recovery_fails_only_when_it_is_late_by_more_than_the_poll_interval(seconds: float, verdict: str) -> None:
    check = evaluate(seconds)
    assert check.verdict == verdict
    assert check.message == f"a replacement is Ready after {seconds:.2f} s ± 0.25, limit 5 s"


def test_step_that_was_polled_for_and_never_seen_fails() -> None:
    assert evaluate(None).verdict == "fail"
    assert evaluate(None, timed=False).verdict == "fail"


def test_step_missing_at_its_limit_fails_even_if_polling_stopped_afterwards() -> None:
    assert evaluate(None, tuple(at for at in CONTINUOUS_POLLS if at < INJECTED + 6)).verdict == "fail"


def test_untimed_step_passes_however_long_it_took() -> None:
    assert evaluate(25.0, timed=False).verdict == "pass"
