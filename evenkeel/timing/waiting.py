"""Waiting for what happens elsewhere: look, pause, look again, and at some point stop."""

from __future__ import annotations

import time
from collections import deque
from collections.abc import Callable, Iterator, Sequence
from concurrent.futures import FIRST_EXCEPTION, Future, ThreadPoolExecutor, wait
from contextlib import suppress
from threading import Thread
from typing import TypeVar

T = TypeVar("T")
R = TypeVar("R")

SIGNAL_POLL_S = 0.2  # a signal that the kernel delivers to another thread does not wake the main thread


def attempts(
    within_s: float,
    every_s: float,
    clock: Callable[[], float] = time.monotonic,
    sleep: Callable[[float], None] = time.sleep,
) -> Iterator[int]:
    """The numbers of the attempts, from 1, with `every_s` between them, until `within_s` have passed. There is at least
    one, and one after the time is over: what came during the last pause is seen.

    Whoever loops over them leaves the loop when it has what it waited for; what follows the loop says that it did not
    come in time.
    """
    deadline = clock() + within_s
    number = 1
    while True:
        yield number
        if clock() > deadline:
            return
        sleep(every_s)
        number += 1


def side_by_side(function: Callable[[T], R], over: Sequence[T], threads: int) -> list[R]:
    """What the function returns for each, in order. Raises what it raises. When this is interrupted, nobody waits for
    the threads: one that waits for a server can't be stopped, and must not keep the program from ending.
    """
    results: list[Future[R]] = [Future() for _ in over]
    waiting = deque(zip(results, over, strict=True))

    def work() -> None:
        with suppress(IndexError):  # all are taken
            while True:
                result, each = waiting.popleft()
                try:
                    result.set_result(function(each))
                except BaseException as error:
                    result.set_exception(error)

    for _ in range(min(threads, len(over))):
        Thread(target=work, daemon=True).start()
    try:
        pending = set(results)
        while pending:
            done, pending = wait(pending, timeout=SIGNAL_POLL_S, return_when=FIRST_EXCEPTION)
            for ended in done:
                ended.result()
        return [result.result() for result in results]
    finally:
        waiting.clear()


def together(function: Callable[[T], R], over: Sequence[T]) -> dict[T, R]:
    """What the function returns for each, all begun at once. The first error is raised when all have ended."""
    with ThreadPoolExecutor(max(1, len(over))) as pool:
        done = {one: pool.submit(function, one) for one in over}
    return {one: future.result() for one, future in done.items()}
