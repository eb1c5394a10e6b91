"""Lists a container's processes and how each handles signals, and sends a signal to one of them.

The scripts run on the container's node.

Source: signal(7), pid_namespaces(7) and proc_pid_status(5).
"""

from __future__ import annotations

import re
import shlex
from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from enum import Enum, IntEnum, auto

from evenkeel.kube.clusters.nodes.freezing import INSPECT_SCRIPT, IS_OF_RUNTIME

ENDED_EXIT_CODE = 3
_LINE = re.compile(r"^(\d+) (\d+) (\d+) (\d+) (\d+) (\w*[RSDTt]\w*) ((?:[0-9a-f]+ ){4})(yes|no) (.*)$", re.MULTILINE)


class Signal(IntEnum):
    """The signals that can be sent, with their numbers on Linux. Those of the user's machine may differ."""

    HUP = 1
    INT = 2
    QUIT = 3
    ABRT = 6
    BUS = 7
    KILL = 9
    USR1 = 10
    SEGV = 11
    USR2 = 12
    PIPE = 13
    ALRM = 14
    TERM = 15
    STOP = 19
    TSTP = 20
    WINCH = 28

    def __str__(self) -> str:
        return f"SIG{self.name}"

    @classmethod
    def named(cls, name: str) -> Signal:
        """Return the signal with a name such as "SIGTERM" or "TERM". Raises `ValueError`."""
        try:
            return cls[name.upper().removeprefix("SIG")]
        except KeyError:
            raise ValueError(f"the signal {name!r} can't be sent: choose from {', '.join(map(str, cls))}") from None

    @property
    def stops(self) -> bool:
        """Whether it suspends a process until that gets SIGCONT."""
        return self in (Signal.STOP, Signal.TSTP)

    def is_in(self, mask: int) -> bool:
        """Return whether one of the kernel's signal masks has it."""
        return bool(mask >> (self - 1) & 1)


class Disposition(Enum):
    """What becomes of a signal that is sent to a process from its node."""

    DEFAULT = auto()  # the kernel ends or stops the process
    HANDLED = auto()
    IGNORED = auto()
    DROPPED_FOR_INIT = auto()  # process 1 of a PID namespace gets only SIGKILL, SIGSTOP, and what it handles


@dataclass(frozen=True)
class Process:
    """A live process. Its command line never leaves the node, because it may hold a password."""

    pid: int  # on the node, like `parent`
    parent: int
    container_pid: int
    started: int  # in clock ticks since the boot; it tells the process from a later one with the same PID
    resident_kib: int
    name: str
    states: str  # a letter for each thread
    matches_command: bool
    pending: int
    ignored: int
    handled: int  # caught, or else blocked, as by a program that reads its signals with sigwait or signalfd

    def __str__(self) -> str:
        return f"{self.name} (PID {self.container_pid})"

    @property
    def identity(self) -> tuple[int, int]:
        """Its PID and its start time."""
        return self.pid, self.started

    @property
    def is_stopped(self) -> bool:
        """Whether a signal has suspended it. A thread that is still in the kernel stops when it leaves."""
        return "T" in self.states.upper() and set(self.states).isdisjoint("RS")

    def disposition(self, signal: Signal) -> Disposition:
        """Return what the process would do about the signal now."""
        if signal in (Signal.KILL, Signal.STOP):
            return Disposition.DEFAULT
        if signal.is_in(self.ignored):
            return Disposition.IGNORED
        if signal.is_in(self.handled):
            return Disposition.HANDLED
        if signal is Signal.WINCH:
            return Disposition.IGNORED
        return Disposition.DROPPED_FOR_INIT if self.container_pid == 1 else Disposition.DEFAULT


def list_script(container_id: str, command: str = "") -> str:
    """Return the script whose output `parse` reads. It also says which command lines contain `command`."""
    matches = f"tr '\\0' ' ' < /proc/$pid/cmdline | grep -qF -e {shlex.quote(command)}" if command else "false"
    return f"""\
{INSPECT_SCRIPT}for pid in $(grep -lsF -e {shlex.quote(container_id)} /proc/[0-9]*/cgroup | cut -d/ -f3); do
  {IS_OF_RUNTIME} && continue
  inspect $pid
  if {matches}; then matches=yes; else matches=no; fi
  cat /proc/$pid/status | {{
    masks= resident=0
    while read -r key value; do
      case $key in
        Name:) name=$value ;;
        PPid:) parent=$value ;;
        NSpid:) inner=${{value##*[!0-9]}} ;;
        VmRSS:) resident=${{value%% *}} ;;
        ShdPnd: | SigBlk: | SigIgn: | SigCgt:) masks="$masks$value " ;;
      esac
    done
    printf '%s\\n' "$pid $parent $inner $started $resident $states $masks$matches $name"
  }}
done 2> /dev/null | tr -cd '\\n -~'
"""


def parse(listing: str) -> list[Process]:
    """Return the processes that have not ended, the oldest first. That one is the container's main process."""
    processes = []
    for pid, parent, container_pid, started, resident, states, masks, matches, name in _LINE.findall(listing):
        pending, blocked, ignored, caught = (int(mask, 16) for mask in masks.split())
        numbers = int(pid), int(parent), int(container_pid), int(started), int(resident)
        processes.append(Process(*numbers, name, states, matches == "yes", pending, ignored, caught | blocked))
    return sorted(processes, key=lambda process: (process.started, process.pid))


def with_ancestors(process: Process | None, processes: Sequence[Process]) -> Iterator[Process]:
    """Yield a process, its parent, and so on, as far as they are among `processes`."""
    by_pid = {other.pid: other for other in processes}
    while process is not None:
        yield process
        process = by_pid.pop(process.parent, None)


def largest_descendant(processes: Sequence[Process]) -> Process | None:
    """Return the main process's childless descendant with the most resident memory.

    The aim is to find a worker. A process with children may be the server under an init or a shell, and killing that
    would only restart the container. `processes[0]` is the main process. A command from `kubectl exec` is not its
    descendant, because its parent is the runtime.
    """
    parents = {process.parent for process in processes}
    childless = [process for process in processes[1:] if process.pid not in parents]
    descendants = [process for process in childless if processes[0] in with_ancestors(process, processes)]
    return max(descendants, key=lambda process: process.resident_kib, default=None)


def send_script(process: Process, signal: Signal) -> str:
    """Return the script that signals exactly this process, and fails with `ENDED_EXIT_CODE` if it has ended."""
    return f"""\
{INSPECT_SCRIPT}inspect {process.pid}
[ "$started" = {process.started} ] || {{ echo "the process has ended" >&2; exit {ENDED_EXIT_CODE}; }}
kill -{signal.name} {process.pid}
"""
