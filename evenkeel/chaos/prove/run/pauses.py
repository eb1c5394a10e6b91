"""Lets the lanes agree on a pause of the clients, which they share: it begins once no lane is measuring."""

from __future__ import annotations

import threading
from collections.abc import Callable, Iterator
from concurrent.futures import Future
from contextlib import contextmanager
from functools import partial

from evenkeel.base.timing.waiting import wait_until


class Pauses:
    """One pause serves all lanes that wait for one, and no lane begins a fault before it is over."""

    def __init__(self) -> None:
        self._lock = threading.Lock()
        self._measuring: set[int] = set()  # threads
        self._waiting: set[int] = set()  # those that measure again after the pause
        self._next: Future[set[str]] | None = None

    @contextmanager
    def measuring(self) -> Iterator[None]:
        """Keep pauses away during a `with` statement, unless this thread asks for one too."""
        wait_until(self._enter)
        try:
            yield
        finally:
            with self._lock:
                self._measuring.discard(threading.get_ident())
                self._waiting.discard(threading.get_ident())

    def _enter(self) -> bool:
        with self._lock:
            if self._next is None:
                self._measuring.add(threading.get_ident())
            return self._next is None

    def take(self, pause: Callable[[], set[str]]) -> set[str]:
        """Return or raise what `pause` does. It is that of another thread, if that one has asked first."""
        with self._lock:
            is_first = self._next is None
            result = self._next = self._next or Future()
            if (thread := threading.get_ident()) in self._measuring:
                self._measuring.remove(thread)
                self._waiting.add(thread)
        if is_first:
            self._run(pause, result)
        wait_until(result.done)
        return result.result()

    def _run(self, pause: Callable[[], set[str]], result: Future[set[str]]) -> None:
        try:
            wait_until(lambda: not self._measuring)
            end = partial(result.set_result, pause())
        except BaseException as error:
            end = partial(result.set_exception, error)
        with self._lock:
            self._measuring, self._waiting, self._next = self._waiting, set(), None
            end()
