"""Reads the number of a Deployment's Ready pods over time, from kube-state-metrics or the kubelets' probe counters."""

from __future__ import annotations

from collections.abc import Sequence
from itertools import pairwise
from statistics import median

from evenkeel.kube.prometheus.client import Prometheus
from evenkeel.kube.prometheus.series import Series, counter_increases, scrape_interval

FAILURE_THRESHOLD = 3  # consecutive failed probes until a pod is not Ready: Kubernetes' default
DETECTION_SCRAPES = 2  # scrapes until such a change is visible


def replicas_selector(namespace: str, deployment: str) -> str:
    """Return the selector of the Deployment's Ready replicas in kube-state-metrics."""
    return f'kube_deployment_status_replicas_ready{{namespace="{namespace}",deployment="{deployment}"}}'


def probes_selector(namespace: str, deployment: str) -> str:
    """Return the selector of the kubelets' counters of successful readiness probes of the Deployment's pods."""
    matchers = f'probe_type="Readiness",result="successful",namespace="{namespace}"'
    return f'prober_probe_total{{{matchers},pod=~"{deployment}-[a-z0-9]+-[a-z0-9]+"}}'


def count_ready(counters: Sequence[Series], interval_s: float, begin: float, end: float) -> tuple[Series, float]:
    """Return the number of Ready pods every `interval_s` from `begin` to `end`, and by how many seconds it may lag.

    A pod is Ready while its counter of successful readiness probes rises.
    """
    rises = [[step.at for step in counter_increases(counter, begin)] for counter in counters]
    gaps = [later - earlier for pod_rises in rises for earlier, later in pairwise(pod_rises)]
    window_s = DETECTION_SCRAPES * interval_s + FAILURE_THRESHOLD * (median(gaps) if gaps else interval_s)
    times = [end - interval_s * back for back in range(int((end - begin) / interval_s), -1, -1)]
    ready = [float(sum(any(t - window_s < at <= t for at in pod_rises) for pod_rises in rises)) for t in times]
    return Series(labels={}, times=times, values=ready), window_s


def ready_pods(prometheus: Prometheus, namespace: str, deployment: str, begin: float, end: float) -> Series | None:
    """Return the Deployment's Ready pods between two Unix times of the server, or None if it has too few samples.

    Raises:
        PrometheusError: A query failed.
    """
    if exported := prometheus.samples(replicas_selector(namespace, deployment), end, end - begin):
        return max(exported, key=lambda series: len(series.times))  # several servers may export it
    counters = prometheus.samples(probes_selector(namespace, deployment), end, end - begin)
    interval_s = scrape_interval(counters)
    if interval_s is None:
        return None
    return count_ready(counters, interval_s, begin, end)[0]
