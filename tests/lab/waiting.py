"""Polls a condition with a timeout."""

from __future__ import annotations

import time
from collections.abc import Callable


def wait(what: str, condition: Callable[[], object], within_s: float, *, every_s: float = 0.05) -> float:
    """Return the seconds until the condition holds. Fail the test after `within_s`."""
    began = time.monotonic()
    while not condition():
        assert time.monotonic() - began < within_s, f"{what}: not within {within_s:.0f} s"
        time.sleep(every_s)
    return time.monotonic() - began
