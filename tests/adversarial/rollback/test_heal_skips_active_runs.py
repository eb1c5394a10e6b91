"""`heal` must not roll back a run that is still alive: that would spoil its measurement and release its Lease."""

from __future__ import annotations

import pytest

from tests.adversarial.rollback.conftest import Heal
from tests.adversarial.watchdog.conftest import Start
from tests.chaos.fake_api import RUN_LEASE, FakeApi

pytestmark = pytest.mark.integration(waits=True)


def test_active_run_is_not_rolled_back(run: Start, heal: Heal, api: FakeApi) -> None:
    runner = run(experiment="node-drain", watchdog_timeout_s=120.0)
    runner.wait_until(lambda: api.cordoned() != [])
    runner.pause()  # so that it can't end before heal does; it still lives
    healed = heal("--timeout", "2")
    cordoned = api.cordoned()
    lease = f"{RUN_LEASE}/evenkeel-run" in api.objects
    runner.resume()
    assert healed.code == 0, healed.output
    assert f"kill {runner.process.pid}" in healed.output
    assert cordoned
    assert lease
    runner.wait_for_exit()
    assert runner.is_cleaned_up(), runner.leftovers()
