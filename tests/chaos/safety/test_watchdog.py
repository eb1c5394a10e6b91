"""The watchdog rolls back however the runner ends. These tests use real processes and signals."""

from __future__ import annotations

import os
import signal
import subprocess
import sys
import time
from collections.abc import Callable, Iterator
from pathlib import Path

import psutil
import pytest

from evenkeel.chaos.safety.guard import Guard, GuardError
from evenkeel.chaos.safety.journal import Journal
from evenkeel.chaos.safety.rollback import rollback
from tests.chaos.safety import lazy_action
from tests.chaos.safety.file_actions import remove
from tests.processes import is_running, wait_for_exit

pytestmark = pytest.mark.integration


ROOT = Path(__file__).resolve().parents[3]
RUNNER = """
import os, signal, sys, time
from pathlib import Path
from evenkeel.chaos.safety.guard import TIMEOUT_VARIABLE, Guard
from evenkeel.chaos.safety.journal import Journal
from evenkeel.chaos.safety.rollback import rollback
from tests.chaos.safety.file_actions import remove, remove_if_gate_exists

for ignored_by_nohup_or_a_background_job in (signal.SIGHUP, signal.SIGINT, signal.SIGTERM):
    signal.signal(ignored_by_nohup_or_a_background_job, signal.SIG_DFL)
folder = Path(sys.argv[1])
journal = Journal(folder / "run.jsonl")
os.environ[TIMEOUT_VARIABLE] = "2.5"
guard = Guard(journal)
guard.start()
victim = folder / "broken"
gate = folder / "gate"
if sys.argv[2:] == ["gated"]:
    journal.record("F-00", rollback(remove_if_gate_exists, "restore", args={"path": str(victim), "gate": str(gate)}))
else:
    journal.record("F-00", rollback(remove, "restore", args={"path": str(victim)}))
victim.write_text("broken")
if sys.argv[2:] == ["forked"] and os.fork() == 0:
    time.sleep(120)
print(guard.pid, flush=True)
time.sleep(120)
"""


class Runner:
    """A runner process with an injected fault, and its watchdog."""

    def __init__(self, folder: Path, *modes: str) -> None:
        self.folder = folder
        self.victim = folder / "broken"
        self.process = subprocess.Popen(
            [sys.executable, "-c", RUNNER, str(folder), *modes],
            cwd=ROOT,
            stdout=subprocess.PIPE,
            start_new_session=True,
        )
        assert self.process.stdout is not None
        self.watchdog = psutil.Process(int(self.process.stdout.readline()))

    @property
    def log(self) -> str:
        return (self.folder / "run.watchdog.log").read_text()

    def wait_for_rollback(self, within_s: float) -> float:
        """Wait for the rollback and return the seconds that it took. Fail the test after `within_s`."""
        started = time.monotonic()
        while self.victim.exists():
            assert time.monotonic() - started < within_s, f"still broken after {within_s} s:\n{self.log}"
            time.sleep(0.02)
        return time.monotonic() - started


@pytest.fixture
def start_runner(tmp_path: Path) -> Iterator[Callable[..., Runner]]:
    runners: list[Runner] = []

    def start(*modes: str) -> Runner:
        runners.append(Runner(tmp_path, *modes))
        return runners[-1]

    yield start
    for runner in runners:
        for process in (runner.process, runner.watchdog):
            try:
                process.kill()
            except psutil.NoSuchProcess, ProcessLookupError:
                continue
        runner.process.wait()


@pytest.mark.parametrize("number", [signal.SIGKILL, signal.SIGTERM, signal.SIGHUP, signal.SIGINT, signal.SIGSEGV])
def test_watchdog_rolls_back_at_once_when_the_runner_dies(
    start_runner: Callable[..., Runner], number: signal.Signals
) -> None:
    runner = start_runner()
    os.kill(runner.process.pid, number)
    assert runner.wait_for_rollback(within_s=3) < 3
    wait_for_exit(runner.watchdog)
    assert "the runner died, 1 change(s) not undone yet" in runner.log
    assert Journal(runner.folder / "run.jsonl").undone_by(1) == "watchdog"


def test_killing_the_whole_process_group_leaves_the_watchdog_alive(start_runner: Callable[..., Runner]) -> None:
    runner = start_runner()
    os.killpg(runner.process.pid, signal.SIGKILL)
    runner.wait_for_rollback(within_s=3)


def test_a_dead_runner_is_noticed_while_its_child_keeps_the_pipe_open(start_runner: Callable[..., Runner]) -> None:
    runner = start_runner("forked")
    [child] = [process for process in psutil.Process(runner.process.pid).children() if process != runner.watchdog]
    try:
        runner.process.kill()
        runner.wait_for_rollback(10)
        assert "the runner died" in runner.log
    finally:
        child.kill()


def test_a_hung_runner_is_noticed_by_its_missing_heartbeat(start_runner: Callable[..., Runner]) -> None:
    runner = start_runner()
    os.kill(runner.process.pid, signal.SIGSTOP)
    elapsed_s = runner.wait_for_rollback(within_s=8)
    assert elapsed_s > 1.0
    assert "no sign of life from the runner" in runner.log


def test_watchdog_ignores_sigint_sigterm_and_sighup(start_runner: Callable[..., Runner]) -> None:
    runner = start_runner()
    for number in (signal.SIGINT, signal.SIGTERM, signal.SIGHUP):
        os.kill(runner.watchdog.pid, number)
    time.sleep(0.3)
    assert is_running(runner.watchdog)
    assert runner.victim.exists()
    runner.process.kill()
    runner.wait_for_rollback(within_s=3)


def test_watchdog_retries_a_failing_rollback(start_runner: Callable[..., Runner]) -> None:
    runner = start_runner("gated")
    runner.process.kill()
    time.sleep(1.0)
    assert runner.victim.exists()
    assert "not undone yet: restore: ConnectionRefusedError: gate closed" in runner.log
    (runner.folder / "gate").touch()
    runner.wait_for_rollback(within_s=6)


def test_stopped_watchdog_applies_pending_rollbacks_and_exits(tmp_path: Path) -> None:
    victim = tmp_path / "broken"
    journal = Journal(tmp_path / "run.jsonl")
    with Guard(journal) as guard:
        journal.record("F-00", rollback(remove, "restore", args={"path": str(victim)}))
        victim.write_text("broken")
        assert guard.alive
    assert not guard.alive
    assert not victim.exists()


def test_watchdog_imports_a_rollback_action_as_soon_as_it_is_recorded(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setenv(lazy_action.DIRECTORY_VARIABLE, str(tmp_path))
    journal = Journal(tmp_path / "run.jsonl")
    with Guard(journal) as guard:
        loaded = tmp_path / f"loaded-{guard.pid}"
        assert not loaded.exists()
        number = journal.record("F-00", rollback(lazy_action.do_nothing, "do nothing"))
        deadline = time.monotonic() + 20
        while not loaded.exists():
            assert time.monotonic() < deadline, guard.log.read_text()
            time.sleep(0.05)
        assert journal.undone_by(number) is None


def test_no_change_is_made_once_the_watchdog_is_gone(tmp_path: Path) -> None:
    guard = Guard(Journal(tmp_path / "run.jsonl"))
    guard.start()
    guard.check()
    assert guard.pid is not None
    os.kill(guard.pid, signal.SIGKILL)
    psutil.Process(guard.pid).wait(5)
    with pytest.raises(GuardError, match="nothing more will be changed"):
        guard.check()
    guard.stop()
