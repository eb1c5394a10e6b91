"""Processes that the lab started, identified by pid and start time, because pids are reused."""

from __future__ import annotations

import contextlib
import os
import signal
import subprocess
import threading
from collections.abc import Iterable, Mapping, Sequence
from pathlib import Path

import msgspec

from evenkeel.base.timing.waiting import attempts
from evenkeel.kube.clusters.cluster import ClusterError, CommandResult
from evenkeel.kube.clusters.nodes import program

_PROCESS_FILE = "process.json"


def start_time(pid: int) -> int:
    """Return when a process started, in clock ticks since the boot, or 0 if it is gone or a zombie. See proc(5)."""
    try:
        text = Path(f"/proc/{pid}/stat").read_text()
    except FileNotFoundError, ProcessLookupError:
        return 0
    fields = text.rpartition(")")[2].split()  # the process name before it may contain spaces
    return 0 if fields[0] in "ZX" else int(fields[19])


class Process(msgspec.Struct, frozen=True):
    """A process by pid and start time (clock ticks since the machine's boot)."""

    pid: int
    started: int

    @classmethod
    def from_pid(cls, pid: int) -> Process:
        """Return the process that currently has this PID."""
        return cls(pid, start_time(pid))

    @property
    def alive(self) -> bool:
        """Whether this process is still running, and not another one with its PID."""
        return self.pid > 0 and start_time(self.pid) == self.started != 0

    def kill(self) -> None:
        """Send SIGKILL, unless the process has exited."""
        if self.alive:
            with contextlib.suppress(ProcessLookupError):
                os.kill(self.pid, signal.SIGKILL)


def wait_for_exit(processes: Iterable[Process], timeout_s: float) -> list[Process]:
    """Wait until the processes have exited, and return those that have not after `timeout_s` seconds.

    A child of this process counts as exited only once it has been reaped. Until then /proc shows it as a zombie (start
    time 0), but it does so too if only the main thread has exited and other threads still run.
    """
    remaining = list(processes)
    for _ in attempts(timeout_s, every_s=0.01):
        children = _reap()
        remaining = [
            process
            for process in remaining
            if process.alive or (process.pid in children and not start_time(process.pid))
        ]
        if not remaining:
            break
    return remaining


def _reap() -> set[int]:
    """Reap the children of this process that have exited, and return the PIDs of the others."""
    with _lock:  # several nodes are switched off at once
        _children[:] = [process for process in _children if process.poll() is None]
        return {process.pid for process in _children}


_children: list[subprocess.Popen[bytes]] = []
_lock = threading.Lock()


def spawn(
    argv: Sequence[str],
    *,
    env: Mapping[str, str],
    log: Path,
    stdin: int | None = subprocess.DEVNULL,
) -> subprocess.Popen[bytes]:
    """Start a process that outlives this one, in its own session and with its output appended to `log`."""
    log.parent.mkdir(parents=True, exist_ok=True)
    with log.open("ab") as log_file:
        process = subprocess.Popen(argv, env=env, stdin=stdin, stdout=log_file, stderr=log_file, start_new_session=True)
    with _lock:
        _children.append(process)
    return process


def wait_for_file(file: Path, process: subprocess.Popen[bytes], log: Path, timeout_s: float) -> None:
    """Wait for the file that a process creates when it is ready.

    Raises:
        ClusterError: The process exited, or the timeout expired. The message has the end of its log.
    """
    ended = False
    for _ in attempts(timeout_s, every_s=0.005):
        ended = process.poll() is not None
        if file.exists():
            return
        if ended:
            break
    log_tail = " / ".join(log.read_text(errors="replace").strip().splitlines()[-3:])
    reason = "its process ended" if ended else f"timed out after {timeout_s:g} s"
    raise ClusterError(
        f"{log.parent.name} did not start ({file.name} missing): {reason}; its log ends with {log_tail!r}; see {log}"
    )


def start_daemon(
    directory: Path, argv: Sequence[str], env: Mapping[str, str], ready_file: str = "", timeout_s: float = 5
) -> None:
    """Start a daemon whose log and process record are in `directory`, and wait until it creates `ready_file`.

    Raises:
        ClusterError: The file did not appear in time. The daemon has been killed.
    """
    if ready_file:
        (directory / ready_file).unlink(missing_ok=True)
    log = directory / f"{directory.name}.log"
    process = spawn(argv, env=env, log=log)
    (directory / _PROCESS_FILE).write_bytes(msgspec.json.encode(Process.from_pid(process.pid)))
    if ready_file:
        try:
            wait_for_file(directory / ready_file, process, log, timeout_s)
        except ClusterError:
            stop_daemon(directory)
            raise


def running_daemon(directory: Path) -> Process | None:
    """Return the running daemon of a directory, or None if none was started or it has exited."""
    try:
        process = msgspec.json.decode((directory / _PROCESS_FILE).read_bytes(), type=Process)
    except FileNotFoundError:
        return None
    return process if process.alive else None


def stop_daemon(directory: Path) -> None:
    """Kill the daemon of a directory, if there is one."""
    if process := running_daemon(directory):
        process.kill()
        wait_for_exit([process], timeout_s=2)


def require_success(result: CommandResult, description: str) -> str:
    """Return a program's standard output.

    Raises:
        ClusterError: The program failed. The message has `description` and the end of its output.
    """
    if result.returncode:
        output_tail = " / ".join((result.stderr or result.stdout).strip().splitlines()[-4:])
        raise ClusterError(f"{description}: {output_tail[-500:]}")
    return result.stdout


def run_on_host(argv: Sequence[str], *, env: Mapping[str, str] | None = None, stdin: str | None = None) -> str:
    """Run a program on the host, and return its standard output.

    Raises:
        ClusterError: The program fails, or runs for more than 30 seconds.
    """
    return require_success(program.run(argv, 30.0, stdin, env=env), f"{' '.join(argv)} {stdin or ''}".strip())
