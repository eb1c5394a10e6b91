"""The state directory is deleted during a run. The fault must be rolled back whether or not the runner survives."""

from __future__ import annotations

import shutil

import pytest

from tests.adversarial.watchdog.conftest import Start
from tests.chaos.fake_api import FakeApi

pytestmark = pytest.mark.integration(waits=True)


@pytest.mark.parametrize("runner_fate", ["dies", "goes on"])
def test_fault_is_rolled_back_after_the_journal_is_deleted(run: Start, api: FakeApi, runner_fate: str) -> None:
    runner = run(experiment="node-drain")
    runner.wait_until(lambda: api.cordoned() != [])
    # moved away first: the watchdog writes the journal again while files are deleted one by one
    shutil.rmtree(runner.state.rename(runner.state.with_name("deleted")))
    if runner_fate == "dies":
        runner.process.kill()
    runner.wait_for_exit()
    runner.wait_until_objects_are_deleted()
    assert api.cordoned() == []
