"""If the application fails or is not measured during the baseline, no fault is injected and the result is `unknown`."""

from __future__ import annotations

import os
import signal
import time

import pytest

from evenkeel.chaos.clients.prober.prober import Prober
from evenkeel.chaos.context.settings import Settings
from evenkeel.chaos.experiment import runner
from evenkeel.chaos.experiment.measuring import baseline
from tests.chaos.clients.prober.local_server import LocalServer
from tests.chaos.fake_api import PODS, FakeApi

pytestmark = pytest.mark.integration(simulated=True)


@pytest.mark.parametrize(
    ("mode", "message"),
    [
        ("bad", " of "),
        ("cached", "came from a cache"),
        pytest.param("hang", "app", marks=pytest.mark.integration(waits=True)),
    ],
)
def test_failing_baseline_prevents_the_injection(
    api: FakeApi,
    app_settings: Settings,
    application: LocalServer,
    monkeypatch: pytest.MonkeyPatch,
    mode: str,
    message: str,
) -> None:
    application.mode = mode
    monkeypatch.setattr(baseline, "TIMEOUT_S", 1.5)
    result = runner.run("pod-kill", app_settings)
    assert result.verdict == "unknown", result.reason
    assert message in result.reason
    assert f"DELETE {PODS}/web-0" not in api.changed


@pytest.mark.parametrize("signum", [signal.SIGSTOP, signal.SIGKILL])
@pytest.mark.integration(waits=True)
def test_unmeasured_baseline_prevents_the_injection(
    api: FakeApi, settings: Settings, monkeypatch: pytest.MonkeyPatch, signum: signal.Signals
) -> None:
    start = Prober.start

    def start_and_stop(prober: Prober) -> None:
        start(prober)
        time.sleep(0.2)
        assert prober.pid is not None
        os.kill(prober.pid, signum)

    monkeypatch.setattr(Prober, "start", start_and_stop)
    monkeypatch.setattr("evenkeel.chaos.clients.prober.prober.STOP_TIMEOUT_S", 0.2)
    monkeypatch.setattr(baseline, "TIMEOUT_S", 2.0)
    result = runner.run("pod-kill", settings)
    assert result.verdict == "unknown", result.reason
    assert f"DELETE {PODS}/web-0" not in api.changed
