"""Shows the phases of a plan's faults in one line of a terminal, and keeps them out of a CI log."""

from __future__ import annotations

import os
import shutil
import sys
import threading
import time
from collections.abc import Iterator
from contextlib import contextmanager, suppress

from evenkeel.base import progress
from evenkeel.base.wording import printable
from evenkeel.cli.output import ERASE_LINE, print_stderr

PHASES_VARIABLE = "EVENKEEL_LOG_PHASES"
TERMINAL_INTERVAL_S = 0.5
LOG_INTERVAL_S = 240.0  # some CI systems end a job that has printed nothing for ten minutes


@contextmanager
def status_line() -> Iterator[None]:
    """Show the current phase and its duration on standard error during a `with` statement."""
    if os.environ.get(PHASES_VARIABLE):
        yield
        return
    is_terminal = sys.stderr.isatty()
    phase, since = "starting", time.monotonic()
    finished = threading.Event()

    def update(text: str) -> None:
        nonlocal phase, since
        if text != phase:
            phase, since = text, time.monotonic()

    def show() -> None:
        with suppress(OSError):  # a closed terminal must not prevent the rollback
            while not finished.wait(TERMINAL_INTERVAL_S if is_terminal else LOG_INTERVAL_S):
                text, width = " ".join(printable(phase).split()), shutil.get_terminal_size().columns - 1
                if is_terminal:
                    line = f"{time.monotonic() - since:4.0f} s  {text}"
                    sys.stderr.write(f"{ERASE_LINE}{line[:width]}\r")
                else:  # the other lines of a log have the time since the start of the run
                    print_stderr(f"        still running: {text}"[:width])
            if is_terminal:
                sys.stderr.write(f"{ERASE_LINE}\r")

    thread = threading.Thread(target=show, name="status", daemon=True)
    thread.start()
    try:
        with progress.as_status(update):
            yield
    finally:
        finished.set()
        thread.join(TERMINAL_INTERVAL_S)
