"""Handles Ctrl-C and SIGTERM: the current experiment is rolled back and evaluated, and then the run ends.

A caller that runs several experiments must use `track_signals`, or the next experiment would start.
"""

from __future__ import annotations

import os
import signal
import threading
from collections.abc import Callable, Iterator, Sequence
from contextlib import contextmanager, suppress
from types import FrameType

from evenkeel.base.timing import clock
from evenkeel.chaos.safety import workers

MESSAGE = "interrupted; the running experiment was ended early"
SIGNALS = (signal.SIGINT, signal.SIGTERM)

requests_to_end: list[int] = []
"""The signals by which this process has been asked to end."""

_causes: list[str] = []  # of the signal that `request_end` has sent, until `graceful_shutdown` gets it


def request_end(cause: str) -> None:
    """Interrupt the run from any thread, as Ctrl-C does. Its result then names `cause` instead of the signal."""
    number = signal.SIGTERM if signal.getsignal(signal.SIGINT) is signal.SIG_IGN else signal.SIGINT
    _causes[:] = [cause]
    signal.pthread_kill(threading.main_thread().ident or 0, number)


@contextmanager
def track_signals() -> Iterator[Callable[[], bool]]:
    """Yield a function that returns whether SIGINT or SIGTERM has arrived within the block. Main thread only."""
    reader, writer = os.pipe()
    os.set_blocking(reader, False)
    os.set_blocking(writer, False)
    # Python writes the number of each signal to this pipe as one byte, whichever Python handler is installed.
    previous = signal.set_wakeup_fd(writer, warn_on_full_buffer=False)

    received: set[int] = set()

    def was_interrupted() -> bool:
        with suppress(BlockingIOError):
            received.update(os.read(reader, 4096))
        return not received.isdisjoint(SIGNALS)

    try:
        yield was_interrupted
    finally:
        signal.set_wakeup_fd(previous)
        os.close(reader)
        os.close(writer)


class Interrupted(KeyboardInterrupt):
    """A signal asked the experiment to end. The message names the signal.

    This is not an `Exception`, so that the retry loop that verifies a fault does not mistake it for a cluster error.
    """


def describe(error: BaseException) -> str:
    return f"ended early by {error}" if isinstance(error, Interrupted) else str(error) or "interrupted"


@contextmanager
def graceful_shutdown(signals: Sequence[int] = SIGNALS) -> Iterator[Sequence[str]]:
    """Raise `Interrupted` on the first SIGINT or SIGTERM, and ignore later ones so that the rollback can finish.

    A signal that was already ignored, as in a shell's background job, stays ignored. The yielded list gets the name of
    the signal. A worker is interrupted in the same way, when it next sleeps or changes something.
    """
    received: list[str] = []
    worker = workers.current()

    def check() -> None:
        if worker and (cause := worker.take_cause()):
            received.append(cause)
            raise Interrupted(cause)

    def handle(number: int, frame: FrameType | None) -> None:
        if not received:
            received.append(_causes.pop() if _causes else signal.Signals(number).name)
            raise Interrupted(received[0])

    with clock.interruptible(check) if worker else _handling(handle, signals):
        yield received


@contextmanager
def surviving_sigterm() -> Iterator[None]:
    """Let a SIGTERM that would kill this process raise `Interrupted` instead. Ctrl-C keeps its meaning."""
    with graceful_shutdown([signal.SIGTERM] if signal.getsignal(signal.SIGTERM) is signal.SIG_DFL else []):
        yield


@contextmanager
def collected_signals() -> Iterator[Sequence[int]]:
    """Yield a list that receives each SIGINT and SIGTERM, which then interrupt nothing."""
    received: list[int] = []
    with _handling(lambda number, _: received.append(number)):
        yield received


@contextmanager
def _handling(handle: Callable[[int, FrameType | None], None], signals: Sequence[int] = SIGNALS) -> Iterator[None]:
    """An ignored signal stays ignored. This does nothing outside the main thread, where Python allows no handlers."""

    def note(number: int, frame: FrameType | None) -> None:
        requests_to_end.append(number)
        handle(number, frame)

    gets_signals = threading.current_thread() is threading.main_thread()
    previous = {number: signal.getsignal(number) for number in signals if gets_signals}
    try:
        for number, handler in previous.items():
            if handler is not signal.SIG_IGN:
                signal.signal(number, note)
        yield
    finally:
        for number, handler in previous.items():
            signal.signal(number, handler if handler is not None else signal.SIG_DFL)
