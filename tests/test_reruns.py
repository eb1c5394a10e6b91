"""A failed test is rerun only if it opted in with a reason, and CPU contention was measured."""

from __future__ import annotations

import subprocess
import sys
import time
from collections.abc import Iterator
from pathlib import Path

import psutil
import pytest

from tests import conftest, cpu_contention

pytestmark = pytest.mark.integration

ROOT = Path(__file__).parents[1]
WITH_REASON = '@pytest.mark.rerun_if_cpu_starved(reason="it measures")'


@pytest.fixture
def more_to_run_than_processors() -> Iterator[None]:
    spin = [sys.executable, "-c", "while True: pass"]
    busy = [subprocess.Popen(spin) for _ in range(3 * (psutil.cpu_count() or 1))]
    yield
    for process in busy:
        process.kill()
        process.wait()


@pytest.mark.usefixtures("more_to_run_than_processors")
def test_a_machine_with_more_to_run_than_processors_counts_as_contended() -> None:
    meter = cpu_contention.Meter()
    meter.start()
    time.sleep(1)
    assert meter.waiting_share() > cpu_contention.MAX_WAITING_SHARE
    assert meter.idle_share() < cpu_contention.MIN_IDLE_SHARE


def test_an_idle_machine_allows_no_rerun(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(cpu_contention, "_lost_s", lambda: 0.0)
    monkeypatch.setattr(cpu_contention, "_idle_s", time.monotonic)
    conftest.meter.start()
    time.sleep(0.01)
    assert not conftest.cpu_was_contended()
    assert not conftest.cpu_was_saturated()


def run_failing_test(folder: Path, decorator: str, name: str) -> str:
    """Run a test that always fails, as if under CPU contention, and return pytest's output."""
    contended = "from tests import cpu_contention\ncpu_contention.MAX_WAITING_SHARE = -1"
    (folder / "test_it.py").write_text(f"import pytest\n{contended}\n{decorator}\ndef {name}():\n    assert False\n")
    options = ["-p", "tests.conftest", "-p", "no:cacheprovider", "-c", "pyproject.toml", f"--rootdir={folder}"]
    command = [sys.executable, "-m", "pytest", *options, str(folder)]
    result = subprocess.run(command, cwd=ROOT, capture_output=True, text=True, check=False, timeout=120)
    return result.stdout + result.stderr


@pytest.mark.parametrize(
    ("decorator", "name", "expected"),
    [
        ("", "test_latency", " 1 failed in "),
        (WITH_REASON, "test_latency", " 1 failed, 1 rerun in "),
        ("@pytest.mark.rerun_if_cpu_starved", "test_latency", "with a reason"),
        ("@pytest.mark.flaky(reruns=3)", "test_latency", "instead of `flaky`"),
        (WITH_REASON, "test_the_watchdog_acts", "never rerun"),
        (WITH_REASON, "test_a_drain_is_rolled_back", "never rerun"),
    ],
)
def test_only_a_test_that_gives_a_reason_is_rerun(tmp_path: Path, decorator: str, name: str, expected: str) -> None:
    assert expected in run_failing_test(tmp_path, decorator, name)
