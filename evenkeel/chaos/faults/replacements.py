"""What became of the pods that went with a victim: missed, out of their Services, and replaced."""

from __future__ import annotations

from collections.abc import Collection

from evenkeel.chaos.faults.fault import Observation, Step
from evenkeel.chaos.observing.observer import PODS, AppPod, looks_at

MISSED, MADE, GONE, RESTORED = "pod-not-ready", "replacement-created", "all-gone", "replacement-ready"


def lost(seen: Observation, selector: str = "") -> list[AppPod]:
    """Those that were Ready at the injection: the pods that the victim is, or all on its nodes. They are the
    application's, or those that a label selector finds."""
    looks, victim = seen.of(f"pods/{selector or seen.context.app_name}"), seen.victim
    ready = [pod for pod in looks[0].old or () if pod.ready] if looks else []
    return [pod for pod in ready if (pod.uid in victim.uid.split(",") if victim.uid else pod.node in victim.nodes)]


def happened(seen: Observation, selector: str = "") -> dict[str, float]:
    """When the first lost pod was `MISSED` (not Ready, restarted, or no more), a new one `MADE`, the last lost one
    `GONE`, and as many Ready as before: `RESTORED`. A lost one that nobody has missed yet only seems Ready."""
    found: dict[str, float] = {}
    seeming = {pod.uid: pod for pod in lost(seen, selector)}
    if not seeming:
        return found
    gone = set(seeming)
    looks = seen.of(f"pods/{selector or seen.context.app_name}")
    before = {pod.uid for pod in looks[0].old}
    wanted = sum(pod.ready for pod in looks[0].old)
    for look in looks:
        now = {pod.uid: pod for pod in look.new or ()}
        seeming = {
            uid: pod
            for uid, pod in seeming.items()
            if uid in now and now[uid].ready and now[uid].restarts <= pod.restarts
        }
        state = {
            MISSED: len(seeming) < len(gone),
            MADE: not now.keys() <= before,
            GONE: now.keys().isdisjoint(gone),
            RESTORED: sum(pod.ready for uid, pod in now.items() if uid not in seeming) >= wanted,
        }
        found = {event: look.at for event, so in state.items() if so} | found  # the first time counts
    return found


def left_service(seen: Observation, pods: Collection[str]) -> list[Step]:
    """When the last of the pods named had left each list of endpoints that all of them were in."""
    found = []
    for subject in sorted({c.subject for c in seen.later if c.subject.startswith("endpoints/")}):
        if pods and set(pods) <= set(seen.of(subject)[0].old or ()):
            at = seen.first(subject, lambda listed: not set(pods) & set(listed or ()))
            found.append(Step("detected", at, "endpoint-removed", f"{len(pods)} pod(s) left {subject}"))
    return found


def steps(seen: Observation, selector: str = "", *, must: bool = True, judged: bool = True) -> list[Step]:
    """All of that. Whether they `must` be replaced, and whether anybody promised when, depends on the fault."""
    at, what = happened(seen, selector), "as many replicas are Ready as before"
    shown_by = looks_at(selector) if selector else PODS
    return [
        *left_service(seen, [pod.name for pod in lost(seen, selector)]),
        Step("detected", at.get(MISSED), MISSED, "its pods are not Ready"),
        Step("acted", at.get(MADE), MADE, "the first replacement was created"),
        Step("recovered", at.get(RESTORED), RESTORED, what, looks=shown_by if must else "", judged=judged),
    ]
