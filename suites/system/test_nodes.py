"""Nodes: there are enough of them, in enough zones, and a failed one is detected quickly."""

from __future__ import annotations

from evenkeel.audit.fixtures import ControlPlane, Expect, Nodes, Profile, Snapshot, Workloads, control
from evenkeel.base.timing.durations import duration_s
from evenkeel.kube.node_matching import accepts
from evenkeel.kube.snapshot.views.control_plane import (
    API_SERVER,
    CONTROLLER_MANAGER,
    default_node_monitor_grace_s,
    flags,
)


@control(
    "SYS-19",
    "At least two nodes are Ready and accept ordinary pods",
    severity="high",
    live=True,
    reason="When a node fails, its pods need another node to run on.",
    remedy="Add workers, uncordon those that no longer need to be cordoned, repair those that are NotReady.",
)
def test_two_schedulable_workers(nodes: Nodes, workloads: Workloads, profile: Profile, expect: Expect) -> None:
    """At least the policy's `min_workers` nodes must be Ready, not cordoned, and without a NoSchedule or NoExecute
    taint. Control-plane nodes without such a taint count, because pods run there. If there are too few, tainted nodes
    count for the workloads that tolerate them, and each replicated workload must be able to run on that many nodes.
    """
    schedulable = [node.name for node in nodes.schedulable()]
    if len(schedulable) < profile.min_workers:
        # Workloads may tolerate the taints. The workload with the fewest usable nodes decides.
        usable_nodes = (
            [node.name for node in nodes.all() if accepts(node, workload.spec)] for workload in workloads.replicated()
        )
        fewest_usable = min(usable_nodes, key=len, default=[])
        schedulable = max(schedulable, fewest_usable, key=len)
    unschedulable = [node.name for node in nodes.all() if not node.control_plane and node.name not in schedulable]
    detail = f" ({', '.join(unschedulable)} NotReady, cordoned or tainted)" if unschedulable else ""
    expect.at_least(
        "cluster",
        len(schedulable),
        profile.min_workers,
        f"node(s) that accept pods{detail}",
        path="nodes",
        value=schedulable,
    )


@control(
    "SYS-20",
    "Nodes that accept pods are in at least two zones",
    severity="medium",
    needs_nodes=True,
    advice=True,
    live=True,
    reason="All nodes of a zone (a room, a rack, a power feed) can fail together; replicas survive that only in a "
    "second zone.",
    remedy="Add nodes in another zone, and label all of them topology.kubernetes.io/zone.",
)
def test_two_zones(nodes: Nodes, profile: Profile, expect: Expect) -> None:
    """The Ready nodes that accept ordinary pods must have at least the policy's `min_zones` distinct values of
    topology.kubernetes.io/zone (or its older name). A node without the label is in no zone.
    """
    zones = sorted({node.zone for node in nodes.schedulable() if node.zone})
    unlabelled = [node.name for node in nodes.schedulable() if not node.zone]
    detail = f" (no zone label: {', '.join(unlabelled)})" if unlabelled else ""
    path = "metadata.labels[topology.kubernetes.io/zone]"
    # If the policy accepts a single zone, the nodes need no zone label at all.
    required = profile.min_zones if profile.min_zones > 1 else 0
    expect.at_least("cluster", len(zones), required, f"zone(s){detail}", path=path, value=zones)


PROBLEM_CONDITIONS = ("MemoryPressure", "DiskPressure", "PIDPressure", "NetworkUnavailable")


@control(
    "SYS-22",
    "No node is under pressure or without its network",
    severity="medium",
    live=True,
    reason="A node under pressure evicts pods and accepts no new ones.",
    remedy="Free memory, disk or process ids on the node named, or move pods away from it; repair its network.",
)
def test_no_pressure(nodes: Nodes, expect: Expect) -> None:
    """On every node MemoryPressure, DiskPressure, PIDPressure and NetworkUnavailable are not True. A condition that is
    Unknown (the kubelet stopped reporting) can't be evaluated; SYS-19 reports nodes that are NotReady.
    """
    for node in nodes.all():
        expect(node, True)
        for condition in node.status.conditions or ():
            if condition.type in PROBLEM_CONDITIONS and condition.status != "False":
                path = f"status.conditions[{condition.type}]"
                if condition.status == "True":
                    expect(node, False, f"{condition.type}: {condition.message}", path=path, value="True")
                else:
                    expect.uncertain(node, f"{condition.type} is Unknown: {condition.message or condition.reason}")


@control(
    "SYS-33",
    "Another node can take over when a node's kubelet, proxy or container runtime fails",
    severity="low",
    advice=True,
    live=True,
    reason="A node has only one of each. That is accepted as long as another node can run its pods.",
    remedy="Add a node: with one, its kubelet, kube-proxy and container runtime are single points of failure.",
)
def test_another_node_can_take_over(nodes: Nodes, expect: Expect) -> None:
    """For every node, at least one other is Ready and accepts ordinary pods. That a node has one kubelet, one proxy and
    one container runtime is not a finding.
    """
    schedulable = {node.name for node in nodes.schedulable()}
    for node in nodes.all():
        others = schedulable - {node.name}
        expect(node, others, "no other node can take over its pods", path="nodes", value=sorted(others))
    expect.note(
        "accepted: each node has one kubelet, one kube-proxy and one container runtime, since other nodes can take over"
    )


DEFAULT_MONITOR_PERIOD_S = 5.0
DEFAULT_TOLERATION_S = 300.0


@control(
    "SYS-30",
    "A failed node is detected, and its pods are replaced, within the recovery objective",
    severity="high",
    advice=True,
    live=True,
    reason="Until the node is NotReady its pods stay endpoints of their Services, and some requests fail. Until the "
    "pods' toleration ends they are not replaced.",
    remedy="Lower --node-monitor-grace-period (controller-manager) and --default-unreachable-toleration-seconds (API "
    "server) together with the kubelets' --node-status-update-frequency, and test it under load; or let the ingress "
    "or load balancer check its backends itself.",
    source="F-04",
)
def test_node_failure_is_handled_in_time(
    control_plane: ControlPlane, snapshot: Snapshot, profile: Profile, expect: Expect
) -> None:
    """A failed node stops receiving traffic after the sum of the controller-manager's monitor period (5 s by default),
    its grace period (50 s by default, 40 s before Kubernetes 1.32) and the policy's `access_detection_s`. For each
    controller-manager this must be at most `recovery_budget_s`. The node's pods are replaced after a further delay, the
    longest default toleration of the API servers (300 s by default). That total must be within the `replacement-ready`
    objective of F-04, which defaults to `recovery_budget_s`. APP-21 checks pods with their own tolerations. The control
    is not applicable to a managed control plane.
    """
    managers = control_plane.pods(CONTROLLER_MANAGER)
    flag = "default-unreachable-toleration-seconds"
    tolerations_s = [float(flags(pod).get(flag, DEFAULT_TOLERATION_S)) for pod in control_plane.pods(API_SERVER)]
    toleration = max(tolerations_s, default=DEFAULT_TOLERATION_S)
    access_s = profile.access_detection_s
    objective_s = profile.recovery_budget_s
    for pod in managers:
        pod_flags = flags(pod)
        grace_flag = pod_flags.get("node-monitor-grace-period")
        grace = duration_s(grace_flag or "") or default_node_monitor_grace_s(snapshot)
        period = duration_s(pod_flags.get("node-monitor-period", "")) or DEFAULT_MONITOR_PERIOD_S
        detection_s = grace + period + access_s
        detail = f"node monitor grace period {grace:g} s, monitor period {period:g} s, access layer {access_s:g} s"
        message = f"a failed node gets traffic for {detection_s:g} s ({detail}), the limit is {objective_s:g} s"
        expect(pod, detection_s <= objective_s, message, path="--node-monitor-grace-period", value=grace_flag)
        replacement_s = detection_s + toleration
        allowed_s = profile.objective("F-04", "replacement-ready")
        detail = f"a failed node's pods are replaced after {replacement_s:g} s (toleration {toleration:g} s)"
        expect(
            pod,
            replacement_s <= allowed_s,
            f"{detail}, the limit is {allowed_s:g} s",
            path=f"--{flag}",
            value=toleration,
        )
