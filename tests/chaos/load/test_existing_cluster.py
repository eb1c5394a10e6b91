"""An autoscaler on a cluster that Evenkeel did not create gets only the load that the policy allows."""

from __future__ import annotations

import json
import threading
from pathlib import Path
from typing import Any
from unittest.mock import Mock

import pytest
from msgspec.structs import replace

from evenkeel.base import progress
from evenkeel.base.result.loads import Load
from evenkeel.base.timing.waiting import wait_until
from evenkeel.chaos.context.settings import Settings
from evenkeel.chaos.experiment.runner import clean_up
from evenkeel.chaos.load import autoscaler_states, own_service, runner, surge
from evenkeel.chaos.load.evaluation import result_text
from evenkeel.kube.rest import Rest
from tests.chaos.clients.prober.local_server import LocalServer
from tests.chaos.load.simulated import SimulatedCluster
from tests.chaos.load.test_controls import evaluate, new_request
from tests.chaos.load.test_surge import SCALERS, Autoscaler

pytestmark = pytest.mark.integration(waits=True)

PROBES = {"probes": {"reference/web": [{"path": "/"}]}}
PERMITTED = PROBES | {"night": {"namespaces": ["reference"]}}


@pytest.fixture
def night(
    simulated: SimulatedCluster,
    service: LocalServer,
    settings: Settings,
    tmp_path: Path,
    monkeypatch: pytest.MonkeyPatch,
) -> Any:
    simulated.objects["/api/v1/namespaces/reference"] = {"metadata": {"name": "reference"}}
    monkeypatch.setattr(simulated, "_respond", Autoscaler(simulated, service).respond)
    monkeypatch.setattr(own_service, "_url", lambda *_: service.url.rstrip("/"))
    monkeypatch.setattr(surge, "POLL_S", 0.3)
    monkeypatch.setattr(surge, "WARMUP_S", 2)
    monkeypatch.setattr("evenkeel.chaos.load.scaling_confirmation.SCRAPE_LAG_S", 0)

    def run(policy: dict[str, Any], variant: str = "probes", **options: Any) -> Load:
        (file := tmp_path / "policy.yaml").write_text(json.dumps(policy))
        return runner.run("autoscaling", replace(settings, policy=str(file), **options), variant, None, False)

    yield run
    clean_up(replace(settings, namespace="reference"))


@pytest.mark.parametrize(
    ("policy", "options", "reason"),
    [
        (PROBES, {}, "not permitted in namespace reference"),
        (PERMITTED | {"disruption": {"namespaces": ["shop"]}}, {}, "not permitted in namespace reference"),
        (PERMITTED | {"probes": {"reference/web": [{"method": "POST"}]}}, {}, "needs `traffic.max_users`"),
        (PERMITTED, {"app": "replicaset/reference/web"}, "only a HorizontalPodAutoscaler of a Deployment"),
    ],
)
def test_an_autoscaler_that_may_not_be_driven_gets_no_request_and_has_the_reason(
    night: Any, service: LocalServer, policy: dict[str, Any], options: dict[str, Any], reason: str
) -> None:
    result = night(policy, **options)
    assert (result.verdict, service.heads) == ("not-applicable", [])
    assert reason in result.reason


def test_a_run_in_one_namespace_stays_within_the_users_that_the_policy_allows(night: Any) -> None:
    lines: list[str] = []
    with progress.reporting_to(lines.append):
        result = night(PROBES | {"traffic": {"max_users": 5}}, namespace="reference")
    assert result.verdict == "unknown"
    assert "5 requests a second used only" in result.reason
    assert "raise `traffic.max_users`" in result.reason
    assert any("with 5 requests a second; 1 of 1 replicas are Ready" in line for line in lines)
    assert "autoscaler web: cpu unknown (target 30m); 0 replicas, 1 desired" in result_text(result)


@pytest.mark.parametrize("variant", ["probes", "own"])
def test_a_stop_condition_ends_the_load_and_fails_the_control(
    night: Any, service: LocalServer, monkeypatch: pytest.MonkeyPatch, variant: str
) -> None:
    def break_service() -> None:
        wait_until(lambda: len(service.heads) > 30, 60)
        service.mode = "bad"

    # Without metrics, the load stays at one step. At the end of a step, failures alone would end it.
    monkeypatch.setattr(surge.Surge, "_usage", lambda _, since=0.0: None if since else 0.0)
    threading.Thread(target=break_service, daemon=True).start()
    result = night(PERMITTED | {"stop": {"outage_s": 1}}, variant)
    assert result.verdict == "fail"
    assert "the load was stopped: outage over 1 s" in result.reason
    sent = len(service.heads)
    assert not wait_until(lambda: len(service.heads) > sent, 1.5)
    monkeypatch.setattr(runner, "run", run := Mock(return_value=result))
    web = Mock(kind="Deployment", namespace="reference")
    assert evaluate("ELA-13", new_request(), Mock(replicated_nonzero=lambda: [web, web])).verdict == "fail"
    assert (result.reason_code, run.call_count) == ("stopped", 1)


def test_the_state_of_an_autoscaler_has_its_metric_target_replicas_and_unusual_conditions() -> None:
    def cpu(key: str, percent: int) -> list[object]:
        return [{"type": "Resource", "resource": {"name": "cpu", key: {"averageUtilization": percent}}}]

    conditions = [
        {"type": "AbleToScale", "status": "True", "reason": "ReadyForNewScale"},
        {"type": "ScalingLimited", "status": "True", "reason": "TooManyReplicas", "message": "free text"},
    ]
    status = {"currentMetrics": cpu("current", 240), "currentReplicas": 2, "desiredReplicas": 3}
    scaler = {"metadata": {"name": "web"}, "spec": {"metrics": cpu("target", 60)}}
    state = autoscaler_states.state_of(scaler | {"status": status | {"conditions": conditions}}, 12)
    assert autoscaler_states.line(state).strip() == (
        "+12.00 s autoscaler web: cpu 240% (target 60%); 2 replicas, 3 desired; ScalingLimited=True (TooManyReplicas)"
    )


def test_the_autoscalers_beside_a_users_own_traffic_are_recorded_once_for_each_change(
    simulated: SimulatedCluster, settings: Settings, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(autoscaler_states, "POLL_S", 0.2)
    status = {"desiredReplicas": 1}
    simulated.objects[SCALERS] = {"items": [{"metadata": {"name": "web"}, "status": status}]}
    with autoscaler_states.watching(Rest.for_cluster(settings.open_cluster()), ["reference"]) as states:
        assert not wait_until(lambda: len(states) > 1, 1)
        status["desiredReplicas"] = 3
        wait_until(lambda: len(states) > 1, 10)
    assert [state.desired_replicas for state in states] == [1, 3]
