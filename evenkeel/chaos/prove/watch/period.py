"""What an observation waits for: a length of time, or the user's command."""

from __future__ import annotations

import signal
import subprocess
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from typing import IO

from evenkeel.base.timing.waiting import wait_until
from evenkeel.chaos.result import FAIL, PASS, UNKNOWN, Check

COMMAND_CHECK = "command"


@contextmanager
def collected_signals() -> Iterator[list[int]]:
    """Yield a list that receives each SIGINT and SIGTERM, which then interrupt nothing. Main thread only."""
    received: list[int] = []
    handled = [each for each in (signal.SIGINT, signal.SIGTERM) if signal.getsignal(each) is not signal.SIG_IGN]
    previous = {each: signal.signal(each, lambda number, _: received.append(number)) for each in handled}
    try:
        yield received
    finally:
        for number, handler in previous.items():
            signal.signal(number, signal.SIG_DFL if handler is None else handler)


def run_command(command: str, signals: list[int], say: Callable[[str], None], stdout: IO[str] | None = None) -> Check:
    """Run `command` in a shell with this process's terminal, and return how it ended.

    It is never killed, because an upgrade that is cut off is worse than a late report. The terminal sends Ctrl-C to it
    too, and SIGTERM is passed on. After a second signal it is left running.
    """
    try:
        process = subprocess.Popen(command, shell=True, stdout=stdout)  # noqa: S602 - the user's own command line
    except OSError as error:
        return Check(name=COMMAND_CHECK, verdict=FAIL, message=f"the command could not be started: {error.strerror}")
    wait_until(lambda: process.poll() is not None or signals)
    if process.poll() is None:
        if signal.SIGTERM in signals:
            process.terminate()
        say("Interrupted: observing until the command ends. Interrupt again to stop waiting for it.")
        wait_until(lambda: process.poll() is not None or len(signals) > 1)
    code = process.poll()
    if code is None:
        message = f"the command was still running, as process {process.pid}; its result is not known"
        return Check(name=COMMAND_CHECK, verdict=UNKNOWN, message=message)
    ending = f"was ended by signal {-code}" if code < 0 else f"{'failed' if code else 'ended'} with exit code {code}"
    return Check(name=COMMAND_CHECK, verdict=FAIL if code else PASS, message=f"the command {ending}")
