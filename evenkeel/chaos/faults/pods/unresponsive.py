"""The shared parts of faults after which a pod still exists, but no longer responds."""

from __future__ import annotations

from dataclasses import replace
from functools import partial

from evenkeel.chaos.context.experiment_context import ExperimentContext
from evenkeel.chaos.faults import replacements
from evenkeel.chaos.faults.disruption import FaultDisruption, with_effect
from evenkeel.chaos.faults.fault import Timing
from evenkeel.chaos.faults.observation import Observation
from evenkeel.chaos.faults.observers import Steps, Until
from evenkeel.chaos.faults.pods import app_pods
from evenkeel.chaos.faults.requirements import Requirements
from evenkeel.chaos.faults.victim import Victim
from evenkeel.chaos.safety.blast_radius import Effect
from evenkeel.chaos.safety.preflight import APP_NAMESPACE, Permission
from evenkeel.kube.clusters.cluster import Capability, ClusterError
from evenkeel.kube.objects.pod import Pod


def current_pod(context: ExperimentContext, victim: Victim) -> Pod:
    pod = context.pod(victim.namespace, victim.name)
    if pod is None or pod.metadata.uid != victim.uid:
        raise ClusterError(f"{victim} was deleted after it was chosen; run the experiment again")
    return pod


def running_containers(pod: Pod) -> dict[str, str]:
    """Return the runtime's id of each running container, by name. An id is empty until the kubelet reports it."""
    statuses = [*(pod.status.init_container_statuses or ()), *(pod.status.container_statuses or ())]
    running = [status for status in statuses if not (status.state.waiting or status.state.terminated)]
    return {status.name: status.container_id.rpartition("/")[2] for status in running}


def was_noticed(observation: Observation) -> bool:
    return replacements.POD_NOT_READY_EVENT in replacements.event_times(observation)


REQUIREMENTS = Requirements(
    capabilities={Capability.NODE_EXEC},
    permissions=(
        Permission("get", "pods", "", APP_NAMESPACE),
        Permission("list", "poddisruptionbudgets", "policy", APP_NAMESPACE),
    ),
)
DISRUPTION = FaultDisruption(
    safeguards=(app_pods.require_allowed_disruption,), footprints=with_effect(Effect.UNRESPONSIVE), only_pods=True
)
KILL_DISRUPTION = replace(DISRUPTION, footprints=with_effect(Effect.RESTARTED))  # if a process ends
# A container whose liveness probe kept failing backs off for up to five minutes.
TIMING = Timing(observe_s=(10, 90), healthy_within_s=360)
# No controller of Kubernetes replaces a pod for being unready, so only the clients' outage has a limit.
STEPS = Steps(partial(replacements.replacement_steps, required=False))
OBSERVERS = (STEPS, Until(was_noticed))
