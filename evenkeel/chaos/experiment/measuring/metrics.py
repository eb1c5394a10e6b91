"""Reads the series with which Prometheus verifies a recovery. `checks.corroboration` judges them."""

from __future__ import annotations

import logging
from collections.abc import Collection, Iterable, Iterator, Mapping, Sequence
from contextlib import contextmanager

from msgspec.structs import replace

from evenkeel.base import progress
from evenkeel.base.confidentiality import redact
from evenkeel.base.crash import reporting_crashes
from evenkeel.base.profile import ErrorRatio
from evenkeel.base.timing import clock
from evenkeel.chaos.checks.corroboration import errors, recovered, reliability
from evenkeel.chaos.checks.corroboration.corroborate import observations, within_blast_radius
from evenkeel.chaos.context.application import Application
from evenkeel.chaos.context.experiment_context import ExperimentContext, desired_replicas
from evenkeel.chaos.context.monitoring import named_url, prometheus_for
from evenkeel.chaos.experiment.experiment_run import ExperimentRun
from evenkeel.chaos.history.metrics import ErrorCounts, HitNodes, Metrics, NoMetrics, QueryPeriod, ReadyPods
from evenkeel.chaos.history.observer import AppPod
from evenkeel.chaos.history.poll_history import NEVER
from evenkeel.chaos.result import FAIL
from evenkeel.chaos.safety.interrupt import Interrupted, graceful_shutdown
from evenkeel.kube.objects.cluster import Node
from evenkeel.kube.objects.pod import Pod
from evenkeel.kube.rest import RestError, resource_path
from evenkeel.kube.snapshot.snapshot import Unreadable
from evenkeel.prometheus import ready_pods
from evenkeel.prometheus.client import Prometheus, PrometheusError
from evenkeel.prometheus.own_series import ClusterFacts, OwnSeries, identify
from evenkeel.prometheus.series import ClockOffset, Series, most_frequently_scraped, scrape_interval
lazy from evenkeel.audit.lifecycle.watched_metrics import InvalidExpression, metric_name, parse_expression
lazy from evenkeel.prometheus.syntax import VectorSelector

logger = logging.getLogger("evenkeel.experiments")

SCRAPE_MARGIN_S = 10.0  # Prometheus gets two scrape intervals plus this margin to show a recovery
MAX_SCRAPE_WAIT_S = 75.0  # the longest wait for scrapes after the recovery; enough for a 30 s scrape interval
MAX_LOOKBACK_S = 180.0  # three scrapes at Prometheus' default interval
MIN_SCRAPES = 4  # a ratio is computed over at least this many scrapes


class UnusableMetricsError(PrometheusError):
    """Prometheus responds, but its data can't be attributed to this experiment."""


def verify_recovery(run: ExperimentRun, *, next_fault: float = NEVER, max_wait_s: float = MAX_SCRAPE_WAIT_S) -> None:
    """Set `run.metrics` after a fault, unless they were read before or the run was interrupted."""
    if run.times.injected < NEVER and run.metrics is None and not run.interrupted:
        with reporting_crashes():
            run.metrics = read(run, probed_until=run.requests_ended, next_fault=next_fault, max_wait_s=max_wait_s)


def read(
    run: ExperimentRun, *, probed_until: float = NEVER, next_fault: float = NEVER, max_wait_s: float = MAX_SCRAPE_WAIT_S
) -> Metrics | NoMetrics | None:
    """Return Prometheus' series from before a fault until after its recovery, or None if no Prometheus is known.

    `probed_until` is when the requests ended. The series end at `next_fault` if another fault has followed. Otherwise
    this waits up to `max_wait_s` for further scrapes. A signal ends that wait, and sets `run.interrupted`.
    """
    address = ""
    try:
        prometheus = prometheus_for(run.settings, run.profile, run.context.cluster)
        if prometheus is None:
            return None
        address = prometheus.address
        progress.report("verifying the recovery in Prometheus")
        with graceful_shutdown():
            return _await_recovery(prometheus, run, probed_until, next_fault, max_wait_s)
    except Interrupted as signal:
        run.interrupted = True
        return NoMetrics(source=address, reason=f"interrupted by {signal}", responded=False, named_by_user=True)
    except PrometheusError as error:
        logger.warning("not corroborated: %s", error)
        return NoMetrics(
            source=address,
            reason=str(error),
            responded=isinstance(error, UnusableMetricsError),
            named_by_user=bool(named_url(run.settings, run.profile)),
        )


def _await_recovery(
    prometheus: Prometheus, run: ExperimentRun, probed_until: float, next_fault: float, max_wait_s: float
) -> Metrics:
    """Query Prometheus two scrapes after the recovery, and again for a limited time while it doesn't show that yet.

    Series that still show no recovery are returned, unless another fault may explain them. Raises
    `UnusableMetricsError` if they can't be trusted, as when Prometheus monitors another cluster or a clock has jumped.
    """
    rules, context = run.profile.corroboration.errors, run.context
    started = clock.now()
    max_wait_s = max_wait_s if next_fault == NEVER else 0
    first_offset = prometheus.clock()
    with _reading_cluster(prometheus):
        replicas = _replicas(context)
    # This first query only finds the scrape interval, from which the waiting times follow.
    period = _period(run, first_offset, probed_until, next_fault, MAX_LOOKBACK_S)
    period, _, _ = _read_targets(prometheus, run, replicas, period)
    interval_s = scrape_interval(period.up_series) or 0.0
    catch_up_s = 2 * interval_s + SCRAPE_MARGIN_S
    until_second_scrape_s = 0.0 if period.healthy is None else period.healthy + 2 * interval_s - period.now
    clock.sleep(max(reliability.MIN_CLOCK_COMPARISON_GAP_S, min(until_second_scrape_s, max_wait_s)))
    while True:
        offset = prometheus.clock()
        # This is how far this machine's wall clock has jumped since the run began.
        clock_step_s = clock.unix_time() - run.clock.to_unix_time(clock.now())
        period = _period(run, offset, probed_until, next_fault, lookback_s=catch_up_s)
        period, own, hit_nodes = _read_targets(prometheus, run, replicas, period)
        problem = reliability.clock_problem(first_offset, offset, clock_step_s)
        timed_out = clock.now() - started > min(catch_up_s, max_wait_s)
        # A pod that was just deleted looks like one of another cluster until its series end.
        sample_problem = own.problem or reliability.sample_problem(period)
        if problem or (sample_problem and timed_out):
            raise UnusableMetricsError(
                f"the metrics of {prometheus.address} can't be relied on: {problem or sample_problem}"
            )
        metrics = Metrics(
            source=prometheus.address,
            period=period,
            only_pods=context.only_pods,
            hit_nodes=hit_nodes,
            workloads=[_ready_pods(prometheus, period, own, app, count) for app, count in replicas.items()],
            errors={errors.query(rule): _error_counts(prometheus, period, _narrowed(rule, own)) for rule in rules},
            etcd_leaders=_samples(prometheus, period, own.narrow(recovered.ETCD_IS_LEADER_METRIC)),
        )
        # The cluster was seen to be healthy again, but the series don't show that yet.
        lags_behind_cluster = period.healthy is not None and any(
            seen.verdict == FAIL for seen in within_blast_radius(metrics, rules, observations(metrics, rules))
        )
        has_other_fault = run.is_nested or next_fault < run.times.healthy + catch_up_s
        if lags_behind_cluster and timed_out and has_other_fault:
            raise UnusableMetricsError("another fault was in place before Prometheus could show the recovery")
        if timed_out or not (sample_problem or lags_behind_cluster):
            return metrics
        clock.sleep(max(1.0, min(interval_s, 5.0)))


@contextmanager
def _reading_cluster(prometheus: Prometheus) -> Iterator[None]:
    try:
        yield
    except RestError as error:
        raise UnusableMetricsError(
            f"can't check whether Prometheus at {prometheus.address} monitors this cluster: {error}"
        ) from error


def _read_targets(
    prometheus: Prometheus, run: ExperimentRun, apps: Collection[Application], period: QueryPeriod
) -> tuple[QueryPeriod, OwnSeries, HitNodes]:
    up = prometheus.samples(recovered.UP_METRIC, period.now, period.now - period.start)
    with _reading_cluster(prometheus):
        facts = _facts(run, apps)
    own = identify(prometheus, facts, up, period.start, period.now)
    own_up = most_frequently_scraped(_redacted(filter(own.includes, up)))
    return replace(period, up_series=own_up), own, _hit_nodes(run, facts.nodes or ())


def _facts(run: ExperimentRun, apps: Collection[Application]) -> ClusterFacts:
    context = run.context
    states = (state for change in run.observer.changes for state in (change.old, change.new))
    observed = (pod for state in states if isinstance(state, frozenset) for pod in state if isinstance(pod, AppPod))
    paths = {resource_path("pods", app.namespace) for app in apps}
    return ClusterFacts(
        workloads=[(app.namespace, app.name, app.kind) for app in apps],
        pods=[pod for path in paths for pod in context.rest.items(path, Pod)],
        nodes=None if context.cluster.confined_to else context.nodes(),
        former_pods={*run.victim.uids, *(pod.uid for pod in observed)},
    )


def _hit_nodes(run: ExperimentRun, now: Sequence[Node]) -> HitNodes:
    def names(nodes: Iterable[Node]) -> set[str]:
        return {name for node in nodes for name in (node.name, *node.addresses)}

    before, disrupted = run.injection.victim_nodes.before, run.disrupted_nodes
    hit = [node for node in (*before, *now) if node.name in disrupted]
    return HitNodes(
        names=sorted(disrupted | names(hit)),  # a load balancer's machine is no Node
        removed=sorted(names(before) - names(now)),
        has_control_plane=not hit or any(node.control_plane for node in hit),
    )


def _replicas(context: ExperimentContext) -> Mapping[Application, int]:
    hit = [app for app in context.all_applications if app not in context.bystanders] or context.applications[:1]
    return {app: desired_replicas(context.about(app).workload()) for app in hit}


def _period(
    run: ExperimentRun, offset: ClockOffset, probed_until: float, next_fault: float, lookback_s: float
) -> QueryPeriod:
    """Return the times of the experiment on Prometheus' clock."""

    def prometheus_time(monotonic: float) -> float:
        return run.clock.to_unix_time(monotonic) + offset.ahead_s

    now = min(clock.unix_time() + offset.ahead_s, prometheus_time(next_fault))
    return QueryPeriod(
        injected=prometheus_time(run.times.injected),
        healthy=None if run.times.healthy == NEVER else prometheus_time(run.times.healthy),
        now=now,
        start=prometheus_time(run.times.injected - lookback_s),
        probed_until=min(now, prometheus_time(probed_until)),
        clock_error_s=offset.error_s,
    )


def _samples(prometheus: Prometheus, period: QueryPeriod, selector: str) -> list[Series]:
    return _redacted(prometheus.samples(selector, period.now, period.now - period.start))


def _redacted(found: Iterable[Series]) -> list[Series]:
    """Return the series with redacted labels, because a label such as `instance` may be a URL with a password."""
    return [replace(series, labels=redact.value(series.labels)) for series in found]


def _narrowed(rule: ErrorRatio, own: OwnSeries) -> ErrorRatio:
    return replace(rule, failed=own.narrow(rule.failed), all=own.narrow(rule.all))


def _ready_pods(
    prometheus: Prometheus, period: QueryPeriod, own: OwnSeries, app: Application, replicas: int
) -> ReadyPods:
    if app.kind in ready_pods.KINDS:
        query = own.narrow(ready_pods.replicas_selector(app.namespace, app.name, app.kind))
        if series := own.without_copies(_samples(prometheus, period, query)):
            return ReadyPods(app=app, replicas=replicas, query=query, series=series, counts_probes=False)
    query = own.narrow(ready_pods.probes_selector(app.namespace, app.name, app.kind))
    series = _samples(prometheus, period, query)
    return ReadyPods(app=app, replicas=replicas, query=query, series=series, counts_probes=True)


def _error_counts(prometheus: Prometheus, period: QueryPeriod, rule: ErrorRatio) -> ErrorCounts | None:
    """Return the counters of a ratio, or None if they are not exported.

    Failures are read as raw samples, because `increase()` misses the first occurrence of a status code, which is the
    usual case. The total has many series, so the server sums it.
    """

    def requests(over_s: float, until: float) -> float | None:
        return prometheus.value(f"sum(increase({rule.all}[{round(over_s) or 1}s]))", until)

    span_s = round(period.now - period.start)
    scrapes = prometheus.value(f"max(count_over_time({rule.all}[{span_s}s]))", period.now)
    total = requests(period.now - period.injected, period.now)
    if not scrapes or total is None:
        return None
    interval_s = span_s / scrapes
    window_s = max(MIN_SCRAPES * interval_s, 5.0)
    failed = _samples(prometheus, period, rule.failed)
    return ErrorCounts(
        interval_s=interval_s,
        failed=failed,
        has_labels=bool(failed) or _could_match(prometheus, period, rule, interval_s),
        total=total,
        window_s=window_s,
        recent_total=requests(window_s, errors.last_request(period, rule)) or 0.0,
    )


def _could_match(prometheus: Prometheus, period: QueryPeriod, rule: ErrorRatio, interval_s: float) -> bool:
    """Return whether the failure selector could match, because some series has all the labels that it tests.

    The label values are not compared, because no request may have failed yet.
    """
    try:
        expression = parse_expression(rule.failed)
    except (InvalidExpression, Unreadable) as error:
        raise PrometheusError(
            f"{rule.failed} is not a valid selector: {error}; correct it in the policy's corroboration.errors"
        ) from error
    if not isinstance(expression, VectorSelector):
        return True
    names = dict.fromkeys(
        matcher.name for matcher in expression.matchers.matchers if matcher.value and matcher.name != "__name__"
    )
    labels = ",".join(f'{label}!=""' for label in names)
    span = max(round(MIN_SCRAPES * interval_s), 1)
    return bool(prometheus.value(f"count(count_over_time({metric_name(expression)}{{{labels}}}[{span}s]))", period.now))
