"""Builds an experiment's stop conditions from its profile and its options."""

from __future__ import annotations

from collections.abc import Iterable
from functools import partial

from evenkeel.base.profile.fields import Profile, Stop
from evenkeel.chaos.checks import ongoing_outages
from evenkeel.chaos.clients.prober.config import OBSERVED_ONLY_KINDS
from evenkeel.chaos.context.monitoring import prometheus_for
from evenkeel.chaos.context.settings import Settings
from evenkeel.chaos.experiment.experiment_run import ExperimentRun
from evenkeel.chaos.experiment.measuring import clients
from evenkeel.chaos.history.poll_history import NEVER
from evenkeel.chaos.safety import promql
from evenkeel.chaos.safety.monitor import Condition, evaluate
from evenkeel.chaos.safety.preflight import Refusal, RefusedError
from evenkeel.kube.prometheus.client import PrometheusError


def any_given(settings: Settings, profile: Profile) -> bool:
    """Return whether the options or the profile have a stop condition."""
    return any((settings.stop_after_outage, settings.stop_on_query, settings.stop_on_alert, profile.stop != Stop()))


def configured(run: ExperimentRun) -> list[Condition]:
    """Return all stop conditions of the experiment. Of two limits on the outage, the lower one applies.

    Raises:
        RefusedError: A condition needs Prometheus, and none can be used.
    """
    limits = [limit for limit in (run.settings.stop_after_outage, run.profile.stop.outage_s) if limit]
    if not limits:
        return on_prometheus(run)
    limit_s = min(limits)
    return [Condition(f"outage over {limit_s:g} s", partial(_outage, run, limit_s)), *on_prometheus(run)]


def on_prometheus(run: ExperimentRun) -> list[Condition]:
    """Return the conditions that need no probes, and can therefore be evaluated in a dry run.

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
        *(Condition(f"query {query}", partial(promql.expression_holds, prometheus, query)) for query in queries),
        *(Condition(f"alert {name}", partial(promql.alert_firing, prometheus, name)) for name in alerts),
    ]


def require_clear(conditions: Iterable[Condition]) -> None:
    """Evaluate `conditions` once, before the fault.

    Raises:
        RefusedError: A condition is met already, or cannot be evaluated.
    """
    triggers = [trigger for condition in conditions if (trigger := evaluate(condition))]
    if triggers:
        advice = "resolve that, then run the fault again"
        raise RefusedError([Refusal("stop condition", trigger.message, advice) for trigger in triggers])


def _outage(run: ExperimentRun, limit_s: float) -> str:
    if run.active_prober.ended_early:
        raise ongoing_outages.NoProbesError(
            f"the process that sends the probe requests exited early ({run.active_prober.ended_early}); "
            "the outage cannot be measured"
        )
    if run.traffic is not None and run.injected < NEVER:
        outage_s, request = run.traffic.longest_outage(run.injected)
        if outage_s > limit_s:
            return f"{request} has been out for {outage_s:.1f} s"
    hit_nodes = clients.affected_nodes(run.fault, run.victim)
    now = run.clock.now()
    inside = [client.recording() for client in run.clients if client.node not in hit_nodes]
    recordings = [run.active_prober.recording(), *inside]
    return ongoing_outages.exceeded(recordings, limit_s, since=run.steady_since, now=now, ignored=OBSERVED_ONLY_KINDS)
