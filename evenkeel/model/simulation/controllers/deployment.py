"""Deployments, and the other controllers that replace a pod as soon as it is deleted.

A `Process` yields each condition that it waits for. In a drain or a rollout, the `yield` gives False if the simulation
runs out of events before the condition holds.

Source: Kubernetes documentation, "Deployments" and "ReplicaSet".
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Sequence

from evenkeel.kube.objects.workload import Deployment
from evenkeel.kube.quantities import InvalidValueError
from evenkeel.kube.snapshot.views.rollout import deployment_bounds
from evenkeel.kube.snapshot.views.workloads import is_recreated_as_hook
from evenkeel.model.scheduling import scheduler
from evenkeel.model.simulation.controllers.revisions import next_revision, record_stuck_rollout
from evenkeel.model.simulation.engine import Controller, Process, Simulation
from evenkeel.model.simulation.model import Owner, SimulatedPod, Trigger
from evenkeel.model.simulation.timeline import Obstacle, ObstacleKind


class ReplicaSetController(Controller):
    """Keeps a number of interchangeable pods. It does not wait for a deleted pod to terminate."""

    def on_terminating(self, simulation: Simulation, pod: SimulatedPod) -> None:
        simulation.recreate(pod)


class JobController(ReplicaSetController):
    """Replaces the pods of a Job, which has no scale subresource."""

    has_scale = False


class DeploymentController(ReplicaSetController):
    """Also rolls out new revisions."""

    def roll_out(self, simulation: Simulation, owner: Owner) -> Process:
        if owner.workload is None or not isinstance(deployment := owner.workload.object, Deployment):
            return
        pod = owner.pods[0]
        if obstacle := _halted(deployment, pod) or simulation.admission.replica_set_refusal(pod):
            simulation.timeline.blocked[owner] = obstacle
            return
        if deployment.spec.strategy.type == "Recreate" or is_recreated_as_hook(deployment):
            yield from _recreate(simulation, owner)
            return
        try:
            bounds = deployment_bounds(deployment, owner.replicas)
        except InvalidValueError:
            return  # the API server rejects such a manifest, and a control reports it
        yield from rolling_update(simulation, owner, bounds.surge, bounds.unavailable)


def _halted(deployment: Deployment, pod: SimulatedPod) -> Obstacle | None:
    """Return why the Deployment makes no progress now, or None."""
    if deployment.spec.paused:
        return Obstacle(ObstacleKind.PAUSED, pod)
    progress = deployment.status.condition("Progressing")
    stalled = progress is not None and progress.reason == "ProgressDeadlineExceeded"
    return Obstacle(ObstacleKind.PROGRESS_DEADLINE, pod) if stalled else None


def _recreate(simulation: Simulation, owner: Owner) -> Process:
    for pod in owner.pods:
        simulation.delete(pod, Trigger.UPDATED, replace=False)
    yield simulation.all_gone(owner.pods)
    new_pods = [simulation.recreate(pod, next_revision(simulation, pod)) for pod in owner.pods]
    if not (yield simulation.all_available(new_pods)):
        record_stuck_rollout(simulation, owner)


def rolling_update(simulation: Simulation, owner: Owner, max_surge: int, max_unavailable: int) -> Process:
    """Scale a new ReplicaSet up and the old one down, within the given numbers of pods.

    Each round creates as many new pods as `max_surge` allows, and deletes as many old pods as `max_unavailable` allows.
    If it can delete none, it waits for a change. The rollout is stuck if nothing changes any more.
    """
    template = max(owner.pods, key=lambda pod: pod.start_order)
    if not max_unavailable:
        simulation.timeline.awaited.add(owner)  # the rollout depends on a new pod being admitted and scheduled
    if max_surge:
        simulation.timeline.surged.append(owner)
    if _is_routine(simulation, template, max_surge, max_unavailable):
        return  # it is sure to end without an outage, so it need not be simulated
    revision = next_revision(simulation, template)
    old_pods = list(owner.pods)
    new_pods: list[SimulatedPod] = []
    while True:
        old_pods = [simulation.latest(pod) for pod in old_pods]
        wanted = min(owner.replicas, owner.replicas + max_surge - len(old_pods))
        new_pods += [simulation.create(template, revision) for _ in range(wanted - len(new_pods))]
        available = sum(map(simulation.is_available, new_pods))
        if not old_pods and available >= owner.replicas:
            return
        excess = len(old_pods) + available - (owner.replicas - max_unavailable)
        if excess > 0 and old_pods:
            old_pods = _in_deletion_order(simulation, old_pods, new_pods)
            for pod in old_pods[:excess]:
                simulation.delete(pod, Trigger.UPDATED, replace=False)
            old_pods = old_pods[excess:]
        elif not (yield simulation.next_change()):
            record_stuck_rollout(simulation, owner)
            return


def _is_routine(simulation: Simulation, template: SimulatedPod, max_surge: int, max_unavailable: int) -> bool:
    """Return whether a rolling update is sure to end without an outage, so that it need not be simulated.

    That needs a workload that is fully known, has only Ready pods, and fails no request when a pod is replaced. Its
    Services (`backends`) must keep enough pods, and the new pods must be sure to be admitted and scheduled. An
    `exhaustive` simulation skips nothing.
    """
    owner = template.owner
    info = next_revision(simulation, template)
    return (
        not (simulation.exhaustive or simulation.cluster.unknown_admission or owner.unmodelled or owner.inferred)
        and not (owner.workload is not None and owner.workload.replicas_doubt)
        and not template.has_side_effects
        and all(backend.doubt is None for backend in template.backends)
        and all(map(simulation.endpoints.is_up, owner.starts_after))
        and len(owner.pods) == owner.replicas
        and all(pod.ready and pod.backends == template.backends for pod in owner.pods)
        and all(
            backend.serving - max_unavailable >= max(backend.required, backend.pods_for_load)
            for backend in template.backends
        )
        and simulation.admission.refusal(template, info, max_surge) is None
        and scheduler.has_ample_capacity(info, owner.replicas, simulation.state)
    )


def blue_green_update(simulation: Simulation, owner: Owner) -> Process:
    """Start a complete second set of pods, and delete the old ones when all new ones are available."""
    # The outcome depends on new pods being admitted and scheduled.
    simulation.timeline.awaited.add(owner)
    simulation.timeline.surged.append(owner)
    new_pods = [simulation.create(pod, next_revision(simulation, pod)) for pod in owner.pods]
    if not (yield simulation.all_available(new_pods)):
        record_stuck_rollout(simulation, owner)
        return
    for pod in owner.pods:
        simulation.delete(pod, Trigger.UPDATED, replace=False)


def _in_deletion_order(
    simulation: Simulation, old_pods: Sequence[SimulatedPod], new_pods: Sequence[SimulatedPod]
) -> list[SimulatedPod]:
    """Sort pods as a ReplicaSet that scales down does: those that are not Ready, then those that share a node."""
    pods_by_node = Counter(simulation.status(pod).node for pod in (*old_pods, *new_pods))
    return sorted(
        old_pods,
        key=lambda pod: (
            simulation.is_ready(pod),
            -pods_by_node[simulation.status(pod).node],
            simulation.random.random(),
        ),
    )


CONTROLLERS = {
    "Deployment": DeploymentController(),
    "ReplicaSet": ReplicaSetController(),
    "ReplicationController": ReplicaSetController(),
    "Job": JobController(),
    "CronJob": JobController(),
}
