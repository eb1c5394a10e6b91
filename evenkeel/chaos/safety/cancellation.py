"""Makes a cancelled CI job end a run as SIGTERM does.

A GitHub runner signals only the shell of the step, which passes nothing on. So a run watches the processes that
started it. When the job ends, runners kill the processes that have the job's mark in their environment.
"""

from __future__ import annotations

import os
import signal
import threading
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from pathlib import Path

import psutil

from evenkeel.chaos.safety import interrupt
from evenkeel.chaos.safety.process import Process

POLL_INTERVAL_S = 0.2
# The marks of GitHub Actions, Azure Pipelines, and Jenkins' pipelines, `sh` steps and freestyle jobs.
JOB_MARKS = ("RUNNER_TRACKING_ID", "VSTS_PROCESS_LOOKUP_ID", "JENKINS_NODE_COOKIE", "JENKINS_SERVER_COOKIE", "BUILD_ID")


def environment_outside_job() -> dict[str, str]:
    """Return the environment for a process that cleans up after this one, and so must outlive the CI job."""
    return {name: value for name, value in os.environ.items() if name not in JOB_MARKS}


@contextmanager
def ending_with_callers() -> Iterator[None]:
    """Send SIGTERM to this process if its terminal, or a process that started it, ends during the `with` statement."""
    callers, left = _callers(), threading.Event()

    def watch() -> None:
        while all(caller.alive for caller in callers):
            if left.wait(POLL_INTERVAL_S):
                return
        # The caller may have ended by a signal to the whole group. Let that arrive, because a second one means more.
        if left.wait(POLL_INTERVAL_S) or interrupt.requests_to_end:
            return
        interrupt.requests_to_end.append(signal.SIGTERM)
        with suppress(OSError):  # the reader may have gone with the caller
            os.write(2, b"\nStopping, because the process that started this run has ended.\n")
            os.write(2, b"To let a run outlive its shell, start it with nohup or setsid.\n")
        signal.pthread_kill(threading.main_thread().ident or 0, signal.SIGTERM)

    def hang_up(*_: object) -> None:
        if not interrupt.requests_to_end:
            signal.raise_signal(signal.SIGTERM)

    is_main = threading.current_thread() is threading.main_thread()
    if handles_hangup := is_main and signal.getsignal(signal.SIGHUP) is signal.SIG_DFL:
        signal.signal(signal.SIGHUP, hang_up)
    if callers:
        threading.Thread(target=watch, name="callers", daemon=True).start()
    try:
        yield
    finally:
        left.set()
        if handles_hangup:
            signal.signal(signal.SIGHUP, signal.SIG_DFL)


def _callers() -> list[Process]:
    """Return the ancestors of this process, such as `make` and a shell, up to the first that was detached."""
    callers = []
    with suppress(psutil.Error, OSError):  # an ancestor has ended, or is hidden from this user
        child = psutil.Process()
        while (parent := child.parent()) and not _is_detached(child.pid, parent.pid):
            callers.append(Process.from_pid(parent.pid))
            child = parent
    return callers


def _is_detached(pid: int, parent: int) -> bool:
    """Return whether a process was started with `setsid` or `nohup`.

    An ignored SIGHUP alone does not show that, because every job of a runner that was started with `nohup` inherits it.
    There, `nohup COMMAND &` shows by SIGINT, which a script's background jobs ignore.
    """
    ignored = _ignored_signals(pid)
    return os.getsid(pid) != os.getsid(parent) or (
        signal.SIGHUP in ignored and bool(ignored - _ignored_signals(parent))
    )


def _ignored_signals(pid: int) -> set[signal.Signals]:
    """Return which of SIGHUP and SIGINT a process ignores. Without /proc, that is known only for this process."""
    numbers = (signal.SIGHUP, signal.SIGINT)
    if pid == os.getpid():
        return {number for number in numbers if signal.getsignal(number) is signal.SIG_IGN}
    try:
        mask = int(Path(f"/proc/{pid}/status").read_bytes().partition(b"\nSigIgn:")[2].split()[0], 16)
    except OSError, IndexError:
        return set()
    return {number for number in numbers if mask >> (number - 1) & 1}
