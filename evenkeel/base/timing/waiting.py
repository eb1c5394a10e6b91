"""Polling with a timeout, and calling a function for several items concurrently."""

from __future__ import annotations

from collections import deque
from collections.abc import Callable, Iterator, Sequence
from concurrent.futures import FIRST_EXCEPTION, Future, ThreadPoolExecutor, wait
from contextlib import contextmanager, suppress
from contextvars import copy_context
from math import inf
from threading import Thread

from evenkeel.base.timing import clock

SIGNAL_POLL_S = 0.2  # a signal that the kernel delivers to another thread does not wake the main thread


def attempts(within_s: float, every_s: float) -> Iterator[int]:
    """Yield attempt numbers from 1, sleeping `every_s` seconds between them, until `within_s` seconds have passed.

    There is always one attempt after the deadline, so that a change during the last sleep is seen. The caller leaves
    the loop on success, and handles the timeout after the loop.
    """
    deadline = clock.now() + within_s
    number = 1
    while True:
        yield number
        if clock.now() > deadline:
            return
        clock.sleep(every_s)
        number += 1


def wait_until(is_done: Callable[[], object], seconds: float = inf) -> bool:
    """Wait until `is_done` returns a true value, and return whether it did within `seconds`."""
    return any(is_done() for _ in attempts(seconds, every_s=0.1))


def map_in_threads[T, R](function: Callable[[T], R], items: Sequence[T], threads: int) -> list[R]:
    """Call `function` for each item in at most `threads` threads, and return the results in order.

    The first exception is raised at once. The threads are never joined: one that waits for a server can't be cancelled,
    and must not keep an interrupted program from exiting.
    """
    results: list[Future[R]] = [Future() for _ in items]
    queue = deque(zip(results, items, strict=True))

    def work() -> None:
        with suppress(IndexError):  # the queue is empty
            while True:
                result, item = queue.popleft()
                try:
                    result.set_result(function(item))
                except BaseException as error:
                    result.set_exception(error)

    for _ in range(min(threads, len(items))):
        Thread(target=work, daemon=True).start()
    try:
        pending = set(results)
        while pending:
            clock.check_interruptions()
            done, pending = wait(pending, timeout=SIGNAL_POLL_S, return_when=FIRST_EXCEPTION)
            for future in done:
                future.result()
        return [result.result() for result in results]
    finally:
        queue.clear()


@contextmanager
def meanwhile(function: Callable[[], object]) -> Iterator[None]:
    """Call `function` in a thread during a `with` statement, whose end waits for it unless the statement has failed."""
    result: Future[object] = Future()

    def work() -> None:
        try:
            result.set_result(function())
        except BaseException as error:
            result.set_exception(error)

    Thread(target=copy_context().run, args=[work], daemon=True).start()
    yield
    _await_all([result])
    result.result()


def run_concurrently[T, R](function: Callable[[T], R], items: Sequence[T]) -> dict[T, R]:
    """Call `function` for all items at once, one thread each, and return the results by item.

    The first exception is raised only after all calls have ended.
    """
    pool = ThreadPoolExecutor(max(1, len(items)))
    futures = {item: pool.submit(function, item) for item in items}
    pool.shutdown(wait=False)
    _await_all(list(futures.values()))
    return {item: future.result() for item, future in futures.items()}


def _await_all[T](futures: Sequence[Future[T]]) -> None:
    while wait(futures, timeout=SIGNAL_POLL_S).not_done:
        clock.check_interruptions()
