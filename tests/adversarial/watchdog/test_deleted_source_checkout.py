"""The source files are deleted during a run and the runner dies. The watchdog has already imported what it needs."""

from __future__ import annotations

import shutil
from pathlib import Path

import pytest

from tests.adversarial.watchdog.conftest import Start
from tests.chaos.fake_api import FakeApi
from tests.chaos.run_process import ROOT

pytestmark = pytest.mark.integration(waits=True)


FOLDERS = ("evenkeel", "fixtures", "reports")


def test_watchdog_rolls_back_after_the_checkout_is_deleted(run: Start, api: FakeApi, tmp_path: Path) -> None:
    copy = tmp_path / "checkout"
    for folder in FOLDERS:
        shutil.copytree(ROOT / folder, copy / folder, ignore=shutil.ignore_patterns("__pycache__", "runs"))
    runner = run(experiment="node-drain", directory=copy, environment={"PYTHONPATH": str(copy)})
    runner.wait_until(lambda: api.cordoned() != [])
    assert runner.watchdog.cwd() == str(copy)
    shutil.rmtree(copy, ignore_errors=True)  # the runner may be writing bytecode
    assert not list(copy.rglob("*.py"))
    runner.process.kill()
    assert runner.is_cleaned_up(), runner.leftovers()
    assert api.cordoned() == []
