"""Starts the process that writes, and stops it."""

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

from evenkeel.confidentiality import private_files
from evenkeel.data.history import SUFFIX
from evenkeel.data.system import TIMEOUT_S, DataError

STOP = b"stop\n"
CANNOT_BEGIN = 4
BEGIN_S = 20.0  # until the first write is acknowledged
START_S = BEGIN_S + 60.0  # and until the process runs, on a busy machine
END_S = 4 * TIMEOUT_S  # for the last answers
RATE, CLIENTS = 100.0, 4


class Config(msgspec.Struct, frozen=True, kw_only=True):
    """What the process is told."""

    url: str
    path: str  # of the history
    run: str
    rate: float = RATE  # writes a second, of all clients together
    clients: int = CLIENTS


class Writer:
    """One process that writes. It ends with this one, even when this one is killed."""

    def __init__(self, url: str, directory: Path, rate: float = RATE, clients: int = CLIENTS) -> None:
        run = f"{time.strftime('%Y%m%d_%H%M%S', time.gmtime())}_{secrets.token_hex(3)}"
        self.url, self.path = url, directory / f"{run}{SUFFIX}"
        self._config = Config(url=url, path=str(self.path.absolute()), run=run, rate=rate, clients=clients)
        self._process: subprocess.Popen[bytes] | None = None

    @property
    def pid(self) -> int | None:
        return None if self._process is None else self._process.pid

    def start(self) -> None:
        """Returns when the first write was acknowledged and the others are about to follow. Raises `DataError`."""
        self.path.parent.mkdir(mode=private_files.DIRECTORY, parents=True, exist_ok=True)
        with tempfile.TemporaryFile() as said:
            self._process = subprocess.Popen(
                [sys.executable, "-m", "evenkeel.data"],
                stdin=subprocess.PIPE,
                stdout=subprocess.PIPE,
                stderr=said,
                cwd=Path(__file__).resolve().parents[2],
                start_new_session=True,  # Ctrl-C is for the runner, which still wants the last writes
            )
            assert self._process.stdin is not None
            assert self._process.stdout is not None
            self._process.stdin.write(msgspec.json.encode(self._config) + b"\n")
            self._process.stdin.flush()
            ready, _, _ = select.select([self._process.stdout], [], [], START_S)
            if ready and self._process.stdout.readline() == b"writing\n":
                return
            self._process.kill()
            self._process.communicate()
            said.seek(0)
            why = said.read().decode(errors="replace").strip().splitlines()
            raise DataError(why[-1] if why else f"no write was acknowledged within {START_S:.0f} s")

    def stop(self) -> str:
        """Returns when the last write has its outcome. Says why the process had ended before, empty when it had not."""
        if self._process is None:
            return "it was never started"
        self._end(STOP)
        code = self._process.returncode
        if code == 0:
            return ""
        return f"killed by {signal.Signals(-code).name}" if code < 0 else f"exit code {code}"

    def abandon(self) -> None:
        """End a process that still writes, and let it remove what it wrote. Does nothing after `stop`."""
        if self._process is not None:
            self._end(b"")

    def _end(self, said: bytes) -> None:
        assert self._process is not None
        if self._process.poll() is None:
            try:
                self._process.communicate(said, timeout=END_S)
            except subprocess.TimeoutExpired:
                self._process.kill()
                self._process.communicate()
