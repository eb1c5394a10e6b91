"""`evenkeel prove --fault` leaves nothing behind after a signal, a closed terminal, a full disk or an API outage."""

from __future__ import annotations

import os
import pty
import signal
import subprocess
import time
from collections.abc import Callable, Iterator
from pathlib import Path

import pytest

from tests.chaos.fake_api import PODS, FakeApi
from tests.chaos.run_process import KILLED, Run

pytestmark = pytest.mark.integration(waits=True)


@pytest.fixture
def start_run(api: FakeApi, tmp_path: Path) -> Iterator[Callable[..., Run]]:
    runs: list[Run] = []

    def start(run_directory: Path | None = None, terminal: int | None = None) -> Run:
        runs.append(Run(api, tmp_path, run_directory=run_directory, terminal=terminal))
        return runs[-1]

    yield start
    for run in runs:
        run.close()


@pytest.mark.parametrize("number", [signal.SIGINT, signal.SIGTERM, signal.SIGHUP, signal.SIGKILL])
def test_a_signal_in_the_middle_of_a_fault_leaves_nothing_behind(
    start_run: Callable[..., Run], number: signal.Signals
) -> None:
    run = start_run()
    run.wait_for_injection()
    run.process.send_signal(number)
    assert run.process.wait(60) != 0
    assert run.is_cleaned_up(), run.leftovers()


@pytest.mark.parametrize(
    ("number", "message"),
    [(signal.SIGINT, "interrupted by SIGINT"), (signal.SIGTERM, "interrupted by SIGTERM")],
)
def test_signal_during_verification_is_reported_as_an_interruption(
    start_run: Callable[..., Run], api: FakeApi, number: signal.Signals, message: str
) -> None:
    def send_signal() -> None:
        run.process.send_signal(number)
        time.sleep(0.5)

    next_hook = {f"GET {PODS}/web-0": send_signal}
    api.before_request[KILLED] = lambda: api.before_request.update(next_hook)
    run = start_run()
    assert run.process.wait(60) == 2, run.output
    assert message in run.output
    assert run.is_cleaned_up(), run.leftovers()


def test_a_closed_terminal_leaves_nothing_behind(start_run: Callable[..., Run]) -> None:
    controller, terminal = pty.openpty()
    run = start_run(terminal=terminal)
    os.close(terminal)
    run.wait_for_injection()
    os.close(controller)
    run.process.wait(60)
    assert run.is_cleaned_up(), run.leftovers()


def test_a_full_disk_under_the_run_leaves_nothing_behind(start_run: Callable[..., Run], tmp_path: Path) -> None:
    small = tmp_path / "small"
    small.mkdir()
    mount = ["mount", "-t", "tmpfs", "-o", "size=8k", "evenkeel-test", str(small)]
    if os.geteuid() != 0 or subprocess.run(mount, capture_output=True, check=False).returncode != 0:
        pytest.skip("a small disk can only be made by root")
    try:
        run = start_run(run_directory=small)
        assert run.process.wait(120) != 0, run.output
        assert run.is_cleaned_up(), run.leftovers()
    finally:
        subprocess.run(["umount", "-l", str(small)], check=True)


def test_rollback_is_retried_until_the_api_server_is_back(start_run: Callable[..., Run], api: FakeApi) -> None:
    run = start_run()
    run.wait_for_injection()
    api.down = True
    run.process.kill()
    run.process.wait()
    time.sleep(3.0)
    assert run.leftovers()
    api.down = False
    assert run.is_cleaned_up(), run.leftovers()
    [log] = (run.state / "undo").glob("*.watchdog.log")
    assert "not undone yet" in log.read_text()
