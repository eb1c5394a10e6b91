"""Runs programs in a private directory, and stops them and removes the directory when this process ends."""

from __future__ import annotations

import re
import shutil
import signal
import subprocess
import tempfile
from collections.abc import Iterator, Mapping, Sequence
from contextlib import contextmanager
from pathlib import Path

from evenkeel.audit.rehearsal.api import RehearsalError

_LOG_TAIL_CHARACTERS = 400
_GO_CRASH = re.compile(r"^(panic|fatal error): .*", re.MULTILINE)  # stack traces follow it
# Two shells wait for the end of their input. The guard leads the programs' process group and reads a pipe from this
# process, which the kernel closes even after SIGKILL. The cleaner reads a pipe from the guard. They ignore signals
# because an orphaned group with a paused member gets SIGHUP, and a service manager sends SIGTERM to every process.
_WAIT = "trap '' HUP INT TERM; read -r line"
_GUARD = f"{_WAIT}; kill -s KILL 0"
_CLEANER = f'{_WAIT}; sleep 1; rm -rf "$0"'  # a dying program may still create a file


class ProgramExitedError(RehearsalError):
    """A program has exited unexpectedly. `reason` is its crash message if it has one, or the end of its log."""

    def __init__(self, name: str, status: int, reason: str) -> None:
        super().__init__(f"the local {name} exited with status {status}: {reason}")
        self.name = name
        self.reason = reason


class Processes:
    """A group of named programs that share a temporary directory, which only the current user can enter."""

    def __init__(self, binaries: Mapping[str, Path]) -> None:
        self.binaries = dict(binaries)
        self._running: dict[str, subprocess.Popen[bytes]] = {}
        self.directory = Path(tempfile.mkdtemp(prefix="evenkeel-rehearsal-"))
        pipe = subprocess.PIPE
        self._guard = subprocess.Popen(["/bin/sh", "-c", _GUARD], stdin=pipe, stdout=pipe, process_group=0)
        self._cleaner = subprocess.Popen(
            ["/bin/sh", "-c", _CLEANER, self.directory], stdin=self._guard.stdout, process_group=0
        )

    @property
    def pids(self) -> dict[str, int]:
        """The process id of each running program."""
        return {name: process.pid for name, process in self._running.items()}

    def start(self, name: str, arguments: Sequence[str], variables: Mapping[str, str] | None = None) -> None:
        """Start a program with these environment variables. It inherits none: no proxy, kubeconfig or credential.

        Raises:
            RehearsalError: The program can't be executed.
        """
        environment = {"HOME": str(self.directory), "GOGC": "200"}  # trades memory for a faster start
        with (self.directory / f"{name}.log").open("wb") as log:
            try:
                self._running[name] = subprocess.Popen(
                    [self.binaries[name], *arguments],
                    cwd=self.directory,
                    env={**environment, **(variables or {})},
                    stdin=subprocess.DEVNULL,
                    stdout=log,
                    stderr=log,
                    process_group=self._guard.pid,
                )
            except OSError as error:
                raise RehearsalError(f"{self.binaries[name]} can't be run: {error.strerror}") from error

    def output(self, name: str, arguments: Sequence[str]) -> bytes:
        """Run a program to its end, and return what it printed.

        Raises:
            RehearsalError: The program can't be executed, or it fails.
        """
        self.start(name, arguments)
        if self._running[name].wait():
            self.check()
        del self._running[name]
        return (self.directory / f"{name}.log").read_bytes()

    def check(self) -> None:
        """Raise `ProgramExitedError` if a program has exited."""
        for name, process in self._running.items():
            if process.poll() is None:
                continue
            log = (self.directory / f"{name}.log").read_text(errors="replace")
            crash = _GO_CRASH.search(log)
            message = " ".join((crash[0] if crash else log[-_LOG_TAIL_CHARACTERS:]).split())
            raise ProgramExitedError(name, process.returncode, message)

    @contextmanager
    def paused(self, name: str) -> Iterator[None]:
        """Suspend a program for the duration of the block."""
        process = self._running[name]
        process.send_signal(signal.SIGSTOP)
        try:
            yield
        finally:
            process.send_signal(signal.SIGCONT)

    def restart(self, name: str, arguments: Sequence[str]) -> None:
        """Kill a program and start it again. Raises the same error as `start`."""
        self.kill(name)
        self.start(name, arguments)

    def kill(self, name: str) -> None:
        """Kill a program, if it is running, and wait for it."""
        if process := self._running.pop(name, None):
            process.kill()
            process.wait()

    def stop(self) -> None:
        """Kill all programs and wait for them."""
        for process in self._running.values():
            process.kill()
        while self._running:
            self._running.popitem()[1].wait()

    def close(self) -> None:
        """Kill all programs and remove the directory."""
        self.stop()
        shutil.rmtree(self.directory, ignore_errors=True)
        for shell in (self._cleaner, self._guard):
            shell.kill()
            shell.communicate()
