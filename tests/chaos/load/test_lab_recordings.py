"""Recordings from the lab are evaluated again. Each must pass or fail for the right reason."""

from __future__ import annotations

from pathlib import Path

import pytest

from evenkeel.base.result.loads import LoadMetric
from evenkeel.chaos.load import generator
from evenkeel.chaos.load.recording import LoadRecording
from tests.chaos.load.test_evaluation import decode_recording, evaluate_metrics

RECORDED = Path(__file__).with_name("recorded")


def recording(name: str) -> LoadRecording:
    return decode_recording((RECORDED / f"{name}.json").read_bytes())


def evaluate_recorded(name: str, scenario: str) -> dict[str, LoadMetric]:
    return {f.name: f for f in evaluate_metrics(recording(name), scenario)}


def verdicts(metrics: dict[str, LoadMetric]) -> dict[str, str]:
    return {name: f.verdict for name, f in metrics.items() if f.budget is not None}


def test_overload_at_haproxy_with_limits_fails_only_the_circuit_breaker() -> None:
    """2,105 of 2,253 refused within 28 ms (99 %); the breaker stayed open for three seconds only: not enough."""
    verdict_by_metric = verdicts(evaluate_recorded("overload-haproxy", "overload"))
    assert verdict_by_metric.pop("broken-circuit") == "fail"
    assert set(verdict_by_metric.values()) == {"pass"}


def test_overload_at_haproxy_without_limits_fails() -> None:
    """Core requests took 3.3 s, both pods lost their readiness and were restarted."""
    metrics = evaluate_recorded("overload-haproxy-without-limits", "overload")
    verdict_by_metric = verdicts(metrics)
    assert verdict_by_metric.pop("refusal") == "unknown"
    assert set(verdict_by_metric.values()) == {"fail"}
    assert (metrics["core"].value or 0) > 3
    assert metrics["upstream-ready"].value == 0


def test_overload_at_envoy_with_limits_fails_only_the_rejection_latency() -> None:
    """2,093 of 2,252 refused, 99 % within 98 ms: over the default limit of 50 ms, but within the lab's 200 ms."""
    metrics = evaluate_recorded("overload-envoy", "overload")
    verdict_by_metric = verdicts(metrics)
    assert verdict_by_metric.pop("refusal") == "fail"
    assert set(verdict_by_metric.values()) == {"pass"}
    assert (metrics["refusal"].value or 0) < 0.2


def test_overload_at_envoy_without_limits_fails() -> None:
    """Half of the core requests failed, both pods were restarted; 503 came, but after five seconds."""
    metrics = evaluate_recorded("overload-envoy-without-limits", "overload")
    verdict_by_metric = verdicts(metrics)
    assert verdict_by_metric.pop("broken-circuit") == "pass"  # no pod was Ready to receive requests
    assert set(verdict_by_metric.values()) == {"fail"}
    assert (metrics["core-failed"].value, metrics["upstream-restarts"].value) == (76, 2)


def test_saturated_load_generator_is_inconclusive() -> None:
    busy = recording("overload-on-a-busy-machine")
    assert busy.inconclusive_reason
    assert "bottleneck" in generator.bottleneck(busy.track("bulk").seconds)
    assert recording("overload-haproxy").inconclusive_reason == ""


def test_idempotent_orders_survive_pod_gateway_and_node_failures() -> None:
    metrics = evaluate_recorded("retries-idempotent", "retries")
    assert verdicts(metrics) == {"lost": "pass", "doubled": "pass", "given-up": "pass"}
    assert "367 acknowledged orders, 19 of them tried more than once" in metrics["lost"].what


def test_orders_without_retries_are_unknown() -> None:
    """Pods that are deleted finish what they have begun: nothing was shown, although the service was a naive one."""
    assert set(verdicts(evaluate_recorded("retries-nobody-retried", "retries")).values()) == {"unknown"}


def test_scaling_by_memory_passes() -> None:
    metrics = evaluate_recorded("other-metrics-memory", "other-metrics")
    assert set(verdicts(metrics).values()) == {"pass"}
    assert metrics["grown"].value == 3


def test_scaling_by_a_prometheus_request_rate_passes() -> None:
    metrics = evaluate_recorded("other-metrics-stand-in", "other-metrics")
    assert set(verdicts(metrics).values()) == {"pass"}
    assert (metrics["first-pod-ready"].value or 99) < 20


def test_metrics_adapter_without_prometheus_fails() -> None:
    assert verdicts(evaluate_recorded("other-metrics-without-prometheus", "other-metrics"))["grown"] == "fail"


def test_scaling_by_a_keda_external_metric_passes() -> None:
    metrics = evaluate_recorded("other-metrics-external", "other-metrics")
    assert set(verdicts(metrics).values()) == {"pass"}
    assert metrics["grown"].value == 3


def test_scale_to_zero_passes_if_the_gateway_holds_requests() -> None:
    """42 requests, the first of which found no pod: the gateway held it for 2.7 s."""
    metrics = evaluate_recorded("scale-to-zero-holding", "scale-to-zero")
    assert set(verdicts(metrics).values()) == {"pass"}
    assert metrics["cold-start"].value == pytest.approx(2.71, abs=0.01)


def test_scale_to_zero_fails_if_the_gateway_rejects_requests() -> None:
    """23 of 48 requests were refused until the first pod was Ready after 6 s."""
    metrics = evaluate_recorded("scale-to-zero-refusing", "scale-to-zero")
    verdict_by_metric = verdicts(metrics)
    assert verdict_by_metric.pop("lost") == "fail"
    assert set(verdict_by_metric.values()) == {"pass"}
    assert metrics["lost"].value == 23
