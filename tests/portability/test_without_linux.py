"""Faults run, and are rolled back, when no process has what only Linux offers. No real Mac is involved."""

from __future__ import annotations

import os
import site
import subprocess
import sys
import venv
from pathlib import Path

import psutil
import pytest

from evenkeel.timing.waiting import attempts
from tests.chaos.running import HUNG_S, KILLED, ROOT
from tests.lies.guard import conftest as guard

api, quick, run = guard.api, guard.quick, guard.run


@pytest.fixture(autouse=True)
def process_log(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    """Make `sys.executable` a Python that starts without Linux, as do its children whatever their environment is."""
    home, log = tmp_path / "python", tmp_path / "processes.log"
    venv.create(home, symlinks=True)
    [packages] = home.glob("lib/python*/site-packages")
    lines = [str(ROOT), *site.getsitepackages(), "import tests.portability.without_linux"]
    (packages / "without_linux.pth").write_text("\n".join(lines))
    monkeypatch.setattr(sys, "executable", str(home / "bin" / "python"))
    monkeypatch.setenv("EVENKEEL_TEST_PROCESS_LOG", str(log))
    return log


def python(*arguments: str) -> subprocess.CompletedProcess[str]:
    return subprocess.run([sys.executable, *arguments], cwd=ROOT, capture_output=True, text=True, check=False)


@pytest.mark.parametrize("use", ["os.pipe2", "time.CLOCK_BOOTTIME", "open('/proc/self/stat')"])
def test_the_imitation_lacks_what_macos_lacks(use: str) -> None:
    error = python("-c", f"import os, time; {use}").stderr
    assert "has no attribute" in error or "not on macOS" in error


def test_a_whole_experiment_passes(run: guard.Start, process_log: Path) -> None:
    runner = run()
    file_limits: list[int] = []
    runner.api.meanwhile[KILLED] = lambda: file_limits.extend(runner.prober.rlimit(psutil.RLIMIT_NOFILE))
    assert runner.ended() == 0, runner.said
    assert min(file_limits) > 256
    assert runner.undone()
    assert "evenkeel.prober" in process_log.read_text()
    assert "evenkeel.safety.watchdog" in process_log.read_text()


@pytest.mark.parametrize("accident", ["kill", "suspend"])
def test_the_watchdog_rolls_back_for_a_runner_that_cannot(run: guard.Start, accident: str) -> None:
    runner = run(experiment="node-drain", hung_s=HUNG_S if accident == "suspend" else 30.0)

    def cordoned() -> bool:
        return any(each.get("spec", {}).get("unschedulable") for each in list(runner.api.objects.values()))

    runner.until(cordoned)
    getattr(psutil.Process(runner.process.pid), accident)()
    runner.undone_by_watchdog()
    assert any(not cordoned() for _ in attempts(10, 0.05))


def test_a_killed_process_leaves_no_key_on_disk(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("TMPDIR", str(tmp_path))
    program = "import os; from evenkeel.kube.key_files import kept; print(kept(b'key')); os.kill(os.getpid(), 9)"
    key = Path(python("-uc", program).stdout.strip())
    assert key.is_relative_to(tmp_path)
    assert any(not key.parent.exists() for _ in attempts(10, 0.05))


def test_a_journal_names_a_mac_by_the_name_that_stays(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    (tmp_path / "scutil").write_text('#!/bin/sh\n[ "$*" = "--get LocalHostName" ] && echo laptop\n')
    (tmp_path / "scutil").chmod(0o755)
    monkeypatch.setenv("PATH", str(tmp_path), prepend=os.pathsep)
    assert python("-c", "from evenkeel.safety.process import Process; print(Process.this().host)").stdout == "laptop\n"


def test_a_process_group_of_load_is_ended() -> None:
    start = "subprocess.Popen(['sleep', '60'], start_new_session=True)"
    done = python("-c", f"import subprocess; from evenkeel.load.traffic import end_group; end_group({start}.pid)")
    assert done.returncode == 0, done.stderr


@pytest.mark.nightly
@pytest.mark.parametrize(
    "tests", ["safety", "prober/test_prober.py", "load/test_traffic.py", "chaos/test_data_during_a_fault.py"]
)
def test_the_tests_of_each_child_process_pass(tests: str, tmp_path: Path) -> None:
    done = python("-m", "pytest", "-q", f"--basetemp={tmp_path / 'tests'}", f"tests/{tests}")
    assert done.returncode == 0, done.stdout + done.stderr
