"""Reads numbered writes back with a function of the test's author."""

from __future__ import annotations

import inspect
import secrets
from collections.abc import AsyncIterable, Awaitable, Callable, Iterable, Mapping, Sequence
from contextlib import closing
from typing import Any

from evenkeel.base.confidentiality import free_text
from evenkeel.base.timing import clock
from evenkeel.chaos.clients.figures import NotMeasuredError
from evenkeel.chaos.clients.functions.caller import Caller, UnusableResultError
from evenkeel.chaos.history.calls import Call
from evenkeel.chaos.history.writes import LOST, NONE_ACKNOWLEDGED, anomalies

ReadBack = Callable[[], Iterable[Any] | AsyncIterable[Any] | Awaitable[Iterable[Any]]]

RETRY_S = (
    5.0  # how long reads are retried, to allow for a connection that the fault has broken, or a replica that is behind
)
POLL_S = 0.5
MIN_TIMEOUT_S = 60.0
# After a read that lacks a write, this many complete reads in a row are needed. Fewer might all come from other
# replicas than the one that lost the write.
CONFIRMATIONS = 10


def first_number() -> int:
    """Return a random number for the first write.

    It is random so that rows of another test or run can't be mistaken for this test's lost writes. It is low enough
    that the following numbers fit in a signed 32-bit integer.
    """
    return 10**9 + secrets.randbelow(10**9)


def check(writes: Sequence[Call], first: int, read_back: ReadBack, timeout_s: float) -> dict[str, list[int]]:
    """Return the numbers of the lost and of the duplicated `writes`, which are numbered consecutively from `first`.

    Raises `NotMeasuredError` if no write was acknowledged, or they can't be read.
    """
    numbers = range(first, first + len(writes))
    acknowledged = [number for number, write in zip(numbers, writes, strict=True) if not write.error]
    if not acknowledged:
        raise NotMeasuredError(NONE_ACKNOWLEDGED)
    timeout_s = max(timeout_s, MIN_TIMEOUT_S)
    incomplete_read = None  # the anomalies of the latest read that lacked a write
    problem = ""
    complete_reads = 0
    deadline = clock.now() + RETRY_S
    with closing(Caller()) as caller:
        while True:
            attempt = caller.start(lambda: _numbers(read_back()))
            if not attempt.ends_by(clock.now() + timeout_s):
                problem = f"no response within {timeout_s:g} s"
                break
            if attempt.error is not None:
                problem = free_text.explain(attempt.error, "read_back")
            else:
                read = anomalies(acknowledged, [number for number in attempt.value if number in numbers])
                if not read[LOST]:
                    complete_reads += 1
                    if incomplete_read is None or complete_reads == CONFIRMATIONS:
                        return read
                    continue  # confirm at once, without a pause and regardless of the deadline
                incomplete_read, complete_reads = read, 0
            if clock.now() >= deadline:
                break
            clock.sleep(POLL_S)
    if incomplete_read is None:
        raise NotMeasuredError(f"read_back fails ({problem}); it must work at the time when the figure is read")
    return incomplete_read


def _numbers(rows: Any) -> object:
    if inspect.isawaitable(rows) or (isinstance(rows, AsyncIterable) and not isinstance(rows, Iterable)):
        return _awaited_numbers(rows)
    if isinstance(rows, str | bytes):
        raise UnusableResultError("it returns one text; split that into its numbers")
    if isinstance(rows, Mapping):
        raise UnusableResultError(
            "it returns a mapping, which may have keys for absent writes; return only the stored numbers"
        )
    return [_number(row) for row in rows]


async def _awaited_numbers(rows: Any) -> object:
    return _numbers(await rows if inspect.isawaitable(rows) else [row async for row in rows])


def _number(row: Any) -> int:
    is_row = isinstance(row, Sequence) and not isinstance(row, str | bytes) and len(row) == 1
    try:
        return int(row[0] if is_row else row)
    except TypeError, ValueError:  # their messages quote the data
        raise UnusableResultError(f"it returns a {type(row).__name__} that is not a number") from None
