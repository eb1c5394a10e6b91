"""Finds the services that are degraded already, waits for those that a fault has hit, and restarts broken ones."""

from __future__ import annotations

from collections.abc import Callable, Mapping, Sequence

from evenkeel.base.timing import clock
from evenkeel.base.timing.waiting import attempts
from evenkeel.chaos.context.application import Application
from evenkeel.chaos.context.experiment_context import ExperimentContext, desired_replicas
from evenkeel.chaos.context.settings import Settings
from evenkeel.chaos.experiment.steps import consent
from evenkeel.chaos.new_pods import crashes, evidence
from evenkeel.chaos.result import parse_timestamp
from evenkeel.chaos.safety import overlap, preflight
from evenkeel.chaos.safety.blast_radius import Footprint
from evenkeel.kube.clusters.cluster import ClusterError
from evenkeel.kube.objects.pod import Pod
from evenkeel.kube.rest import Rest

POLL_S = 0.5
RESTART_TIMEOUT_S = 180.0  # for each pod
MAX_START_S = 120.0
CRASH_LOOP_RESTARTS = 3
CRASH_LOOP_UPTIME_S = 60.0
STARTING_REASONS = ("ContainerCreating", "PodInitializing")


def degraded(settings: Settings, applications: Mapping[str, Application]) -> dict[str, str]:
    """Return why each of the applications is degraded, by name, without the healthy ones. Raises `ClusterError`."""
    context = _context(settings, ())
    reasons = {}
    for name, app in applications.items():
        workload = context.about(app).workload()
        pods = context.about(app).app_pods(workload.spec.selector)
        if reason := degradation(desired_replicas(workload), pods, clock.unix_time()):
            reasons[name] = reason
    return reasons


def degradation(replicas: int, pods: Sequence[Pod], now: float) -> str:
    """Return why a workload is stuck in a bad state, or an empty string if it is healthy or still starting.

    `replicas` is the desired number of pods, and `now` is a Unix time.
    """
    for pod in pods:
        if not pod.metadata.deletion_timestamp and (state := _stuck_state(pod, now)):
            return f"pod {pod.name} {state}"
    # Missing pods are normal while another pod is not Ready, because a StatefulSet creates one pod after the other.
    is_changing = not all(pod.ready for pod in pods)
    return f"only {len(pods)} of its {replicas} pods exist" if len(pods) < replicas and not is_changing else ""


def _stuck_state(pod: Pod, now: float) -> str:
    """Describe how a pod is stuck, such as "keeps restarting", or return an empty string if it is not."""
    for container in (*(pod.status.init_container_statuses or ()), *(pod.status.container_statuses or ())):
        if container.state.waiting and container.state.waiting.reason not in STARTING_REASONS:
            return f"is in {container.state.waiting.reason}"
        crashed = container.last_state.terminated and container.last_state.terminated.finished_at
        is_recent = crashed and now - parse_timestamp(crashed) < CRASH_LOOP_UPTIME_S
        if is_recent and container.restart_count >= CRASH_LOOP_RESTARTS:  # it may be Ready between two crashes
            return "keeps restarting"
    if any(
        (condition.type, condition.status) == ("PodScheduled", "False") for condition in pod.status.conditions or ()
    ):
        return "can't be scheduled"
    created = pod.metadata.creation_timestamp
    is_starting = created and now - parse_timestamp(created) < MAX_START_S and not pod.restarts
    return "" if pod.ready or is_starting else "is not Ready"


def problems(
    settings: Settings, applications: Sequence[Application], timeout_s: float, *, only_pods: bool
) -> list[str]:
    context = _context(settings, applications)
    context.only_pods = only_pods
    unhealthy: list[str] = []
    for _ in attempts(timeout_s, POLL_S):
        if not (unhealthy := context.health_problems()):
            break
    return unhealthy


def restart(settings: Settings, app: Application, was_interrupted: Callable[[], bool]) -> None:
    """Delete the pods of `app` gracefully and one at a time, and wait until they are gone and have been replaced.

    Raises:
        ClusterError: The restart would need consent to an outage or could harm data, new pods may not work, a request
            failed, or a replacement crashed or did not become Ready.
    """
    context = _context(settings, [app])
    pods = [pod for pod in context.app_pods() if not pod.metadata.deletion_timestamp]
    # The blast radius has the services that would lose their last Ready pod if any one of these pods were deleted.
    footprints = [Footprint(uids=[pod.metadata.uid], namespace=pod.namespace) for pod in pods]
    profile = settings.load_profile()
    radius = consent.of_footprints(context, footprints, profile.disruption.disposable_data)
    if radius.irreversible:
        raise ClusterError(f"{app} was not restarted: {radius.irreversible[0]}")
    if consent.refusals(radius, settings, profile, disposable=context.cluster.disposable):
        raise ClusterError(f"{app} was not restarted, since that takes its only Ready pod; pass --accept-outage")
    for pod in sorted(pods, key=lambda pod: (pod.ready, -pod.restarts)):  # the unhealthy first
        if obstacles := evidence.obstacles(context, settings, [pod]):
            raise ClusterError(f"{app} was not restarted: {preflight.describe(obstacles)}")
        if was_interrupted():  # a signal does not reach this thread
            return
        before = {app_pod.metadata.uid for app_pod in context.app_pods()}
        overlap.delete_pod(context.rest, pod)
        for _ in attempts(RESTART_TIMEOUT_S, POLL_S):
            current = {app_pod.metadata.uid: app_pod for app_pod in context.app_pods()}
            crashes.require_same_work(context.rest, list(current.values()), pods)
            if pod.metadata.uid not in current and any(current[uid].ready for uid in current.keys() - before):
                break
        else:
            raise ClusterError(
                f"no Ready pod replaced {pod.name} of {app} within {RESTART_TIMEOUT_S:.0f} s; check its events"
            )


def _context(settings: Settings, applications: Sequence[Application]) -> ExperimentContext:
    cluster = settings.open_cluster()
    return ExperimentContext(cluster, Rest.for_cluster(cluster), applications)
