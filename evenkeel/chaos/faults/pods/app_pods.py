"""Pods of the watched application, as victims."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from typing import Any

from evenkeel.chaos.context import ExperimentContext
from evenkeel.chaos.faults.fault import NoVictimError, Victim
from evenkeel.kube.objects.pod import Pod
from evenkeel.kube.selectors import matches
from evenkeel.safety.preflight import Refusal, budgets, room


def ready(context: ExperimentContext, order: Callable[[Pod], Any] = lambda pod: pod.name) -> list[Pod]:
    """Those that may be chosen from, in order. Raises `NoVictimError` when there is none."""
    found = sorted((p for p in context.app_pods() if p.ready), key=order)
    if not found:
        raise NoVictimError(f"{context.app} has no Ready pod; deploy it or wait for it")
    return found


def needed(context: ExperimentContext, chosen: Victim) -> list[Refusal]:
    """Return a refusal for each PodDisruptionBudget that does not allow the loss of the chosen pod."""
    pods = context.app_pods()
    if takes_all(chosen, pods):
        return []
    return room(budgets(context.rest, chosen.namespace), [p for p in pods if p.metadata.uid == chosen.uid])


def takes_all(victim: Victim, pods: Sequence[Pod]) -> bool:
    """Return whether `victim` includes every Ready one of `pods`. That needs consent, which overrides a budget."""
    return all(pod.metadata.uid in victim.uid.split(",") for pod in pods if pod.ready)


def spent(context: ExperimentContext, pods: Sequence[Pod]) -> list[Refusal]:
    """Disruption budgets of these pods that allow nothing now."""
    return [
        Refusal(
            f"PodDisruptionBudget {one.namespace}/{one.name}",
            "allows no disruption at the moment",
            "wait until all its pods are Ready; one that never allows any blocks every maintenance",
        )
        for namespace in sorted({p.namespace for p in pods})
        for one in budgets(context.rest, namespace)
        if any(p.namespace == namespace and matches(one.spec.selector, p.labels) for p in pods)
        and not (one.status and one.status.disruptions_allowed)
    ]
