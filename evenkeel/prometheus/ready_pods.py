"""Reads the number of a workload's Ready pods over time, from kube-state-metrics or the kubelets' probe counters."""

from __future__ import annotations

from collections.abc import Sequence
from itertools import pairwise
from statistics import median

from evenkeel.prometheus.series import Series, counter_increases

FAILURE_THRESHOLD = 3  # consecutive failed probes until a pod is not Ready: Kubernetes' default
DETECTION_SCRAPES = 2  # scrapes until such a change is visible
_READY_METRICS = {
    "Deployment": "kube_deployment_status_replicas_ready",
    "StatefulSet": "kube_statefulset_status_replicas_ready",
    "DaemonSet": "kube_daemonset_status_number_ready",
}
_POD_SUFFIXES = {"Deployment": "-[a-z0-9]+-[a-z0-9]+", "StatefulSet": "-[0-9]+", "DaemonSet": "-[a-z0-9]{5}"}
KINDS = tuple(_READY_METRICS)
TWIN_WORKLOADS = "several series have the name of the workload, and nothing shows which is from this cluster"


def replicas_selector(namespace: str, name: str, kind: str = "Deployment") -> str:
    """Return the selector of a workload's Ready replicas in kube-state-metrics. `kind` is one of `KINDS`."""
    return f'{_READY_METRICS[kind]}{{namespace="{namespace}",{kind.lower()}="{name}"}}'


def probes_selector(namespace: str, name: str, kind: str = "Deployment") -> str:
    """Return the selector of the kubelets' counters of successful readiness probes of a workload's pods."""
    matchers = f'probe_type="Readiness",result="successful",namespace="{namespace}"'
    return f'prober_probe_total{{{matchers},pod=~"{pod_pattern(name, kind)}"}}'


def pod_pattern(name: str, kind: str) -> str:
    """Return a regular expression for the names of a workload's pods. Other controllers than `KINDS` add any suffix."""
    return name + _POD_SUFFIXES.get(kind, "(-.+)?")


def count_ready(counters: Sequence[Series], interval_s: float, begin: float, end: float) -> tuple[Series, float]:
    """Return the number of Ready pods every `interval_s` from `begin` to `end`, and by how many seconds it may lag.

    A pod counts as Ready if its counter of successful readiness probes rose within the preceding window. The window,
    which is also the lag, covers the failed probes that make a pod unready and the scrapes that show it.
    """
    rises = [[step.at for step in counter_increases(counter, begin)] for counter in counters]
    gaps = [later - earlier for pod_rises in rises for earlier, later in pairwise(pod_rises)]
    window_s = DETECTION_SCRAPES * interval_s + FAILURE_THRESHOLD * (median(gaps) if gaps else interval_s)
    times = [end - interval_s * back for back in range(int((end - begin) / interval_s), -1, -1)]
    ready = [float(sum(any(t - window_s < at <= t for at in pod_rises) for pod_rises in rises)) for t in times]
    return Series(labels={}, times=times, values=ready), window_s
