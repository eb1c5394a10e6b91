"""Finds the scrape targets of a fault's workloads and of their callers, and says once if Prometheus has none."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from contextlib import suppress

from evenkeel.base import progress
from evenkeel.base.timing import clock
from evenkeel.base.wording import join_truncated
from evenkeel.chaos.checks.corroboration.recovered import UP_METRIC, is_pod_of
from evenkeel.chaos.context.application import Application
from evenkeel.chaos.context.experiment_context import ExperimentContext
from evenkeel.chaos.context.monitoring import named_url, prometheus_for
from evenkeel.chaos.experiment.experiment_run import ExperimentRun
from evenkeel.chaos.history.metrics import ScrapedPod, ScrapedWorkload
from evenkeel.kube.clusters.cluster import ClusterError
from evenkeel.kube.objects.pod import Pod
from evenkeel.prometheus import ready_pods
from evenkeel.prometheus.client import Prometheus, PrometheusError
from evenkeel.prometheus.pod_targets import PodIdentity, with_usual_labels
from evenkeel.prometheus.series import Series

MAX_LOOKBACK_S = 180.0  # three scrapes at Prometheus' default interval

_advised: set[str] = set()  # the addresses of servers
_scraped: set[tuple[str, Application]] = set()


def hit_applications(context: ExperimentContext) -> list[Application]:
    return [app for app in context.all_applications if app not in context.bystanders] or list(context.applications[:1])


def read_pods(run: ExperimentRun) -> dict[Application, list[Pod]]:
    """Return the pods of the workloads that the fault hits, and of their callers. Raises `RestError`."""
    hit = hit_applications(run.context)
    pods = {app: run.context.about(app).app_pods() for app in hit}
    for caller in run.callers:
        if str(caller) not in map(str, pods):
            with suppress(ClusterError):  # a caller is only further evidence
                pods[caller] = run.context.about(caller).app_pods()
    return pods


def pods_for_prometheus(run: ExperimentRun) -> dict[Application, list[Pod]]:
    """Return what `read_pods` does, or nothing if there is no Prometheus or the pods can't be read."""
    with suppress(ClusterError):
        if named_url(run.settings, run.profile) or run.context.cluster.external_urls().prometheus:
            return read_pods(run)
    return {}


def advise(run: ExperimentRun) -> None:
    """Say which scrape job would help, if Prometheus has no series for this fault, and that was not said before."""
    with suppress(PrometheusError):  # the check after the fault reports a server that does not respond
        prometheus = prometheus_for(run.settings, run.profile, run.context.cluster) if run.pods_before else None
        if prometheus is None or prometheus.address in _advised or _has_series(prometheus, run):
            return
        _advised.add(prometheus.address)
        hit = hit_applications(run.context)
        progress.record(
            f"Prometheus has no series of {join_truncated(list(map(str, hit)))}, so it can't verify a recovery. Add a "
            f"scrape job for the pods of the namespace {hit[0].namespace} (kubernetes_sd_configs with role: pod), or "
            "for kube-state-metrics, or for the kubelets' /metrics/probes"
        )
        progress.report(f"{run.experiment.name}: preflight and baseline")


def _has_series(prometheus: Prometheus, run: ExperimentRun) -> bool:
    if any((prometheus.address, app) in _scraped for app in run.pods_before):
        return True
    now = clock.unix_time() + prometheus.clock().ahead_s
    up = [series for series in prometheus.samples(UP_METRIC, now, MAX_LOOKBACK_S) if 1 in series.values]
    up = with_usual_labels(up)
    for app, pods in run.pods_before.items():
        names = app.namespace, app.name, app.kind
        selectors = [ready_pods.replicas_selector(*names)] if app.kind in ready_pods.KINDS else []
        if any(is_pod_of(series, app) or _is_of(series, pods) for series in up) or any(
            prometheus.samples(selector, now, MAX_LOOKBACK_S)
            for selector in (*selectors, ready_pods.probes_selector(*names))
        ):
            _scraped.add((prometheus.address, app))
            return True
    return False


def split(
    run: ExperimentRun,
    up: Sequence[Series],
    pods: Mapping[Application, Sequence[Pod]],
    replicas: Mapping[Application, int],
) -> tuple[list[ScrapedWorkload], list[Series]]:
    """Return the workloads among `pods` that are scraped, and the `up` series of all other targets.

    `replicas` has the desired number of each workload that the fault has hit. The others are callers.
    """
    workloads, others = [], list(up)
    for app, now in pods.items():
        before = run.pods_before.get(app, ())
        known = [series for series in others if _is_of(series, [*before, *now])]
        others = [series for series in others if series not in known and not is_pod_of(series, app)]
        if not any(1 in series.values for series in known):
            continue
        uids = {pod.metadata.uid for pod in before}
        scraped = [
            ScrapedPod(
                name=pod.name,
                ready=pod.ready,
                is_new=pod.metadata.uid not in uids,
                up=list(filter(PodIdentity.of(pod).is_target, known)),
            )
            for pod in now
            if not pod.metadata.deletion_timestamp
        ]
        # An autoscaler may have asked for more pods since, which need not be there yet.
        desired = replicas.get(app, len(scraped))
        workloads.append(
            ScrapedWorkload(
                app=app,
                replicas=min(desired, sum(pod.ready for pod in before) or desired),
                pods=scraped,
                former=[series for series in known if not any(series in pod.up for pod in scraped)],
                is_caller=app not in replicas,
            )
        )
    return workloads, others


def _is_of(series: Series, pods: Sequence[Pod]) -> bool:
    return any(PodIdentity.of(pod).is_target(series) for pod in pods)
