"""Confirms with Prometheus that a service had more Ready pods under load, and fewer after it."""

from __future__ import annotations

import logging
from collections.abc import Mapping
from typing import Literal

from msgspec.structs import replace

from evenkeel.base.timing import clock
from evenkeel.base.timing.waiting import attempts, wait_until
from evenkeel.chaos.context.monitoring import named_url, prometheus_for
from evenkeel.chaos.load.context import LoadContext
from evenkeel.chaos.load.evaluation import Evaluation
from evenkeel.chaos.load.recording import LoadRecording
from evenkeel.chaos.load.sampler import SampledDeployment
from evenkeel.kube.objects.cluster import Node
from evenkeel.kube.objects.pod import Pod
from evenkeel.kube.rest import RestError, resource_path
from evenkeel.prometheus import own_series, pod_targets
from evenkeel.prometheus.client import Prometheus, PrometheusError
from evenkeel.prometheus.pod_targets import PodIdentity
from evenkeel.prometheus.ready_pods import (
    FAILURE_THRESHOLD,
    TWIN_WORKLOADS,
    count_ready,
    probes_selector,
    replicas_selector,
)
from evenkeel.prometheus.series import Series, are_concurrent, scrape_interval

logger = logging.getLogger(__name__)

LOOKBACK_S = 180.0  # before the peak, for a few scrapes of a Prometheus with usual intervals
SCRAPE_LAG_S = 10.0
MAX_SHUTDOWN_S = 120.0
UNREACHABLE = "named_prometheus_unreachable"
NOT_CONFIRMED = "no Prometheus that scrapes the pods, kube-state-metrics or the kubelets' probes confirmed this"
SCRAPED = {"counted": "scraped"}  # the labels of a count of the pods that are up, instead of Ready
MAX_CATCH_UP_S = 130.0  # two scrapes at Prometheus' default interval


def wait_for_removed_pods(context: LoadContext, service: SampledDeployment) -> None:
    """Prometheus counts a removed pod as Ready until the pod has missed several readiness probes."""
    samples = context.samplers[service.deployment].samples
    lag_s = SCRAPE_LAG_S + FAILURE_THRESHOLD * context.scaling.readiness_period_s

    def are_forgotten() -> bool:
        recent = [sample for sample in samples if sample.at >= clock.now() - lag_s and not sample.read_error]
        return all(len(sample.pods) <= (recent[-1].desired_replicas or 0) for sample in recent)

    wait_until(are_forgotten, lag_s + MAX_SHUTDOWN_S)


def record(context: LoadContext, service: SampledDeployment, peak_start: float) -> None:
    """Store in the context how many pods were Ready over time according to Prometheus, if it has that data.

    `peak_start` is the monotonic time at which the peak load began.
    """
    try:
        prometheus = prometheus_for(context.settings, context.profile, context.cluster)
        if prometheus is None:
            return
        # This turns a monotonic time into Unix time on Prometheus' clock.
        shift_s = prometheus.clock().ahead_s + clock.unix_time() - clock.now()
        sampler, started = context.samplers[service.deployment], clock.now()
        for _ in attempts(MAX_CATCH_UP_S, SCRAPE_LAG_S / 2):
            seen = {pod: (first + shift_s, last + shift_s) for pod, (first, last) in sampler.pods_seen.copy().items()}
            begin, end = peak_start + shift_s - LOOKBACK_S, clock.now() + shift_s
            pods = _ready_pods(prometheus, _facts(context, service), begin, end, seen)
            # Prometheus shows that a pod is gone only after its next scrape.
            remaining = next((len(sample.pods) for sample in reversed(sampler.samples) if not sample.read_error), 0)
            if pods is None or pods.values[-1] <= remaining:
                break
            if clock.now() - started > 2 * (scrape_interval([pods]) or 0.0) + SCRAPE_LAG_S:
                break
            context.report("waiting for Prometheus to see the removed pods")
    except (PrometheusError, RestError) as error:
        logger.warning("the scaling of %s/%s is not confirmed: %s", service.namespace, service.deployment, error)
        if isinstance(error, PrometheusError) and named_url(context.settings, context.profile):
            context.values[UNREACHABLE] = 1
        return
    if pods is not None:
        context.ready_in_prometheus = replace(pods, times=[at - shift_s for at in pods.times])


def _facts(context: LoadContext, service: SampledDeployment) -> own_series.ClusterFacts:
    return own_series.ClusterFacts(
        workloads=[(service.namespace, service.deployment, "Deployment")],
        pods=context.rest.items(resource_path("pods", service.namespace), Pod),
        nodes=None if context.cluster.confined_to else context.rest.items("/api/v1/nodes", Node),
        former_pods={pod.name for sample in context.samplers[service.deployment].samples for pod in sample.pods},
        earlier_pods=list(context.samplers[service.deployment].pods_seen.copy()),
    )


def _ready_pods(
    prometheus: Prometheus,
    facts: own_series.ClusterFacts,
    begin: float,
    end: float,
    seen: Mapping[PodIdentity, tuple[float, float]],
) -> Series | None:
    """Return the Ready pods of the workload in `facts` between two Unix times of the server.

    Without a series of their readiness, count those among the pods `seen` that are up. `seen` has the first and the
    last time of each. Return None if there are too few samples, or if they may be from another cluster.
    """
    [workload] = facts.workloads
    up = pod_targets.with_usual_labels(prometheus.samples("up", end, end - begin))
    own = own_series.identify(prometheus, facts, up, begin, end)
    exported = own.without_copies(prometheus.samples(own.narrow(replicas_selector(*workload)), end, end - begin))
    if problem := own.problem or (TWIN_WORKLOADS if are_concurrent(exported) else ""):
        logger.info("the metrics of %s can't be relied on: %s", prometheus.address, problem)
        return None
    if exported:
        return max(exported, key=lambda series: len(series.times))
    counters = prometheus.samples(own.narrow(probes_selector(*workload)), end, end - begin)
    if (interval_s := scrape_interval(counters)) is not None:
        return count_ready(counters, interval_s, begin, end)[0]
    started = min((first for first, _ in seen.values()), default=begin)
    targets = [
        # Before and after a pod, another one may have its address.
        [
            _between(series, first if first > started else begin, last)
            for series in up
            if pod.is_target(series) and own.includes(series)
        ]
        for pod, (first, last) in seen.items()
    ]
    interval_s = pod_targets.interval_of([series for pod in targets for series in pod])
    return (
        None if interval_s is None else replace(pod_targets.count_up(targets, interval_s, begin, end), labels=SCRAPED)
    )


def _between(series: Series, begin: float, end: float) -> Series:
    kept = [index for index, at in enumerate(series.times) if begin <= at <= end]
    return replace(series, times=[series.times[i] for i in kept], values=[series.values[i] for i in kept])


def evaluate(recording: LoadRecording, evaluation: Evaluation, direction: Literal["up", "down"]) -> None:
    """Add a figure that requires Prometheus to have seen at least one Ready pod added or removed.

    Without data the figure only informs, but it is `unknown` if the user named a Prometheus that could not be queried.
    """
    name = f"prometheus-{direction}"
    pods = recording.ready_in_prometheus
    peak_start, _ = recording.span
    if UNREACHABLE in recording.values:
        advice = "it could not be queried; check --prometheus-url, or `prometheus` in the policy"
        evaluation.add_figure(name, "the change that Prometheus saw", None, 1, unit="pod", at_least=True, detail=advice)
        return
    if pods is None or not (before := pods.at(peak_start)):
        evaluation.add_figure(name, NOT_CONFIRMED, None)
        return
    most = max([before, *(ready for at, ready in zip(pods.times, pods.values, strict=True) if at > peak_start)])
    first, last = (before, most) if direction == "up" else (most, pods.values[-1])
    counted = "pods that are up" if pods.labels == SCRAPED else "Ready pods"
    description = f"Prometheus saw the {counted} go from {first:.0f} to {last:.0f}"
    evaluation.add_figure(name, description, abs(last - first), 1, unit="pod", at_least=True)
