"""Checks whether the pods of a node would fit on the others, without the controllers and without preemption."""

from __future__ import annotations

from random import Random

from evenkeel.model.scheduling import scheduler
from evenkeel.model.scheduling.pods import Pod
from evenkeel.model.scheduling.state import ClusterState, NodeInfo
from evenkeel.model.simulation.model import SimulatedPod, pods_on


def unschedulable_pods(state: ClusterState, node: NodeInfo) -> list[SimulatedPod]:
    """Return the pods of `node` that the scheduler could place nowhere else. The state is not changed.

    The largest pods are placed first. Pods that cannot move at all are left out: those without a controller, those of
    DaemonSets, static pods, and pods with a local volume.
    """
    pods = sorted(filter(_can_move, pods_on(node)), key=_size, reverse=True)
    random = Random(0)
    unschedulable = []
    with state.transaction():
        state.remove_node(node)
        for pod in pods_on(node):
            state.unbind(pod)
        for pod in pods:
            destination = scheduler.any_feasible_node(pod.replacement_info, state, random)
            if destination is None:
                unschedulable.append(pod)
            else:
                state.bind(Pod(pod.name, pod.replacement_info), destination)
    return unschedulable


def _can_move(pod: SimulatedPod) -> bool:
    info = pod.replacement_info
    return pod.owner.kind != "Pod" and not info.required_node and not any(claim.node_local for claim in info.claims)


def _size(pod: SimulatedPod) -> tuple[bool, int, int]:
    """Return a sort key. Pods with affinity come last, after the pods that they may have to follow."""
    return not pod.info.affinity, pod.info.requests.get("cpu", 0), pod.info.requests.get("memory", 0)
