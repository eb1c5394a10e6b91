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

from evenkeel.clusters.cluster import ClusterError, Completed
from evenkeel.clusters.nodes import program
from evenkeel.timing.waiting import attempts

_NOTE = "process.json"


def start_time(pid: int) -> int:
    """Return when a process started, in clock ticks since the boot, or 0 if it is gone or a zombie. See proc(5)."""
    try:
        text = Path(f"/proc/{pid}/stat").read_text()
    except (FileNotFoundError, ProcessLookupError):
        return 0
    fields = text.rpartition(")")[2].split()  # the name before it may contain blanks
    return 0 if fields[0] in "ZX" else int(fields[19])


class Process(msgspec.Struct, frozen=True):
    """A process by pid and start time (clock ticks since the machine's boot)."""

    pid: int
    started: int

    @classmethod
    def of(cls, pid: int) -> Process:
        return cls(pid, start_time(pid))

    @property
    def alive(self) -> bool:
        return self.pid > 0 and start_time(self.pid) == self.started != 0

    def kill(self) -> None:
        """If it is still the same process."""
        if self.alive:
            with contextlib.suppress(ProcessLookupError):
                os.kill(self.pid, signal.SIGKILL)


def wait_gone(processes: Iterable[Process], timeout_s: float) -> list[Process]:
    """Wait until they have ended, and those that are this very process's children until they have been collected: else
    they stay as zombies, and one whose first thread alone has ended counts as gone. Returns those that are not gone."""
    left = list(processes)
    for _ in attempts(timeout_s, every_s=0.01):
        ours = _reap()
        left = [p for p in left if p.alive or (p.pid in ours and not start_time(p.pid))]
        if not left:
            break
    return left


def _reap() -> set[int]:
    """Collect ended children of this very process; returns the pids of the others."""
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
    """Start a process that outlives this one: its own session, output appended to `log`."""
    log.parent.mkdir(parents=True, exist_ok=True)
    with log.open("ab") as out:
        process = subprocess.Popen(argv, env=env, stdin=stdin, stdout=out, stderr=out, start_new_session=True)
    with _lock:
        _children.append(process)
    return process


def await_file(file: Path, process: subprocess.Popen[bytes], log: Path, within_s: float) -> None:
    """Wait for a file that a process makes when it is ready. Raises ClusterError with its last words."""
    ended = False
    for _ in attempts(within_s, every_s=0.005):
        ended = process.poll() is not None
        if file.exists():
            return
        if ended:
            break
    said = " / ".join(log.read_text(errors="replace").strip().splitlines()[-3:])
    what = "its process ended" if ended else f"timed out after {within_s:g} s"
    raise ClusterError(f"{log.parent.name} did not start ({file.name} missing): {what}, and said {said!r}; see {log}")


def serve(home: Path, argv: Sequence[str], env: Mapping[str, str], ready: str = "", within_s: float = 5) -> None:
    """Start a program that belongs to a directory: its log is there, and `serving` knows it. Returns when it has made
    the file `ready`. Raises ClusterError, and does not leave it running, when it does not."""
    if ready:
        (home / ready).unlink(missing_ok=True)
    log = home / f"{home.name}.log"
    process = spawn(argv, env=env, log=log)
    (home / _NOTE).write_bytes(msgspec.json.encode(Process.of(process.pid)))
    if ready:
        try:
            await_file(home / ready, process, log, within_s)
        except ClusterError:
            end(home)
            raise


def serving(home: Path) -> Process | None:
    """The program of a directory; None when none was started, or it has ended."""
    try:
        process = msgspec.json.decode((home / _NOTE).read_bytes(), type=Process)
    except FileNotFoundError:
        return None
    return process if process.alive else None


def end(home: Path) -> None:
    """End the program of a directory; none there: nothing happens."""
    if process := serving(home):
        process.kill()
        wait_gone([process], timeout_s=2)


def succeeded(done: Completed, what: str) -> str:
    """What a program wrote to its standard output. Raises ClusterError with its last words when it has failed."""
    if done.returncode:
        last = " / ".join((done.stderr or done.stdout).strip().splitlines()[-4:])
        raise ClusterError(f"{what}: {last[-500:]}")
    return done.stdout


def told(argv: Sequence[str], *, env: Mapping[str, str] | None = None, stdin: str | None = None) -> str:
    """The same of a program of this machine, which is run for it."""
    return succeeded(program.run(argv, 30.0, stdin, env=env), f"{' '.join(argv)} {stdin or ''}".strip())
