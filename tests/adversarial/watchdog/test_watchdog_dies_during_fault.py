"""If the watchdog is killed during a fault, the runner rolls back immediately and the result is `unknown`."""

from __future__ import annotations

import pytest

from tests.adversarial.watchdog.conftest import Start
from tests.chaos.fake_api import FakeApi

pytestmark = pytest.mark.integration(waits=True)


def test_runner_rolls_back_when_its_watchdog_is_killed(run: Start, api: FakeApi) -> None:
    runner = run(experiment="node-drain")
    runner.wait_until(lambda: api.cordoned() != [])
    runner.watchdog.kill()
    assert runner.wait_for_exit() == 5, runner.output
    assert "is gone" in runner.output
    assert api.cordoned() == []
    assert runner.is_cleaned_up(), runner.leftovers()
