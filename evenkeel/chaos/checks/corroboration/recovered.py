"""Checks in Prometheus that everything is back as it was before the fault: its targets, Ready pods, etcd's leader."""

from __future__ import annotations

import re
from collections import Counter, defaultdict
from collections.abc import Iterable, Sequence

from msgspec.structs import replace

from evenkeel.base.wording import join_truncated
from evenkeel.chaos.context.application import Application
from evenkeel.chaos.history.metrics import HitNodes, Metrics, QueryPeriod, ReadyPods
from evenkeel.chaos.result import FAIL, NOT_APPLICABLE, PASS, UNKNOWN, PrometheusObservation
from evenkeel.prometheus import ready_pods
from evenkeel.prometheus.pod_targets import LATE_SCRAPE_FACTOR
from evenkeel.prometheus.series import Series, are_concurrent, counter_increases, find_absence, host_of, scrape_interval

TARGETS_STATEMENT = "targets"
READINESS_STATEMENT = "readiness"
ETCD_LEADER_STATEMENT = "etcd leader"
UP_METRIC = "up"
ETCD_IS_LEADER_METRIC = "etcd_server_is_leader"
NO_FRESH_SAMPLES = "too few samples since the recovery"
TOO_FEW_SAMPLES = "too few samples before the fault"


def targets(
    period: QueryPeriod,
    workloads: Sequence[ReadyPods] = (),
    *,
    only_pods_of: Sequence[Application] = (),
    nodes: HitNodes | None = None,
) -> PrometheusObservation:
    """Check that each Prometheus job has as many scrape targets up within the blast radius as before the fault.

    Targets are counted instead of compared by name, because pods get replaced.

    The blast radius has the pods of the `workloads`, and whatever is on the `nodes`. If `only_pods_of` names the
    applications whose pods the fault hit, it has only those pods. Pods that a workload had beyond its desired number
    need not come back. Nor need another workload's target that Prometheus has dropped: its owner may have removed it.
    """
    interval_s = scrape_interval(period.up_series)
    before = _distinct(series for series in period.up_series if _was_up(series, period.injected, interval_s or 0.0))
    if interval_s is None or not before:
        message = "no samples from before the fault"
        if interval_s is None:
            message = "no samples from the time of the experiment: is this the right Prometheus?"
        return period.statement(TARGETS_STATEMENT, UP_METRIC, UNKNOWN, message)
    nodes, recent = nodes or HitNodes(), period.recent_since(interval_s)
    of_apps = _of_applications(period.up_series, only_pods_of or [workload.app for workload in workloads])
    surplus = [series for workload in workloads for series in _of_surplus_pods(before, workload)]

    def must_return(series: Series) -> bool:
        if series.times[-1] > recent:
            return True
        return series not in surplus if series in of_apps else _is_node_itself(series, nodes)

    def count_by_job(up: Iterable[Series]) -> Counter[tuple[str, bool]]:
        within = (series for series in up if series in of_apps or (not only_pods_of and _is_on(series, nodes)))
        return Counter((series.labels.get("job", ""), series in of_apps) for series in within)

    expected = count_by_job(filter(must_return, before))
    current = count_by_job(_distinct(series for series in period.up_series if series.times_up(recent)))
    incomplete_jobs = [
        f"{job[0]} {current[job]} of {count}" for job, count in sorted(expected.items()) if current[job] < count
    ]
    downtimes = {}
    for series in before:
        if downtime := find_absence(series.times, [value == 1 for value in series.values], period.injected):
            downtimes[f"{series.labels.get('job', '')} {_location(series)}".strip()] = downtime
    first_down_at = min((downtime.missing_at for downtime in downtimes.values()), default=None)
    if incomplete_jobs:
        message = f"not all up again: {join_truncated(incomplete_jobs)}"
        return period.statement(TARGETS_STATEMENT, UP_METRIC, FAIL, message, interval_s, first_down_at)
    if expected and not count_by_job(series for series in period.up_series if series.times_up(period.recovered)):
        return _too_early(period, TARGETS_STATEMENT, UP_METRIC)
    if first_down_at is None:
        message = f"all {len(before)} up throughout, as far as scrapes every {interval_s:.1f} s can tell"
        return period.statement(TARGETS_STATEMENT, UP_METRIC, PASS, message, interval_s)
    message = f"{len(downtimes)} of {len(before)} were down ({join_truncated(sorted(downtimes))}), "
    message += f"first seen {period.format_time(first_down_at, interval_s)}"
    recovered_at = max(
        (downtime.recovered_at for downtime in downtimes.values() if downtime.recovered_at is not None), default=None
    )
    if recovered_at is not None:
        message += f"; as many up as before {period.format_time(recovered_at, interval_s)}"
    return period.statement(TARGETS_STATEMENT, UP_METRIC, PASS, message, interval_s, first_down_at, recovered_at)


def has_targets_in_blast_radius(metrics: Metrics) -> bool:
    up = metrics.period.up_series
    if _of_applications(up, [workload.app for workload in metrics.workloads]):
        return True
    return not metrics.only_pods and any(_is_on(series, metrics.hit_nodes) for series in up)


def is_ambiguous(workload: ReadyPods) -> bool:
    """Return whether the series may count the Ready pods of a workload with the same name in another cluster."""
    return not workload.counts_probes and are_concurrent(workload.series)


def readiness(period: QueryPeriod, workload: ReadyPods) -> PrometheusObservation:
    query = workload.query
    if not workload.series:
        message = f"no series shows {workload.app}: scrape its pods, kube-state-metrics or /metrics/probes"
        return period.statement(READINESS_STATEMENT, query, NOT_APPLICABLE, message)
    if is_ambiguous(workload):
        return period.statement(READINESS_STATEMENT, query, UNKNOWN, ready_pods.TWIN_WORKLOADS)
    if not workload.counts_probes:
        series = max(workload.series, key=lambda candidate: len(candidate.times))  # the exporter may have moved
        return _ready(period, query, scrape_interval([series]), series, workload.replicas)
    if (interval_s := scrape_interval(workload.series)) is None:
        return period.statement(READINESS_STATEMENT, query, UNKNOWN, TOO_FEW_SAMPLES)
    # The series count successful readiness probes, from which the readiness is derived. Each container has its own
    # counter, so Ready containers are counted instead of pods.
    containers = {series.labels.get("container") for series in workload.series}
    ready_containers, lag_s = ready_pods.count_ready(workload.series, interval_s, period.start, period.now)
    desired = workload.replicas * len(containers)
    seen = _ready(period, query, lag_s / 2, ready_containers, desired)
    # A container counts as Ready for `lag_s` after its last probe, which may have been before the fault.
    probed_since = sum(_has_risen_since_recovery(period, counter) for counter in workload.series)
    if seen.verdict == PASS and probed_since < min(desired, ready_containers.at(period.injected) or 0):
        return _too_early(period, READINESS_STATEMENT, query)
    return seen


def _too_early(period: QueryPeriod, name: str, query: str) -> PrometheusObservation:
    return replace(period.statement(name, query, UNKNOWN, NO_FRESH_SAMPLES), lacks_scrapes=True)


def _has_risen_since_recovery(period: QueryPeriod, counter: Series) -> bool:
    rises = counter_increases(counter, period.injected)
    return any(rise.at > period.recovered and (rise.previous_sample_at or rise.at) > period.injected for rise in rises)


def _ready(
    period: QueryPeriod, query: str, interval_s: float | None, pods: Series, desired: int
) -> PrometheusObservation:
    """Check that as many pods are Ready again as before the fault, but require no more than `desired`."""
    before = pods.at(period.injected)
    if interval_s is None or not before:
        message = "no pod was seen Ready before the fault" if before == 0 else TOO_FEW_SAMPLES
        return period.statement(READINESS_STATEMENT, query, UNKNOWN, message)
    if pods.times[-1] <= max(period.recovered, period.recent_since(interval_s)):
        return period.statement(
            READINESS_STATEMENT, query, UNKNOWN, f"not exported any more since {period.since(pods.times[-1]):+.1f} s"
        )
    before = min(before, desired)
    downtime = find_absence(pods.times, [value >= before for value in pods.values], period.injected)
    if downtime is None:
        message = f"{before:.0f} pods Ready throughout, within {period.resolution(interval_s):.1f} s"
        return period.statement(READINESS_STATEMENT, query, PASS, message, interval_s)
    minimum = min(value for at, value in zip(pods.times, pods.values, strict=True) if at >= downtime.missing_at)
    message = f"fewer than the {before:.0f} Ready before (down to {minimum:.0f})"
    message += f" from {period.format_time(downtime.missing_at, interval_s)}"
    if downtime.recovered_at is None:
        return period.statement(
            READINESS_STATEMENT,
            query,
            FAIL,
            f"{message}, and still {pods.values[-1]:.0f}",
            interval_s,
            downtime.missing_at,
        )
    message += f" to {period.format_time(downtime.recovered_at, interval_s)}"
    return period.statement(
        READINESS_STATEMENT, query, PASS, message, interval_s, downtime.missing_at, downtime.recovered_at
    )


def etcd_leader(period: QueryPeriod, members: Sequence[Series]) -> PrometheusObservation:
    interval_s = scrape_interval(members)
    if not members:
        return period.statement(
            ETCD_LEADER_STATEMENT, ETCD_IS_LEADER_METRIC, NOT_APPLICABLE, "etcd's metrics are not scraped"
        )
    if interval_s is None:
        return period.statement(ETCD_LEADER_STATEMENT, ETCD_IS_LEADER_METRIC, UNKNOWN, "too few samples")
    old_leaders = sorted(_location(series) for series in members if series.at(period.injected) == 1)
    current_leaders = sorted(
        {_location(series) for series in members if series.times_up(period.recent_since(interval_s))}
    )
    before = ", ".join(old_leaders) or "nobody"
    if not current_leaders:
        return period.statement(
            ETCD_LEADER_STATEMENT, ETCD_IS_LEADER_METRIC, FAIL, f"no member leads (before: {before})", interval_s
        )
    times_others_led = [
        at for series in members if _location(series) not in old_leaders for at in series.times_up(period.injected)
    ]
    if not times_others_led:
        return period.statement(
            ETCD_LEADER_STATEMENT, ETCD_IS_LEADER_METRIC, PASS, f"{', '.join(current_leaders)} throughout", interval_s
        )
    message = f"{', '.join(current_leaders)} leads, before it {before}"
    message += f"; another one first seen leading {period.format_time(min(times_others_led), interval_s)}"
    return period.statement(
        ETCD_LEADER_STATEMENT, ETCD_IS_LEADER_METRIC, PASS, message, interval_s, back=min(times_others_led)
    )


def _distinct(up: Iterable[Series]) -> list[Series]:
    """Return the `up` series with only one series for each scrape target.

    If Prometheus discovers an endpoint before its pod, it also has a series without a `pod` label, which is dropped.
    """
    by_instance = defaultdict(list)
    for series in up:
        by_instance[series.labels.get("instance")].append(series)
    return [
        series
        for group in by_instance.values()
        for series in group
        if "pod" in series.labels
        or not any("pod" in other.labels and series.labels.items() < other.labels.items() for other in group)
    ]


def _was_up(series: Series, at: float, interval_s: float) -> bool:
    """The series of a deleted pod just ends, so its last value counts only until the next scrape is overdue."""
    return series.at(at) == 1 and any(up <= at for up in series.times_up(at - LATE_SCRAPE_FACTOR * interval_s))


def _of_surplus_pods(up: Sequence[Series], workload: ReadyPods) -> list[Series]:
    """The pods whose series end first are taken to be the surplus ones."""
    own = [series for series in up if is_pod_of(series, workload.app)]
    pods = dict.fromkeys(series.labels["pod"] for series in sorted(own, key=lambda series: -series.times[-1]))
    surplus = list(pods)[workload.replicas :]
    return [series for series in own if series.labels["pod"] in surplus]


def _of_applications(up: Sequence[Series], apps: Sequence[Application]) -> list[Series]:
    """Return the `up` series of the applications' pods.

    One without a `pod` label counts if it has the application's Service, or the job and namespace of one of its pods.
    """

    def source(series: Series, label: str) -> tuple[str | None, str | None]:
        return series.labels.get("namespace"), series.labels.get(label)

    own = [series for series in up if any(is_pod_of(series, app) for app in apps)]
    jobs = {source(series, "job") for series in own}
    services = {(app.namespace, app.service or app.name) for app in apps}
    unnamed = (series for series in up if "pod" not in series.labels)
    return own + [
        series for series in unnamed if source(series, "job") in jobs or source(series, "service") in services
    ]


def is_pod_of(series: Series, app: Application) -> bool:
    pattern = ready_pods.pod_pattern(re.escape(app.name), app.kind)
    in_namespace = series.labels.get("namespace", app.namespace) == app.namespace
    return in_namespace and bool(re.fullmatch(pattern, series.labels.get("pod", "")))


def _is_on(series: Series, nodes: HitNodes) -> bool:
    names = series.names
    return names.isdisjoint(nodes.removed) and not (nodes.names and names.isdisjoint(nodes.names))


def _is_node_itself(series: Series, nodes: HitNodes) -> bool:
    return "pod" not in series.labels and host_of(series.labels.get("instance", "")) in nodes.names


def _location(series: Series) -> str:
    return series.labels.get("node") or series.labels.get("pod") or series.labels.get("instance", "")
