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

from evenkeel.confidentiality import private_files
from evenkeel.kube.connection.endpoint import Endpoint
from evenkeel.prober.config import STOP, Config
from evenkeel.prober.sample import Recording, SamplesError, read

START_TIMEOUT_S = 20.0
STOP_WITHIN_S = 10.0  # beyond the time that its last probes may take


class ProberError(Exception):
    """The prober did not start or ended early; the text has its last output."""


class Prober:
    """Runs `python -m evenkeel.prober` for as long as the block does.

        with Prober(config) as prober:
            ...
        samples = prober.recording().samples

    The process ends with this one even when this one is killed: it watches the pipe between them.
    """

    def __init__(self, config: Config) -> None:
        self._config = config
        self._endpoint = config.api
        self._stdin_lock = threading.Lock()
        self.path = Path(config.samples)
        self._process: subprocess.Popen[bytes] | None = None
        self._said = tempfile.TemporaryFile()  # noqa: SIM115 lives as long as this object
        self._began = 0.0  # its samples file
        self._killed = "killed by SIGKILL, as the kernel does when memory runs out"

    @property
    def pid(self) -> int | None:
        """Of its process; None before it is started."""
        return None if self._process is None else self._process.pid

    @property
    def alive(self) -> bool:
        return self._process is not None and self._process.poll() is None

    @property
    def ended_early(self) -> str:
        """Why it ended without having been told to, in words; empty while it runs, and when it ended as it should."""
        code = None if self._process is None else self._process.poll()
        if not code:
            return ""
        if code == -signal.SIGKILL:
            return self._killed
        if code < 0:
            return f"killed by {signal.Signals(-code).name}"
        return (self._last_words() or f"exit code {code}").splitlines()[-1]

    def start(self) -> None:
        """Returns once the first probe is scheduled. Raises `ProberError`."""
        self.path.parent.mkdir(mode=private_files.DIRECTORY, parents=True, exist_ok=True)
        self._process = subprocess.Popen(
            [sys.executable, "-m", "evenkeel.prober"],
            stdin=subprocess.PIPE,
            stdout=subprocess.PIPE,
            stderr=self._said,  # a file: a full pipe would stop the prober in the middle of an outage
            cwd=Path(__file__).resolve().parents[2],
            start_new_session=True,  # Ctrl-C at the terminal is the runner's to handle: it still wants the samples
        )
        assert self._process.stdin is not None
        assert self._process.stdout is not None
        with contextlib.suppress(BrokenPipeError):
            self._process.stdin.write(msgspec.json.encode(self._config) + b"\n")
            self._process.stdin.flush()
        ready, _, _ = select.select([self._process.stdout], [], [], START_TIMEOUT_S)
        said, _, began = (self._process.stdout.readline() if ready else b"").partition(b" ")
        if said != b"probing":
            self._process.kill()
            code = self._process.wait()
            raise ProberError(
                f"the prober did not start within {START_TIMEOUT_S:.0f} s (exit code {code}): "
                f"{self._last_words()[-500:] or 'no output'}"
            )
        self._began = float(began)

    def update(self, endpoint: Endpoint) -> None:
        """Send new credentials for the API targets. It does nothing if they are unchanged or the prober has ended."""
        stdin = None if self._process is None else self._process.stdin
        with self._stdin_lock, contextlib.suppress(BrokenPipeError):
            if stdin is not None and self._endpoint not in (None, endpoint):
                self._endpoint = endpoint
                stdin.write(msgspec.json.encode(endpoint) + b"\n")
                stdin.flush()

    def stop(self) -> None:
        """Ends the prober after its last probes were answered or timed out; harmless when it has ended already."""
        if self._process is None:
            return
        patience = max((t.timeout_s for t in self._config.targets), default=1.0) + STOP_WITHIN_S
        if not self._stdin_lock.acquire(timeout=patience):
            self._killed = f"it did not read its input for {patience:g} s and was killed"
            self._process.kill()
            self._stdin_lock.acquire()
        self._endpoint = None  # no update may follow
        self._stdin_lock.release()
        try:
            self._process.communicate(STOP if self.alive else None, timeout=patience)
        except subprocess.TimeoutExpired:
            self._killed = f"it did not stop within {patience:g} s and was killed"
            self._process.kill()
            self._process.communicate()

    def recording(self) -> Recording:
        """What is in the file by now; may be asked while the prober still runs (then up to 0.1 s behind).

        Raises `SamplesError` when the file is not the one that this prober writes, or was changed; `OSError`.
        """
        recording = read(self.path)
        if recording.began != self._began:
            raise SamplesError(f"{self.path}: this file was not written by this prober")
        return recording

    def _last_words(self) -> str:
        self._said.seek(0)
        return self._said.read().decode(errors="replace").strip()

    def __enter__(self) -> Prober:
        self.start()
        return self

    def __exit__(
        self, kind: type[BaseException] | None, error: BaseException | None, trace: TracebackType | None
    ) -> None:
        self.stop()
