"""Starts and stops the writer process of a data check."""

from __future__ import annotations

import secrets
import select
import signal
import subprocess
import sys
import tempfile
import time
from pathlib import Path

import msgspec

from evenkeel.base.confidentiality import private_files
from evenkeel.chaos.clients.data.history import SUFFIX
from evenkeel.chaos.clients.data.system import TIMEOUT_S, DataError

STOP_COMMAND = b"stop\n"
EXIT_START_FAILED = 4
FIRST_WRITE_TIMEOUT_S = 20.0  # until the first write is acknowledged
START_TIMEOUT_S = FIRST_WRITE_TIMEOUT_S + 60.0  # and until the process runs, on a busy machine
STOP_TIMEOUT_S = 4 * TIMEOUT_S  # for the last responses
DEFAULT_RATE = 100.0
DEFAULT_CLIENTS = 4


class Config(msgspec.Struct, frozen=True, kw_only=True):
    """The configuration of the writer process."""

    url: str
    path: str  # of the history
    run: str
    rate: float = DEFAULT_RATE  # writes a second, of all clients together
    clients: int = DEFAULT_CLIENTS


class Writer:
    """A child process that writes to a system at a steady rate. It exits with this process, even if that is killed."""

    def __init__(self, url: str, directory: Path, rate: float = DEFAULT_RATE, clients: int = DEFAULT_CLIENTS) -> None:
        run = f"{time.strftime('%Y%m%d_%H%M%S', time.gmtime())}_{secrets.token_hex(3)}"
        self.url = url
        self.path = directory / f"{run}{SUFFIX}"
        self._config = Config(url=url, path=str(self.path.absolute()), run=run, rate=rate, clients=clients)
        self._process: subprocess.Popen[bytes] | None = None

    @property
    def pid(self) -> int | None:
        """Return the process ID, or None before the start."""
        return None if self._process is None else self._process.pid

    def start(self) -> None:
        """Start the process, and wait until its first write is acknowledged and its clients are running.

        Raises:
            DataError: The process could not write, or did not start in time.
        """
        self.path.parent.mkdir(mode=private_files.DIRECTORY_MODE, parents=True, exist_ok=True)
        with tempfile.TemporaryFile() as stderr:
            self._process = subprocess.Popen(
                [sys.executable, "-m", "evenkeel.chaos.clients.data"],
                stdin=subprocess.PIPE,
                stdout=subprocess.PIPE,
                stderr=stderr,
                cwd=Path(__file__).resolve().parents[4],
                start_new_session=True,  # Ctrl-C is for the runner, which still wants the last writes
            )
            assert self._process.stdin is not None
            assert self._process.stdout is not None
            self._process.stdin.write(msgspec.json.encode(self._config) + b"\n")
            self._process.stdin.flush()
            ready, _, _ = select.select([self._process.stdout], [], [], START_TIMEOUT_S)
            if ready and self._process.stdout.readline() == b"writing\n":
                return
            self._process.kill()
            self._process.communicate()
            stderr.seek(0)
            error_lines = stderr.read().decode(errors="replace").strip().splitlines()
            raise DataError(
                error_lines[-1]
                if error_lines
                else f"no write was acknowledged within {START_TIMEOUT_S:.0f} s; "
                "check that the data store is running and reachable at this URL"
            )

    def stop(self) -> str:
        """Stop the process once its last write has an outcome. Return how it failed, or an empty string."""
        if self._process is None:
            return "it was never started"
        self._end(STOP_COMMAND)
        code = self._process.returncode
        if code == 0:
            return ""
        return f"killed by {signal.Signals(-code).name}" if code < 0 else f"exit code {code}"

    def abandon(self) -> None:
        """Stop a running process and let it remove its data. Do nothing after `stop`."""
        if self._process is not None:
            self._end(b"")

    def _end(self, command: bytes) -> None:
        assert self._process is not None
        if self._process.poll() is None:
            try:
                self._process.communicate(command, timeout=STOP_TIMEOUT_S)
            except subprocess.TimeoutExpired:
                self._process.kill()
                self._process.communicate()
