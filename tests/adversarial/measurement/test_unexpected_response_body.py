"""The application returns an error page with status 200. Probes with an expected text detect it."""

from __future__ import annotations

import msgspec
import pytest

from evenkeel.chaos.context.settings import Settings
from evenkeel.chaos.experiment import runner
from tests.adversarial.measurement.conftest import OnInjection
from tests.chaos.clients.prober.local_server import LocalServer
from tests.clocks import later

pytestmark = pytest.mark.integration(simulated=True)


def test_response_without_the_expected_text_is_an_outage(
    app_settings: Settings, application: LocalServer, on_injection: OnInjection
) -> None:
    def serve_wrong_body() -> None:
        application.mode = "garbage"
        later(0.6, setattr, application, "mode", "good")

    on_injection(serve_wrong_body)
    result = runner.run("pod-kill", msgspec.structs.replace(app_settings, app_expect="ok"))
    assert result.verdict == "fail", result.reason
    assert "app: longest outage 0." in result.reason
