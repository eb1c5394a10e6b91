"""The Prometheus of another cluster, where every target stayed up, must not corroborate an experiment."""

from __future__ import annotations

from tests.adversarial.observers.prometheus import PrometheusHarness


def test_prometheus_that_scrapes_no_node_of_this_cluster_is_rejected(harness: PrometheusHarness) -> None:
    harness.prometheus.labels = {"job": "kubelet", "node": "production-7", "instance": "203.0.113.7:10250"}
    harness.assert_rejected("none of its targets is a node of this cluster")
