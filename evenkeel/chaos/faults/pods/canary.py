"""Sees one new pod of a workload stay healthy, before more of its healthy pods are given up.

A new pod may differ from the running ones although the template is the same, as after an edit of a ConfigMap.
"""

from __future__ import annotations

import math
from collections.abc import Callable, Collection

from evenkeel.base import progress
from evenkeel.base.timing import clock
from evenkeel.base.timing.waiting import attempts
from evenkeel.chaos.context.container_starts import until_liveness_verdict_s
from evenkeel.chaos.context.experiment_context import ExperimentContext
from evenkeel.chaos.faults.pods import app_pods, crashes, rollback_progress
from evenkeel.chaos.result import parse_timestamp
from evenkeel.chaos.safety import overlap
from evenkeel.chaos.safety.preflight import Permission, RefusedError, budget_violations
from evenkeel.kube.objects.pod import Pod
from evenkeel.kube.rest import Rest

NODE_PERMISSIONS = (Permission("create", "pods/eviction"), Permission("list", "poddisruptionbudgets", "policy"))
"""What a fault on nodes needs in order to replace a pod of any namespace."""
HEALTHY_S = 20
MAX_HEALTHY_S = 100
POLL_S = 0.5
STARTED = clock.unix_time()  # an older pod shows nothing about the pods that would start now


def has_succeeded(context: ExperimentContext) -> bool:
    """Return whether a pod of the application that is newer than this run and its configuration has stayed healthy.

    If such a pod is Ready but still young, this waits for it. Raises `NewPodError` or `RestError`.
    """
    if context.cluster.disposable:
        return True
    pods = context.app_pods()
    oldest_first = sorted((pod for pod in pods if pod.ready and not _is_older_than_run(pod)), key=_ready_s)[::-1]
    canary = next((pod for pod in oldest_first if not any(crashes.changed_configuration(context.rest, pod))), None)
    if canary is None or has_stayed_healthy(canary):
        return canary is not None
    others = {pod.metadata.uid for pod in pods} - {canary.metadata.uid}
    # A container that has restarted before, perhaps through an earlier fault, must only stay Ready from now on.
    return watch(context, others, timeout_s=HEALTHY_S, ready_s=_ready_s(canary), restarts=canary.restarts)


def replace(context: ExperimentContext, pod: Pod, delete: Callable[[Rest, Pod], None] = overlap.delete_pod) -> None:
    """Delete one of the application's pods gracefully, and see its replacement stay healthy.

    Raises:
        RefusedError: A PodDisruptionBudget forbids the deletion.
        NewPodError: The replacement has crashed, or did not become Ready.
        RestError: A request failed.
    """
    if violations := budget_violations(app_pods.binding_budgets(context.rest, pod.namespace), [pod]):
        raise RefusedError(violations)
    old = {other.metadata.uid for other in context.app_pods()}
    progress.report(f"replacing Pod {pod.namespace}/{pod.name} first, to see that new pods work")
    delete(context.rest, pod)
    require(context, old, rollback_progress.POD_TIMEOUT_S + pod.spec.grace_seconds)


def require(context: ExperimentContext, old: Collection[str], timeout_s: float) -> None:
    """Raise `NewPodError` unless a pod whose UID is not in `old` stays healthy within `timeout_s`."""
    if not watch(context, old, timeout_s=timeout_s):
        raise crashes.NewPodError(
            f"no new pod of {context.app} has stayed Ready, so the others were kept; see its events"
        )


def watch(
    context: ExperimentContext,
    old: Collection[str],
    *,
    timeout_s: float,
    ready_s: float = 0.0,
    restarts: int = 0,
    is_expected: Callable[[], bool] = lambda: True,
) -> bool:
    """Return whether a pod whose UID is not in `old` stays Ready for its `trial_s`, of which `ready_s` have passed.

    It has `timeout_s` to become Ready. The wait also ends when such a pod no longer `is_expected`. Raises `NewPodError`
    at a crash beyond its `restarts`.
    """
    progress.report(f"waiting until a new pod of {context.app} has stayed healthy")
    deadline = clock.now() + timeout_s
    ready_since: dict[str, float] = {}
    for attempt in attempts(timeout_s + MAX_HEALTHY_S, POLL_S):
        context.checkpoint()
        pods = context.app_pods()
        new = [pod for pod in pods if pod.metadata.uid not in old]
        recovered = {pod.metadata.uid for pod in new if pod.ready and pod.restarts <= restarts}
        crashes.raise_if_crashed(context.rest, pods, {*old, *recovered})
        since = clock.now() - (ready_s if attempt == 1 else 0.0)
        ready_since = {uid: ready_since.get(uid, since) for uid in recovered}
        if any(clock.now() - ready_since.get(pod.metadata.uid, math.inf) >= trial_s(pod) for pod in new):
            return True
        if not is_expected() or (not ready_since and clock.now() > deadline):
            break
    return False


def has_stayed_healthy(pod: Pod) -> bool:
    return pod.ready and _ready_s(pod) >= trial_s(pod)


def trial_s(pod: Pod) -> float:
    """Return how long a Ready pod must stay so: until a liveness probe that fails would have restarted it."""
    return min(max(HEALTHY_S, until_liveness_verdict_s(pod, clock.unix_time() - _ready_s(pod))), MAX_HEALTHY_S)


def _is_older_than_run(pod: Pod) -> bool:
    created = pod.metadata.creation_timestamp
    return created is not None and parse_timestamp(created) < STARTED


def _ready_s(pod: Pod) -> float:
    ready = pod.status.condition("Ready")
    since = ready.last_transition_time if ready else None
    return max(0.0, clock.unix_time() - parse_timestamp(since)) if since else math.inf
