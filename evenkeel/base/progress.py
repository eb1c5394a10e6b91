"""Passes progress messages, such as the current phase of an experiment, to the callback set with `reporting_to`."""

from __future__ import annotations

import threading
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from contextvars import ContextVar

HEARTBEAT_S = 15.0

_listener: ContextVar[Callable[[str], None] | None] = ContextVar("progress", default=None)
_status: ContextVar[Callable[[str], None] | None] = ContextVar("status", default=None)
_has_status = threading.Event()  # the thread of a heartbeat has another context


def report(message: str) -> None:
    """Report the current phase. This does nothing outside of `reporting_to`."""
    if listener := _status.get() or _listener.get():
        listener(message)


def record(message: str) -> None:
    """Report a result or a change, which gets a line of its own also within `as_status`."""
    if listener := _listener.get():
        listener(message)


def is_shown() -> bool:
    """Return whether the caller is within `reporting_to`."""
    return _listener.get() is not None


@contextmanager
def as_status(update: Callable[[str], None]) -> Iterator[None]:
    """Within the block, send the messages of `report` to `update` instead of the listener, and pause the heartbeat.

    The heartbeat is the repetition of the latest message by `reporting_to`.
    """
    token = _status.set(update)
    _has_status.set()
    try:
        yield
    finally:
        _has_status.clear()
        _status.reset(token)


@contextmanager
def reporting_to(write: Callable[[str], None]) -> Iterator[None]:
    """Pass every message to `write` with the elapsed time, and repeat the latest after `HEARTBEAT_S` of silence."""
    started = time.monotonic()
    written = started
    latest = ""
    finished = threading.Event()

    def show(message: str) -> None:
        nonlocal latest, written
        if not latest:
            threading.Thread(target=repeat, name="progress", daemon=True).start()
        latest = message
        written = time.monotonic()
        minutes, seconds = divmod(int(written - started), 60)
        try:
            write(f"{minutes:3}:{seconds:02}  {message}")
        except OSError:
            finished.set()  # a closed terminal must not prevent the rollback

    def repeat() -> None:
        while not finished.wait(1.0):
            if latest and time.monotonic() - written >= HEARTBEAT_S and not _has_status.is_set():
                show(latest)

    def show_everywhere(message: str) -> None:
        if message != latest:  # the heartbeat repeats it often enough
            show(message)
        # Also tell an enclosing `reporting_to`: a command hides the output of the pytest session that it runs, and
        # shows the progress itself.
        if outer is not None:
            outer(message)

    outer = _listener.get()
    token = _listener.set(show_everywhere)
    try:
        yield
    finally:
        finished.set()
        _listener.reset(token)
