"""Waits until a condition holds, or checks that it keeps holding."""

from __future__ import annotations

import math
from collections.abc import AsyncIterator, Awaitable, Callable, Iterator
from contextlib import closing
from typing import overload

import pytest

from evenkeel.base.confidentiality import free_text
from evenkeel.base.timing import clock
from evenkeel.chaos.clients.functions.caller import Attempt, Caller, is_unfinished, name_of

POLL_S = 0.25
MIN_POLLS = 20
_ENDS_THE_TEST = (KeyboardInterrupt, SystemExit, pytest.exit.Exception, pytest.skip.Exception, pytest.xfail.Exception)


@overload
def eventually[T](condition: Callable[[], Awaitable[T | None]], *, within_s: float) -> T: ...
@overload
def eventually[T](condition: Callable[[], T | None], *, within_s: float) -> T: ...
def eventually(condition: Callable[[], object], *, within_s: float) -> object:
    """Call `condition` until it returns a true value, and return that value.

    The condition is also retried if it raises an exception, returns an HTTP response with a status of 400 or more, or
    returns a failed process. After `within_s` seconds, the test fails and shows the last value or exception.

    The calls run one at a time in another thread, so that the timeout also applies to a call that hangs. An async
    condition runs on the same event loop as the async clients.

    Raises:
        TypeError: `condition` is not a function, or returns an object that is always true, such as a generator or a
            function.
        ValueError: `within_s` is not a positive, finite number.
    """
    __tracebackhide__ = True
    _check_arguments(condition, within_s=within_s)
    deadline = clock.now() + within_s
    seen: list[str] = []
    with closing(Caller()) as caller:
        while (left_s := deadline - clock.now()) > 0:
            attempt = caller.start(condition)
            if not attempt.ends_by(deadline):
                seen.append(f"a call had not returned after {left_s:.1f} s")
                break
            if not (failure := _failure(condition, attempt)):
                return attempt.value
            seen = [f"it last {failure}"]
            clock.sleep(min(POLL_S, within_s / MIN_POLLS))
    pytest.fail(f"{name_of(condition)} did not become true within {within_s:g} s: {', and then '.join(seen)}")


@overload
def consistently[T](condition: Callable[[], Awaitable[T | None]], *, for_s: float, timeout_s: float = 5) -> T: ...
@overload
def consistently[T](condition: Callable[[], T | None], *, for_s: float, timeout_s: float = 5) -> T: ...
def consistently(condition: Callable[[], object], *, for_s: float, timeout_s: float = 5) -> object:
    """Call `condition` repeatedly for `for_s` seconds, and return its last value if all values were true.

    The test fails at the first result that `eventually` would retry, including None. It also fails if a call has not
    returned after `timeout_s` seconds.

    The period begins when the first call has returned, and the last call starts after the period has ended. Up to 0.25
    seconds pass between calls, so a shorter lapse can be missed.

    Raises:
        TypeError: `condition` is not a function, or returns an object that is always true, such as a generator or a
            function.
        ValueError: `for_s` or `timeout_s` is not a positive, finite number.
    """
    __tracebackhide__ = True
    _check_arguments(condition, for_s=for_s, timeout_s=timeout_s)
    true_since = math.inf
    with closing(Caller()) as caller:
        while True:
            started = clock.now()
            held_s = max(0.0, started - true_since)
            attempt = caller.start(condition)
            has_ended = attempt.ends_by(started + timeout_s)
            failure = _failure(condition, attempt) if has_ended else f"did not return within {timeout_s:g} s"
            if failure:
                pytest.fail(
                    f"{name_of(condition)} did not stay true for {for_s:g} s: after {held_s:.1f} s it {failure}"
                )
            if held_s >= for_s:
                return attempt.value
            true_since = min(true_since, attempt.ended)
            clock.sleep(min(POLL_S, for_s / MIN_POLLS))


def _check_arguments(condition: object, **limits: float) -> None:
    __tracebackhide__ = True
    if not callable(condition):
        raise TypeError(f"the condition is a {type(condition).__name__}: give a function, such as `lambda: ...`")
    for name, seconds in limits.items():
        if not 0 < seconds < math.inf:
            raise ValueError(f"{name}={seconds} is not a time limit: give a finite number of seconds above 0")


def _failure(condition: Callable[[], object], attempt: Attempt) -> str:
    __tracebackhide__ = True
    if isinstance(attempt.error, _ENDS_THE_TEST):
        raise attempt.error
    if attempt.error is not None:
        return f"raised {free_text.explain(attempt.error, name_of(condition))}"
    value = attempt.value
    if isinstance(value, Iterator | AsyncIterator) or is_unfinished(value):
        raise TypeError(
            f"{name_of(condition)} returns a {type(value).__name__}, which is always true: return its result"
        )
    if failure := attempt.returned_failure():
        return f"returned {failure}"
    if value:
        return ""
    is_plain = type(value).__module__ == "builtins"  # such as None or []; another object may show a response
    return f"returned {value!r}" if is_plain else f"returned a false {type(value).__name__}"
