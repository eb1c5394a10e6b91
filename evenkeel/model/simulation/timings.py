"""The timing of the control plane's reaction to failures, read from its flags where they are visible."""

from __future__ import annotations

from collections.abc import Callable
from contextlib import suppress
from dataclasses import dataclass

from evenkeel.base.profile import Profile
from evenkeel.base.timing.durations import duration_s
from evenkeel.kube.objects.cluster import Lease
from evenkeel.kube.snapshot.snapshot import NotApplicable, Snapshot, Unreadable
from evenkeel.kube.snapshot.views.control_plane import (
    API_SERVER,
    CONTROLLER_MANAGER,
    NAMESPACE,
    ControlPlane,
    default_node_monitor_grace_s,
    flags,
)
from evenkeel.kube.snapshot.views.eviction import DEFAULT_TOLERATION_S

VOLUME_FORCE_DETACH_S = 360.0
"""The seconds after which a volume is force-detached from an unreachable node.

Source: Kubernetes documentation, "Node Shutdowns".
"""
QUOTA_RESYNC_S = 300.0
"""The period in which the quota controller notices that a pod has outlived its grace period.

Source: Kubernetes documentation, "kube-controller-manager".
"""
NODE_PROVISIONING_S = 180.0
"""The assumed seconds from an unschedulable pod until an autoscaler's new node is Ready."""
FAST_NODE_PROVISIONING_S = 30.0
"""The assumed seconds from the launch of a node until it is Ready, at best."""
NODE_DELETION_S = 600.0
"""The assumed seconds from the failure of a cloud instance until it is terminated and its Node object is deleted."""
NODE_RESTART_S = 120.0
"""The assumed seconds for which a drained node is down while it is upgraded."""


@dataclass(frozen=True)
class Timings:
    """The settings of the control plane, in seconds and nodes per second.

    `assumptions` lists the flags that could not be read, each with the default that is used instead.

    Source of the defaults: Kubernetes documentation, "kube-controller-manager" and "kube-apiserver".
    """

    node_grace_period_s: float = 50  # until a failed node is marked unreachable and its pods get no more requests
    default_toleration_s: float = DEFAULT_TOLERATION_S
    lease_duration_s: float = 15  # until another kube-controller-manager takes over
    node_eviction_rate: float = 0.1
    secondary_node_eviction_rate: float = 0.01
    unhealthy_zone_threshold: float = 0.55
    large_cluster_size_threshold: float = 50
    load_balancer_detection_s: float = 0  # until an external health check notices a failed node
    controller_manager_nodes: frozenset[str] = frozenset()  # where the leader may be, today or on any other day
    assumptions: tuple[str, ...] = ()
    autoscaler_period_s: float = 15  # between two decisions of a HorizontalPodAutoscaler


def read_timings(snapshot: Snapshot, profile: Profile) -> Timings:
    """Return the settings of the snapshot's control plane. Kubernetes' defaults replace those that cannot be read.

    If the instances of a component differ, the longest duration and the lowest rate or threshold count.
    """
    control_plane = ControlPlane(snapshot, profile)
    instances: dict[str, list[dict[str, str]]] = {API_SERVER: [], CONTROLLER_MANAGER: []}
    nodes = set()
    with suppress(Unreadable, NotApplicable):
        instances = {component: list(map(flags, control_plane.pods(component))) for component in instances}
        nodes = {pod.spec.node_name for pod in control_plane.pods(CONTROLLER_MANAGER)}
    # `nodes` are those on which kube-controller-manager may lead. Its Lease shows one even if no pod is visible, and
    # the leader may later move to any control-plane node.
    if leader := _lease_holder(snapshot):
        nodes.add(leader)
        with suppress(Unreadable, NotApplicable):
            nodes |= {node.name for node in control_plane.nodes}
    assumptions = []

    def values(component: str, name: str, parse: Callable[[str], float | None]) -> list[float]:
        parsed = (parse(instance[name]) for instance in instances[component] if name in instance)
        return [value for value in parsed if value is not None]

    def seconds(component: str, name: str, default: float, parse: Callable[[str], float | None] = duration_s) -> float:
        if not instances[component]:
            assumptions.append(f"--{name} of {component}: {default:g} s")
        return max(values(component, name, parse), default=default)

    def number(name: str, default: float) -> float:
        return min(values(CONTROLLER_MANAGER, name, _number), default=default)

    defaults = Timings()
    return Timings(
        seconds(CONTROLLER_MANAGER, "node-monitor-grace-period", default_node_monitor_grace_s(snapshot)),
        seconds(API_SERVER, "default-unreachable-toleration-seconds", defaults.default_toleration_s, _number),
        seconds(CONTROLLER_MANAGER, "leader-elect-lease-duration", defaults.lease_duration_s),
        number("node-eviction-rate", defaults.node_eviction_rate),
        number("secondary-node-eviction-rate", defaults.secondary_node_eviction_rate),
        number("unhealthy-zone-threshold", defaults.unhealthy_zone_threshold),
        number("large-cluster-size-threshold", defaults.large_cluster_size_threshold),
        profile.access_detection_s,
        frozenset(nodes),
        tuple(assumptions),
        max(values(CONTROLLER_MANAGER, "horizontal-pod-autoscaler-sync-period", duration_s), default=0)
        or defaults.autoscaler_period_s,
    )


def _number(text: str) -> float | None:
    try:
        return float(text)
    except ValueError:
        return None


def _lease_holder(snapshot: Snapshot) -> str:
    try:
        lease = snapshot.get_object(Lease, NAMESPACE, CONTROLLER_MANAGER)
    except Unreadable:
        return ""
    return (lease.spec.holder_identity or "").partition("_")[0] if lease is not None else ""
