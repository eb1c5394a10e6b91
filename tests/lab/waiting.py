"""Polls a condition with a timeout."""

from __future__ import annotations

from collections.abc import Callable

from evenkeel.base.timing import clock


def wait(what: str, condition: Callable[[], object], within_s: float, *, every_s: float = 0.05) -> float:
    """Return the seconds until the condition holds. Fail the test after `within_s`."""
    began = clock.now()
    while not condition():
        assert clock.now() - began < within_s, f"{what}: not within {within_s:.0f} s"
        clock.sleep(every_s)
    return clock.now() - began
