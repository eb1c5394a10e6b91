"""Makes nodes of the local cluster fail.

Kubernetes takes minutes to evict the pods of a failed node. To skip that wait, the rehearsal itself marks the nodes and
their pods as not ready, as the node lifecycle controller does when heartbeats stop, and shortens the pods' tolerations.
Tainting, eviction and replacement are left to the real controllers.

Source: Kubernetes documentation, "Nodes", section "Node controller".
"""

from __future__ import annotations

import time
from collections import defaultdict
from collections.abc import Collection, Sequence
from math import isinf

import msgspec

from evenkeel.audit.rehearsal.api import PARALLEL_REQUESTS, path
from evenkeel.audit.rehearsal.control_plane import QUOTA_SYNC_PERIOD_S, ControlPlane
from evenkeel.audit.rehearsal.kubelets import MODE_ANNOTATION, POWERED_OFF_LABEL, Mode
from evenkeel.audit.rehearsal.observer import Observer
from evenkeel.audit.rehearsal.scenarios.targets import delete_pods, find, pods_on
from evenkeel.audit.rehearsal.settling import wait_for
from evenkeel.base.timing.waiting import map_in_threads
from evenkeel.kube.objects.cluster import Node
from evenkeel.kube.objects.pod import Pod
from evenkeel.kube.objects.policy import ResourceQuota
from evenkeel.kube.snapshot.views.eviction import eviction_delay_s

_UNREACHABLE = "node.kubernetes.io/unreachable"
_REGION_LABEL = "topology.kubernetes.io/region"
_EXCLUDE_DISRUPTION_LABEL = "node.kubernetes.io/exclude-disruption"
_UNHEALTHY_ZONE_THRESHOLD = 0.55
_LARGE_ZONE_THRESHOLD = 50


def fail(plane: ControlPlane, observer: Observer, names: Sequence[str]) -> None:
    """Make the named nodes unreachable for good. Their Node objects stay."""
    with plane.kubelets_paused():
        _power_off(plane, observer, names)
        evicting = nodes_that_get_tainted(plane.state.list(Node), names)
        pods = [pod for pod in pods_on(plane.state, evicting) if not _tolerates_failure(pod)]
        wait_for(plane.state, plane.check_programs, lambda: _outstanding_eviction(plane, pods))
        plane.settle(kubelets=False)
    _release_quota(plane, names)
    plane.settle(confirm=True)


def reclaim(plane: ControlPlane, observer: Observer, names: Sequence[str]) -> None:
    """Make the named nodes fail, and delete them with their pods, as a cloud and the pod garbage collector do."""
    with plane.kubelets_paused():
        _power_off(plane, observer, names)
        for name in names:
            plane.api.request("DELETE", path("Node", name=name))
        plane.settle(kubelets=False)
        while pods := pods_on(plane.state, names):
            delete_pods(plane, pods, grace_s=0)
            plane.settle(kubelets=False)
    plane.settle(confirm=True)


def nodes_that_get_tainted(nodes: Sequence[Node], failed: Collection[str]) -> set[str]:
    """Return those of the `failed` nodes from which Kubernetes evicts pods, and so the evictions to wait for.

    It evicts nothing if all nodes are down, nor in a zone of at most 50 nodes that is mostly but not entirely down.

    Source: Kubernetes documentation, "Nodes", section "Rate limits on eviction".
    """
    health_by_zone: dict[tuple[str, str], list[bool]] = defaultdict(list)
    for node in nodes:
        if _EXCLUDE_DISRUPTION_LABEL not in node.labels:
            health_by_zone[_zone(node)].append(node.ready and node.name not in failed)
    if not any(map(any, health_by_zone.values())):
        return set()
    return {node.name for node in nodes if node.name in failed and not _evictions_stop(health_by_zone[_zone(node)])}


def _zone(node: Node) -> tuple[str, str]:
    return node.labels.get(_REGION_LABEL, ""), node.zone


def _evictions_stop(health: Sequence[bool]) -> bool:
    down = health.count(False)
    mostly_down = 2 < down < len(health) and down / len(health) >= _UNHEALTHY_ZONE_THRESHOLD
    return mostly_down and len(health) <= _LARGE_ZONE_THRESHOLD


def _power_off(plane: ControlPlane, observer: Observer, names: Sequence[str]) -> None:
    """Detach the nodes and their pods from KWOK, mark them as not ready, and tell the observer of the failure."""
    nodes = find(plane.state, Node, names)
    map_in_threads(lambda pod: _mark_lost(plane, pod), pods_on(plane.state, names), PARALLEL_REQUESTS)
    # The controller must see the shortened tolerations before the nodes fail, because it never brings forward an
    # eviction that it has already scheduled.
    plane.settle(kubelets=False)
    observer.record_failure(names)
    unknown = {"conditions": [{"type": "Ready", "status": "Unknown", "reason": "NodeStatusUnknown"}]}
    with plane.processes.paused("kube-controller-manager"):  # it must see all nodes fail at once
        map_in_threads(lambda pod: _mark_unready(plane, pod), pods_on(plane.state, names), PARALLEL_REQUESTS)
        for node in nodes:
            # The scheduler must not place the first replacement on a node whose taint is still on its way.
            taints = [*msgspec.to_builtins(node.spec.taints or []), {"key": _UNREACHABLE, "effect": "NoSchedule"}]
            spec = {"taints": taints} if node.ready else {}
            plane.api.patch(node, {"metadata": {"labels": {POWERED_OFF_LABEL: "true"}}, "spec": spec})
            plane.api.patch(node, {"status": unknown}, "status")


def _mark_lost(plane: ControlPlane, pod: Pod) -> None:
    """Take the pod away from KWOK, and shorten its tolerations."""
    tolerations = [
        msgspec.structs.replace(toleration, toleration_seconds=1) if toleration.toleration_seconds else toleration
        for toleration in pod.spec.tolerations or ()
    ]
    metadata = {"annotations": {MODE_ANNOTATION: Mode.LOST}}
    plane.api.patch(pod, {"metadata": metadata, "spec": {"tolerations": msgspec.to_builtins(tolerations)}})


def _mark_unready(plane: ControlPlane, pod: Pod) -> None:
    plane.api.patch(pod, {"status": {"conditions": [{"type": "Ready", "status": "False"}]}}, "status")


def _tolerates_failure(pod: Pod) -> bool:
    return isinf(eviction_delay_s(pod.spec.tolerations, _UNREACHABLE, admitted=True))


def _outstanding_eviction(plane: ControlPlane, pods: Sequence[Pod]) -> str:
    for pod in pods:
        current = plane.state.get(Pod, *pod.key)
        if current is not None and current.metadata.uid == pod.metadata.uid and not current.metadata.deletion_timestamp:
            return f"the eviction of {pod.reference} from its failed node"
    return ""


def _release_quota(plane: ControlPlane, names: Sequence[str]) -> None:
    """Free the quota that evicted pods on the named nodes still use, by cutting their grace period to 1 s.

    A terminating pod counts against a ResourceQuota until its grace period ends, which can block its replacement.

    Source: `QuotaV1Pod` in pkg/quota/v1/evaluator/core/pods.go of Kubernetes.
    """
    namespaces = {quota.namespace for quota in plane.state.list(ResourceQuota)}
    pods = [
        pod for pod in pods_on(plane.state, names) if pod.metadata.deletion_timestamp and pod.namespace in namespaces
    ]
    if pods:
        delete_pods(plane, pods, grace_s=1)
        # The quota counts a pod until its deletion time (in 1 s) plus its grace period (1 s), and then needs a sync.
        time.sleep(2 + QUOTA_SYNC_PERIOD_S)
