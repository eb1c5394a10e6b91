"""The shared parts of faults that kill a container, which the kubelet then restarts. They need no rollback."""

from __future__ import annotations

from collections.abc import Sequence

from msgspec.structs import replace

from evenkeel.chaos.context.experiment_context import ExperimentContext, targeted
from evenkeel.chaos.faults.fault import Evidence, all_changed
from evenkeel.chaos.faults.observation import Observation
from evenkeel.chaos.faults.victim import Victim
from evenkeel.chaos.history.observer import PODS, STATIC_PODS, AppPod, Change, StaticPod
from evenkeel.chaos.history.recovery_step import RecoveryStep
from evenkeel.kube.clusters.cluster import ClusterError
from evenkeel.kube.objects.pod import ContainerStatus

RESTART_OBJECTIVE = "restart"

PodState = AppPod | StaticPod


def container_evidence(context: ExperimentContext, victim: Victim) -> Evidence:
    status = container_status(context, victim)
    return {f"id of container {status.name}": status.container_id, "restarts": status.restart_count}


def was_restarted(before: Evidence, after: Evidence) -> bool:
    return all_changed(before, after) and all(after[key] > before[key] for key in before if key.startswith("restarts"))


def container_status(context: ExperimentContext, victim: Victim) -> ContainerStatus:
    pod = context.pod(victim.namespace, victim.name)
    for status in (pod.status.container_statuses if pod else None) or ():
        if status.name == victim.container and status.container_id:
            return status
    raise ClusterError(f"{victim} reports no started container named {victim.container}; check the pod's status")


def static_pod_steps(observation: Observation) -> list[RecoveryStep]:
    """Return the steps in which a static pod becomes unready, is restarted, and is Ready again.

    The restart is required. It has no time limit, because the kubelet's back-off can delay it.

    Source: Kubernetes documentation, "Pod Lifecycle", on the container restart policy.
    """
    changes = observation.changes_to(f"static/{observation.victim.name}")
    not_ready, restarted, ready = _steps(
        observation, [(change.at, change.old, change.new) for change in changes if change.old and change.new]
    )
    return [not_ready, replace(restarted, poller=STATIC_PODS, objective=RESTART_OBJECTIVE, timed=False), ready]


def app_pod_steps(observation: Observation) -> list[RecoveryStep]:
    return [step for pod in observation.victim.by_pod() for step in _pod_steps(replace(observation, victim=pod))]


def pod_changes(observation: Observation) -> list[Change]:
    keys = {f"pods/{app_context.app_name}" for app_context in targeted(observation.context)}
    return [change for change in observation.after_injection if change.key in keys]


def _pod_steps(observation: Observation) -> list[RecoveryStep]:
    transitions = []
    for change in pod_changes(observation):
        old = {pod.uid: pod for pod in change.old or ()}.get(observation.victim.uid)
        new = {pod.uid: pod for pod in change.new or ()}.get(observation.victim.uid)
        if old and new:
            transitions.append((change.at, old, new))
    not_ready, restarted, ready = _steps(observation, transitions)
    return [not_ready, restarted, replace(ready, poller=PODS, objective=RESTART_OBJECTIVE)]


def _steps(
    observation: Observation, transitions: Sequence[tuple[float, PodState, PodState]]
) -> tuple[RecoveryStep, RecoveryStep, RecoveryStep]:
    not_ready = next((at for at, old, new in transitions if old.ready and not new.ready), None)
    restarted = next((at for at, old, new in transitions if new.restarts > old.restarts), None)
    ready = next((at for at, _, new in transitions if restarted is not None and at >= restarted and new.ready), None)
    pod = observation.victim.name
    return (
        RecoveryStep("detected", not_ready, "pod-not-ready", f"{pod} is not Ready"),
        RecoveryStep("acted", restarted, "container-restarted", f"the kubelet restarted {pod}"),
        RecoveryStep("recovered", ready, "pod-ready", f"{pod} is Ready again"),
    )
