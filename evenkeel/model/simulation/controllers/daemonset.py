"""DaemonSets and static pods, which belong to one node.

A `Process` yields each condition that it waits for. In a drain or a rollout, the `yield` gives False if the simulation
runs out of events before the condition holds.

Source: Kubernetes documentation, "DaemonSet" and "Perform a Rolling Update on a DaemonSet".
"""

from __future__ import annotations

from collections.abc import Sequence

from evenkeel.kube.objects.workload import DaemonSet, RollingUpdate
from evenkeel.kube.quantities import InvalidValueError, resolve_int_or_percent
from evenkeel.kube.snapshot.views.workloads import is_recreated_as_hook
from evenkeel.model.simulation.controllers.revisions import next_revision, record_stuck_rollout
from evenkeel.model.simulation.controllers.statefulset import replace_in_turn
from evenkeel.model.simulation.engine import Controller, Process, Simulation
from evenkeel.model.simulation.model import Owner, SimulatedPod, Trigger


class NodeBoundController(Controller):
    """Recreates a pod on its node for as long as the node exists."""

    has_scale = False
    evictable = False

    def on_removed(self, simulation: Simulation, pod: SimulatedPod) -> None:
        node = simulation.status(pod).node
        if node is not None and not node.removed:
            simulation.recreate(pod)


class DaemonSetController(NodeBoundController):
    """Also rolls out new revisions, node by node."""

    def roll_out(self, simulation: Simulation, owner: Owner) -> Process:
        if owner.workload is None or not isinstance(daemon_set := owner.workload.object, DaemonSet):
            return
        strategy = daemon_set.spec.update_strategy.rolling_update or RollingUpdate()
        pods = [pod for pod in owner.pods if pod.node is not None and pod.node.node.ready]
        try:
            surge = resolve_int_or_percent(strategy.max_surge or 0, len(pods), up=True)
            unavailable = resolve_int_or_percent(strategy.max_unavailable or 1, len(pods), up=True)
        except InvalidValueError:
            return  # the API server rejects such a manifest, and a control reports it
        if is_recreated_as_hook(daemon_set):
            surge, unavailable = 0, len(pods)
        if surge > 0:
            yield from _surge(simulation, owner, pods, surge)
        else:
            yield from replace_in_turn(simulation, owner, pods, max(1, unavailable))


def _surge(simulation: Simulation, owner: Owner, pods: Sequence[SimulatedPod], at_once: int) -> Process:
    """For each batch, start a new pod beside each old one, and delete the old pods once the new ones are available."""
    # The outcome depends on new pods being admitted and scheduled.
    simulation.timeline.awaited.add(owner)
    simulation.timeline.surged.append(owner)
    for start in range(0, len(pods), at_once):
        batch = pods[start : start + at_once]
        new_pods = [simulation.create(pod, next_revision(simulation, pod)) for pod in batch]
        if not (yield simulation.all_available(new_pods)):
            record_stuck_rollout(simulation, owner)
            return
        for pod in batch:
            simulation.delete(pod, Trigger.UPDATED, replace=False)


CONTROLLERS = {"DaemonSet": DaemonSetController(), "Node": NodeBoundController()}
