"""Reads the CPU usage of workloads from the counters of the kubelets.

Pods that are gone count too, so a pod is matched with its workload by the name that its controller gave it.

Source: Kubernetes documentation, "Kubernetes Metrics Reference".
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Callable, Iterator
from functools import partial
from math import isfinite

from evenkeel.base.confidentiality import redact
from evenkeel.base.inputs.limits import EVIDENCE_TIMEOUT_S, LimitError, call_with_timeout
from evenkeel.base.timing.waiting import map_in_threads
from evenkeel.kube.objects.workload import Deployment, StatefulSet
from evenkeel.kube.snapshot.snapshot import Snapshot
from evenkeel.kube.snapshot.usage import RecordedUsage, Usage, UsageSource
from evenkeel.prometheus.client import Prometheus, PrometheusError

METRIC = "container_cpu_usage_seconds_total"
PEAK_TIMEOUT_S = 30.0
"""The seconds that one query over a week may take."""
MAX_PARALLEL_QUERIES = 4
_RANDOM = "[bcdfghjklmnpqrstvwxz2456789]"  # the alphabet of generated names, in k8s.io/apimachinery/pkg/util/rand
_POD_SUFFIXES = {"Deployment": f"-{_RANDOM}{{5,10}}-{_RANDOM}{{5}}", "StatefulSet": "-[0-9]{1,4}"}


def weekly_peaks(snapshot: Snapshot, connect: Callable[[], Prometheus | None]) -> RecordedUsage:
    """Return the highest five-minute average of the last week for each Deployment and StatefulSet.

    Each namespace is one query, which bounds the server's memory. A failure is returned as the `problem`.
    `connect` returns None if no Prometheus is known.
    """
    workloads = [workload for model in (Deployment, StatefulSet) for workload in snapshot.objects.get(model, ())]
    namespaces = sorted({workload.namespace for workload in workloads})

    def query_all() -> list[list[Usage]]:
        prometheus = connect()
        return map_in_threads(partial(_peaks, prometheus), namespaces, MAX_PARALLEL_QUERIES) if prometheus else []

    try:
        results = call_with_timeout(EVIDENCE_TIMEOUT_S, query_all, "the queries took longer than")
    except (PrometheusError, LimitError) as error:
        return RecordedUsage(problem=redact.message(str(error)))
    existing = {workload.reference for workload in workloads}
    return RecordedUsage([usage for result in results for usage in result if usage.workload in existing])


def _peaks(prometheus: Prometheus, namespace: str) -> list[Usage]:
    """Return the week's peak millicores of each container of each workload in the namespace, summed over its pods."""
    # Use `max`, because two jobs may scrape the same container. Keep `cluster`, so that the sum does not add up several
    # clusters that share one server.
    rates = f"max by (cluster, pod, container) (rate({_selector(namespace)}[5m]))"
    for kind, suffix in _POD_SUFFIXES.items():
        rates = f'label_replace({rates}, "workload", "{kind} {namespace}/$1", "pod", "(.+){suffix}")'
    totals = f"sum by (cluster, workload, container) ({rates})"
    by_workload: dict[str, dict[str, float]] = defaultdict(dict)
    for labels, value in _millicores(prometheus, f"max by (workload, container) (max_over_time({totals}[7d:5m]))"):
        by_workload[labels.get("workload", "")][labels.get("container", "")] = value
    return [Usage(workload, UsageSource.PROMETHEUS, amounts) for workload, amounts in by_workload.items()]


def busiest_pod(prometheus: Prometheus, workload: str, seconds: float) -> float | None:
    """Return the most millicores that a pod of the workload used in the last `seconds`, or None if that is not known.

    `workload` is `Kind namespace/name`.

    Raises:
        PrometheusError: The query failed.
    """
    kind, _, qualified_name = workload.partition(" ")
    namespace, _, name = qualified_name.partition("/")
    selector = _selector(namespace, f',pod=~"{name}{_POD_SUFFIXES.get(kind, "-.+")}"')
    by_pod = f"sum by (pod) (max by (pod, container) (irate({selector}[2m])))"
    samples = _millicores(prometheus, f"max_over_time({by_pod}[{max(1, round(seconds))}s:5s])")
    return max((value for _, value in samples), default=None)


def _selector(namespace: str, more: str = "") -> str:
    return f'{METRIC}{{namespace="{namespace}",container!="",container!="POD"{more}}}'


def _millicores(prometheus: Prometheus, query: str) -> Iterator[tuple[dict[str, str], float]]:
    return ((sample.labels, sample.value * 1000) for sample in prometheus.instant(query) if isfinite(sample.value))
