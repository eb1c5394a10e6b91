"""Faults that kill a container in its pod, which the kubelet starts again: there is nothing to take back."""

from __future__ import annotations

from collections.abc import Sequence

from msgspec.structs import replace

from evenkeel.chaos.context import ExperimentContext
from evenkeel.chaos.faults.fault import Evidence, Fault, Observation, Step, Victim
from evenkeel.chaos.observing.observer import PODS, STATIC_PODS, AppPod, StaticPod
from evenkeel.clusters.cluster import Capability, ClusterError
from evenkeel.kube.objects.pod import ContainerStatus

Pod = AppPod | StaticPod
"""A pod at one look."""


class ContainerRestart(Fault):
    """Another container shows that it was killed, and the kubelet counts one restart more."""

    needs = {Capability.NODE_EXEC}
    proof_within_s = 60.0

    def evidence(self, context: ExperimentContext, victim: Victim) -> Evidence:
        found = container(context, victim)
        return {f"id of container {found.name}": found.container_id, "restarts": found.restart_count}

    def proven(self, victim: Victim, before: Evidence, after: Evidence) -> bool:
        return super().proven(victim, before, after) and bool(after["restarts"] > before["restarts"])


def container(context: ExperimentContext, victim: Victim) -> ContainerStatus:
    """As its kubelet reports it. Raises `ClusterError` while there is none."""
    pod = context.pod(victim.namespace, victim.name)
    for one in (pod.status.container_statuses if pod else None) or ():
        if one.name == victim.container and one.container_id:
            return one
    raise ClusterError(f"{victim} has no container {victim.container} at the moment")


def of_static_pod(seen: Observation) -> list[Step]:
    """It must be restarted, but nobody promises by when: its kubelet waits ever longer."""
    changes = seen.of(f"static/{seen.victim.name}")
    ended, restarted, back = _steps(seen, [(c.at, c.old, c.new) for c in changes if c.old and c.new])
    return [ended, replace(restarted, looks=STATIC_PODS, budget="restart", judged=False), back]


def of_app_pod(seen: Observation) -> list[Step]:
    """It must be Ready again in time."""
    looks = []
    for change in seen.of(f"pods/{seen.context.app_name}"):
        old, new = ({p.uid: p for p in look or ()}.get(seen.victim.uid) for look in (change.old, change.new))
        if old and new:
            looks.append((change.at, old, new))
    ended, restarted, back = _steps(seen, looks)
    return [ended, restarted, replace(back, looks=PODS, budget="restart")]


def _steps(seen: Observation, looks: Sequence[tuple[float, Pod, Pod]]) -> tuple[Step, Step, Step]:
    ended = next((at for at, old, new in looks if old.ready and not new.ready), None)
    restarted = next((at for at, old, new in looks if new.restarts > old.restarts), None)
    back = next((at for at, _, new in looks if restarted is not None and at >= restarted and new.ready), None)
    pod = seen.victim.name
    return (
        Step("detected", ended, "pod-not-ready", f"{pod} is not Ready"),
        Step("acted", restarted, "container-restarted", f"the kubelet restarted {pod}"),
        Step("recovered", back, "pod-ready", f"{pod} is Ready again"),
    )
