"""The prober is killed after an outage. A measured violation still fails; otherwise the result is `unknown`."""

from __future__ import annotations

import signal

import pytest

from evenkeel.chaos.context.settings import Settings
from evenkeel.chaos.experiment import runner
from tests.adversarial.measurement.conftest import OnInjection, signal_prober
from tests.chaos.fake_api import FakeApi

pytestmark = pytest.mark.timed


@pytest.mark.parametrize(
    ("outage_s", "verdict", "message"), [(0.0, "unknown", "SIGKILL"), (0.4, "fail", "app: longest")]
)
def test_prober_killed_after_the_outage_does_not_pass(
    api: FakeApi, settings: Settings, on_injection: OnInjection, outage_s: float, verdict: str, message: str
) -> None:
    api.app_outage_s = outage_s
    on_injection(lambda: signal_prober(signal.SIGKILL, first_s=0.7))
    result = runner.run("pod-kill", settings)
    assert result.verdict == verdict, result.reason
    assert message in result.reason
