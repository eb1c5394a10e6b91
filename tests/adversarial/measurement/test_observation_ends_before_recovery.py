"""The prober is killed, so the observation ends before the recovery. That is not a failure of the cluster."""

from __future__ import annotations

import signal

import pytest

from evenkeel.chaos.context.settings import Settings
from evenkeel.chaos.experiment import runner
from evenkeel.chaos.faults.observers import Steps
from evenkeel.chaos.faults.pods.pod_kill import PodKill
from evenkeel.chaos.history.observer import PODS
from evenkeel.chaos.history.recovery_step import RecoveryStep
from evenkeel.chaos.result import parse_timestamp
from tests.adversarial.measurement.conftest import OnInjection, signal_prober

pytestmark = pytest.mark.timed


@pytest.mark.rerun_if_cpu_starved(reason="asserts that the observation ends within 3 s")
def test_unobserved_recovery_is_unknown_when_the_prober_was_killed(
    lenient_settings: Settings, on_injection: OnInjection, monkeypatch: pytest.MonkeyPatch
) -> None:
    pending_steps = [RecoveryStep("recovered", None, "replacement-ready", "a replacement pod is Ready", poller=PODS)]
    monkeypatch.setattr(PodKill, "observers", (Steps(lambda _: pending_steps),))
    on_injection(lambda: signal_prober(signal.SIGKILL))
    result = runner.run("pod-kill", lenient_settings)
    assert result.verdict == "unknown", result.reason
    assert "killed by SIGKILL" in result.reason
    assert result.injected is not None
    assert result.healed is not None
    assert parse_timestamp(result.healed) - parse_timestamp(result.injected) < 3.0, (
        "as long as the observation lasts otherwise"
    )
