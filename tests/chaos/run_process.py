"""Runs `evenkeel prove --fault` against the fake API server in a subprocess, which tests can signal, pause and kill."""

from __future__ import annotations

import os
import signal
import subprocess
import sys
import time
from collections.abc import Callable, Mapping, Sequence
from pathlib import Path

import psutil

from evenkeel.chaos.safety import guard
from evenkeel.chaos.safety.journal import WATCHDOG_ROLE, Journal
from evenkeel.chaos.safety.process import await_end
from tests.chaos.fake_api import PODS, RUN_LEASE, WRITES, FakeApi
from tests.chaos.short_waits import SHORTEN_WAITS

ROOT = Path(__file__).resolve().parents[2]
PROGRAM = (
    SHORTEN_WAITS
    + """
from evenkeel.chaos.safety import guard
guard.RESPONSE_TIMEOUT_S = 5.0
from evenkeel.cli.prove import app
app()
"""
)
KILLED = f"DELETE {PODS}/web-0"  # the request that injects the fault of the experiment pod-kill
# A test run in the background may ignore these signals, and the subprocess would inherit that.
RESET_SIGNALS = (
    "import signal\nfor n in (signal.SIGINT, signal.SIGTERM, signal.SIGHUP): signal.signal(n, signal.SIG_DFL)\n"
)
INTERRUPTIBLE = (
    RESET_SIGNALS.replace("SIGINT, signal.", "") + "signal.signal(signal.SIGINT, signal.default_int_handler)\n"
)
RUN_OBJECT_PATHS = (RUN_LEASE, WRITES, "/api/v1/namespaces/evenkeel")
WATCHDOG_TIMEOUT_S = 4.0  # the watchdog's heartbeat timeout in tests that pause a run; the default is 30 s


class Run:
    """A run against the fake API server. Its state is in `folder`, unless `environment` sets another directory."""

    def __init__(
        self,
        api: FakeApi,
        folder: Path,
        *,
        experiment: str = "pod-kill",
        run_directory: Path | None = None,
        kubeconfig: str = "",
        directory: Path = ROOT,
        environment: Mapping[str, str] | None = None,
        options: Sequence[str] = (),
        terminal: int | None = None,
        watchdog_timeout_s: float = 30.0,
    ) -> None:
        self.api = api
        self.state = folder / "state"
        self.log = folder / f"log-{time.monotonic_ns()}"
        output = self.log.open("wb") if terminal is None else terminal
        self.process = subprocess.Popen(
            [
                *(sys.executable, "-c", INTERRUPTIBLE + PROGRAM),
                *("--fault", experiment, "--allow-disruption"),
                *("--kubeconfig", kubeconfig or str(api.kubeconfig(folder)), "--context", "fake", "--profile", "lab"),
                *("--app-url", f"{api.url}/orders", "--run-dir", str(run_directory or folder / "run"), *options),
            ],
            cwd=directory,
            env={**os.environ, "PYTHONPATH": str(ROOT), "EVENKEEL_STATE": str(self.state), **(environment or {})}
            | {guard.TIMEOUT_VARIABLE: str(watchdog_timeout_s)},
            stdin=output if terminal is not None else subprocess.DEVNULL,
            stdout=output,
            stderr=output,
            start_new_session=True,
            preexec_fn=None if terminal is None else _set_controlling_terminal,
        )

    @property
    def output(self) -> str:
        return self.log.read_text() if self.log.exists() else ""

    def wait_until(self, condition: Callable[[], bool], within_s: float = 240.0) -> None:
        """Wait until `condition` is true. Fail the test if the run exits first or the wait times out."""
        deadline = time.monotonic() + within_s
        while not condition():
            assert time.monotonic() < deadline, f"not seen within {within_s:.0f} s: {self.output}"
            assert self.process.poll() is None, self.output
            time.sleep(0.01)

    def wait_for_injection(self) -> None:
        self.wait_until(lambda: KILLED in self.api.changed)

    def pause(self) -> None:
        os.kill(self.process.pid, signal.SIGSTOP)

    def resume(self) -> None:
        os.kill(self.process.pid, signal.SIGCONT)

    def wait_for_exit(self, within_s: float = 90.0) -> int:
        """Wait for the run to exit and return its exit code. Fail the test if the wait times out."""
        try:
            return self.process.wait(within_s)
        except subprocess.TimeoutExpired:
            raise AssertionError(f"still running after {within_s} s: {self.output}") from None

    def child(self, module: str) -> psutil.Process:
        """Return the child process that runs `module`."""
        return next(p for p in psutil.Process(self.process.pid).children() if module in p.cmdline())

    @property
    def watchdog(self) -> psutil.Process:
        return self.child("evenkeel.chaos.safety.watchdog")

    @property
    def prober(self) -> psutil.Process:
        return self.child("evenkeel.chaos.clients.prober")

    @property
    def journals(self) -> list[Journal]:
        return [Journal(path) for path in (self.state / "undo").glob("*.jsonl")]

    def faults(self) -> list[str]:
        """Return the journal entries that roll back a fault, as opposed to the run's own objects."""
        return [entry.rollback.text for journal in self.journals for entry in journal.entries() if entry.fault]

    def wait_for_watchdog_rollback(self, within_s: float = 30.0) -> None:
        """Wait until the watchdog has rolled back a fault."""
        deadline = time.monotonic() + within_s
        while not any(j.undone_by(e.id) == "watchdog" for j in self.journals for e in j.entries() if e.fault):
            assert time.monotonic() < deadline, f"nothing was undone by the watchdog: {self.output}"
            time.sleep(0.02)

    def leftovers(self) -> list[str]:
        """Return the run's remaining API objects and its pending journal entries."""
        pending = [entry.rollback.text for journal in self.journals for entry in journal.pending()]
        return [path for path in list(self.api.objects) if path.startswith(RUN_OBJECT_PATHS)] + pending

    def is_cleaned_up(self, within_s: float = 30.0) -> bool:
        """Wait for the cleanup, and return whether a journal exists and there are no leftovers."""
        deadline = time.monotonic() + within_s
        while self.leftovers() and time.monotonic() < deadline:
            time.sleep(0.05)
        return bool(self.journals) and not self.leftovers()

    def wait_until_objects_are_deleted(self, within_s: float = 30.0) -> None:
        """Wait until the fake API server has none of the run's objects, regardless of the journals."""
        deadline = time.monotonic() + within_s
        while left := [path for path in list(self.api.objects) if path.startswith(RUN_OBJECT_PATHS)]:
            assert time.monotonic() < deadline, f"{left} left: {self.output}"
            time.sleep(0.05)

    def close(self) -> None:
        """Kill the run, and wait until its watchdog has rolled back everything."""
        self.api.down = False
        self.process.kill()
        self.process.wait()
        watchdogs = [
            record.process for journal in self.journals for record in journal.opened() if record.role == WATCHDOG_ROLE
        ]
        for watchdog in watchdogs:
            if watchdog.alive:
                os.kill(watchdog.pid, signal.SIGCONT)
        self.is_cleaned_up()
        for watchdog in watchdogs:
            await_end(watchdog, 20.0)


def _set_controlling_terminal() -> None:
    import fcntl
    import termios

    fcntl.ioctl(0, termios.TIOCSCTTY, 0)
