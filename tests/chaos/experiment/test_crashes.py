"""A defect in Evenkeel is an internal error, never a refusal or a verdict."""

from __future__ import annotations

import dataclasses
import subprocess
import sys
from pathlib import Path
from unittest.mock import Mock

import pytest

from evenkeel.base.crash import InternalError
from evenkeel.base.result.verdict import EXIT_INTERNAL_ERROR
from evenkeel.chaos.context.settings import Settings
from evenkeel.chaos.experiment import runner
from evenkeel.cli.main import main
from tests.chaos.fake_api import FakeApi

pytestmark = pytest.mark.integration(simulated=True)

WITH_DEFECT = """
import pkgutil, sys
from evenkeel.chaos.experiment import runner
type(runner.find_experiment("pod-kill")[1]).select = lambda *_: 1 / 0
sys.exit(pkgutil.resolve_name(sys.argv.pop(1))())
"""


@pytest.mark.parametrize("error", [AttributeError, KeyError, ValueError])
@pytest.mark.parametrize("step", ["select", "rollback"])
def test_a_crash_in_a_dry_run_has_its_own_exit_code(
    settings: Settings, monkeypatch: pytest.MonkeyPatch, step: str, error: type[Exception]
) -> None:
    monkeypatch.setattr(type(runner.find_experiment("pod-kill")[1]), step, Mock(side_effect=error))
    cluster = ["--kubeconfig", settings.kubeconfig, "--context", "fake", "--profile", "lab"]
    monkeypatch.setattr(sys, "argv", ["evenkeel", "prove", "--fault", "pod-kill", "--dry-run", *cluster])
    with pytest.raises(SystemExit) as raised:
        main()
    assert raised.value.code == EXIT_INTERNAL_ERROR


def test_a_crash_during_a_fault_is_raised_after_the_rollback(
    api: FakeApi, settings: Settings, monkeypatch: pytest.MonkeyPatch
) -> None:
    _, fault = runner.find_experiment("node-drain")
    monkeypatch.setattr(type(fault), "verify", Mock(side_effect=TypeError))
    monkeypatch.setattr(type(fault), "timing", dataclasses.replace(fault.timing, verify_timeout_s=0.1))
    with pytest.raises(InternalError):
        runner.run("node-drain", settings)
    assert any(change.endswith("/eviction") for change in api.changed)
    assert api.cordoned() == []


@pytest.mark.parametrize(
    "command", ["evenkeel.cli.main:main run", "pytest:main --evenkeel --disable-plugin-autoload -pevenkeel.plugin"]
)
@pytest.mark.integration(waits=True)
def test_a_crash_in_a_fault_ends_the_suite_with_its_own_exit_code(
    settings: Settings, tmp_path: Path, command: str
) -> None:
    cluster = [f"--kubeconfig={settings.kubeconfig}", "--context=fake", "--profile=lab", "--allow-disruption"]
    arguments = [*command.split(), *cluster, f"--app-url={settings.app_url}", "--controls=REC-01", "--run-dir=out"]
    result = subprocess.run(
        [sys.executable, "-c", WITH_DEFECT, *arguments], cwd=tmp_path, capture_output=True, text=True, check=False
    )
    output = result.stdout + result.stderr
    assert (result.returncode, "ZeroDivisionError" in output) == (EXIT_INTERNAL_ERROR, True), output
