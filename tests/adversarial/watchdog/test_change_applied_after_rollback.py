"""The runner is paused while its request is in flight, and the watchdog rolls back before the change is applied.

The change must be rolled back again, although the journal already marks it as undone.
"""

from __future__ import annotations

import os
import signal

import pytest

from tests.adversarial.watchdog.conftest import Start
from tests.chaos.fake_api import FakeApi
from tests.chaos.run_process import WATCHDOG_TIMEOUT_S

pytestmark = pytest.mark.integration(waits=True)


@pytest.mark.parametrize("signum", [signal.SIGCONT, signal.SIGKILL])
def test_change_applied_after_its_rollback_is_rolled_back_again(
    run: Start, api: FakeApi, signum: signal.Signals
) -> None:
    runner = run(experiment="node-drain", watchdog_timeout_s=WATCHDOG_TIMEOUT_S)
    arrived: list[bool] = []

    def delay_until_rolled_back() -> None:
        runner.pause()
        runner.wait_for_watchdog_rollback()
        arrived.append(True)

    for node in ("worker-1", "worker-2", "worker-3"):
        api.before_request[f"PATCH /api/v1/nodes/{node}"] = delay_until_rolled_back
    runner.wait_until(lambda: bool(arrived) and api.cordoned() != [])
    os.kill(runner.process.pid, signum)
    assert runner.wait_for_exit() != 0
    assert runner.is_cleaned_up(), runner.leftovers()
    assert api.cordoned() == []
