"""Decides whether a number that a user's function returns is the exit code of a failed process.

The value alone is ambiguous: `os.system` returns 256 for a failure, and Redis returns 256 when it appends the 256th
item to a list. An audit hook therefore records which processes the call has started.

Source: Python documentation, "Audit events table".
"""

from __future__ import annotations

import sys
from contextvars import ContextVar
from functools import cache

_current: ContextVar[StartedProcesses] = ContextVar("started_processes")


class StartedProcesses:
    def __init__(self) -> None:
        self.used_os_system = False
        self.processes: list[object] = []

    def record(self) -> None:
        _install_hook()
        _current.set(self)

    def failure_in(self, value: object) -> str:
        """Return the failure if `value`, or the first item of a tuple, is an exit code other than 0."""
        code = value[0] if isinstance(value, tuple) and value else value
        if type(code) is not int or code == 0:
            return ""
        if any(getattr(process, "returncode", None) == code for process in self.processes):
            return f"exit code {code}"
        return f"status {code} of os.system" if self.used_os_system else ""


@cache
def _install_hook() -> None:
    sys.addaudithook(_on_event)


def _on_event(event: str, _: tuple[object, ...]) -> None:
    if event == "os.system" and (started := _current.get(None)):
        started.used_os_system = True
    elif event == "subprocess.Popen" and (started := _current.get(None)):
        started.processes.append(sys._getframe(1).f_locals.get("self"))  # the event's arguments lack the `Popen`
