"""Waits for a healthy application between faults, and restarts a service that a fault has left broken."""

from __future__ import annotations

from collections.abc import Callable, Sequence

from evenkeel.base.timing.waiting import attempts
from evenkeel.chaos.context.application import Application
from evenkeel.chaos.context.experiment_context import ExperimentContext
from evenkeel.chaos.context.settings import Settings
from evenkeel.chaos.experiment.steps import consent
from evenkeel.chaos.safety import overlap
from evenkeel.chaos.safety.blast_radius import Footprint, read_affected
from evenkeel.kube.clusters.cluster import ClusterError
from evenkeel.kube.rest import Rest

POLL_S = 0.5
RESTART_TIMEOUT_S = 180.0  # for each pod


def problems(settings: Settings, applications: Sequence[Application], timeout_s: float) -> list[str]:
    """Return what is still unhealthy after up to `timeout_s` seconds. Raises `ClusterError`."""
    context = _context(settings, applications)
    unhealthy: list[str] = []
    for _ in attempts(timeout_s, POLL_S):
        if not (unhealthy := context.health_problems()):
            break
    return unhealthy


def restart(settings: Settings, app: Application, was_interrupted: Callable[[], bool]) -> None:
    """Delete the pods of `app` gracefully and one at a time, and wait until they are gone and have been replaced.

    Raises:
        ClusterError: That would need consent to an outage or give a volume two writers, a request failed, or a
            replacement did not become Ready.
    """
    context = _context(settings, [app])
    pods = [pod for pod in context.app_pods() if not pod.metadata.deletion_timestamp]
    if overlaps := overlap.after_any_deletion(pods, pods):
        raise ClusterError(f"{app} was not restarted: {overlaps[0]}; scale it to zero and back yourself")
    confined = bool(context.cluster.confined_to)
    footprints = [Footprint(uids=[pod.metadata.uid], namespace=pod.namespace) for pod in pods]
    radius = consent.BlastRadius(read_affected(context.rest, footprints, confined=confined))
    if consent.refusals(radius, settings, settings.load_profile(), disposable=context.cluster.disposable):
        raise ClusterError(f"{app} was not restarted, since that takes its only Ready pod; pass --accept-outage")
    for pod in sorted(pods, key=lambda pod: pod.ready):  # those that serve nothing first
        if was_interrupted():  # a signal does not reach this thread
            return
        original = {each.metadata.uid for each in context.app_pods()}
        overlap.delete_pod(context.rest, pod)
        for _ in attempts(RESTART_TIMEOUT_S, POLL_S):
            current = {each.metadata.uid: each for each in context.app_pods()}
            if pod.metadata.uid not in current and any(current[uid].ready for uid in current.keys() - original):
                break
        else:
            raise ClusterError(
                f"no Ready pod replaced {pod.name} of {app} within {RESTART_TIMEOUT_S:.0f} s; check its events"
            )


def _context(settings: Settings, applications: Sequence[Application]) -> ExperimentContext:
    cluster = settings.open_cluster()
    return ExperimentContext(cluster, Rest.for_cluster(cluster), applications)
