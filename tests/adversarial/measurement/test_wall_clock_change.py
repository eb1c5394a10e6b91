"""The wall clock goes back one hour at the injection. This is simulated in the test process only."""

from __future__ import annotations

import time

import pytest

from evenkeel.base.timing import clock
from evenkeel.chaos.context.settings import Settings
from evenkeel.chaos.experiment import runner
from evenkeel.chaos.result import parse_timestamp
from tests.adversarial.measurement.conftest import OnInjection
from tests.chaos.fake_api import FakeApi

pytestmark = pytest.mark.integration(simulated=True)


@pytest.mark.parametrize(("outage_s", "verdict"), [(0.0, "pass"), (0.6, "fail")])
def test_wall_clock_change_does_not_affect_the_verdict(
    api: FakeApi,
    settings: Settings,
    on_injection: OnInjection,
    monkeypatch: pytest.MonkeyPatch,
    outage_s: float,
    verdict: str,
) -> None:
    api.app_outage_s = outage_s
    real_time, unix_time = time.time, clock.current.unix_time

    def set_back() -> None:
        monkeypatch.setattr(clock.current, "unix_time", lambda: unix_time() - 3600.0)
        monkeypatch.setattr(time, "time", lambda: real_time() - 3600.0)

    on_injection(set_back)
    result = runner.run("pod-kill", settings)
    assert result.verdict == verdict, result.reason
    assert result.started is not None
    assert result.finished is not None
    assert 0.0 < parse_timestamp(result.finished) - parse_timestamp(result.started) < 60.0
