"""Decides whether a number that a user's function returns is the exit code of a failed process.

The value alone is ambiguous: `os.system` returns 256 for a failure, and Redis returns 256 when it appends the 256th
item to a list. An audit hook therefore records which processes the call has started.
Those of a call that never returned are killed when this process exits, because they would go on sending requests.

Source: Python documentation, "Audit events table".
"""

from __future__ import annotations

import atexit
import os
import signal
import sys
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from contextvars import ContextVar
from functools import cache
from typing import Any

import psutil

from evenkeel.chaos.safety.process import terminate_tree

_current: ContextVar[StartedProcesses] = ContextVar("started_processes")
_unfinished: set[StartedProcesses] = set()


class StartedProcesses:
    def __init__(self) -> None:
        self.commands: list[str] = []  # of `os.system`
        self.processes: list[object] = []
        self.is_killed = False

    @contextmanager
    def recording(self) -> Iterator[None]:
        _install_hook()
        _current.set(self)
        _unfinished.add(self)
        try:
            yield
        finally:
            _unfinished.remove(self)

    def kill(self) -> None:
        """Kill those that still run, with their descendants. The call can't start another one."""
        self.is_killed = True
        pids = {getattr(each, "pid", None) for each in self.processes if getattr(each, "returncode", 0) is None}
        for child in psutil.Process().children():
            with suppress(psutil.Error):
                if child.pid in pids or any(command in child.cmdline() for command in self.commands):
                    terminate_tree(child.pid, signal.SIGKILL)

    def failure_in(self, value: object) -> str:
        """Return the failure if `value`, or the first item of a tuple, is an exit code other than 0."""
        code = value[0] if isinstance(value, tuple) and value else value
        if type(code) is not int or code == 0:
            return ""
        if any(getattr(process, "returncode", None) == code for process in self.processes):
            return f"exit code {code}"
        return f"status {code} of os.system" if self.commands else ""


@cache
def _install_hook() -> None:
    sys.addaudithook(_on_event)
    atexit.register(_kill_unfinished)


def _kill_unfinished() -> None:
    for started in tuple(_unfinished):
        started.kill()


def _on_event(event: str, arguments: tuple[Any, ...]) -> None:
    if event not in ("os.system", "subprocess.Popen") or not (started := _current.get(None)):
        return
    if started.is_killed:
        raise RuntimeError("the run has ended")
    if event == "os.system":
        started.commands.append(os.fsdecode(arguments[0]))
    else:
        started.processes.append(sys._getframe(1).f_locals.get("self"))  # the event's arguments lack the `Popen`
