"""Drains nodes through the eviction API, as `kubectl drain --ignore-daemonsets --delete-emptydir-data --force` does."""

from __future__ import annotations

from collections.abc import Sequence

from evenkeel.audit.rehearsal.api import PARALLEL_REQUESTS
from evenkeel.audit.rehearsal.control_plane import ControlPlane
from evenkeel.audit.rehearsal.observer import Observer
from evenkeel.audit.rehearsal.scenarios.targets import find, pods_on
from evenkeel.base.timing.waiting import map_in_threads
from evenkeel.kube.objects.cluster import Node
from evenkeel.kube.objects.pod import Pod

Refusal = tuple[Pod, str]


def drain(plane: ControlPlane, observer: Observer, names: Sequence[str]) -> None:
    """Cordon the named nodes, and then drain one after the other. They stay cordoned."""
    nodes = find(plane.state, Node, names)
    _set_unschedulable(plane, nodes, True)
    for node in nodes:
        _evict_all(plane, observer, node)
    plane.settle(confirm=True)


def upgrade(plane: ControlPlane, observer: Observer, names: Sequence[str]) -> None:
    """Drain and uncordon each named node in turn. A drain that is stuck is recorded, and the next node follows."""
    for node in find(plane.state, Node, names):
        _set_unschedulable(plane, [node], True)
        _evict_all(plane, observer, node)
        _set_unschedulable(plane, [node], node.spec.unschedulable)
        # Let Pending pods use the uncordoned node before the next drain begins.
        if any(not pod.spec.node_name for pod in plane.state.list(Pod)):
            plane.settle(confirm=True)
    plane.settle(confirm=True)


def _set_unschedulable(plane: ControlPlane, nodes: Sequence[Node], unschedulable: bool) -> None:
    for node in nodes:
        plane.api.patch(node, {"spec": {"unschedulable": unschedulable}})
    plane.settle()  # otherwise the scheduler might place a replacement before it sees the cordon


def _evict_all(plane: ControlPlane, observer: Observer, node: Node) -> None:
    """Evict the node's pods, and retry refused evictions until the cluster has settled without allowing any."""
    pods = [pod for pod in pods_on(plane.state, {node.name}) if is_drained(pod)]
    # After a round in which every eviction is refused, settle with `confirm`, which makes the controllers retry. If the
    # next round is refused entirely too, the drain is stuck.
    confirm = False
    while pods:
        with plane.kubelets_paused():
            refusals = _evict(plane, pods)
            progressed = len(refusals) < len(pods)
            if progressed:
                plane.settle(kubelets=False)
        if confirm and not progressed:
            observer.record_refused_evictions(refusals)
            return
        confirm = not progressed
        plane.settle(confirm=confirm)
        pods = [pod for pod, _ in refusals]


def is_drained(pod: Pod) -> bool:
    """Return whether a drain evicts the pod."""
    owner = pod.controller
    return not pod.static and (owner is None or owner.kind != "DaemonSet")


def _evict(plane: ControlPlane, pods: Sequence[Pod]) -> list[Refusal]:
    def evict(pod: Pod) -> Refusal | None:
        current = plane.state.get(Pod, *pod.key)
        if current is None or current.metadata.uid != pod.metadata.uid:  # preempted meanwhile
            return None
        return (pod, why) if (why := plane.api.evict(pod)) else None

    return [refusal for refusal in map_in_threads(evict, pods, PARALLEL_REQUESTS) if refusal is not None]
