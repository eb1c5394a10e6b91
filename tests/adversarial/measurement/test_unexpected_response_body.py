"""The application returns an error page with status 200. Probes with an expected text detect it."""

from __future__ import annotations

import threading

import msgspec
import pytest

from evenkeel.chaos.context.settings import Settings
from evenkeel.chaos.experiment import runner
from tests.adversarial.measurement.conftest import OnInjection
from tests.chaos.clients.prober.local_server import LocalServer

pytestmark = pytest.mark.timed


@pytest.mark.rerun_if_cpu_starved(reason="expects a measured outage of less than 1 s")
def test_response_without_the_expected_text_is_an_outage(
    app_settings: Settings, application: LocalServer, on_injection: OnInjection
) -> None:
    def serve_wrong_body() -> None:
        application.mode = "garbage"
        threading.Timer(0.6, setattr, args=(application, "mode", "good")).start()

    on_injection(serve_wrong_body)
    result = runner.run("pod-kill", msgspec.structs.replace(app_settings, app_expect="ok"))
    assert result.verdict == "fail", result.reason
    assert "app: longest outage 0." in result.reason
