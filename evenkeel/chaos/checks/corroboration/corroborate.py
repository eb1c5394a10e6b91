"""Compares an experiment with what Prometheus recorded during it. Outages are still measured by the prober."""

from __future__ import annotations

from collections.abc import Mapping, Sequence

from msgspec.structs import replace

from evenkeel.base.profile import ErrorRatio
from evenkeel.base.result.model import RECOVERY_CHECK
from evenkeel.base.wording import join_truncated
from evenkeel.chaos.checks.corroboration import errors, recovered, scraped_pods
from evenkeel.chaos.history.metrics import Metrics, NoMetrics, ReadyPods
from evenkeel.chaos.result import (
    FAIL,
    NOT_APPLICABLE,
    PASS,
    UNKNOWN,
    Check,
    Corroboration,
    PrometheusObservation,
    RequestResult,
)
from evenkeel.prometheus.ready_pods import TWIN_WORKLOADS

AGREEMENT_CHECK = "prometheus-agrees"


def corroborate(
    metrics: Metrics | NoMetrics | None, rules: Sequence[ErrorRatio], measured: Sequence[RequestResult]
) -> tuple[Corroboration, list[Check]]:
    """Return what Prometheus recorded, and the checks on it. `metrics` is None if there is no Prometheus.

    If Prometheus could not be queried, the check is `unknown`. That affects the verdict only if the user has named
    this Prometheus.
    """
    if metrics is None:
        return Corroboration(reason="no Prometheus is known; name one with --prometheus-url"), []
    if isinstance(metrics, NoMetrics):
        check = Check(
            name=RECOVERY_CHECK,
            verdict=NOT_APPLICABLE if metrics.responded else UNKNOWN,
            message=f"not corroborated: {metrics.reason}",
            affects_verdict=metrics.named_by_user and not metrics.responded,
        )
        return Corroboration(source=metrics.source, reason=metrics.reason), [check]
    if any(map(recovered.is_ambiguous, metrics.workloads)):  # then its other series may be another cluster's too
        unusable = NoMetrics(source=metrics.source, reason=TWIN_WORKLOADS, responded=True, named_by_user=False)
        return corroborate(unusable, rules, measured)
    period, statements = metrics.period, observations(metrics, rules)
    kinds = {errors.name(rule): rule.target for rule in rules}
    healthy_s = None if period.healthy is None else period.since(period.healthy)
    relevant = within_blast_radius(metrics, rules, statements)
    verified = recovery(relevant, only_pods=metrics.only_pods)
    if verified.verdict == PASS and (unseen := _without_series(metrics)):
        names = join_truncated([str(workload.app) for workload in unseen])
        verified = replace(verified, message=f"{verified.message}; Prometheus has no series of {names} itself")
    checks = [verified, agreement(statements, kinds, measured, healthy_s)]
    return Corroboration(source=metrics.source, observations=statements), checks


def observations(metrics: Metrics, rules: Sequence[ErrorRatio]) -> list[PrometheusObservation]:
    period, apps = metrics.period, [workload.app for workload in metrics.workloads]
    unseen, only_pods_of = _without_series(metrics), apps if metrics.only_pods else ()
    targets = recovered.targets(period, metrics.workloads, only_pods_of=only_pods_of, nodes=metrics.hit_nodes)
    return [
        *([targets] if period.up_series or not metrics.scraped else []),
        *(
            replace(recovered.readiness(period, workload), name=_readiness_name(metrics, workload))
            for workload in metrics.workloads
            if workload.series or workload in unseen
        ),
        *(scraped_pods.statement(period, workload) for workload in metrics.scraped if unseen or not workload.is_caller),
        *(errors.statement(metrics, rule) for rule in rules),
        recovered.etcd_leader(period, metrics.etcd_leaders),
    ]


def within_blast_radius(
    metrics: Metrics, rules: Sequence[ErrorRatio], statements: Sequence[PrometheusObservation]
) -> list[PrometheusObservation]:
    """Return the statements about what the fault can have hit. The others count neither for nor against a recovery."""
    outside: set[str] = set() if recovered.has_targets_in_blast_radius(metrics) else {recovered.TARGETS_STATEMENT}
    if metrics.only_pods or not metrics.hit_nodes.has_control_plane:
        outside.add(recovered.ETCD_LEADER_STATEMENT)
        outside.update(errors.name(rule) for rule in rules if rule.all.startswith("apiserver_"))
    # One source is enough to confirm a workload, and its callers stand in for a workload without any.
    verdicts = {statement.name: statement.verdict for statement in statements}
    scraped = {workload.app: scraped_pods.name(workload) for workload in metrics.scraped}
    for workload in metrics.workloads:
        sources = {_readiness_name(metrics, workload), scraped.get(workload.app, "")}
        if any(verdicts.get(name) == PASS for name in sources):
            outside.update(name for name in sources if verdicts.get(name) not in (PASS, FAIL))
    if any(workload.is_caller for workload in metrics.scraped):
        outside.update(_readiness_name(metrics, workload) for workload in _without_series(metrics))
    return [statement for statement in statements if statement.name not in outside]


def _readiness_name(metrics: Metrics, workload: ReadyPods) -> str:
    return recovered.READINESS_STATEMENT + (f" of {workload.app}" if len(metrics.workloads) > 1 else "")


def _without_series(metrics: Metrics) -> list[ReadyPods]:
    scraped = {workload.app for workload in metrics.scraped}
    return [workload for workload in metrics.workloads if not workload.series and workload.app not in scraped]


def recovery(statements: Sequence[PrometheusObservation], *, only_pods: bool = False) -> Check:
    """Check that Prometheus also shows a full recovery."""
    if failed := [statement for statement in statements if statement.verdict == FAIL]:
        return Check(name=RECOVERY_CHECK, verdict=FAIL, message=_describe(failed))
    passed = [statement.name for statement in statements if statement.verdict == PASS]
    prefixes = (scraped_pods.STATEMENT, *([recovered.READINESS_STATEMENT] if only_pods else []))
    required = [seen for seen in statements if seen.name.startswith(prefixes)]
    missing = [statement for statement in required if statement.verdict != PASS]
    if passed and not missing:
        return Check(name=RECOVERY_CHECK, verdict=PASS, message=f"back as before: {', '.join(passed)}")
    message = _describe(missing or statements) or "Prometheus scrapes nothing that the fault has hit"
    return Check(name=RECOVERY_CHECK, verdict=NOT_APPLICABLE, message=message, affects_verdict=False)


def _describe(statements: Sequence[PrometheusObservation]) -> str:
    return "; ".join(f"{statement.name}: {statement.message}" for statement in statements)


def agreement(
    statements: Sequence[PrometheusObservation],
    kinds: Mapping[str, str],
    request_results: Sequence[RequestResult],
    healthy_s: float | None,
) -> Check:
    """Return an informational check on whether Prometheus and the prober agree. The prober decides the verdict.

    A statement about failed requests disagrees with the probes of the same requests if only one side saw failures,
    unless the outage was too short for Prometheus to see. Any other statement disagrees if it shows the recovery later
    than the cluster's API did.

    `kinds` maps the name of a statement to the kind of probe whose requests it counts. `healthy_s` is the seconds from
    the injection until the cluster was healthy.
    """
    compared = 0
    disagreements = []
    for statement in statements:
        if statement.resolution_s is None:
            continue
        probed = [request for request in request_results if request.kind == kinds.get(statement.name)]
        if probed:
            compared += 1
            failed = sum(request.failed for request in probed)
            sent = sum(request.requests for request in probed)
            worst = max(probed, key=lambda request: request.longest_outage_s)
            prometheus_saw_failures = statement.first_failure_s is not None
            was_long_enough_to_see = worst.longest_outage_s - worst.error_bar_s > statement.resolution_s
            missed_by_prometheus = was_long_enough_to_see and not prometheus_saw_failures
            missed_by_probes = prometheus_saw_failures and not failed
            if missed_by_prometheus or missed_by_probes:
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
