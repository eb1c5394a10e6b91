"""Identifies a process, so that another one can tell later whether it still runs. A pid alone may be reused."""

from __future__ import annotations

import os
import shutil
import signal
import socket
import subprocess
from contextlib import suppress
from functools import cache
from pathlib import Path

import msgspec
import psutil

from evenkeel.base.timing.waiting import attempts

TERMINATION_GRACE_S = 8.0


class Process(msgspec.Struct, frozen=True, kw_only=True):
    pid: int
    started: int  # a fingerprint of its start time; only equality means something
    host: str
    boot: str  # Linux's boot id; empty elsewhere

    @classmethod
    def from_pid(cls, pid: int) -> Process:
        """Return the identity of a process on this host. Raises `ProcessLookupError` if it does not exist."""
        started = _fingerprint(pid)
        if not started:
            raise ProcessLookupError(f"process {pid} does not exist or has ended")
        return cls(pid=pid, started=started, host=_host(), boot=_boot())

    @classmethod
    def current(cls) -> Process:
        return cls.from_pid(os.getpid())

    @property
    def on_this_host(self) -> bool:
        """Whether the process was started on this host. If not, it is unknown whether it is alive."""
        return self.host == _host()

    @property
    def alive(self) -> bool:
        """Whether the process still runs on this host. A zombie does not count."""
        return self.on_this_host and self.boot == _boot() and _fingerprint(self.pid) == self.started


def await_end(process: Process, within_s: float = 5.0) -> None:
    """Wait until `process` has ended. Raises `TimeoutError` after `within_s` seconds."""
    if not any(not process.alive for _ in attempts(within_s, every_s=0.01)):
        raise TimeoutError(f"process {process.pid} did not end within {within_s:.0f} s")


def _fingerprint(pid: int) -> int:
    """Return a number that differs when the pid is reused, or 0 if the process has ended.

    psutil hashes the pid with the kernel's own start time. Its `create_time` would move when the wall clock is set, and
    a live run would then look dead.
    """
    try:
        process = psutil.Process(pid)
        return 0 if process.status() in (psutil.STATUS_ZOMBIE, psutil.STATUS_DEAD) else hash(process)
    except psutil.NoSuchProcess, psutil.AccessDenied:  # another user's process is not one of our runs
        return 0


@cache
def _host() -> str:
    """Return this machine's name. A Mac's host name follows the network that it is in; its LocalHostName does not."""
    if scutil := shutil.which("scutil") or shutil.which("/usr/sbin/scutil"):
        name = subprocess.run([scutil, "--get", "LocalHostName"], capture_output=True, text=True, check=False).stdout
        return name.strip() or socket.gethostname()
    return socket.gethostname()


@cache
def _boot() -> str:
    """Return Linux's boot id, because start times count from the boot there. Those of macOS are dates."""
    try:
        return Path("/proc/sys/kernel/random/boot_id").read_text().strip()
    except FileNotFoundError:
        return ""


def context_switches(pid: int) -> int:
    """Return a count that stays the same for as long as no thread of the process runs, or 0 if it is gone."""
    count = 0
    with suppress(psutil.NoSuchProcess):
        # Linux counts them for each thread, macOS for the whole process.
        tasks = [thread.id for thread in psutil.Process(pid).threads()] if psutil.LINUX else [pid]
        for task in tasks:
            with suppress(psutil.NoSuchProcess):
                count += sum(psutil.Process(task).num_ctx_switches())
    return count


def terminate_group(pid: int, timeout_s: float = TERMINATION_GRACE_S) -> None:
    """Send SIGTERM to the process group that `pid` leads, and SIGKILL after at most `timeout_s` seconds."""
    for stop_signal in (signal.SIGTERM, signal.SIGKILL):
        with suppress(psutil.NoSuchProcess):  # other processes of the group may remain
            try:
                os.killpg(pid, stop_signal)
            except ProcessLookupError, PermissionError:  # macOS raises the latter if only zombies are left
                return
            for _ in attempts(timeout_s, every_s=0.05):
                if psutil.Process(pid).status() == psutil.STATUS_ZOMBIE:
                    break


def terminate_tree(pid: int, stop_signal: int = signal.SIGTERM) -> list[Process]:
    """Send `stop_signal` to a process and its descendants, and return them.

    Each is paused first, so that it neither starts a child unseen, nor runs its next command when a child ends.
    """
    tree, unvisited = [], [pid]
    while unvisited:
        with suppress(psutil.Error, ProcessLookupError):  # it has ended, or is another user's
            process = psutil.Process(unvisited.pop())
            tree.append(Process.from_pid(process.pid))
            process.suspend()
            unvisited += [child.pid for child in process.children()]
    for number in (stop_signal, signal.SIGCONT):
        for member in tree:
            with suppress(OSError):
                os.kill(member.pid, number)
    return tree


def kill_marked(variable: str, token: str, timeout_s: float = TERMINATION_GRACE_S) -> bool:
    """Kill the processes that were started with `variable` set to `token`, and their descendants.

    Return whether all have ended within `timeout_s` seconds.
    """
    for _ in attempts(timeout_s, every_s=0.05):
        marked: set[psutil.Process] = set()
        for pid in set(psutil.pids()) - {os.getpid()}:
            with suppress(psutil.Error):  # it has ended, or is another user's
                process = psutil.Process(pid)
                if process.environ().get(variable) == token:
                    marked |= {process, *process.children(recursive=True)}
        if not marked:
            return True
        # Stop all of them before killing any, because a shell that sees its child die would run its next command.
        for stop_signal in (signal.SIGSTOP, signal.SIGKILL):
            for process in marked:
                with suppress(psutil.Error):
                    process.send_signal(stop_signal)
    return False
