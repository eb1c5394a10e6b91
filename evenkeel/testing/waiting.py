"""Waits until a condition holds."""

from __future__ import annotations

import math
import time
from collections.abc import AsyncIterator, Awaitable, Callable, Iterator
from contextlib import closing
from typing import TypeVar, overload

import pytest

from evenkeel.base.confidentiality import redact
from evenkeel.chaos.clients.functions.caller import Caller, describe, is_unfinished, name_of

T = TypeVar("T")

POLL_S = 0.25
MIN_POLLS = 20
_ENDS_THE_TEST = (KeyboardInterrupt, SystemExit, pytest.exit.Exception, pytest.skip.Exception, pytest.xfail.Exception)


@overload
def eventually(condition: Callable[[], Awaitable[T | None]], *, within_s: float) -> T: ...
@overload
def eventually(condition: Callable[[], T | None], *, within_s: float) -> T: ...
def eventually(condition: Callable[[], object], *, within_s: float) -> object:
    """Call `condition` until it returns a true value, and return that value.

    An exception, an HTTP response with a status of 400 or more, and a process that has failed all mean "not yet". After
    `within_s` seconds the test fails with the last value or exception, even if a call has not returned. For that reason
    the calls are made in another thread, one at a time. An async condition runs on the event loop of the clients.

    Raises:
        TypeError: `condition` is not a function, or returns what is always true, such as a generator or a function.
        ValueError: `within_s` is not a positive, finite number.
    """
    __tracebackhide__ = True
    if not callable(condition):
        raise TypeError(f"eventually got a {type(condition).__name__}: give it a function, such as `lambda: ...`")
    if not 0 < within_s < math.inf:
        raise ValueError(f"within_s={within_s} is not a time limit: give a finite number of seconds above 0")
    deadline = time.monotonic() + within_s
    seen: list[str] = []
    with closing(Caller()) as caller:
        while (left_s := deadline - time.monotonic()) > 0:
            attempt = caller.start(condition)
            if not attempt.ends_by(deadline):
                seen.append(f"a call had not returned after {left_s:.1f} s")
                break
            if isinstance(attempt.error, _ENDS_THE_TEST):
                raise attempt.error
            value = attempt.value
            if attempt.error is not None:
                seen = [f"it last raised {describe(attempt.error)}"]
            elif isinstance(value, Iterator | AsyncIterator) or is_unfinished(value):
                raise TypeError(
                    f"{name_of(condition)} returns a {type(value).__name__}, which is always true: return its result"
                )
            elif failure := attempt.returned_failure():
                seen = [f"it last returned {failure}"]
            elif value:
                return value
            else:
                seen = [f"it last returned {redact.message(repr(value))}"]
            time.sleep(min(POLL_S, within_s / MIN_POLLS))
    pytest.fail(f"{name_of(condition)} did not become true within {within_s:g} s: {', and then '.join(seen)}")
