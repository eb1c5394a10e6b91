"""Reads the usage of workloads from the metrics API and from the status of their autoscalers."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterator, Sequence
from contextlib import suppress

from evenkeel.kube.objects.metrics import PodMetrics
from evenkeel.kube.objects.pod import Pod, PodSpec
from evenkeel.kube.objects.policy import HorizontalPodAutoscaler, MetricValue
from evenkeel.kube.quantities import InvalidValueError, quantity
from evenkeel.kube.snapshot.snapshot import Snapshot
from evenkeel.kube.snapshot.usage import WHOLE_POD, Usage, UsageSource
from evenkeel.kube.snapshot.views import indexes


def cpu_usage(snapshot: Snapshot) -> dict[str, dict[UsageSource, Usage]]:
    """Return the usage that each source shows, by the workload's reference. Call it through `Snapshot.derive`.

    An entry of `snapshot.recorded_usage` replaces what the objects show for the same workload and source.

    Raises:
        Unreadable: There is usage, but the pods or their owners could not be read.
    """
    by_workload: dict[str, dict[UsageSource, Usage]] = defaultdict(dict)
    if snapshot.live:
        for usage in (*_from_autoscalers(snapshot), *_from_metrics_api(snapshot), *snapshot.recorded_usage.entries):
            by_workload[usage.workload][usage.source] = usage
    return dict(by_workload)


def memory_usage(snapshot: Snapshot) -> dict[tuple[str, str], float]:
    """Return the bytes that a container uses in its fullest pod, by the workload's reference and the container's name.

    An autoscaler shows only the average, and only that of a named container or of a pod's single one.

    Raises:
        Unreadable: There is usage, but the pods or their owners could not be read.
    """
    usage: dict[tuple[str, str], float] = defaultdict(float)
    for (namespace, kind, name), container, value in _memory_readings(snapshot) if snapshot.live else ():
        with suppress(InvalidValueError):
            key = f"{kind} {namespace}/{name}", container
            usage[key] = max(usage[key], float(quantity(value)))
    return dict(usage)


def _memory_readings(snapshot: Snapshot) -> Iterator[tuple[indexes.OwnerKey, str, str | int | float]]:
    """Yield (workload key, container name, memory quantity) from pod metrics and from the status of autoscalers.

    An autoscaler's reading for whole pods is used only if they have a single container, to which it must belong.
    """
    by_pod = {metrics.key: metrics for metrics in snapshot.objects.get(PodMetrics, ())}
    for owner in snapshot.derive(indexes.pods_by_owner) if by_pod else ():
        for pod in _ready_pods(snapshot, owner):
            if isinstance(metrics := by_pod.get(pod.key), PodMetrics):
                yield from ((owner, container.name, container.usage.memory) for container in metrics.containers or ())
    for scaler in snapshot.objects.get(HorizontalPodAutoscaler, ()):
        if not isinstance(scaler, HorizontalPodAutoscaler):
            continue
        owner = scaler.namespace, scaler.target.kind, scaler.target.name
        for metric in scaler.status.current_metrics or ():
            resource = metric.resource or metric.container_resource
            if resource is not None and resource.name == "memory" and resource.current.average_value:
                container_names = {
                    container.name for pod in _ready_pods(snapshot, owner) for container in pod.spec.running_containers
                }
                if resource.container or len(container_names) == 1:
                    yield owner, resource.container or container_names.pop(), resource.current.average_value


def current_usage(sources: dict[UsageSource, Usage]) -> Usage | None:
    """Return the best of a workload's sources that show the present, or None if there is none."""
    return sources.get(UsageSource.METRICS_API) or sources.get(UsageSource.AUTOSCALER)


def millicores(value: str | int | float | None) -> float:
    """Return a CPU quantity in millicores, or 0 if it is absent or malformed."""
    try:
        return max(0.0, float(quantity(value or 0) * 1000))
    except InvalidValueError:
        return 0.0


def cpu_request(spec: PodSpec, container: str) -> float:
    """Return the CPU request in millicores of the named container, or of the pod if `container` is `WHOLE_POD`.

    A container without a request counts with its limit. Unless the pod has a pod-level request, its request is the sum
    over its containers, or 0 if any container has neither a request nor a limit.
    """
    if container == WHOLE_POD and (shared := millicores((spec.resources.requests or {}).get("cpu"))):
        return shared
    resources = (running.resources for running in spec.running_containers if container in (WHOLE_POD, running.name))
    amounts = [
        millicores({**(settings.limits or {}), **(settings.requests or {})}.get("cpu")) for settings in resources
    ]
    return sum(amounts) if all(amounts) else 0.0


def cpu_limit(spec: PodSpec, container: str) -> float:
    """Return the millicores that a container or the `WHOLE_POD` may use, or 0 if there is no limit."""
    if container == WHOLE_POD and (shared := millicores((spec.resources.limits or {}).get("cpu"))):
        return shared
    resources = (running.resources for running in spec.running_containers if container in (WHOLE_POD, running.name))
    amounts = [millicores((settings.limits or {}).get("cpu")) for settings in resources]
    return sum(amounts) if all(amounts) else 0.0


def _ready_pods(snapshot: Snapshot, owner: indexes.OwnerKey) -> Sequence[Pod]:
    return [pod for pod in snapshot.derive(indexes.pods_by_owner).get(owner, ()) if pod.ready]


def _from_metrics_api(snapshot: Snapshot) -> Iterator[Usage]:
    """Yield the usage of the Ready pods. One that has no metrics yet is taken to use as much as the others."""
    by_pod = {metrics.key: metrics for metrics in snapshot.objects.get(PodMetrics, ())}
    for namespace, kind, name in snapshot.derive(indexes.pods_by_owner) if by_pod else ():
        pods = _ready_pods(snapshot, (namespace, kind, name))
        measured = [metrics for pod in pods if isinstance(metrics := by_pod.get(pod.key), PodMetrics)]
        totals: dict[str, float] = defaultdict(float)
        for container in (container for metrics in measured for container in metrics.containers or ()):
            totals[container.name] += millicores(container.usage.cpu) * len(pods) / len(measured)
        if totals:
            yield Usage(f"{kind} {namespace}/{name}", UsageSource.METRICS_API, dict(totals))


def _from_autoscalers(snapshot: Snapshot) -> Iterator[Usage]:
    """Yield the CPU usage of each autoscaled workload: the average that its autoscaler reports, times the Ready pods.

    Source: Kubernetes documentation, "Horizontal Pod Autoscaling".
    """
    for scaler in snapshot.objects.get(HorizontalPodAutoscaler, ()):
        if not isinstance(scaler, HorizontalPodAutoscaler) or not (values := _current_cpu(scaler)):
            continue
        pods = _ready_pods(snapshot, (scaler.namespace, scaler.target.kind, scaler.target.name))
        if not pods:
            continue
        averages = {
            name: millicores(value.average_value)
            or cpu_request(pods[0].spec, name) * (value.average_utilization or 0) / 100
            for name, value in values.items()
        }
        totals = {name: average * len(pods) for name, average in averages.items()}
        yield Usage(f"{scaler.target.kind} {scaler.namespace}/{scaler.target.name}", UsageSource.AUTOSCALER, totals)


def _current_cpu(scaler: HorizontalPodAutoscaler) -> dict[str, MetricValue]:
    """Return the CPU usage in the autoscaler's status, under `WHOLE_POD` if available, or else by container name."""
    status = scaler.status
    if status.current_cpu_utilization is not None:
        return {WHOLE_POD: MetricValue(average_utilization=status.current_cpu_utilization)}
    resources = (metric.resource or metric.container_resource for metric in status.current_metrics or ())
    values = {
        resource.container: resource.current
        for resource in resources
        if resource is not None and resource.name == "cpu"
    }
    return {WHOLE_POD: values[WHOLE_POD]} if WHOLE_POD in values else values
