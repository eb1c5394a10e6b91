"""The watchdog runs in another directory, but must find a kubeconfig and state directory given as relative paths."""

from __future__ import annotations

import os
from pathlib import Path

import pytest

from tests.adversarial.watchdog.conftest import Start
from tests.chaos.fake_api import FakeApi

pytestmark = pytest.mark.integration(waits=True)


def test_watchdog_rolls_back_when_paths_are_relative(run: Start, api: FakeApi, tmp_path: Path) -> None:
    api.kubeconfig(tmp_path)
    runner = run(
        experiment="node-drain",
        kubeconfig="kubeconfig",
        directory=tmp_path,
        environment={"EVENKEEL_STATE": os.path.relpath(tmp_path / "state", tmp_path)},
    )
    runner.wait_until(lambda: api.cordoned() != [])
    runner.process.kill()
    assert runner.is_cleaned_up(), runner.leftovers()
    assert api.cordoned() == []
