"""An autoscaler's objectives follow from the settings of its cluster, and a slower autoscaler still fails."""

from __future__ import annotations

from typing import Any, cast

import msgspec
import pytest
from msgspec.structs import replace

from evenkeel.chaos.load.recording import LoadRecording
from evenkeel.chaos.load.sampler import SampledDeployment
from evenkeel.chaos.load.scaling_objectives import ScalingRules, ScalingSettings, read_settings, total_s
from evenkeel.kube.metrics_api import METRICS_API_SERVICE_PATH
from evenkeel.kube.rest import Rest
from tests.chaos.load.test_evaluation import load_recording, map_samples, metrics_by_name

LAB = ScalingSettings(
    metric_resolution_s=10,
    sync_period_s=5,
    probe_delay_s=1,
    readiness_period_s=1,
    up=ScalingRules(0, 5),
    down=ScalingRules(10, 5),
)
WEB = SampledDeployment(namespace="shop", deployment="web", scaler="web")


class Objects:
    """Serves an autoscaler, its Deployment, and a program with the given arguments for each name.

    The metrics API is registered with the Service of the program "metrics".
    """

    def __init__(self, arguments: dict[str, list[str]], behavior: dict[str, Any], container: dict[str, Any]) -> None:
        pods = {
            name: {"metadata": {"labels": {"k8s-app": name}}, "spec": {"containers": [{"args": args}]}}
            for name, args in arguments.items()
        }
        self.lists = {
            "/api/v1/namespaces/kube-system/pods": [pods[name] for name in pods if name == "kube-controller-manager"],
            "/apis/apps/v1/namespaces/monitoring/deployments": [{"spec": {"template": pod}} for pod in pods.values()],
        }
        self.specs = {
            WEB.scaler_path: {"behavior": behavior},
            WEB.deployment_path: {"template": {"spec": {"containers": [container]}}},
            METRICS_API_SERVICE_PATH: {"service": {"namespace": "monitoring", "name": "metrics"}},
            "/api/v1/namespaces/monitoring/services/metrics": {"selector": {"k8s-app": "metrics"}},
        }

    def get(self, path: str, kind: type) -> Any:
        return msgspec.convert({"spec": self.specs[path]}, kind)

    find = get

    def items(self, path: str, kind: type, query: dict[str, str] | None = None) -> list[Any]:
        return [msgspec.convert(item, kind) for item in self.lists[path]]


def settings_of(arguments: dict[str, list[str]], behavior: dict[str, Any], **container: Any) -> ScalingSettings:
    return read_settings(cast(Rest, Objects(arguments, behavior, container)), WEB)


def on_the_lab() -> LoadRecording:
    return replace(load_recording("autoscaling"), scaling=LAB)


def test_settings_come_from_the_flags_the_autoscaler_and_the_probes() -> None:
    arguments = {
        "kube-controller-manager": ["--horizontal-pod-autoscaler-sync-period=5s"],
        "metrics": ["--metric-resolution=10s"],
    }
    policies = {"policies": [{"periodSeconds": 5}]}
    behavior = {"scaleUp": policies, "scaleDown": policies | {"stabilizationWindowSeconds": 10}}
    assert settings_of(arguments, behavior, readinessProbe={"periodSeconds": 1}) == LAB


def test_hidden_flags_are_assumed_and_scaling_down_waits_for_the_default_window() -> None:
    settings = settings_of({}, {})
    assert (settings.metric_resolution_s, settings.sync_period_s) == (None, None)
    assert [total_s(settings.until_decision(rules)) for rules in (settings.up, settings.down)] == [70, 370]


def test_a_metrics_server_without_the_flag_needs_two_scrapes_a_minute_apart() -> None:
    settings = settings_of({"metrics": []}, {})
    assert total_s(settings.until_decision(settings.up)) == 20 + 60 + 60 + 15


def test_a_program_that_is_only_named_metrics_server_does_not_lengthen_the_objective() -> None:
    settings = settings_of({"metrics-server": [], "metrics": ["--metric-resolution=10s"]}, {})
    assert settings.metric_resolution_s == 10


def test_each_further_step_waits_for_the_period_of_the_scaling_policy() -> None:
    settings = replace(LAB, up=ScalingRules(0, 60))
    assert total_s(settings.until_ready(3)) - total_s(settings.until_ready(1)) == 120


@pytest.mark.parametrize(("decided_s", "verdict"), [(30.2, "pass"), (54, "pass"), (56, "fail")])
def test_a_decision_fails_only_after_the_sum_of_the_waits(decided_s: float, verdict: str) -> None:
    recording = on_the_lab()
    decided_at = recording.span[0] + decided_s
    map_samples(recording, lambda sample: replace(sample, hpa_desired_replicas=2 if sample.at < decided_at else 4))
    decision = metrics_by_name(recording, "autoscaling")["decision"]
    assert (decision.budget, decision.verdict) == (55, verdict)
    assert decision.why.count("+") == 2


def test_a_limit_of_the_policy_replaces_the_sum() -> None:
    decision = metrics_by_name(on_the_lab(), "autoscaling", {"ELA-01": {"decision": 10}})["decision"]
    assert (decision.budget, decision.why) == (10, "")


@pytest.mark.parametrize(("window_s", "verdict"), [(10, "fail"), (600, "unknown")])
def test_not_scaling_down_fails_only_if_it_was_observed_for_long_enough(window_s: float, verdict: str) -> None:
    recording = replace(on_the_lab(), scaling=replace(LAB, down=ScalingRules(window_s, 5)))
    recording.marks = [replace(mark, at=mark.at + 30) if mark.kind == "ended" else mark for mark in recording.marks]
    map_samples(recording, lambda sample: replace(sample, desired_replicas=4))
    assert metrics_by_name(recording, "autoscaling")["shrunk"].verdict == verdict
