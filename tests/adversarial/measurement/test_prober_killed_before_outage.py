"""The prober is killed at the injection, so its file has only successful probes and misses the outage."""

from __future__ import annotations

import signal

import pytest

from evenkeel.chaos.context.settings import Settings
from evenkeel.chaos.experiment import runner
from tests.adversarial.measurement.conftest import OnInjection, signal_prober
from tests.chaos.fake_api import FakeApi

pytestmark = pytest.mark.integration(waits=True)


@pytest.mark.parametrize("signum", [signal.SIGKILL, signal.SIGTERM])
def test_result_is_unknown_when_the_prober_is_killed_at_the_injection(
    api: FakeApi, half_second_settings: Settings, on_injection: OnInjection, signum: signal.Signals
) -> None:
    api.app_outage_s = 1.0
    on_injection(lambda: signal_prober(signum))
    result = runner.run("pod-kill", half_second_settings)
    assert result.verdict == "unknown", result.reason
    assert signum.name in result.reason
    assert result.healed is not None
