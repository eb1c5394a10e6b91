"""`eventually` passes only if its condition was true in time."""

from __future__ import annotations

import asyncio
import threading
from collections.abc import Callable
from typing import Any

import pytest

from evenkeel.testing import eventually

pytestmark = pytest.mark.integration(waits=True)

Failed = pytest.fail.Exception


def test_the_first_true_value_is_returned() -> None:
    steps = iter([pytest.fail, lambda: 1 / 0, lambda: asyncio.sleep(0, False), lambda: asyncio.sleep(0, "db-1")])
    assert eventually(lambda: next(steps)(), within_s=30) == "db-1"


@pytest.mark.parametrize(("condition", "shown"), [(set, r"set\(\)"), (lambda: int("token=abc"), "ValueError.*hidden")])
def test_the_failure_shows_the_last_value_or_exception(condition: Callable[[], object], shown: str) -> None:
    with pytest.raises(Failed, match=shown):
        eventually(condition, within_s=1)


@pytest.mark.parametrize("takes_s", [0.2, None])
def test_a_condition_that_is_true_too_late_or_hangs_fails(never: threading.Event, takes_s: float | None) -> None:
    with pytest.raises(Failed):
        eventually(lambda: not never.wait(takes_s), within_s=0.1)


@pytest.mark.parametrize(
    "condition",
    [True, lambda: (yield), lambda: filter(None, []), lambda: [].copy],
    ids=["value", "generator", "iterator", "method"],
)
def test_what_is_always_true_is_an_error(condition: Any) -> None:
    with pytest.raises(TypeError):
        eventually(condition, within_s=30)


@pytest.mark.parametrize("error", [KeyboardInterrupt, pytest.skip.Exception, pytest.exit.Exception])
def test_what_ends_a_test_is_not_retried(error: type[BaseException]) -> None:
    async def condition() -> None:
        raise error

    with pytest.raises(error):
        eventually(condition, within_s=30)
