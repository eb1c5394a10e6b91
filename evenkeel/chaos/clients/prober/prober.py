"""Starts and stops a prober process, and reads its samples."""

from __future__ import annotations

import contextlib
import select
import signal
import subprocess
import sys
import tempfile
import threading
from pathlib import Path
from types import TracebackType

import msgspec

from evenkeel.base.confidentiality import private_files
from evenkeel.chaos.clients.prober.config import STOP_COMMAND, Config
from evenkeel.chaos.history.sample import ProbeRecording, SamplesError, read
from evenkeel.kube.connection.endpoint import Endpoint

START_TIMEOUT_S = 20.0
STOP_TIMEOUT_S = 10.0  # in addition to the timeout of the last probes


class ProberError(Exception):
    """The prober did not start or ended early. The message includes its last output."""


class Prober:
    """A context manager that runs the prober as a child process, which exits even if this process is killed."""

    def __init__(self, config: Config) -> None:
        self._config = config
        self._endpoint = config.api
        self._stdin_lock = threading.Lock()
        self.path = Path(config.samples)
        self._process: subprocess.Popen[bytes] | None = None
        self._stderr = tempfile.TemporaryFile()  # noqa: SIM115 lives as long as this object
        self._began = 0.0  # the start time in the header of its samples file
        self._kill_reason = "killed by SIGKILL, as the kernel does when memory runs out"

    @property
    def pid(self) -> int | None:
        return None if self._process is None else self._process.pid

    @property
    def alive(self) -> bool:
        return self._process is not None and self._process.poll() is None

    @property
    def ended_early(self) -> str:
        """Return why the process exited without being stopped, or an empty string if it is running or was stopped."""
        code = None if self._process is None else self._process.poll()
        if not code:
            return ""
        if code == -signal.SIGKILL:
            return self._kill_reason
        if code < 0:
            return f"killed by {signal.Signals(-code).name}"
        return (self._read_stderr() or f"exit code {code}").splitlines()[-1]

    def start(self) -> None:
        """Start the process, and wait until its first request is scheduled. Raises `ProberError`."""
        self.path.parent.mkdir(mode=private_files.DIRECTORY_MODE, parents=True, exist_ok=True)
        self._process = subprocess.Popen(
            [sys.executable, "-m", "evenkeel.chaos.clients.prober"],
            stdin=subprocess.PIPE,
            stdout=subprocess.PIPE,
            stderr=self._stderr,  # a file: a full pipe would stop the prober in the middle of an outage
            cwd=Path(__file__).resolve().parents[4],
            start_new_session=True,  # Ctrl-C at the terminal is the runner's to handle: it still wants the samples
        )
        assert self._process.stdin is not None
        assert self._process.stdout is not None
        with contextlib.suppress(BrokenPipeError):
            self._process.stdin.write(msgspec.json.encode(self._config) + b"\n")
            self._process.stdin.flush()
        ready, _, _ = select.select([self._process.stdout], [], [], START_TIMEOUT_S)
        status, _, began = (self._process.stdout.readline() if ready else b"").partition(b" ")
        if status != b"probing":
            self._process.kill()
            code = self._process.wait()
            raise ProberError(
                f"the prober did not start within {START_TIMEOUT_S:.0f} s (exit code {code}): "
                f"{self._read_stderr()[-500:] or 'no output'}"
            )
        self._began = float(began)

    def update(self, endpoint: Endpoint) -> None:
        """Send new credentials for the API probes. It does nothing if they are unchanged or the prober has ended."""
        stdin = None if self._process is None else self._process.stdin
        with self._stdin_lock, contextlib.suppress(BrokenPipeError):
            if stdin is not None and self._endpoint not in (None, endpoint):  # None: stopped, or no API probes
                self._endpoint = endpoint
                stdin.write(msgspec.json.encode(endpoint) + b"\n")
                stdin.flush()

    def stop(self) -> None:
        """Stop the process once its pending probes have finished or timed out. Do nothing if it has already exited."""
        if self._process is None:
            return
        timeout_s = max((probe.timeout_s for probe in self._config.probes), default=1.0) + STOP_TIMEOUT_S
        # `update` holds the lock while it writes. If the process does not read its input, only a kill frees the lock.
        if not self._stdin_lock.acquire(timeout=timeout_s):
            self._kill_reason = f"it did not read its input for {timeout_s:g} s and was killed"
            self._process.kill()
            self._stdin_lock.acquire()
        self._endpoint = None  # no update may follow
        self._stdin_lock.release()
        try:
            self._process.communicate(STOP_COMMAND if self.alive else None, timeout=timeout_s)
        except subprocess.TimeoutExpired:
            self._kill_reason = f"it did not stop within {timeout_s:g} s and was killed"
            self._process.kill()
            self._process.communicate()

    def recording(self) -> ProbeRecording:
        """Read the samples so far, which are up to 0.1 s behind. Raises `SamplesError` or `OSError`."""
        recording = read(self.path)
        if recording.began != self._began:
            raise SamplesError(
                f"{self.path}: the probe results in this file come from a different run; "
                "give each run its own directory"
            )
        return recording

    def _read_stderr(self) -> str:
        self._stderr.seek(0)
        return self._stderr.read().decode(errors="replace").strip()

    def __enter__(self) -> Prober:
        self.start()
        return self

    def __exit__(
        self, kind: type[BaseException] | None, error: BaseException | None, trace: TracebackType | None
    ) -> None:
        self.stop()
