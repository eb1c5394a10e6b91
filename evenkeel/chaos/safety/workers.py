"""Threads that each run blocks of their own, at the same time and under one safety session.

A worker's blocks are not nested in those of other threads, and roll back only their own changes. The caller must give
the workers victims that can't affect each other.
"""

from __future__ import annotations

import threading
from collections.abc import Callable, Iterator, Sequence
from contextlib import contextmanager
from dataclasses import dataclass, field

_thread = threading.local()


@dataclass(eq=False)
class Worker:
    causes: Sequence[str]  # why the run ends, once it does; only the main thread gets signals
    on_stop: Callable[[], None]  # called from any thread when a stop condition of its block triggers
    entries: set[int] = field(default_factory=set)  # what it has recorded in the journal
    _is_ending: bool = False

    def take_cause(self) -> str:
        """Return why the run ends, but only once, as a signal is handled only once."""
        if self._is_ending or not self.causes:
            return ""
        self._is_ending = True
        return self.causes[0]


def current() -> Worker | None:
    return getattr(_thread, "worker", None)


@contextmanager
def working(causes: Sequence[str], on_stop: Callable[[], None]) -> Iterator[None]:
    """Make this thread a worker, which is interrupted once another thread has added to `causes`."""
    _thread.worker = Worker(causes, on_stop)
    try:
        yield
    finally:
        del _thread.worker


@contextmanager
def for_all() -> Iterator[None]:
    """Let this thread make and roll back changes that belong to the whole run, and not to its worker."""
    worker, _thread.worker = current(), None
    try:
        yield
    finally:
        _thread.worker = worker
