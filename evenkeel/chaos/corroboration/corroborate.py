"""Asks Prometheus what it recorded during an experiment. Outages are still measured by the prober."""

from __future__ import annotations

import logging
import time
from collections.abc import Mapping, Sequence

import msgspec

from evenkeel.chaos.corroboration import doubts, errors, recovered
from evenkeel.chaos.corroboration.view import View
from evenkeel.chaos.experiment_run import ExperimentRun
from evenkeel.chaos.monitoring import prometheus_for
from evenkeel.chaos.observing.sight import NEVER
from evenkeel.chaos.result import FAIL, NOT_APPLICABLE, PASS, UNKNOWN, Check, Corroboration, Statement, Target
from evenkeel.kube.rest import RestError
from evenkeel.prometheus.client import Clock, Prometheus, PrometheusError
from evenkeel.prometheus.series import interval, prompt

logger = logging.getLogger("evenkeel.experiments")

NAME, AGREES = "prometheus-recovery", "prometheus-agrees"
LONGEST_S = 75.0  # that is waited for scrapes after the recovery: enough for one every half minute


def corroborate(run: ExperimentRun, measured: Sequence[Target]) -> tuple[Corroboration, list[Check]]:
    """What Prometheus recorded, and the checks on it. Never raises: if Prometheus does not answer, the result says so
    and nothing fails."""
    address = ""
    try:
        prometheus = prometheus_for(run.settings, run.profile, run.context.cluster)
        if prometheus is None:
            return Corroboration(reason="no Prometheus is known; name one with --prometheus-url"), []
        address = prometheus.address
        statements = _ask(run, prometheus)
    except PrometheusError as error:
        logger.warning("not corroborated: %s", error)
        said = Check(name=NAME, verdict=NOT_APPLICABLE, message=f"not corroborated: {error}", judged=False)
        return Corroboration(source=address, reason=str(error)), [said]
    kinds = {errors.name(rule): rule.target for rule in run.profile.corroboration.errors}
    healthy = None if run.healthy == NEVER else run.healthy - run.injected
    checks = [recovery(statements), agreement(statements, kinds, measured, healthy)]
    return Corroboration(source=address, statements=statements), checks


def recovery(statements: Sequence[Statement]) -> Check:
    """Whether Prometheus also shows that everything has recovered. Pure."""
    failed = [f"{one.name}: {one.message}" for one in statements if one.verdict == FAIL]
    passed = [one.name for one in statements if one.verdict == PASS]
    if failed:
        return Check(name=NAME, verdict=FAIL, message="; ".join(failed))
    if passed:
        return Check(name=NAME, verdict=PASS, message=f"back as before: {', '.join(passed)}")
    silent = "; ".join(f"{one.name}: {one.message}" for one in statements)
    return Check(name=NAME, verdict=NOT_APPLICABLE, message=silent, judged=False)


def agreement(
    statements: Sequence[Statement], kinds: Mapping[str, str], targets: Sequence[Target], healthy_s: float | None
) -> Check:
    """Whether Prometheus and the prober agree. If not, the report shows both, and the prober's figures are judged.
    `kinds`: by statement, the kind of target whose requests it counts; `healthy_s`: since the injection. Pure."""
    compared, apart = 0, []
    for one in statements:
        if one.resolution_s is None:
            continue
        probed = [target for target in targets if target.kind == kinds.get(one.name)]
        if probed:
            compared += 1
            failed, sent = sum(target.failed for target in probed), sum(target.requests for target in probed)
            worst = max(probed, key=lambda target: target.longest_outage_s)
            missed = worst.longest_outage_s - worst.error_bar_s > one.resolution_s and one.lost_s is None
            if missed or (one.lost_s is not None and not failed):
                apart.append(
                    f"{one.name}: {failed} of {sent} probes failed, longest outage "
                    f"{worst.longest_outage_s:.2f} s ± {worst.error_bar_s:.2f}; Prometheus: {one.message}"
                )
        elif one.back_s is not None and healthy_s is not None and one.name not in kinds:
            compared += 1
            if one.back_s - one.resolution_s > healthy_s:
                apart.append(
                    f"{one.name}: the cluster's API showed everything healthy at {healthy_s:+.1f} s, "
                    f"Prometheus at {one.back_s:+.1f} s ± {one.resolution_s:.1f}"
                )
    verdict, said = UNKNOWN, "; ".join(apart)
    if not compared:
        verdict, said = NOT_APPLICABLE, "Prometheus and the probes measured nothing in common"
    elif not apart:
        verdict, said = PASS, f"Prometheus and the probes agree on all {compared} they both measured"
    return Check(name=AGREES, verdict=verdict, message=said, judged=False)


def _ask(run: ExperimentRun, prometheus: Prometheus) -> list[Statement]:
    """Ask when two scrapes of the healthy cluster should be there; again while it shows something not yet back, or has
    no samples of it yet. Raises `PrometheusError`, also when its answers can't be about this fault."""
    rules = run.profile.corroboration
    began = time.monotonic()
    first = prometheus.clock()
    try:
        nodes = run.context.nodes()
    except RestError as error:
        raise PrometheusError(f"can't check whether it monitors this cluster: {error}") from error
    view = _view(run, prometheus, first)
    every = interval(view.up) or 0.0
    scraped_again = 0.0 if view.healthy is None else view.healthy + 2 * every - view.now
    time.sleep(min(max(doubts.APART_S, scraped_again), LONGEST_S))
    while True:
        clock = prometheus.clock()
        set_by_s = time.time() - run.clock.wall(time.monotonic())
        view = _view(run, prometheus, clock)
        why = doubts.of_clocks(first, clock, set_by_s) or doubts.of_targets(view.up, nodes)
        waited = time.monotonic() - began > min(2 * every + rules.patience_s, LONGEST_S)
        late = doubts.of_samples(view)
        if why or (late and waited):
            raise PrometheusError(f"{prometheus.address} can't be relied on: {why or late}")
        statements = [
            recovered.targets(view),
            recovered.readiness(view),
            *(errors.state(view, rule) for rule in rules.errors),
            recovered.etcd_leader(view, view.samples(recovered.LEADS)),
        ]
        missing = view.healthy is not None and any(one.verdict == FAIL for one in statements)
        if waited or not (late or missing):
            return statements
        time.sleep(max(1.0, min(every, 5.0)))


def _view(run: ExperimentRun, prometheus: Prometheus, clock: Clock) -> View:
    def there(monotonic: float) -> float:
        return run.clock.wall(monotonic) + clock.ahead_s

    now = time.time() + clock.ahead_s
    view = View(
        prometheus=prometheus,
        injected=there(run.injected),
        healthy=None if run.healthy == NEVER else there(run.healthy),
        now=now,
        steady=there(run.steady_since),
        probed_until=min(now, there(run.probed_until)),
        clock_error_s=clock.error_s,
        namespace=run.context.app_namespace,
        app=run.context.app_name,
    )
    return msgspec.structs.replace(view, up=prompt(view.samples(recovered.UP)))
