"""Ctrl-C and SIGTERM during an experiment: it is healed, measured and judged, then the run ends.

A caller that runs several experiments must ask `asked_to_end`, or the next one begins.
"""

from __future__ import annotations

import os
import signal
import threading
from collections.abc import Callable, Iterator
from contextlib import contextmanager, suppress
from types import FrameType

SAID = "interrupted; the running experiment was ended early"


@contextmanager
def asked_to_end() -> Iterator[Callable[[], bool]]:
    """Whether Ctrl-C or SIGTERM has come since then, however often it is asked. In the main thread only."""
    reader, writer = os.pipe()
    os.set_blocking(reader, False)
    os.set_blocking(writer, False)
    before = signal.set_wakeup_fd(writer, warn_on_full_buffer=False)

    seen: set[int] = set()

    def came() -> bool:
        with suppress(BlockingIOError):
            seen.update(os.read(reader, 4096))
        return not seen.isdisjoint({signal.SIGINT, signal.SIGTERM})

    try:
        yield came
    finally:
        signal.set_wakeup_fd(before)
        os.close(reader)
        os.close(writer)


class Interrupted(KeyboardInterrupt):
    """Somebody asks the experiment to end; the text names the signal. It is no `Exception`: a fault's proof, which may
    fail in any way, must not take it for the cluster's failure."""


def why(error: BaseException) -> str:
    """What ended a run early, for its last line."""
    return f"ended early by {error}" if isinstance(error, Interrupted) else str(error) or "interrupted"


@contextmanager
def ending_in_order() -> Iterator[None]:
    """The first Ctrl-C or SIGTERM is raised as `Interrupted`. Later ones wait: what is being undone must be finished. A
    signal that was ignored before, as in a shell's background, stays so."""
    if threading.current_thread() is not threading.main_thread():
        yield  # only the main thread gets signals
        return
    asked = (signal.SIGINT, signal.SIGTERM)
    before = {number: signal.getsignal(number) for number in asked}

    def end(number: int, frame: FrameType | None) -> None:
        for one in asked:
            if before[one] is not signal.SIG_IGN:
                signal.signal(one, lambda *_: None)
        raise Interrupted(signal.Signals(number).name)

    for one in asked:
        if before[one] is not signal.SIG_IGN:
            signal.signal(one, end)
    try:
        yield
    finally:
        for one, handler in before.items():
            signal.signal(one, handler if handler is not None else signal.SIG_DFL)
