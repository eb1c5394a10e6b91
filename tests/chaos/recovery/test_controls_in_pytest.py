"""Controls inject their faults through the fixture `chaos`, also in a project that has fixtures of the same names."""

from __future__ import annotations

import json
import subprocess
import sys
from datetime import date, timedelta
from pathlib import Path
from typing import Any

import pytest

from evenkeel.chaos.context.settings import Settings
from tests.chaos.short_waits import SHORTEN_WAITS

PROJECT = (
    SHORTEN_WAITS
    + """
import signal, pytest
from evenkeel.chaos.experiment import runner
from evenkeel.chaos.result import Result


@pytest.fixture
def chaos():
    raise RuntimeError

@pytest.fixture
def audits():
    raise RuntimeError
"""
)
LONG_OUTAGE = """
from evenkeel.chaos.result import Check, RequestResult

targets = [RequestResult(name="app", kind="app", verdict="fail", budget_s=1)]
checks = [Check(name="restart", verdict="pass")]
healthy = "2026-01-01T00:00:00.000Z"
runner.run = lambda name, *_: Result(name=name, verdict="fail", healthy=healthy, targets=targets, checks=checks)
"""
INTERRUPTED = """
def ends_in_order(name, *_):
    signal.signal(signal.SIGINT, lambda *_: None)
    signal.raise_signal(signal.SIGINT)
    return Result(name=name, verdict="pass", injected="2026-01-01T00:00:00.000Z")

runner.run = ends_in_order
"""


def run_controls(controls: str, conftest: str, settings: Settings, folder: Path, policy: str = "") -> dict[str, Any]:
    (folder / "project.py").write_text(conftest)
    (folder / "policy.yaml").write_text(
        "extends: lab\ninside: []\nbudgets: {F-01: {app: 9, api-read: 9, api-write: 9}}\n" + policy
    )
    command = [sys.executable, "-m", "pytest", "--disable-plugin-autoload", "-pevenkeel.plugin", "-pproject"]
    command += ["--evenkeel", f"--kubeconfig={settings.kubeconfig}", "--context=fake", "--allow-disruption"]
    command += ["--policy=policy.yaml", f"--app-url={settings.app_url}", f"--controls={controls}", "--run-dir=out"]
    subprocess.run(command, cwd=folder, check=False)
    return dict(json.loads((folder / "out/run.json").read_text()))


@pytest.mark.integration(waits=True)
def test_the_fault_of_a_control_is_audited_and_reaches_the_last_controls(settings: Settings, tmp_path: Path) -> None:
    run = run_controls("REC-01,REC-04,REC-41", PROJECT, settings, tmp_path)
    verdicts = {control["id"]: control["verdict"] for control in run["controls"]}
    assert verdicts == {"REC-01": "pass", "REC-04": "not-applicable", "REC-41": "pass"}
    assert run["controls"][0]["checked"]
    assert "audits" in [check["name"] for check in run["experiments"][0]["checks"]]


@pytest.mark.integration(waits=True)
def test_an_interrupted_experiment_is_reported_and_no_other_starts(settings: Settings, tmp_path: Path) -> None:
    run = run_controls("REC-43,REC-44", PROJECT + INTERRUPTED, settings, tmp_path)
    assert (run["state"], [experiment["name"] for experiment in run["experiments"]]) == ("interrupted", ["surplus-pod"])
    assert {control["verdict"] for control in run["controls"]} == {"unknown"}


@pytest.mark.integration(waits=True)
def test_a_waived_violation_fails_no_assertion(settings: Settings, tmp_path: Path) -> None:
    expires = date.today() + timedelta(days=9)
    waiver = f"control: REC-02, selector: {{name: '*app'}}, justification: one replica, owner: shop, expires: {expires}"
    run = run_controls("REC-02,REC-08", PROJECT + LONG_OUTAGE, settings, tmp_path, f"waivers: [{{{waiver}}}]")
    assert [(control["verdict"], len(control["findings"])) for control in run["controls"]] == [
        ("waived", 1),
        ("fail", 1),
    ]
