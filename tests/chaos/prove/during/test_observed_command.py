"""The command of `evenkeel prove --during` is never killed, its failure is never hidden, and its text is not stored."""

from __future__ import annotations

import os
import signal
from pathlib import Path

import pytest

from evenkeel.base.timing.waiting import wait_until
from evenkeel.chaos.result import FAIL, PASS, Result
from evenkeel.chaos.safety.interrupt import collected_signals
from evenkeel.cli.during_runner import exit_status, run_command
from evenkeel.report.origin import redacted_command


@pytest.mark.parametrize(("interrupted", "code"), [(False, 1), (True, 2)])
def test_a_failed_command_is_the_first_reason_for_the_exit_code(interrupted: bool, code: int) -> None:
    result = Result(name="observation", verdict=FAIL, checks=[run_command("exit 7", [])])
    status, reason = exit_status([result], interrupted=interrupted)
    assert status == code
    assert reason.startswith("the command failed with exit code 7")


def test_after_ctrl_c_the_command_may_finish() -> None:
    assert run_command("sleep 0.3", [signal.SIGINT]).verdict is PASS


def test_sigterm_is_passed_on_to_the_command() -> None:
    with collected_signals() as signals:
        check = run_command("kill -TERM $PPID; exec sleep 30", signals)
    assert check.message == "the command was ended by signal 15"


def test_sigterm_reaches_every_process_of_the_command_which_then_may_finish(tmp_path: Path) -> None:
    upgrade = tmp_path / "upgrade.sh"
    upgrade.write_text(
        f'trap "sleep 0.3; touch {tmp_path}/ended; exit" TERM; sleep 30 & kill -TERM {os.getpid()}; wait'
    )
    with collected_signals() as signals:
        check = run_command(f"sh {upgrade} | cat; touch {tmp_path}/next", signals)
    assert check.verdict is FAIL
    assert (tmp_path / "ended").exists()
    assert not (tmp_path / "next").exists()


def test_sigterm_after_ctrl_c_is_passed_on_too(tmp_path: Path) -> None:
    ended = tmp_path / "ended"
    command = f'trap "touch {ended}" TERM; sleep 30 & kill -TERM $PPID; wait'
    with collected_signals() as signals:
        signal.raise_signal(signal.SIGINT)
        run_command(command, signals)
    assert wait_until(ended.exists, 10)


@pytest.mark.parametrize("arguments", [["--during", "deploy -p hunter2"], ["--during=deploy -p hunter2"]])
def test_the_command_is_not_recorded(arguments: list[str]) -> None:
    assert "hunter2" not in redacted_command(["evenkeel", "prove", *arguments])
