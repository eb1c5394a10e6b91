"""Nodes: enough of them, in enough zones, to replace one that fails, and soon."""

from __future__ import annotations

from evenkeel.audit.nouns import ControlPlane, Expect, Nodes, Profile, Snapshot, control
from evenkeel.snapshot.views.control_plane import API_SERVER, CONTROLLER_MANAGER, default_grace_s, duration_s, flags


@control(
    "SYS-19",
    "At least two nodes are Ready and accept ordinary pods",
    severity="high",
    live=True,
    reason="When a node fails, its pods need another node to run on.",
    remedy="Add workers, uncordon those that no longer need to be cordoned, repair those that are NotReady.",
    source="S0-11",
)
def test_two_schedulable_workers(nodes: Nodes, profile: Profile, expect: Expect) -> None:
    """Nodes that are Ready, not cordoned, and without a NoSchedule or NoExecute taint, counted against the profile's
    `min_workers`. Control planes without such a taint count: pods run there.
    """
    found = [node.name for node in nodes.schedulable()]
    out = [node.name for node in nodes.all() if not node.control_plane and node.name not in found]
    others = f" ({', '.join(out)} NotReady, cordoned or tainted)" if out else ""
    expect.enough("cluster", len(found), profile.min_workers, f"node(s) accept pods{others}", path="nodes", value=found)


@control(
    "SYS-20",
    "Nodes that accept pods are in at least two zones",
    severity="medium",
    advice=True,
    live=True,
    reason="All nodes of a zone (a room, a rack, a power feed) can fail together; replicas survive that only in a "
    "second zone.",
    remedy="Add nodes in another zone, and label all of them topology.kubernetes.io/zone.",
    source="S4-13",
)
def test_two_zones(nodes: Nodes, profile: Profile, expect: Expect) -> None:
    """Distinct values of topology.kubernetes.io/zone (or its older name) on nodes that are Ready and take ordinary
    pods, against the profile's `min_zones`. A node without the label is in no zone.
    """
    zones = sorted({node.zone for node in nodes.schedulable() if node.zone})
    bare = [node.name for node in nodes.schedulable() if not node.zone]
    others = f" (no zone label: {', '.join(bare)})" if bare else ""
    path = "metadata.labels[topology.kubernetes.io/zone]"
    wanted = profile.min_zones if profile.min_zones > 1 else 0
    expect.enough("cluster", len(zones), wanted, f"zone(s){others}", path=path, value=zones)


PRESSURES = ("MemoryPressure", "DiskPressure", "PIDPressure", "NetworkUnavailable")


@control(
    "SYS-22",
    "No node is under pressure or without its network",
    severity="medium",
    live=True,
    reason="A node under pressure evicts pods and accepts no new ones.",
    remedy="Free memory, disk or process ids on the node named, or move pods away from it; repair its network.",
    source="S3-1",
)
def test_no_pressure(nodes: Nodes, expect: Expect) -> None:
    """On every node MemoryPressure, DiskPressure, PIDPressure and NetworkUnavailable are not True. A condition that is
    Unknown (the kubelet stopped reporting) can't be judged; SYS-19 reports nodes that are NotReady.
    """
    for node in nodes.all():
        expect(node, True)
        for condition in node.status.conditions or ():
            if condition.type in PRESSURES and condition.status != "False":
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
    source="S0-12",
)
def test_single_agents_are_accepted(nodes: Nodes, expect: Expect) -> None:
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


MONITOR_PERIOD_S = 5.0
TOLERATION_S = 300.0


@control(
    "SYS-30",
    "A failed node is noticed, and its pods are replaced, within the recovery budget",
    severity="high",
    advice=True,
    live=True,
    reason="Until the node is NotReady its pods stay endpoints of their Services, and some requests fail. Until the "
    "pods' toleration ends they are not replaced.",
    remedy="Lower --node-monitor-grace-period (controller-manager) and --default-unreachable-toleration-seconds (API "
    "server) together with the kubelets' --node-status-update-frequency, and test it under load; or let the ingress "
    "or load balancer check its backends itself.",
    source="S0-3; F-04",
)
def test_node_failure_time(control_plane: ControlPlane, snapshot: Snapshot, profile: Profile, expect: Expect) -> None:
    """For each controller-manager, a failed node gets no more traffic after the sum of its monitor period (5 s by
    default), its grace period (50 s by default, 40 s before Kubernetes 1.32) and the profile's `access_detection_s`.
    That is at most `recovery_budget_s`. Its pods are replaced after the longest default toleration of the API servers
    (300 s by default) on top: at most the budget of F-04 for `replacement-ready`, which is `recovery_budget_s` unless
    the profile says otherwise. APP-21 checks pods with tolerations of their own. Not applicable where a provider runs
    the control plane.
    """
    managers, flag = control_plane.pods(CONTROLLER_MANAGER), "default-unreachable-toleration-seconds"
    given_s = [float(flags(pod).get(flag, TOLERATION_S)) for pod in control_plane.pods(API_SERVER)]
    toleration = max(given_s, default=TOLERATION_S)
    access, budget = profile.access_detection_s, profile.recovery_budget_s
    for pod in managers:
        given = flags(pod)
        stated = given.get("node-monitor-grace-period")
        grace = duration_s(stated or "") or default_grace_s(snapshot)
        period = duration_s(given.get("node-monitor-period", "")) or MONITOR_PERIOD_S
        noticed = grace + period + access
        parts = f"grace {grace:g} s, period {period:g} s, access layer {access:g} s"
        message = f"a failed node gets traffic for {noticed:g} s ({parts}), allowed are {budget:g} s"
        expect(pod, noticed <= budget, message, path="--node-monitor-grace-period", value=stated)
        replaced, allowed = noticed + toleration, profile.objective("F-04", "replacement-ready")
        parts = f"its pods are replaced after {replaced:g} s (toleration {toleration:g} s)"
        expect(pod, replaced <= allowed, f"{parts}, allowed are {allowed:g} s", path=f"--{flag}", value=toleration)
