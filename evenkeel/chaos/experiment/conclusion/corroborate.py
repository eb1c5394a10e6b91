"""Compares an experiment with what Prometheus recorded during it. Outages are still measured by the prober."""

from __future__ import annotations

import logging
import time
from collections.abc import Mapping, Sequence

import msgspec

from evenkeel.chaos.checks.corroboration import errors, recovered, reliability
from evenkeel.chaos.checks.corroboration.query_period import QueryPeriod
from evenkeel.chaos.context.monitoring import named_url, prometheus_for
from evenkeel.chaos.experiment.experiment_run import ExperimentRun
from evenkeel.chaos.experiment.measuring.measurement import Measurement
from evenkeel.chaos.history.poll_history import NEVER
from evenkeel.chaos.result import (
    FAIL,
    NOT_APPLICABLE,
    PASS,
    UNKNOWN,
    Check,
    Corroboration,
    PrometheusObservation,
    Target,
)
from evenkeel.kube.prometheus.client import ClockOffset, Prometheus, PrometheusError
from evenkeel.kube.prometheus.series import most_frequently_scraped, scrape_interval
from evenkeel.kube.rest import RestError

logger = logging.getLogger("evenkeel.experiments")

RECOVERY_CHECK = "prometheus-recovery"
AGREEMENT_CHECK = "prometheus-agrees"
SCRAPE_MARGIN_S = 10.0  # beyond two scrape intervals, for Prometheus to show a recovery
MAX_SCRAPE_WAIT_S = 75.0  # the longest wait for scrapes after the recovery; enough for a 30 s scrape interval


class UnusableMetricsError(PrometheusError):
    """Prometheus responds, but its data can't be attributed to this experiment."""


def corroborate(
    run: ExperimentRun, measurement: Measurement, measured: Sequence[Target]
) -> tuple[Corroboration, list[Check]]:
    """Return what Prometheus recorded, and the checks on it.

    If it can't be queried, the check is `unknown`. That counts for the verdict if the user named this Prometheus.
    """
    address = ""
    try:
        prometheus = prometheus_for(run.settings, run.profile, run.context.cluster)
        if prometheus is None:
            return Corroboration(reason="no Prometheus is known; name one with --prometheus-url"), []
        address = prometheus.address
        statements = _query(run, measurement, prometheus)
    except PrometheusError as error:
        logger.warning("not corroborated: %s", error)
        responded = isinstance(error, UnusableMetricsError)
        check = Check(
            name=RECOVERY_CHECK,
            verdict=NOT_APPLICABLE if responded else UNKNOWN,
            message=f"not corroborated: {error}",
            affects_verdict=not responded and bool(named_url(run.settings, run.profile)),
        )
        return Corroboration(source=address, reason=str(error)), [check]
    kinds = {errors.name(rule): rule.target for rule in run.profile.corroboration.errors}
    healthy = None if run.times.healthy == NEVER else run.times.healthy - run.times.injected
    checks = [recovery(statements), agreement(statements, kinds, measured, healthy)]
    return Corroboration(source=address, observations=statements), checks


def recovery(statements: Sequence[PrometheusObservation]) -> Check:
    """Check that Prometheus also shows a full recovery."""
    failed = [f"{statement.name}: {statement.message}" for statement in statements if statement.verdict == FAIL]
    passed = [statement.name for statement in statements if statement.verdict == PASS]
    if failed:
        return Check(name=RECOVERY_CHECK, verdict=FAIL, message="; ".join(failed))
    if passed:
        return Check(name=RECOVERY_CHECK, verdict=PASS, message=f"back as before: {', '.join(passed)}")
    reasons = "; ".join(f"{statement.name}: {statement.message}" for statement in statements)
    return Check(name=RECOVERY_CHECK, verdict=NOT_APPLICABLE, message=reasons, affects_verdict=False)


def agreement(
    statements: Sequence[PrometheusObservation],
    kinds: Mapping[str, str],
    targets: Sequence[Target],
    healthy_s: float | None,
) -> Check:
    """Return an informational check on whether Prometheus and the prober agree. The prober decides the verdict.

    `kinds` maps the name of a statement to the kind of target whose requests it counts. `healthy_s` is the seconds from
    the injection until the cluster was healthy.
    """
    compared = 0
    disagreements = []
    for statement in statements:
        if statement.resolution_s is None:
            continue
        probed = [target for target in targets if target.kind == kinds.get(statement.name)]
        if probed:
            compared += 1
            failed = sum(target.failed for target in probed)
            sent = sum(target.requests for target in probed)
            worst = max(probed, key=lambda target: target.longest_outage_s)
            missed = (
                worst.longest_outage_s - worst.error_bar_s > statement.resolution_s
                and statement.first_failure_s is None
            )
            if missed or (statement.first_failure_s is not None and not failed):
                disagreements.append(
                    f"{statement.name}: {failed} of {sent} probes failed, longest outage "
                    f"{worst.longest_outage_s:.2f} s ± {worst.error_bar_s:.2f}; Prometheus: {statement.message}"
                )
        elif statement.recovered_s is not None and healthy_s is not None and statement.name not in kinds:
            compared += 1
            if statement.recovered_s - statement.resolution_s > healthy_s:
                disagreements.append(
                    f"{statement.name}: the cluster's API showed everything healthy at {healthy_s:+.1f} s, "
                    f"Prometheus at {statement.recovered_s:+.1f} s ± {statement.resolution_s:.1f}"
                )
    verdict = UNKNOWN
    message = "; ".join(disagreements)
    if not compared:
        verdict = NOT_APPLICABLE
        message = "Prometheus and the probes measured nothing in common"
    elif not disagreements:
        verdict = PASS
        message = f"Prometheus and the probes agree on all {compared} they both measured"
    return Check(name=AGREEMENT_CHECK, verdict=verdict, message=message, affects_verdict=False)


def _query(run: ExperimentRun, measurement: Measurement, prometheus: Prometheus) -> list[PrometheusObservation]:
    """Query Prometheus two scrapes after the recovery, and retry while samples are missing or show no recovery.

    Raises:
        PrometheusError: A query failed.
        UnusableMetricsError: The data can't be attributed to this experiment.
    """
    rules = run.profile.corroboration
    started = time.monotonic()
    first = prometheus.clock()
    try:
        nodes = run.context.nodes()
    except RestError as error:
        raise UnusableMetricsError(
            f"can't check whether Prometheus at {prometheus.address} monitors this cluster: {error}"
        ) from error
    period = _query_period(run, measurement, prometheus, first)
    interval_s = scrape_interval(period.up_series) or 0.0
    scraped_again = 0.0 if period.healthy is None else period.healthy + 2 * interval_s - period.now
    time.sleep(min(max(reliability.MIN_CLOCK_COMPARISON_GAP_S, scraped_again), MAX_SCRAPE_WAIT_S))
    while True:
        clock = prometheus.clock()
        clock_step_s = time.time() - run.clock.to_unix_time(time.monotonic())
        period = _query_period(run, measurement, prometheus, clock)
        problem = reliability.clock_problem(first, clock, clock_step_s) or reliability.target_problem(
            period.up_series, nodes
        )
        timed_out = time.monotonic() - started > min(2 * interval_s + SCRAPE_MARGIN_S, MAX_SCRAPE_WAIT_S)
        sample_problem = reliability.sample_problem(period)
        if problem or (sample_problem and timed_out):
            raise UnusableMetricsError(
                f"the metrics of {prometheus.address} can't be relied on: {problem or sample_problem}"
            )
        statements = [
            recovered.targets(period, only_pods=run.context.only_pods),
            recovered.readiness(period),
            *(errors.statement(period, rule) for rule in rules.errors),
            recovered.etcd_leader(period, period.samples(recovered.ETCD_IS_LEADER_METRIC)),
        ]
        missing = period.healthy is not None and any(statement.verdict == FAIL for statement in statements)
        if timed_out or not (sample_problem or missing):
            return statements
        time.sleep(max(1.0, min(interval_s, 5.0)))


def _query_period(
    run: ExperimentRun, measurement: Measurement, prometheus: Prometheus, clock: ClockOffset
) -> QueryPeriod:
    def prometheus_time(monotonic: float) -> float:
        return run.clock.to_unix_time(monotonic) + clock.ahead_s

    now = time.time() + clock.ahead_s
    period = QueryPeriod(
        prometheus=prometheus,
        injected=prometheus_time(run.times.injected),
        healthy=None if run.times.healthy == NEVER else prometheus_time(run.times.healthy),
        now=now,
        baseline_start=prometheus_time(measurement.steady_since),
        probed_until=min(now, prometheus_time(measurement.probed_until)),
        clock_error_s=clock.error_s,
        namespace=run.context.app_namespace,
        app=run.context.app_name,
    )
    return msgspec.structs.replace(period, up_series=most_frequently_scraped(period.samples(recovered.UP_METRIC)))
