"""The runner is paused between its journal entry and its change until the watchdog has rolled back.

When it resumes it must not make the change, which would stay in the cluster.
"""

from __future__ import annotations

import pytest

from tests.adversarial.watchdog.conftest import Start, when_journalled
from tests.chaos.fake_api import FakeApi
from tests.chaos.run_process import WATCHDOG_TIMEOUT_S

pytestmark = pytest.mark.integration(waits=True)


LAST_READ = "GET /api/v1/pods"  # before the node is cordoned


def test_resumed_runner_does_not_inject_after_the_watchdog_rolled_back(run: Start, api: FakeApi) -> None:
    runner = run(experiment="node-drain", watchdog_timeout_s=WATCHDOG_TIMEOUT_S)
    when_journalled(api, runner, LAST_READ, runner.pause)
    runner.wait_for_watchdog_rollback()
    api.changed.clear()
    runner.resume()
    assert runner.wait_for_exit() == 5, runner.output
    assert "paused or stuck" in runner.output
    assert [c for c in api.changed if c.startswith("POST /api/v1/namespaces/reference")] == []
    assert api.cordoned() == []
    assert runner.is_cleaned_up(), runner.leftovers()
