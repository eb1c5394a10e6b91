"""An experiment in which no probed target has a recovery objective verifies nothing."""

from __future__ import annotations

from dataclasses import replace

import pytest

from evenkeel.chaos.context.settings import Settings
from evenkeel.chaos.experiment import runner
from evenkeel.chaos.faults.pods.pod_kill import PodKill

pytestmark = pytest.mark.integration(simulated=True)


def test_result_is_unknown_when_no_target_has_a_recovery_objective(
    settings: Settings, monkeypatch: pytest.MonkeyPatch
) -> None:
    disruption = replace(PodKill.disruption, stopped_probes=frozenset({"api-read", "api-write", "app"}))
    monkeypatch.setattr(PodKill, "disruption", disruption)
    result = runner.run("pod-kill", settings)
    assert result.verdict == "unknown"
    assert "no target had a recovery objective" in result.reason
