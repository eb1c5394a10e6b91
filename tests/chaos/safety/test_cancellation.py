"""A run whose CI job is cancelled stops injecting and rolls back, although only the step's shell gets the signal."""

from __future__ import annotations

import os
import secrets
import shlex
import signal
import subprocess
import sys
import threading
from contextlib import suppress
from pathlib import Path

import psutil
import pytest

from evenkeel.base.timing.waiting import wait_until
from evenkeel.chaos.safety.journal import Journal
from tests.chaos.fake_api import FakeApi
from tests.chaos.run_process import KILLED, ROOT
from tests.chaos.shipped_files import quick_copy
from tests.chaos.short_waits import SHORTEN_WAITS

pytestmark = pytest.mark.integration(waits=True)

PATIENCE_S = 120.0
OWNER = "EVENKEEL_TEST_JOB"  # marks the processes that a test has started
IDLE = """
import os, sys, time
from pathlib import Path
from evenkeel.chaos.safety import cancellation, interrupt
with cancellation.ending_with_callers(), interrupt.collected_signals() as signals:
    Path("started").touch()
    while not Path("cancelled").exists():
        time.sleep(0.02)
    time.sleep(8 * cancellation.POLL_INTERVAL_S)
Path("signals").write_text(str(len(signals)))
"""
COMMAND_LINE = (
    SHORTEN_WAITS
    + """
from evenkeel.cli.main import main
main()
"""
)
TESTS = """
import time
from pathlib import Path

def test_drain(chaos):
    with chaos.fault("node-drain"):
        Path("started").touch()
        time.sleep(600)

def test_next(chaos):
    Path("next").touch()
"""


class Job:
    """A step of a CI job, which runs a script in Bash."""

    def __init__(self, folder: Path) -> None:
        self.folder, self.token = folder, secrets.token_hex(8)

    def start(self, script: str, *, under_nohup: bool = False, **variables: str) -> None:
        def reset_signals() -> None:
            signal.signal(signal.SIGINT, signal.SIG_DFL)
            signal.signal(signal.SIGHUP, signal.SIG_IGN if under_nohup else signal.SIG_DFL)

        (self.folder / "step.sh").write_text(f"{script}\necho done\n")
        marks = {OWNER: self.token, "RUNNER_TRACKING_ID": self.token, "EVENKEEL_STATE": str(self.folder / "state")}
        with (self.folder / "log").open("wb") as log:
            self.shell = subprocess.Popen(
                ["bash", "-e", "step.sh"],
                cwd=self.folder,
                env={**os.environ, "PYTHONPATH": str(ROOT), **marks, **variables},
                stdin=subprocess.DEVNULL,
                stdout=subprocess.PIPE,
                stderr=log,
                start_new_session=True,
                preexec_fn=reset_signals,
            )

    def wait_for(self, condition) -> None:
        assert wait_until(condition, PATIENCE_S), (self.folder / "log").read_text()

    def cancel(self) -> None:
        """Do as a GitHub runner does, without its pauses. It also stops reading the step's output."""
        self.shell.send_signal(signal.SIGINT)
        self.shell.terminate()
        self.shell.wait()
        self.shell.stdout.close()

    def processes(self, mark: str = OWNER) -> list[psutil.Process]:
        found = []
        for process in psutil.process_iter():
            with suppress(psutil.Error):
                if process.environ().get(mark) == self.token:
                    found.append(process)
        return found

    def kill(self, mark: str) -> None:
        processes = self.processes(mark)
        for number in (signal.SIGSTOP, signal.SIGKILL):
            for process in processes:
                with suppress(psutil.Error):
                    process.send_signal(number)

    def is_rolled_back(self) -> bool:
        journals = [Journal(path) for path in (self.folder / "state/undo").glob("*.jsonl")]
        return bool(journals) and not any(journal.pending() for journal in journals)


@pytest.fixture
def job(tmp_path):
    job = Job(tmp_path)
    yield job
    job.kill(OWNER)
    job.shell.wait()
    job.shell.stdout.close()


def python(*arguments) -> str:
    return shlex.join([sys.executable, *map(str, arguments)])


def cluster_options(api: FakeApi, folder: Path) -> list[str]:
    return [f"--kubeconfig={api.kubeconfig(folder)}", "--context=fake", "--profile=lab", "--allow-disruption"]


def signals_after(job: Job, cancel) -> int:
    job.wait_for((job.folder / "started").exists)
    cancel()
    (job.folder / "cancelled").touch()
    job.wait_for(lambda: not job.processes())
    return int((job.folder / "signals").read_text())


@pytest.mark.parametrize(
    ("script", "under_nohup", "signals"),
    [
        ("RUN", False, 1),
        ("sh -c 'RUN; true' | cat", False, 1),
        ("timeout 600 RUN", False, 1),
        ("RUN & wait", False, 1),
        ("RUN", True, 1),
        ("nohup RUN & wait", False, 0),
        ("nohup sh -c 'RUN; true' & wait", False, 0),
        ("nohup RUN & wait", True, 0),
        ("setsid --wait RUN", False, 0),
    ],
)
def test_a_run_ends_with_its_shell_unless_it_was_detached(job, script, under_nohup, signals):
    (job.folder / "idle.py").write_text(IDLE)
    job.start(script.replace("RUN", python("idle.py")), under_nohup=under_nohup)
    assert signals_after(job, job.cancel) == signals


@pytest.mark.parametrize("number", [signal.SIGTERM, signal.SIGHUP])
def test_a_signal_to_the_whole_group_arrives_only_once(job, number):
    job.start(python("-c", IDLE))
    assert signals_after(job, lambda: os.killpg(job.shell.pid, number)) == 1


def cancel_during(job: Job, api: FakeApi, request: str) -> threading.Event:
    """Cancel the job when `request` arrives, and answer that only after the run has noticed."""
    noticed = threading.Event()

    def cancel() -> None:
        job.cancel()
        if wait_until(lambda: "Stopping" in (job.folder / "log").read_text(), 20):
            noticed.set()

    api.before_request[request] = cancel
    return noticed


def test_cancelled_prove_injects_no_further_fault(job, api):
    noticed = cancel_during(job, api, KILLED)
    faults = ("--fault=pod-kill", "--fault=node-drain", f"--app-url={api.url}/orders", "--run-dir=run")
    job.start(python("-c", COMMAND_LINE, "prove", *faults, *cluster_options(api, job.folder)))
    job.wait_for(lambda: noticed.is_set() and not job.processes())
    assert not [request for request in api.changed if "/nodes/" in request]
    assert job.is_rolled_back()


def test_cancelled_run_does_not_go_on_to_its_faults(job, api):
    noticed = cancel_during(job, api, "GET /api/v1/nodes")
    options = ("--cluster=kubeconfig", "--run-dir=run", *cluster_options(api, job.folder))
    job.start(python("-c", COMMAND_LINE, "run", *options))
    job.wait_for(lambda: noticed.is_set() and not job.processes())
    assert not api.changed


def test_cancelled_chaos_run_is_interrupted_and_rolled_back(job, api):
    noticed = cancel_during(job, api, KILLED)
    chaos = Path(sys.executable).with_name("chaos")
    job.start(
        f"{chaos} --no-version-check --no-log-file run {quick_copy('pod-kill', job.folder)}",
        KUBECONFIG=str(api.kubeconfig(job.folder)),
        EVENKEEL_CONTEXT="fake",
        EVENKEEL_PROFILE="lab",
        EVENKEEL_APP_URL=f"{api.url}/healthz",
        EVENKEEL_ALLOW_DISRUPTION="yes",
    )
    job.wait_for(lambda: noticed.is_set() and not job.processes())
    assert "interrupted by SIGTERM" in (job.folder / "journal.json").read_text()
    assert job.is_rolled_back()


def start_drain(job: Job, api: FakeApi) -> None:
    (job.folder / "test_faults.py").write_text(TESTS)
    job.start(python("-m", "pytest", "-pno:locust", "-pevenkeel.testing", *cluster_options(api, job.folder)))
    job.wait_for((job.folder / "started").exists)
    assert api.cordoned()


def test_cancelled_pytest_rolls_back_and_runs_no_further_test(job, api):
    start_drain(job, api)
    job.cancel()
    job.wait_for(lambda: not job.processes())
    assert not api.cordoned()
    assert job.is_rolled_back()
    assert not (job.folder / "next").exists()


def test_the_watchdog_outlives_the_processes_that_the_runner_kills(job, api):
    start_drain(job, api)
    job.kill("RUNNER_TRACKING_ID")
    job.wait_for(lambda: not job.processes())
    assert not api.cordoned()
    assert job.is_rolled_back()
