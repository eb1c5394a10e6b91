"""Confirms with Prometheus that a service had more Ready pods under load, and fewer after it."""

from __future__ import annotations

import logging
import time

from evenkeel.base.timing.waiting import wait_until
from evenkeel.chaos.context.monitoring import named_url, prometheus_for
from evenkeel.chaos.load.context import LoadContext
from evenkeel.chaos.load.evaluation import Evaluation
from evenkeel.chaos.load.recording import Recording
from evenkeel.chaos.load.sampler import Workload
from evenkeel.kube.prometheus.client import PrometheusError
from evenkeel.kube.prometheus.ready_pods import FAILURE_THRESHOLD, ready_pods
from evenkeel.kube.prometheus.series import Series

logger = logging.getLogger(__name__)

LOOKBACK_S = 120.0  # before the peak, for a few scrapes of a Prometheus with usual intervals
SCRAPE_LAG_S = 10.0
MAX_SHUTDOWN_S = 120.0
READY_BEFORE = "prometheus_ready_before"
READY_AT_PEAK = "prometheus_ready_at_peak"
READY_AFTER = "prometheus_ready_after"
UNREACHABLE = "named_prometheus_unreachable"
NOT_CONFIRMED = "no Prometheus with kube-state-metrics or the kubelets' probe metrics confirmed this"


def wait_for_removed_pods(context: LoadContext, subject: Workload) -> None:
    """Wait until Prometheus no longer counts a removed pod. It does so until the pod has missed several probes."""
    samples = context.samplers[subject.deployment].samples
    lag_s = SCRAPE_LAG_S + FAILURE_THRESHOLD * context.scaling.probe_delay_s

    def are_forgotten() -> bool:
        recent = [each for each in samples if each.at >= time.monotonic() - lag_s and not each.read_error]
        return all(len(each.pods) <= (recent[-1].desired_replicas or 0) for each in recent)

    wait_until(are_forgotten, lag_s + MAX_SHUTDOWN_S)


def record(context: LoadContext, subject: Workload, peak_start: float) -> None:
    """Add the Ready pods that Prometheus saw to the context's values, if it has them. `peak_start` is monotonic."""
    try:
        prometheus = prometheus_for(context.settings, context.profile, context.cluster)
        if prometheus is None:
            return
        now = prometheus.clock().ahead_s + time.time()
        peak_at = now - (time.monotonic() - peak_start)
        pods = ready_pods(prometheus, subject.namespace, subject.deployment, peak_at - LOOKBACK_S, now)
    except PrometheusError as error:
        logger.warning("the scaling of %s/%s is not confirmed: %s", subject.namespace, subject.deployment, error)
        if named_url(context.settings, context.profile):
            context.values[UNREACHABLE] = 1
        return
    if pods is not None:
        context.values |= ready_counts(pods, peak_at)


def ready_counts(pods: Series, peak_at: float) -> dict[str, float]:
    """Return the Ready pods at `peak_at`, their maximum since, and the last count. Empty if none was Ready then."""
    if not (before := pods.at(peak_at)):
        return {}
    since = [ready for at, ready in zip(pods.times, pods.values, strict=True) if at > peak_at]
    return {READY_BEFORE: before, READY_AT_PEAK: max([before, *since]), READY_AFTER: pods.values[-1]}


def evaluate_scale_up(recording: Recording, evaluation: Evaluation) -> None:
    """Add the figure of the Ready pods that Prometheus saw added."""
    _add_change("prometheus-up", READY_BEFORE, READY_AT_PEAK, recording, evaluation)


def evaluate_scale_down(recording: Recording, evaluation: Evaluation) -> None:
    """Add the figure of the Ready pods that Prometheus saw removed."""
    _add_change("prometheus-down", READY_AT_PEAK, READY_AFTER, recording, evaluation)


def _add_change(name: str, from_key: str, to_key: str, recording: Recording, evaluation: Evaluation) -> None:
    """Without data the figure is informational, unless the user named a Prometheus that could not be queried."""
    if UNREACHABLE in recording.values:
        advice = "it could not be queried; check --prometheus-url, or `prometheus` in the policy"
        evaluation.add_figure(name, "the change that Prometheus saw", None, 1, unit="pod", at_least=True, detail=advice)
        return
    if from_key not in recording.values:
        evaluation.add_figure(name, NOT_CONFIRMED, None)
        return
    first = recording.values[from_key]
    last = recording.values[to_key]
    description = f"Prometheus saw the Ready pods go from {first:.0f} to {last:.0f}"
    evaluation.add_figure(name, description, abs(last - first), 1, unit="pod", at_least=True)
