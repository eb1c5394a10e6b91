"""Probes fail only while the reference target, which no fault affects, fails too. That is neither pass nor fail."""

from __future__ import annotations

import pytest

from evenkeel.chaos.context.settings import Settings
from evenkeel.chaos.experiment import runner
from evenkeel.kube.clusters.cluster import ExternalUrls
from evenkeel.kube.clusters.kubeconfig import KubeconfigCluster
from tests.adversarial.measurement.conftest import OnInjection
from tests.chaos.clients.prober.local_server import LocalServer
from tests.chaos.fake_api import FakeApi
from tests.clocks import later

pytestmark = pytest.mark.integration(simulated=True)


def test_result_is_unknown_when_the_reference_target_fails_too(
    api: FakeApi,
    app_settings: Settings,
    application: LocalServer,
    on_injection: OnInjection,
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    monkeypatch.setattr(KubeconfigCluster, "external_urls", lambda _: ExternalUrls(control=application.url))

    def both_down() -> None:
        application.mode = "bad"
        later(0.6, setattr, application, "mode", "good")

    on_injection(both_down)
    result = runner.run("pod-kill", app_settings)
    assert result.verdict == "unknown", result.reason
    assert "the reference target failed too" in result.reason
