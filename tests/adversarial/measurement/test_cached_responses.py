"""The application is down, but a cache in front of it keeps returning 200."""

from __future__ import annotations

import pytest

from evenkeel.chaos.context.settings import Settings
from evenkeel.chaos.experiment import runner
from tests.adversarial.measurement.conftest import OnInjection
from tests.chaos.clients.prober.local_server import LocalServer

pytestmark = pytest.mark.integration(simulated=True)


def test_result_is_unknown_when_responses_come_from_a_cache(
    app_settings: Settings, application: LocalServer, on_injection: OnInjection
) -> None:
    on_injection(lambda: setattr(application, "mode", "cached"))
    result = runner.run("pod-kill", app_settings)
    assert result.verdict == "unknown", result.reason
    assert "came from a cache" in result.reason
