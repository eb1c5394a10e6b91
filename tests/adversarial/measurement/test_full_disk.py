"""From the injection on, the samples file cannot grow, as on a full disk. It holds only successful probes."""

from __future__ import annotations

import resource

import pytest

from evenkeel.chaos.context.settings import Settings
from evenkeel.chaos.experiment import runner
from tests.adversarial.measurement.conftest import OnInjection, current_prober
from tests.chaos.fake_api import FakeApi

pytestmark = pytest.mark.integration(waits=True)


def limit_file_size() -> None:
    prober = current_prober()
    assert prober.pid is not None
    size = prober.path.stat().st_size + 10
    resource.prlimit(prober.pid, resource.RLIMIT_FSIZE, (size, size))


def test_result_is_unknown_when_samples_cannot_be_written(
    api: FakeApi, settings: Settings, on_injection: OnInjection
) -> None:
    api.app_outage_s = 1.0
    on_injection(limit_file_size)
    result = runner.run("pod-kill", settings)
    assert result.verdict == "unknown", result.reason
    assert "could be written" in result.reason or "File too large" in result.reason
