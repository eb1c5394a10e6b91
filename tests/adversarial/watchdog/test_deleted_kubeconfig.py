"""The kubeconfig is deleted during a run and the runner dies. The watchdog can still reach the cluster."""

from __future__ import annotations

from pathlib import Path

import pytest

from tests.adversarial.watchdog.conftest import Start
from tests.chaos.fake_api import FakeApi

pytestmark = pytest.mark.integration(waits=True)


def test_watchdog_rolls_back_after_the_kubeconfig_is_deleted(run: Start, api: FakeApi, tmp_path: Path) -> None:
    runner = run(experiment="node-drain")
    runner.wait_until(lambda: api.cordoned() != [])
    (tmp_path / "kubeconfig").unlink()
    runner.process.kill()
    assert runner.is_cleaned_up(), runner.leftovers()
    assert api.cordoned() == []
