"""`eventually` passes only if its condition was true in time, and `consistently` only if it was true throughout."""

from __future__ import annotations

import asyncio
import threading
from collections.abc import Callable
from typing import Any

import pytest

from evenkeel.base.timing import clock
from evenkeel.testing import consistently, eventually

pytestmark = pytest.mark.integration(simulated=True)

Failed = pytest.fail.Exception


def test_the_first_true_value_is_returned() -> None:
    steps = iter([pytest.fail, lambda: 1 / 0, lambda: asyncio.sleep(0, False), lambda: asyncio.sleep(0, "db-1")])
    assert eventually(lambda: next(steps)(), within_s=30) == "db-1"


@pytest.mark.parametrize(("condition", "shown"), [(set, r"set\(\)"), (lambda: int("token=abc"), "ValueError: see ")])
def test_the_failure_shows_the_last_value_or_exception(condition: Callable[[], object], shown: str) -> None:
    with pytest.raises(Failed, match=shown):
        eventually(condition, within_s=1)


@pytest.mark.parametrize("takes_s", [0.2, 999])
def test_a_condition_that_is_true_too_late_or_hangs_fails(never: threading.Event, takes_s: float) -> None:
    with pytest.raises(Failed):
        eventually(lambda: not clock.wait(never, takes_s), within_s=0.1)


@pytest.mark.parametrize(
    "condition",
    [True, lambda: (yield), lambda: filter(None, []), lambda: [].copy],
    ids=["value", "generator", "iterator", "method"],
)
def test_what_is_always_true_is_an_error(condition: Any) -> None:
    with pytest.raises(TypeError):
        consistently(condition, for_s=30)
    with pytest.raises(TypeError):
        eventually(condition, within_s=30)


@pytest.mark.parametrize("error", [KeyboardInterrupt, pytest.skip.Exception, pytest.exit.Exception])
def test_what_ends_a_test_is_not_retried(error: type[BaseException]) -> None:
    async def condition() -> None:
        raise error

    with pytest.raises(error):
        eventually(condition, within_s=30)


@pytest.mark.integration(waits=True)
def test_a_lasting_condition_is_checked_at_both_ends_of_its_period() -> None:
    calls = []

    async def count() -> int:
        await asyncio.sleep(0 if calls else 0.3)
        calls.append(clock.now())
        return len(calls)

    assert consistently(count, for_s=0.2) == len(calls)
    assert calls[-1] - calls[0] >= 0.2


@pytest.mark.parametrize("lapse", [bool, lambda: None, lambda: 1 / 0, lambda: (False, "down")], ids=range(4))
def test_one_lapse_fails_at_once(lapse: Callable[[], object]) -> None:
    steps = [object, lapse, object]
    with pytest.raises(Failed):
        consistently(lambda: steps.pop()(), for_s=30)
    assert len(steps) == 1


def test_a_condition_that_hangs_has_not_held(never: threading.Event) -> None:
    steps = iter([object])
    with pytest.raises(Failed):
        consistently(lambda: next(steps, never.wait)(), for_s=0.1, timeout_s=0.3)


@pytest.mark.parametrize("for_s", [0, float("nan"), float("inf")])
def test_a_period_has_a_length_and_an_end(for_s: float) -> None:
    with pytest.raises(ValueError, match="for_s"):
        consistently(object, for_s=for_s)
