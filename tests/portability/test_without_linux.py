"""Faults are injected and rolled back without Linux-only APIs. macOS is simulated: no real Mac is involved."""

from __future__ import annotations

import os
import site
import subprocess
import sys
import venv
from pathlib import Path

import psutil
import pytest

from evenkeel.base.timing.waiting import attempts
from tests.adversarial.watchdog import conftest as watchdog_fixtures
from tests.chaos.run_process import KILLED, ROOT, WATCHDOG_TIMEOUT_S

pytestmark = pytest.mark.integration(waits=True)


api = watchdog_fixtures.api
run = watchdog_fixtures.run


@pytest.fixture(autouse=True)
def process_log(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    """Point `sys.executable` at a Python that imports `without_linux` at startup, and return its process log.

    Child processes do the same, whatever their environment is.
    """
    home = tmp_path / "python"
    log = tmp_path / "processes.log"
    venv.create(home, symlinks=True)
    [packages] = home.glob("lib/python*/site-packages")
    lines = [str(ROOT), *site.getsitepackages(), "import tests.portability.without_linux"]
    (packages / "without_linux.pth").write_text("\n".join(lines))
    monkeypatch.setattr(sys, "executable", str(home / "bin" / "python"))
    monkeypatch.setenv("EVENKEEL_TEST_PROCESS_LOG", str(log))
    return log


def python(*arguments: str) -> subprocess.CompletedProcess[str]:
    return subprocess.run([sys.executable, *arguments], cwd=ROOT, capture_output=True, text=True, check=False)


@pytest.mark.parametrize("expression", ["os.pipe2", "time.CLOCK_BOOTTIME", "open('/proc/self/stat')"])
def test_simulated_macos_lacks_linux_only_apis(expression: str) -> None:
    error = python("-c", f"import os, time; {expression}").stderr
    assert "has no attribute" in error or "not on macOS" in error


@pytest.mark.rerun_if_cpu_starved(reason="expects a pass within the recovery objectives")
def test_a_whole_experiment_passes(run: watchdog_fixtures.Start, process_log: Path) -> None:
    runner = run()
    file_limits: list[int] = []
    runner.api.before_request[KILLED] = lambda: file_limits.extend(runner.prober.rlimit(psutil.RLIMIT_NOFILE))
    assert runner.wait_for_exit() == 0, runner.output
    assert min(file_limits) > 256
    assert runner.is_cleaned_up()
    assert "evenkeel.chaos.clients.prober" in process_log.read_text()
    assert "evenkeel.chaos.safety.watchdog" in process_log.read_text()


@pytest.mark.parametrize("action", ["kill", "suspend"])
def test_watchdog_rolls_back_for_a_killed_or_suspended_runner(run: watchdog_fixtures.Start, action: str) -> None:
    runner = run(experiment="node-drain", watchdog_timeout_s=WATCHDOG_TIMEOUT_S if action == "suspend" else 30.0)

    def cordoned() -> bool:
        return any(manifest.get("spec", {}).get("unschedulable") for manifest in list(runner.api.objects.values()))

    runner.wait_until(cordoned)
    getattr(psutil.Process(runner.process.pid), action)()
    runner.wait_for_watchdog_rollback()
    assert any(not cordoned() for _ in attempts(10, 0.05))


def test_a_killed_process_leaves_no_key_on_disk(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("TMPDIR", str(tmp_path))
    program = (
        "import os; from evenkeel.kube.connection.key_files import store; print(store(b'key')); os.kill(os.getpid(), 9)"
    )
    key = Path(python("-uc", program).stdout.strip())
    assert key.is_relative_to(tmp_path)
    assert any(not key.parent.exists() for _ in attempts(10, 0.05))


def test_process_identity_uses_the_macos_local_host_name(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    (tmp_path / "scutil").write_text('#!/bin/sh\n[ "$*" = "--get LocalHostName" ] && echo laptop\n')
    (tmp_path / "scutil").chmod(0o755)
    monkeypatch.setenv("PATH", str(tmp_path), prepend=os.pathsep)
    assert (
        python("-c", "from evenkeel.chaos.safety.process import Process; print(Process.current().host)").stdout
        == "laptop\n"
    )


def test_load_process_group_is_terminated() -> None:
    start = "subprocess.Popen(['sleep', '60'], start_new_session=True)"
    process = python(
        "-c",
        f"import subprocess; from evenkeel.chaos.safety.process import terminate_group; terminate_group({start}.pid)",
    )
    assert process.returncode == 0, process.stderr


@pytest.mark.nightly(part="standalone")
@pytest.mark.parametrize(
    "tests",
    ["safety", "clients/prober/test_prober.py", "load/test_traffic.py", "experiment/test_data_during_a_fault.py"],
)
def test_test_suites_that_start_child_processes_pass(tests: str, tmp_path: Path) -> None:
    process = python("-m", "pytest", "-q", f"--basetemp={tmp_path / 'tests'}", f"tests/chaos/{tests}")
    assert process.returncode == 0, process.stdout + process.stderr
