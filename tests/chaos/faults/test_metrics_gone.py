"""The fault that stops metrics-server or Prometheus, and its checks of autoscalers. The changes are synthetic."""

from __future__ import annotations

from types import SimpleNamespace
from typing import Any, cast

import msgspec
import pytest

from evenkeel.chaos.context.experiment_context import ExperimentContext
from evenkeel.chaos.faults.observers import has_recovered, recovery_steps
from evenkeel.chaos.faults.pods import autoscaled, metrics_gone
from evenkeel.chaos.faults.pods.autoscaled import ScalingState
from evenkeel.chaos.faults.pods.metrics_gone import (
    METRICS_API_SERVICE,
    METRICS_SERVER_VARIANT,
    PROMETHEUS_VARIANT,
    MetricsGone,
    check_nothing_changed,
)
from evenkeel.chaos.faults.victim import NoVictimError, Victim
from evenkeel.chaos.history.observer import Change
from evenkeel.chaos.safety.rollback import RollbackError
from evenkeel.kube.clusters.cluster import Capability, Cluster, ClusterError
from evenkeel.kube.rest import Rest, RestError
from tests.chaos.faults.observations import CONTROL_PLANE_NODE, observation_of, required_steps

FAULT = MetricsGone()
VICTIM = Victim(
    kind="Deployment", name="metrics-server", namespace="kube-system", variant=METRICS_SERVER_VARIANT, tag="scaled-1"
)


def change(at: float, subject: str, new: Any) -> Change:
    return Change(at=at, key=subject, old=None, new=new)


def scaling_changes(*states: tuple[int, str]) -> list[Change]:
    """Return one change of the scaling state per second, from 0.0. The tests inject the fault at 0.5."""
    return [
        change(float(n), "scaled/scaled-1", ScalingState(replicas=replicas, active=active))
        for n, (replicas, active) in enumerate(states)
    ]


@pytest.mark.parametrize(
    ("history", "verdict"),
    [
        ([(3, "True"), (3, "False: FailedGetResourceMetric")], "pass"),
        ([(3, "True"), (2, "False: FailedGetResourceMetric"), (3, "True")], "fail"),
        ([(2, "True"), (3, "True")], "pass"),
        ([], "unknown"),
    ],
)
def test_replica_count_is_compared_with_the_one_at_the_injection(history: list[tuple[int, str]], verdict: str) -> None:
    states = autoscaled.scaling_states(observation_of(scaling_changes(*history), 0.5, VICTIM))
    assert autoscaled.check_not_scaled_down(states).verdict == verdict


def test_deletion_of_the_test_workload_is_not_a_scale_down() -> None:
    changes = [*scaling_changes((3, "True"), (3, "False: x")), change(9.0, "scaled/scaled-1", None)]
    assert (
        autoscaled.check_not_scaled_down(autoscaled.scaling_states(observation_of(changes, 0.5, VICTIM))).verdict
        == "pass"
    )


def test_observation_waits_until_the_autoscaler_reports_that_it_is_inactive() -> None:
    changes = scaling_changes((3, "True"), (3, "True"), (3, "False: FailedGetResourceMetric"))
    assert required_steps(FAULT, observation_of(changes, 0.5, VICTIM)) == {"autoscaler-inactive": 1.5}
    [step] = recovery_steps(FAULT.observers, observation_of(changes, 0.5, VICTIM))
    assert (step.kind, step.timed) == ("detected", False)
    assert "FailedGetResourceMetric" in step.description
    assert not has_recovered(FAULT.observers, observation_of(changes[:2], 0.5, VICTIM))


def test_stopping_prometheus_must_not_change_cluster_state() -> None:
    quiet = [change(0.2, "node/w1", "Ready"), change(1.0, "scaled", "")]
    assert check_nothing_changed(observation_of(quiet, 0.5)).verdict == "pass"
    check = check_nothing_changed(observation_of([*quiet, change(1.0, "lease/kube-scheduler", ("b", 2))], 0.5))
    assert (check.verdict, "lease/kube-scheduler" in check.message) == ("fail", True)


@pytest.mark.parametrize(
    ("after", "proven"), [("none", True), ("no response", True), ("u2", False), ("started later", False), ("u1", False)]
)
def test_injection_is_verified_only_while_the_victim_is_gone_and_not_replaced(after: str, proven: bool) -> None:
    assert FAULT.verify(CONTROL_PLANE_NODE, {"what": "u1"}, {"what": after}) is proven


def test_only_prometheus_needs_more_than_the_api() -> None:
    assert (FAULT.requirements.capabilities, FAULT.requirements.variant_capabilities) == (
        frozenset(),
        {PROMETHEUS_VARIANT: frozenset({Capability.MONITORING})},
    )


class FakeRest:
    """A fake REST client with the metrics APIService, its Service and its Deployment."""

    find = Rest.find
    replicas = 2

    def __init__(self, *, available: list[str], selector: dict[str, str] | None = None, served: bool = True) -> None:
        self.available = available
        self.served = served
        self.selector = {"k8s-app": "metrics-server"} if selector is None else selector
        self.deleted: list[str] = []
        self.merged: list[tuple[str, Any]] = []

    def get(self, path: str, kind: type[Any], query: Any = None, *, timeout_s: float = 5.0) -> Any:
        if path.endswith(METRICS_API_SERVICE):
            if not self.served:
                raise RestError("404", 404)
            status = self.available.pop(0) if len(self.available) > 1 else self.available[0]
            api_service = {"spec": {"service": {"namespace": "kube-system", "name": "metrics"}}}
            return msgspec.convert(
                api_service | {"status": {"conditions": [{"type": "Available", "status": status}]}}, kind
            )
        if "/services/" in path:
            return msgspec.convert({"spec": {"selector": self.selector}}, kind)
        raise AssertionError(path)

    def items(self, path: str, kind: type[Any]) -> Any:
        template = {"metadata": {"labels": {"k8s-app": "metrics-server", "x": "y"}}}
        return [
            msgspec.convert(
                {
                    "metadata": {"name": "server", "resourceVersion": "7"},
                    "spec": {"replicas": self.replicas, "template": template},
                },
                kind,
            )
        ]

    def merge(self, path: str, body: Any) -> None:
        self.merged.append((path, body))

    def delete(self, path: str, body: Any = None) -> None:
        self.deleted.append(path.rsplit("/", 2)[-2])


def context(api: FakeRest, prometheus: str | None = None) -> ExperimentContext:
    external_urls = SimpleNamespace(prometheus=prometheus)
    cluster = SimpleNamespace(name="lab", external_urls=lambda: external_urls)
    return cast(ExperimentContext, SimpleNamespace(rest=api, cluster=cluster))


def test_metrics_deployment_is_found_through_its_service() -> None:
    victim = FAULT.select(context(FakeRest(available=["True"])), METRICS_SERVER_VARIANT)
    assert (victim.name, victim.tag[:7]) == ("server", "scaled-")


@pytest.mark.parametrize(
    ("api", "message"),
    [
        (FakeRest(available=["True"], served=False), "has no APIService"),
        (FakeRest(available=["True"], selector={"a": "b"}), "no Deployment is behind"),
        (FakeRest(available=["True"], selector={}), "no Deployment is behind"),
    ],
)
def test_no_victim_is_selected_without_a_metrics_deployment(api: FakeRest, message: str) -> None:
    with pytest.raises(NoVictimError, match=message):
        FAULT.select(context(api), METRICS_SERVER_VARIANT)


@pytest.mark.parametrize("url", [None, "http://127.0.0.1:9"])
def test_a_prometheus_that_does_not_answer_is_not_stopped(url: str | None) -> None:
    with pytest.raises(NoVictimError, match=r"Prometheus that monitors .* does not respond"):
        FAULT.select(context(FakeRest(available=["True"]), url), PROMETHEUS_VARIANT)


def scale_back(api: FakeRest, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(Rest, "for_cluster", lambda cluster: api)
    metrics_gone.scale_back(cast(Cluster, object()), "kube-system", "server", 2, "scaled-1")


def test_rollback_waits_until_the_metrics_api_is_available(monkeypatch: pytest.MonkeyPatch) -> None:
    api = FakeRest(available=["False", "True"])
    api.replicas = 0
    scale_back(api, monkeypatch)
    assert api.deleted == ["horizontalpodautoscalers", "deployments"]
    assert api.merged == [
        (
            "/apis/apps/v1/namespaces/kube-system/deployments/server/scale",
            {"metadata": {"resourceVersion": "7"}, "spec": {"replicas": 2}},
        )
    ]


def test_rollback_keeps_the_replicas_that_others_have_set(monkeypatch: pytest.MonkeyPatch) -> None:
    api = FakeRest(available=["True"])
    scale_back(api, monkeypatch)
    assert api.merged == []


def test_a_metrics_api_that_does_not_come_back_is_named(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(metrics_gone, "AVAILABLE_TIMEOUT_S", 0.0)
    with pytest.raises(RollbackError, match=f"APIService {METRICS_API_SERVICE} is not available"):
        scale_back(FakeRest(available=["False"]), monkeypatch)


def test_scale_up_timeout_reports_the_condition_of_the_autoscaler(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(autoscaled, "SCALE_UP_TIMEOUT_S", 0.0)
    stuck = {"scaled/scaled-1": ScalingState(replicas=1, active="False: FailedGetResourceMetric")}
    monkeypatch.setattr(autoscaled, "read_states", lambda context: stuck)
    with pytest.raises(ClusterError, match=r"did not scale within 0 s .*FailedGetResourceMetric"):
        autoscaled.wait_for_scale_up(cast(ExperimentContext, None), "scaled-1")
