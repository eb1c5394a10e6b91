"""An existing service is loaded at the URL that the user gives, observed, and left unchanged."""

from __future__ import annotations

from pathlib import Path

import msgspec
import pytest

from evenkeel.chaos.context.settings import Settings
from evenkeel.chaos.load import runner
from evenkeel.kube.clusters.kubeconfig import KubeconfigCluster
from tests.chaos.clients.prober.local_server import LocalServer
from tests.chaos.clients.prober.servers import http_server
from tests.chaos.clients.traffic.shop import serving, write_locustfile
from tests.chaos.load.simulated import SimulatedCluster

pytestmark = pytest.mark.integration(waits=True)


HPA_PATH = "/apis/autoscaling/v2/namespaces/reference/horizontalpodautoscalers"


def hpa(target: str) -> dict[str, object]:
    return {
        "metadata": {"name": "growing"},
        "spec": {"minReplicas": 4, "scaleTargetRef": {"kind": "Deployment", "name": target}},
        "status": {"desiredReplicas": 4},
    }


@pytest.fixture
def existing_service_settings(settings: Settings, service: LocalServer, monkeypatch: pytest.MonkeyPatch) -> Settings:
    monkeypatch.setattr(KubeconfigCluster, "node_port_url", lambda self, port: None)
    for name, value in (
        ("OWN_SERVICE_BASE_RATE", 10.0),
        ("OWN_SERVICE_PEAK_RATE", 50.0),
        ("OWN_SERVICE_WARMUP_S", 1.0),
        ("OWN_SERVICE_PEAK_DURATION_S", 3.0),
        ("OWN_SERVICE_COOLDOWN_S", 1.0),
    ):
        monkeypatch.setattr(f"evenkeel.chaos.load.scenarios.autoscaling.{name}", value)
    # On a busy test machine, one late second out of five would make the verdict unknown.
    monkeypatch.setattr("evenkeel.chaos.history.locust_recording.MAX_TIMER_LAG_S", 60.0)
    monkeypatch.setattr("evenkeel.chaos.load.recording.MAX_UNRECORDED_TRAFFIC_S", 60)
    return msgspec.structs.replace(settings, app_url=service.url.rstrip("/"))


def test_service_is_loaded_and_evaluated_but_not_changed(
    simulated: SimulatedCluster, existing_service_settings: Settings
) -> None:
    simulated.objects[HPA_PATH] = {"items": [hpa("other"), hpa("web")]}
    simulated.objects[f"{HPA_PATH}/growing"] = hpa("web")
    with http_server() as (port, requests):
        settings = msgspec.structs.replace(existing_service_settings, app_url=f"http://127.0.0.1:{port}/cart?id=1")
        result = runner.run("ELA-01", settings, "own")
    assert {request.line for request in requests} == {"GET /cart?id=1 HTTP/1.1"}
    assert (result.target, result.verdict) == ("reference/web", "fail"), result.reason
    assert "never: the autoscaler asked for more pods" in result.reason
    assert sum(p.ok for p in result.series[0].points) > 50
    changes = [c for c in simulated.changed if "/evenkeel" not in c and c != "POST /api/v1/namespaces"]
    assert changes == []


def test_a_named_prometheus_that_is_unreachable_makes_its_figure_unknown(
    simulated: SimulatedCluster, existing_service_settings: Settings
) -> None:
    simulated.objects[HPA_PATH] = {"items": [hpa("web")]}
    simulated.objects[f"{HPA_PATH}/growing"] = hpa("web")
    settings = msgspec.structs.replace(existing_service_settings, prometheus_url="http://127.0.0.1:1")
    [figure] = [metric for metric in runner.run("ELA-01", settings, "own").metrics if metric.name == "prometheus-up"]
    assert (figure.verdict, figure.budget) == ("unknown", 1)


def test_service_without_an_hpa_is_unknown(simulated: SimulatedCluster, existing_service_settings: Settings) -> None:
    simulated.objects[HPA_PATH] = {"items": [hpa("other")]}
    result = runner.run("ELA-01", existing_service_settings, "own")
    assert result.verdict == "unknown"
    assert "no HorizontalPodAutoscaler in reference scales web" in result.reason


def test_host_option_is_required(settings: Settings) -> None:
    with pytest.raises(runner.UsageError, match="give both --app-url"):
        runner.run("ELA-01", settings, "own")


@pytest.mark.timed
def test_an_outage_of_the_users_own_requests_is_a_figure_of_the_load_test(
    simulated: SimulatedCluster, existing_service_settings: Settings, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    simulated.objects[HPA_PATH] = {"items": [hpa("web")]}
    simulated.objects[f"{HPA_PATH}/growing"] = hpa("web")
    monkeypatch.setattr("evenkeel.chaos.clients.traffic.user_traffic.MIN_BASELINE_S", 0.5)
    with serving() as shop:
        simulated.before_request[f"GET {HPA_PATH}"] = lambda: setattr(shop, "failing", "/pay")
        traffic = {"locustfile": write_locustfile(tmp_path), "locust_host": shop.url, "locust_users": 2}
        settings = msgspec.structs.replace(existing_service_settings, max_outage_s=3, **traffic)
        result = runner.run("ELA-01", settings, "own")
    verdicts = {figure.name: figure.verdict for figure in result.metrics}
    assert (verdicts["outage of GET checkout"], verdicts["outage of GET /products/{id}"]) == ("fail", "pass")
    assert "p99 of GET /products/{id}" in verdicts
    assert "GET checkout: longest outage" in result.reason
