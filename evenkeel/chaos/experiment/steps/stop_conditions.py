"""Builds an experiment's stop conditions from its profile and its options."""

from __future__ import annotations

from collections.abc import Callable, Iterable
from functools import partial

from evenkeel.chaos.context.monitoring import prometheus_for
from evenkeel.chaos.experiment.experiment_run import ExperimentRun
from evenkeel.chaos.safety import promql
from evenkeel.chaos.safety.monitor import StopCondition, evaluate
from evenkeel.chaos.safety.preflight import Refusal, RefusedError
from evenkeel.prometheus.client import PrometheusError


def outage_limit_s(run: ExperimentRun) -> float:
    """Return the length of an outage, in seconds, that stops a fault, or 0 if there is no limit."""
    return min(filter(None, (run.settings.stop_after_outage, run.profile.stop.outage_s)), default=0)


def on_watchdog(run: ExperimentRun) -> StopCondition:
    """Return a condition that stops the fault if the watchdog process is gone.

    It is for blocks in which the caller's code runs, because that code does not check the watchdog. The condition is
    never met, but it raises an error without the watchdog, and that also stops the fault.
    """

    def check() -> str:
        run.active_session.guard.check()
        return ""

    return StopCondition("watchdog", check)


def on_outage(run: ExperimentRun, outage_over: Callable[[float], str]) -> list[StopCondition]:
    """Return the condition on the length of an outage, if there is one.

    `outage_over` describes an outage that exceeds the given seconds, or returns an empty string.
    """
    limit_s = outage_limit_s(run)
    return [StopCondition(f"outage over {limit_s:g} s", partial(outage_over, limit_s))] if limit_s else []


def on_prometheus(run: ExperimentRun) -> list[StopCondition]:
    """Return the stop conditions on PromQL queries and alerts. They need no probes, so a dry run can evaluate them.

    Raises:
        RefusedError: There are such conditions, and no Prometheus can be used.
    """
    queries = [*run.profile.stop.queries, *run.settings.stop_on_query]
    alerts = [*run.profile.stop.alerts, *run.settings.stop_on_alert]
    if not queries and not alerts:
        return []
    try:
        prometheus = prometheus_for(run.settings, run.profile, run.context.cluster)
    except PrometheusError as error:
        raise RefusedError([Refusal("stop condition", str(error), "correct the settings for Prometheus")]) from error
    if prometheus is None:
        raise RefusedError([Refusal("stop condition", "no Prometheus is configured", "name one with --prometheus-url")])
    return [
        *(StopCondition(f"query {query}", partial(promql.expression_holds, prometheus, query)) for query in queries),
        *(StopCondition(f"alert {name}", partial(promql.alert_firing, prometheus, name)) for name in alerts),
    ]


def require_clear(conditions: Iterable[StopCondition]) -> None:
    """Raise `RefusedError` if a condition is met already before the fault, or can't be evaluated."""
    triggers = [trigger for condition in conditions if (trigger := evaluate(condition))]
    if triggers:
        advice = "resolve that, then run the fault again"
        raise RefusedError([Refusal("stop condition", trigger.message, advice) for trigger in triggers])
