"""The runner's side of the watchdog: starts it, requests permission before each change, and stops it."""

from __future__ import annotations

import contextlib
import os
import subprocess
import sys
import threading
from collections.abc import Callable
from pathlib import Path
from queue import Empty, SimpleQueue
from types import TracebackType

from evenkeel.base.timing.clock import since_boot_s
from evenkeel.chaos.safety.cancellation import environment_outside_job
from evenkeel.chaos.safety.journal import Journal
from evenkeel.chaos.safety.watchdog import (
    BEGIN_EXPERIMENT_MESSAGE,
    HEARTBEAT_MESSAGE,
    PERMISSION_REQUEST_MESSAGE,
    SHUTDOWN_MESSAGE,
)
from evenkeel.kube.connection import exec_plugin

HEARTBEAT_INTERVAL_S = 1.0
TIMEOUT_VARIABLE = "EVENKEEL_WATCHDOG_S"  # seconds without a heartbeat until the watchdog rolls back
DEFAULT_TIMEOUT_S = "30"
START_TIMEOUT_S = 20.0
RESPONSE_TIMEOUT_S = 30.0  # includes loading the rollback actions on a machine that a fault keeps busy
MAX_RESPONSE_AGE_S = 1.0  # after a slower response the request is repeated, as this process may have been paused


class GuardError(Exception):
    """Nothing more may be changed: a rollback is not assured, the watchdog has intervened, or the run was stopped."""


class Guard:
    """Runs a watchdog for this process. Record each change in the journal, then call `check`, and only then make it."""

    def __init__(self, journal: Journal, before_change: Callable[[], None] = lambda: None) -> None:
        self._before_change = before_change  # the first part of `check`
        self._journal = journal.path
        self.log = journal.path.with_suffix(".watchdog.log")  # the watchdog's log file
        self._timeout_s = os.environ.get(TIMEOUT_VARIABLE) or DEFAULT_TIMEOUT_S
        self._process: subprocess.Popen[bytes] | None = None
        self._responses: SimpleQueue[bytes] = SimpleQueue()  # an empty line means that the watchdog is gone
        self._ended = threading.Event()
        self._request_lock = threading.Lock()
        self._request_count = 0

    @property
    def pid(self) -> int | None:
        return None if self._process is None else self._process.pid

    @property
    def alive(self) -> bool:
        return self._process is not None and self._process.poll() is None

    def start(self) -> None:
        """Start the watchdog and wait until it is ready. Raises `GuardError` if it does not start in time."""
        self.log.parent.mkdir(parents=True, exist_ok=True, mode=0o700)
        with os.fdopen(os.open(self.log, os.O_WRONLY | os.O_APPEND | os.O_CREAT | os.O_CLOEXEC, 0o600), "ab") as log:
            self._process = subprocess.Popen(
                [
                    sys.executable,
                    "-m",
                    "evenkeel.chaos.safety.watchdog",
                    self._journal,
                    str(os.getpid()),
                    self._timeout_s,
                ],
                stdin=subprocess.PIPE,
                stdout=subprocess.PIPE,
                stderr=log,
                cwd=Path(__file__).resolve().parents[3],
                env={**environment_outside_job(), exec_plugin.WORKING_DIRECTORY_ENV_VAR: str(Path.cwd())},
                start_new_session=True,
            )
        threading.Thread(target=self._listen, args=[self._process], name="watchdog-responses", daemon=True).start()
        try:
            self._next_response(START_TIMEOUT_S)  # its first line reports that it is ready
        except GuardError as error:
            self._process.kill()
            self._process.wait()
            raise GuardError(
                f"the rollback watchdog did not start within {START_TIMEOUT_S:.0f} s; see {self.log}"
            ) from error
        threading.Thread(target=self._send_heartbeats, name="watchdog-heartbeat", daemon=True).start()

    def begin(self) -> None:
        """Announce a new experiment, so that earlier interventions no longer block changes. Raises `GuardError`."""
        self._send(BEGIN_EXPERIMENT_MESSAGE)

    def check(self) -> None:
        """Confirm that the watchdog can roll back the journal's entries. Call this immediately before every change.

        Raises:
            GuardError: The watchdog is gone, does not respond, or has intervened since `begin`. `before_change` may
                raise it too.
        """
        self._before_change()
        deadline = since_boot_s() + RESPONSE_TIMEOUT_S
        with self._request_lock:
            while True:
                self._request_count += 1
                number = b"%d" % self._request_count
                sent = since_boot_s()
                self._send(PERMISSION_REQUEST_MESSAGE + b" " + number)
                response = self._next_response(deadline - since_boot_s())
                while not response.endswith(b" " + number):  # it belongs to an earlier request
                    response = self._next_response(deadline - since_boot_s())
                if response.startswith(b"no"):
                    raise GuardError(
                        f"this process was paused or stuck for more than {self._timeout_s} s, so its watchdog has "
                        f"undone its changes; nothing more is changed in this experiment, see {self.log}"
                    )
                # Ask again after a slow response. This process may have been paused, and the watchdog may have rolled
                # back since it answered.
                if since_boot_s() - sent <= MAX_RESPONSE_AGE_S:
                    return

    def stop(self, wait_s: float = 60.0) -> None:
        """Tell the watchdog to roll back the pending entries and exit. After `wait_s` seconds it is left retrying."""
        if self._process is None or self._process.stdin is None:
            return
        self._ended.set()
        with contextlib.suppress(GuardError, OSError):  # it may be gone, or dismissed already
            self._send(SHUTDOWN_MESSAGE)
            self._process.stdin.close()
        with contextlib.suppress(subprocess.TimeoutExpired):
            self._process.wait(wait_s)

    def _listen(self, process: subprocess.Popen[bytes]) -> None:
        assert process.stdout is not None
        with process.stdout as lines:
            for line in lines:
                self._responses.put(line.strip())
        self._responses.put(b"")

    def _next_response(self, within_s: float) -> bytes:
        try:
            line = self._responses.get(timeout=max(0.0, within_s))
        except Empty:
            raise self._lost_error("does not respond") from None
        if not line:
            self._responses.put(line)  # later callers must get the same error
            raise self._lost_error("is gone")
        return line

    def _send(self, line: bytes) -> None:
        if self._process is None or self._process.stdin is None:
            raise GuardError(
                "refusing to change the cluster: the watchdog process that would roll the change back was not started"
            )
        try:
            os.write(self._process.stdin.fileno(), line + b"\n")
        except (OSError, ValueError) as error:
            raise self._lost_error("is gone") from error

    def _lost_error(self, problem: str) -> GuardError:
        return GuardError(
            f"the rollback watchdog (process {self.pid}) {problem}; nothing more will be changed, see {self.log}"
        )

    def _send_heartbeats(self) -> None:
        with contextlib.suppress(GuardError):
            while not self._ended.wait(HEARTBEAT_INTERVAL_S):
                self._send(HEARTBEAT_MESSAGE)

    def __enter__(self) -> Guard:
        self.start()
        return self

    def __exit__(
        self, kind: type[BaseException] | None, error: BaseException | None, trace: TracebackType | None
    ) -> None:
        self.stop()
