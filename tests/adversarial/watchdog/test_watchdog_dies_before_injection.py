"""If the watchdog is killed or stopped after the journal entry, the runner must not make the change."""

from __future__ import annotations

import signal

import pytest

from tests.adversarial.watchdog.conftest import Start, when_journalled
from tests.chaos.fake_api import FakeApi

pytestmark = pytest.mark.integration(waits=True)


@pytest.mark.parametrize("signum", [signal.SIGKILL, signal.SIGSTOP])
def test_fault_is_not_injected_without_a_live_watchdog(run: Start, api: FakeApi, signum: signal.Signals) -> None:
    runner = run(experiment="node-drain")
    when_journalled(api, runner, "GET /api/v1/pods", lambda: runner.watchdog.send_signal(signum))
    assert runner.wait_for_exit() == 5, runner.output
    assert "nothing more will be changed" in runner.output
    assert "POST /api/v1/namespaces/reference" not in " ".join(api.changed)
    assert api.cordoned() == []
    assert runner.is_cleaned_up(), runner.leftovers()
