"""The prober is paused at the injection and resumed after the outage, so no probe fails."""

from __future__ import annotations

import signal

import pytest

from evenkeel.chaos.context.settings import Settings
from evenkeel.chaos.experiment import runner
from tests.adversarial.measurement.conftest import OnInjection, signal_prober
from tests.chaos.fake_api import FakeApi

pytestmark = pytest.mark.timed


@pytest.mark.rerun_if_cpu_starved(reason="expects a measured gap between 1 s and 2 s")
def test_result_is_unknown_when_the_prober_is_paused_during_the_outage(
    api: FakeApi, half_second_settings: Settings, on_injection: OnInjection
) -> None:
    api.app_outage_s = 0.8
    on_injection(lambda: signal_prober(signal.SIGSTOP, signal.SIGCONT, apart_s=1.2))
    result = runner.run("pod-kill", half_second_settings)
    assert result.verdict == "unknown", result.reason
    assert "app: no probe was sent for 1." in result.reason
    [app] = [t for t in result.targets if t.name == "app"]
    assert app.longest_outage_s + app.error_bar_s >= 0.8
