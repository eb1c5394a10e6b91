"""Simulates how the control plane reacts to nodes that stop responding.

Source: Kubernetes documentation, "Nodes", "Taints and Tolerations" and "Node Shutdowns".
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Collection, Sequence
from functools import partial
from math import inf, isinf

from evenkeel.kube.objects.cluster import Taint
from evenkeel.kube.snapshot.views.control_plane import ETCD
from evenkeel.kube.snapshot.views.eviction import DEFAULT_TOLERATION_S, eviction_delay_s
from evenkeel.model.scheduling.state import NodeInfo
from evenkeel.model.simulation.engine import Simulation
from evenkeel.model.simulation.model import Cluster, SimulatedPod, Traffic, Trigger, pods_on
from evenkeel.model.simulation.timeline import Obstacle, ObstacleKind
from evenkeel.model.simulation.timings import QUOTA_RESYNC_S, VOLUME_FORCE_DETACH_S

UNREACHABLE = "node.kubernetes.io/unreachable"
_NO_SCHEDULE = Taint(key=UNREACHABLE, effect="NoSchedule")
_NO_EXECUTE = Taint(key=UNREACHABLE, effect="NoExecute")
MIN_UNHEALTHY_NODES = 3
"""A zone with fewer failed nodes is never considered partially disrupted."""


def fail_nodes(simulation: Simulation, nodes: Sequence[NodeInfo], deleted_after_s: float = inf) -> None:
    """Cut the power of the nodes. Their Node objects are deleted `deleted_after_s` seconds later, if ever.

    Requests to their pods fail until the control plane marks the nodes unreachable. That never happens if the failure
    also takes down a control-plane component.
    """
    cluster = simulation.cluster
    simulation.failed_nodes.update(nodes)
    names = {node.name for node in nodes}
    pods = [pod for node in nodes for pod in pods_on(node)]
    for pod in pods:
        if pod.ready:
            simulation.set_traffic(pod, Traffic.FAILING, Trigger.NODE_FAILED)
    if component := unavailable_component(cluster, names):
        for pod in pods:
            simulation.note(Obstacle(ObstacleKind.CONTROL_PLANE_DOWN, pod, component))
        return
    # A new leader of kube-controller-manager starts the grace period again.
    timings = cluster.timings
    takeover_s = 0 if names.isdisjoint(timings.controller_manager_nodes) else timings.lease_duration_s
    detection_s = timings.node_grace_period_s + takeover_s
    simulation.after(detection_s, partial(_mark_unreachable, simulation, nodes))
    if not isinf(deleted_after_s):
        for node in nodes:
            simulation.after(max(detection_s, deleted_after_s), partial(delete_node, simulation, node))


def unavailable_component(cluster: Cluster, failed: Collection[str]) -> str:
    """Return a control-plane component that stops working without the `failed` nodes, or an empty string."""
    for component, nodes in cluster.control_plane.items():
        remaining = sum(node not in failed for node in nodes)
        if nodes and remaining <= (len(nodes) // 2 if component == ETCD else 0):
            return component
    return ""


def delete_node(simulation: Simulation, node: NodeInfo) -> None:
    """Delete the Node object. The pod garbage collector then removes its pods, which frees their names and volumes."""
    simulation.state.remove_node(node)
    for pod in pods_on(node):
        simulation.delete(pod, Trigger.NODE_FAILED if node in simulation.failed_nodes else Trigger.NODE_RESTARTED)
        simulation.remove(pod)
    simulation.retry_unschedulable(node)  # its topology domain may be gone


def _mark_unreachable(simulation: Simulation, nodes: Sequence[NodeInfo]) -> None:
    """Taint the failed nodes NoSchedule, and take their pods out of the endpoints.

    The NoExecute taint, which evicts the pods, follows node by node at the eviction rate of each zone.
    """
    by_zone: dict[str, list[NodeInfo]] = defaultdict(list)
    pods = [pod for node in nodes for pod in pods_on(node)]
    for node in nodes:
        by_zone[node.zone].append(node)
        simulation.state.add_taint(node, _NO_SCHEDULE)
    for pod in pods:
        simulation.set_unready(pod)
        simulation.set_traffic(pod, Traffic.NONE, Trigger.NODE_FAILED)
    for zone, failed in by_zone.items():
        rate = _eviction_rate(simulation, zone, len(failed))
        simulation.random.shuffle(failed)
        for position, node in enumerate(failed):
            if rate > 0:
                simulation.after(position / rate, partial(_taint_no_execute, simulation, node))
                continue
            for pod in pods_on(node):
                simulation.note(Obstacle(ObstacleKind.EVICTIONS_SUSPENDED, pod))
    for pod in pods:
        simulation.controller_for(pod.owner).on_unreachable(simulation, pod)


def _eviction_rate(simulation: Simulation, zone: str, failed_count: int) -> float:
    """Return how many failed nodes of the zone are tainted per second. It is 0 if evictions are suspended.

    As in Kubernetes, evictions stop if all nodes of the cluster are unhealthy. If a large share of the zone's nodes is
    unhealthy, but not all of them, evictions slow down in a large zone and stop in a small one. An infinite rate means
    that no node has to wait.
    """
    timings = simulation.cluster.timings
    nodes = simulation.state.nodes.values()
    if simulation.cluster.from_manifests or simulation.cluster.unknown_nodes:
        return inf  # how many nodes the zone has is not known
    if all(node in simulation.failed_nodes or not node.node.ready for node in nodes):
        return 0
    if failed_count == 1 and _unready_count(simulation) < MIN_UNHEALTHY_NODES - 1:
        return inf  # too few nodes are unhealthy to suspend evictions, and a single node waits for no other
    in_zone = [node for node in nodes if node.zone == zone]
    unready = sum(node in simulation.failed_nodes or not node.node.ready for node in in_zone)
    partially_disrupted = MIN_UNHEALTHY_NODES <= unready < len(in_zone)
    if not partially_disrupted or unready / len(in_zone) < timings.unhealthy_zone_threshold:
        return timings.node_eviction_rate
    return timings.secondary_node_eviction_rate if len(in_zone) > timings.large_cluster_size_threshold else 0


def _unready_count(simulation: Simulation) -> int:
    """Return how many nodes were not Ready before the simulation began."""
    cache = simulation.state.cache
    if _unready_count not in cache:
        cache[_unready_count] = sum(not node.node.ready for node in simulation.state.nodes.values())
    return int(cache[_unready_count])


def _taint_no_execute(simulation: Simulation, node: NodeInfo) -> None:
    """Taint the node NoExecute, and evict each of its pods when the pod's toleration ends, if it ever does."""
    simulation.state.add_taint(node, _NO_EXECUTE)
    cluster = simulation.cluster
    for pod in pods_on(node):
        delay_s = eviction_delay_s(pod.info.spec.tolerations, UNREACHABLE, admitted=not cluster.from_manifests)
        # Manifests lack the default toleration that admission adds, so use the API server's setting for it.
        if cluster.from_manifests and delay_s == DEFAULT_TOLERATION_S:
            delay_s = cluster.timings.default_toleration_s
        if not simulation.controller_for(pod.owner).evictable:
            simulation.note(Obstacle(ObstacleKind.NODE_BOUND, pod))
        elif delay_s:
            simulation.note(Obstacle(ObstacleKind.TOLERATION, pod, seconds=delay_s))
        if not isinf(delay_s):
            simulation.after(delay_s, partial(_evict, simulation, pod))


def _evict(simulation: Simulation, pod: SimulatedPod) -> None:
    """Delete a pod on a failed node. It stays Terminating, so its volumes and quota are freed only after timeouts."""
    simulation.delete(pod, Trigger.NODE_FAILED)
    if pod.info.claims:
        simulation.after(VOLUME_FORCE_DETACH_S, partial(simulation.detach_volumes, pod))
    if pod.info.namespace in simulation.cluster.quotas:
        simulation.after(pod.info.spec.grace_seconds + QUOTA_RESYNC_S, partial(simulation.release_quota, pod))
