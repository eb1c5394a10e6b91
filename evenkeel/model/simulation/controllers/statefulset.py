"""StatefulSets, whose pods have an identity and are replaced only when the old pod is gone.

A `Process` yields each condition that it waits for. In a drain or a rollout, the `yield` gives False if the simulation
runs out of events before the condition holds.

Source: Kubernetes documentation, "StatefulSets" and "Force Delete StatefulSet Pods".
"""

from __future__ import annotations

from collections.abc import Sequence
from contextlib import suppress

from evenkeel.kube.objects.workload import StatefulSet
from evenkeel.kube.quantities import InvalidValueError
from evenkeel.kube.snapshot.views.rollout import rollout_bounds
from evenkeel.kube.snapshot.views.workloads import is_recreated_as_hook
from evenkeel.model.simulation.controllers.revisions import next_revision, record_stuck_rollout
from evenkeel.model.simulation.engine import Controller, Process, Simulation
from evenkeel.model.simulation.model import Owner, SimulatedPod, Trigger
from evenkeel.model.simulation.timeline import Obstacle, ObstacleKind


class IdentityController(Controller):
    """Recreates a pod under its name once it is gone, and updates one pod at a time. Many operators do the same."""

    def on_terminating(self, simulation: Simulation, pod: SimulatedPod) -> None:
        """Record that a pod on a failed node stays Terminating, and so keeps its replacement from taking its name."""
        if simulation.status(pod).node in simulation.failed_nodes:
            simulation.note(Obstacle(ObstacleKind.POD_IDENTITY, pod))

    def on_removed(self, simulation: Simulation, pod: SimulatedPod) -> None:
        simulation.recreate(pod, name=pod.name)

    def roll_out(self, simulation: Simulation, owner: Owner) -> Process:
        yield from replace_in_turn(simulation, owner, sorted(owner.pods, key=ordinal, reverse=True))


class StatefulSetController(IdentityController):
    """Adds the pod management policy and the update strategy of a StatefulSet."""

    def on_removed(self, simulation: Simulation, pod: SimulatedPod) -> None:
        if _is_ordered(pod.owner):
            simulation.start(_recreate_in_order(simulation, pod))
        else:
            super().on_removed(simulation, pod)

    def roll_out(self, simulation: Simulation, owner: Owner) -> Process:
        pods = sorted(owner.pods, key=ordinal, reverse=True)
        if _is_ordered(owner) and not all(pod.ready for pod in pods):
            record_stuck_rollout(simulation, owner)
            return
        at_once = 1  # also for OnDelete and a partition, where someone replaces the remaining pods in turn
        with suppress(InvalidValueError):
            if owner.workload is not None and (bounds := rollout_bounds(owner.workload, owner.replicas)):
                at_once = max(1, bounds.unavailable)
        if owner.workload is not None and is_recreated_as_hook(owner.workload.object):
            at_once = len(pods)
        yield from replace_in_turn(simulation, owner, pods, at_once)


def replace_in_turn(simulation: Simulation, owner: Owner, pods: Sequence[SimulatedPod], at_once: int = 1) -> Process:
    """Delete the pods in batches of `at_once`, recreate each when it is gone, and wait until they are available."""
    for start in range(0, len(pods), at_once):
        batch = pods[start : start + at_once]
        for pod in batch:
            simulation.delete(pod, Trigger.UPDATED, replace=False)
        if (yield simulation.all_gone(batch)):
            new_pods = [simulation.recreate(pod, next_revision(simulation, pod), name=pod.name) for pod in batch]
            if (yield simulation.all_available(new_pods)):
                continue
        record_stuck_rollout(simulation, owner)
        return


def ordinal(pod: SimulatedPod) -> int:
    """Return the number at the end of the pod's name, or 0 if there is none."""
    suffix = pod.name.rpartition("-")[2]
    return int(suffix) if suffix.isdecimal() else 0


def _is_ordered(owner: Owner) -> bool:
    stateful_set = owner.workload.object if owner.workload is not None else None
    return isinstance(stateful_set, StatefulSet) and stateful_set.spec.pod_management_policy != "Parallel"


def _recreate_in_order(simulation: Simulation, pod: SimulatedPod) -> Process:
    """Recreate the pod once all pods with a lower ordinal are available."""
    predecessors = [other for other in pod.owner.pods if ordinal(other) < ordinal(pod)]
    may_start = simulation.all_available(predecessors)
    if not may_start():
        simulation.timeline.obstacles.setdefault(pod.owner, Obstacle(ObstacleKind.ORDERED_STARTUP, pod))
        # The outcome depends on which pod is evicted first, so other orders must be simulated too.
        simulation.timeline.contested = True
        yield may_start
    simulation.recreate(pod, name=pod.name)


CONTROLLERS = {"StatefulSet": StatefulSetController()}
