"""Builds an experiment's stop conditions from its profile and its options."""

from __future__ import annotations

from collections.abc import Iterable
from functools import partial

from evenkeel.chaos.monitoring import prometheus_for
from evenkeel.chaos.procedure import clients
from evenkeel.chaos.settings import Settings
from evenkeel.chaos.stopping import outages, promql
from evenkeel.chaos.stopping.monitor import Condition, evaluate
from evenkeel.chaos.trial import Trial
from evenkeel.prober.config import ONLY_WATCHED
from evenkeel.profile.fields import Profile, Stop
from evenkeel.prometheus.client import PrometheusError
from evenkeel.safety.preflight import Refusal, RefusedError


def any_given(settings: Settings, profile: Profile) -> bool:
    """Return whether the options or the profile have a stop condition."""
    return any((settings.stop_after_outage, settings.stop_on_query, settings.stop_on_alert, profile.stop != Stop()))


def configured(trial: Trial) -> list[Condition]:
    """Return all stop conditions of the experiment. Of two limits on the outage, the lower one applies.

    Raises:
        RefusedError: A condition needs Prometheus, and none can be used.
    """
    limits = [limit for limit in (trial.settings.stop_after_outage, trial.profile.stop.outage_s) if limit]
    if not limits:
        return on_prometheus(trial)
    limit_s = min(limits)
    return [Condition(f"outage over {limit_s:g} s", partial(_outage, trial, limit_s)), *on_prometheus(trial)]


def on_prometheus(trial: Trial) -> list[Condition]:
    """Return the conditions that need no probes, and can therefore be evaluated in a dry run.

    Raises:
        RefusedError: There are such conditions, and no Prometheus can be used.
    """
    queries = [*trial.profile.stop.queries, *trial.settings.stop_on_query]
    alerts = [*trial.profile.stop.alerts, *trial.settings.stop_on_alert]
    if not queries and not alerts:
        return []
    try:
        prometheus = prometheus_for(trial.settings, trial.profile, trial.scene.cluster)
    except PrometheusError as error:
        raise RefusedError([Refusal("stop condition", str(error), "correct the settings for Prometheus")]) from error
    if prometheus is None:
        raise RefusedError([Refusal("stop condition", "no Prometheus is known", "name one with --prometheus-url")])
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
        advice = "no fault starts until that is resolved"
        raise RefusedError([Refusal("stop condition", trigger.message, advice) for trigger in triggers])


def _outage(trial: Trial, limit_s: float) -> str:
    if trial.probing.ended_early:
        raise outages.NoProbesError(f"the prober ended: {trial.probing.ended_early}")
    hit_nodes = clients.hit(trial.fault, trial.victim)
    now = trial.clock.now()
    inside = [client.recording() for client in trial.clients if client.node not in hit_nodes]
    recordings = [trial.probing.recording(), *inside]
    return outages.exceeded(recordings, limit_s, since=trial.steady_since, now=now, ignored=ONLY_WATCHED)
