"""Follows the pods that failed with a victim: when they became unready, left their Services, and were replaced."""

from __future__ import annotations

from collections.abc import Collection

from evenkeel.chaos.faults.observation import Observation
from evenkeel.chaos.history.observer import PODS, AppPod, Change, pod_poller_name
from evenkeel.chaos.history.recovery_step import RecoveryStep

POD_NOT_READY_EVENT = "pod-not-ready"
REPLACEMENT_CREATED_EVENT = "replacement-created"
ALL_PODS_DELETED_EVENT = "all-gone"
REPLICAS_RESTORED_EVENT = "replacement-ready"


def failed_pods(observation: Observation, selector: str = "") -> list[AppPod]:
    """Return the pods that were Ready at the injection and are the victim or run on its nodes.

    They are pods of the application, or those that match `selector` if one is given.
    """
    changes = _pod_changes(observation, selector)
    victim = observation.victim
    # The old value of the first change is the state at the injection. Without a change, no failure is visible yet.
    ready = [pod for pod in changes[0].old or () if pod.ready] if changes else []
    return [pod for pod in ready if (pod.uid in victim.uids if victim.uid else pod.node in victim.nodes)]


def event_times(observation: Observation, selector: str = "") -> dict[str, float]:
    """Return the time of each replacement event so far. A failed pod whose status is merely stale is not Ready."""
    times: dict[str, float] = {}
    undetected = {pod.uid: pod for pod in failed_pods(observation, selector)}
    if not undetected:
        return times
    failed_uids = set(undetected)
    changes = _pod_changes(observation, selector)
    original_uids = {pod.uid for pod in changes[0].old}
    ready_before = sum(pod.ready for pod in changes[0].old)
    for change in changes:
        current = {pod.uid: pod for pod in change.new or ()}
        undetected = {
            uid: pod
            for uid, pod in undetected.items()
            if uid in current and current[uid].ready and current[uid].restarts <= pod.restarts
        }
        events = {
            POD_NOT_READY_EVENT: len(undetected) < len(failed_uids),
            REPLACEMENT_CREATED_EVENT: not current.keys() <= original_uids,
            ALL_PODS_DELETED_EVENT: current.keys().isdisjoint(failed_uids),
            REPLICAS_RESTORED_EVENT: sum(pod.ready for uid, pod in current.items() if uid not in undetected)
            >= ready_before,
        }
        for event, happened in events.items():
            if happened:
                times.setdefault(event, change.at)
    return times


def endpoint_removal_steps(observation: Observation, pods: Collection[str]) -> list[RecoveryStep]:
    steps = []
    for key in sorted({change.key for change in observation.after_injection if change.key.startswith("endpoints/")}):
        if pods and set(pods) <= set(observation.changes_to(key)[0].old or ()):
            at = observation.first_time(key, lambda listed: not set(pods) & set(listed or ()))
            steps.append(RecoveryStep("detected", at, "endpoint-removed", f"{len(pods)} pod(s) left {key}"))
    return steps


def replacement_steps(
    observation: Observation, selector: str = "", *, required: bool = True, timed: bool = True
) -> list[RecoveryStep]:
    """Return the steps from the detection of the failed pods to their replacement.

    `required` says whether they must be replaced before the rollback, and `timed` whether that has a time limit.
    """
    times = event_times(observation, selector)
    poller = pod_poller_name(selector) if selector else PODS
    restored = "as many replicas are Ready as before"
    return [
        *endpoint_removal_steps(observation, [pod.name for pod in failed_pods(observation, selector)]),
        RecoveryStep("detected", times.get(POD_NOT_READY_EVENT), POD_NOT_READY_EVENT, "its pods are not Ready"),
        RecoveryStep(
            "acted",
            times.get(REPLACEMENT_CREATED_EVENT),
            REPLACEMENT_CREATED_EVENT,
            "the first replacement was created",
        ),
        RecoveryStep(
            "recovered",
            times.get(REPLICAS_RESTORED_EVENT),
            REPLICAS_RESTORED_EVENT,
            restored,
            poller=poller if required else "",
            timed=timed,
        ),
    ]


def _pod_changes(observation: Observation, selector: str) -> list[Change]:
    return observation.changes_to(f"pods/{selector or observation.context.app_name}")
