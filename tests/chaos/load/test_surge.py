"""The real Locust drives a simulated autoscaler, whose pods use CPU in proportion to the requests that arrive."""

from __future__ import annotations

import json
import time
from datetime import UTC, datetime
from pathlib import Path
from typing import Any
from unittest.mock import Mock

import msgspec
import pytest
from msgspec.structs import replace

from evenkeel.base.profile.fields import MAX_LOCUST_USERS, Probe
from evenkeel.base.timing.waiting import wait_until
from evenkeel.chaos.context.settings import Settings
from evenkeel.chaos.history import history_file
from evenkeel.chaos.load import own_service, runner, scale_down_window, surge
from evenkeel.chaos.load.seconds import sum_stats
from evenkeel.chaos.load.traffic import RunningTraffic
from tests.chaos.clients.prober.local_server import LocalServer
from tests.chaos.fake_api import pod
from tests.chaos.load.simulated import SimulatedCluster, merge

SCALERS = "/apis/autoscaling/v2/namespaces/reference/horizontalpodautoscalers"
DEPLOYMENT = "/apis/apps/v1/namespaces/reference/deployments/web"
PODS = "/api/v1/namespaces/reference/pods"
TARGET = 30  # millicores, of which each request a second costs one
LOCUSTFILE = """
from locust import FastHttpUser, constant, task
class Buyer(FastHttpUser):
    wait_time = constant(0.2)
    @task
    def buy(self):
        self.client.get("/", headers={"Authorization": "s3cret"})
"""


class Autoscaler:
    """Scales from one pod to two above the target, and back only while its window is short."""

    def __init__(self, api: SimulatedCluster, service: LocalServer) -> None:
        self.service, self.otherwise = service, api._respond
        self.counts = [(0.0, 0)]
        metric = {"type": "Resource", "resource": {"name": "cpu", "target": {"averageValue": f"{TARGET}m"}}}
        self.spec: dict[str, Any] = {"minReplicas": 1, "maxReplicas": 2, "metrics": [metric]}
        self.spec["scaleTargetRef"] = {"kind": "Deployment", "name": "web"}
        self.spec["behavior"] = {"scaleDown": {"stabilizationWindowSeconds": 600}}
        self.replicas = 0  # until the load test asks for the autoscaler

    @property
    def window_s(self) -> int:
        return int(self.spec["behavior"]["scaleDown"]["stabilizationWindowSeconds"])

    def respond(self, method: str, path: str, query: dict[str, list[str]], body: Any) -> tuple[int, Any]:
        self.counts.append((now := time.monotonic(), len(self.service.heads)))
        rate = self.counts[-1][1] - max(count for at, count in self.counts if at <= now - 1)
        _, deployment = self.otherwise("GET", DEPLOYMENT, {}, None)
        if path == DEPLOYMENT and self.replicas:
            spec = {"replicas": self.replicas}
            return 200, deployment | {"spec": deployment["spec"] | spec}
        if path.endswith("/reference/services"):
            metadata = {"namespace": "reference", "name": "web"}
            return 200, {
                "items": [{"metadata": metadata, "spec": {"selector": {"app": "web"}, "ports": [{"port": 80}]}}]
            }
        if path.startswith(SCALERS):
            merge(self.spec, body["spec"] if method == "PATCH" else {})
            is_large = rate > 1.1 * TARGET or (self.replicas == 2 and self.window_s == 600)
            self.replicas = 1 + is_large
            scaler = {"metadata": {"name": "web"}, "spec": self.spec, "status": {"desiredReplicas": self.replicas}}
            return 200, {"items": [scaler]} if path == SCALERS else scaler
        pods = [pod("reference", f"web-{number}", "worker-1") for number in range(self.replicas)]
        for item in pods:
            item["metadata"]["labels"] = deployment["spec"]["selector"]["matchLabels"]
            item["metadata"]["ownerReferences"] = [{"kind": "ReplicaSet", "name": "web", "controller": True}]
            item |= {"timestamp": datetime.now(UTC).isoformat(), "window": "2s"}
            item["containers"] = [{"usage": {"cpu": f"{rate}m"}}]
        if pods and (path == PODS or "metrics.k8s.io/v1beta1/namespaces" in path):
            return 200, {"items": pods}
        return self.otherwise(method, path, query, body)


@pytest.mark.integration(waits=True)
@pytest.mark.parametrize("user", ["probes", "locustfile"])
def test_an_autoscaler_is_driven_up_and_down_and_judged_by_its_real_window(
    simulated: SimulatedCluster,
    service: LocalServer,
    settings: Settings,
    tmp_path: Path,
    monkeypatch: pytest.MonkeyPatch,
    user: str,
) -> None:
    autoscaler, saved = Autoscaler(simulated, service), Mock()
    monkeypatch.setattr(simulated, "_respond", autoscaler.respond)
    monkeypatch.setattr(history_file, "save", saved)
    monkeypatch.setattr(scale_down_window, "on_kind", Mock())
    monkeypatch.setattr(own_service, "_url", lambda *_: service.url.rstrip("/"))
    for name, value in {"POLL_S": 0.3, "WARMUP_S": 2, "SERVING_S": 1, "SETTLED_S": 1}.items():
        monkeypatch.setattr(surge, name, value)
    monkeypatch.setattr("evenkeel.chaos.load.recording.MIN_RECOVERED_S", 1)
    monkeypatch.setattr("evenkeel.chaos.load.scaling_confirmation.SCRAPE_LAG_S", 0)
    monkeypatch.setattr("evenkeel.chaos.history.locust_recording.MAX_TIMER_LAG_S", 60.0)
    policies = {
        "probes": {"probes": {"reference/web": [{"headers": {"Authorization": "s3cret"}}]}},
        "locustfile": {
            "traffic": {"locustfile": "users.py", "host": service.url.rstrip("/"), "users": 2, "max_users": 50}
        },
    }
    (tmp_path / "users.py").write_text(LOCUSTFILE)
    (policy := tmp_path / "policy.yaml").write_text(json.dumps(policies[user]))

    result = runner.run("autoscaling", replace(settings, policy=str(policy)), "probes")

    assert result.verdict == "pass", result.reason
    figures = {figure.name: figure.value or 0 for figure in result.metrics}
    assert figures["shrunk"] > figures[scale_down_window.SKIPPED] == 600 - scale_down_window.SHORT_WINDOW_S
    assert autoscaler.window_s == 600
    assert all(b"authorization: s3cret" in head for head in service.heads)
    assert 1 < service.connections < len(service.heads) / 2
    assert "s3cret" not in str(msgspec.to_builtins([result, saved.call_args.args[0]]))


@pytest.mark.integration
@pytest.mark.parametrize(
    ("mode", "expected", "succeeds"),
    [
        ("bad", {"expect_status": 503}, True),
        ("good", {"expect_status": 201}, False),
        ("garbage", {"expect_text": "ok"}, False),
        ("close", {}, False),
    ],
)
def test_a_write_is_sent_once_and_judged_as_its_probe_says(
    service: LocalServer, mode: str, expected: dict[str, Any], succeeds: bool
) -> None:
    service.mode = mode
    probe = Probe(method="PUT", path="/a?b=c%2Fd", body="é", **expected)
    locust = RunningTraffic(own_service.of_probes([probe], service.url.rstrip("/")))
    wait_until(lambda: service.bodies, 60)
    locust.stop()
    stats = sum_stats(locust.seconds())
    assert service.heads[0].startswith(b"put /a?b=c%2fd ")
    assert service.bodies == ["é".encode()] * (stats.ok if succeeds else stats.failed)


def test_a_load_below_the_target_says_how_many_users_would_do() -> None:
    assert surge.shortfall("20 users", 20, 0.35).endswith("35% of the CPU target (about 80 users would do)")
    assert surge.next_users(20, 0.35, 0, most=20) is None


@pytest.mark.parametrize(
    ("users", "usage", "cores", "expected"),
    [
        (10, 0.7, 0, 20),
        (10, 0, 0, 100),
        (100, 0.1, 0.35, 200),
        (100, 0.1, 0.7, None),
        (MAX_LOCUST_USERS, 0.5, 0, None),
    ],
)
def test_the_load_grows_towards_the_target_as_far_as_locust_can(
    users: int, usage: float, cores: float, expected: int | None
) -> None:
    assert surge.next_users(users, usage, cores) == expected
