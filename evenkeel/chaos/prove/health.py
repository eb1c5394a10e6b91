"""Waits for a healthy application between faults, and restarts a service that a fault has left broken."""

from __future__ import annotations

from collections.abc import Collection

from evenkeel.base import progress
from evenkeel.base.timing.waiting import attempts
from evenkeel.chaos.context import application
from evenkeel.chaos.context.experiment_context import ExperimentContext
from evenkeel.chaos.context.settings import Settings
from evenkeel.chaos.experiment.steps import consent
from evenkeel.chaos.safety.blast_radius import Footprint, read_affected
from evenkeel.kube.clusters.cluster import ClusterError
from evenkeel.kube.rest import Rest, resource_path

POLL_S = 0.5
RESTART_TIMEOUT_S = 180.0  # for each pod


def problems(settings: Settings, timeout_s: float, ignored: Collection[str] = ()) -> list[str]:
    """Return what is still unhealthy after up to `timeout_s` seconds. The services in `ignored` do not count.

    Raises:
        ClusterError: The applications can't be read.
    """
    names = [f"{app.namespace}/{app.name}" for app in settings.applications]
    context = _context(settings, [name for name in names if name not in ignored])
    unhealthy: list[str] = []
    for _ in attempts(timeout_s, POLL_S):
        if not (unhealthy := context.health_problems()):
            break
    return unhealthy


def restart(settings: Settings, service: str) -> None:
    """Delete the pods of `service` gracefully and one at a time, and wait for their replacements.

    Raises:
        ClusterError: That would need consent to an outage, a request failed, or a replacement did not become Ready.
    """
    context = _context(settings, [service])
    pods = context.app_pods()
    confined = bool(context.cluster.confined_to)
    footprints = [Footprint(uids=[pod.metadata.uid], namespace=pod.namespace) for pod in pods]
    radius = consent.BlastRadius(read_affected(context.rest, footprints, confined=confined))
    if consent.refusals(radius, settings, settings.load_profile(), disposable=context.cluster.disposable):
        raise ClusterError(
            f"{service} stays broken, and deleting its only Ready pod needs --accept-outage; restart {context.app}"
        )
    progress.report(f"restarting {service}, which does not recover by itself")
    for pod in sorted(pods, key=lambda pod: pod.ready):  # those that serve nothing first
        original = {each.metadata.uid for each in context.app_pods()}
        context.rest.delete_by_uid(resource_path("pods", pod.namespace, pod.name), pod.metadata.uid)
        for _ in attempts(RESTART_TIMEOUT_S, POLL_S):
            current = {each.metadata.uid: each for each in context.app_pods()}
            if pod.metadata.uid not in current and any(current[uid].ready for uid in current.keys() - original):
                break
        else:
            raise ClusterError(
                f"no Ready pod replaced {pod.name} of {service} within {RESTART_TIMEOUT_S:.0f} s; check its events"
            )


def _context(settings: Settings, services: Collection[str]) -> ExperimentContext:
    cluster = settings.open_cluster()
    rest = Rest.for_cluster(cluster)
    keys = [service.split("/") for service in services]
    named = [application.Application(application.SERVICE, namespace, name) for namespace, name in keys]
    return ExperimentContext(cluster, rest, [application.resolve(rest, app) for app in named])
