"""The prober exits at its maximum duration, and the outage comes later."""

from __future__ import annotations

import pytest

from evenkeel.chaos.context.settings import Settings
from evenkeel.chaos.experiment import runner
from evenkeel.chaos.experiment.measuring import clients
from tests.adversarial.measurement.conftest import OnInjection, current_prober
from tests.chaos.fake_api import FakeApi

pytestmark = pytest.mark.integration(waits=True)


def test_result_is_unknown_when_the_prober_reaches_its_maximum_duration(
    api: FakeApi, settings: Settings, on_injection: OnInjection, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(clients, "MAX_DURATION_S", 2.5)

    def start_outage_after_prober_exits() -> None:
        while current_prober().alive:
            pass
        api.app_outage_s = 1.0

    on_injection(start_outage_after_prober_exits)
    result = runner.run("pod-kill", settings)
    assert result.verdict == "unknown", result.reason
    assert "maximum duration" in result.reason
