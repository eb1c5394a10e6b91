"""Causes for a lost pod that is replaced late or never."""

from __future__ import annotations

from math import isinf

from evenkeel.base.result.cause_codes import CauseCode
from evenkeel.base.result.matrix import Cause
from evenkeel.model.impact import patches
from evenkeel.model.impact.causes.common import MEMBER_CONTROLS, cluster_cause, with_reason, workload_cause
from evenkeel.model.simulation.model import Owner
from evenkeel.model.software.setbacks import Setback

_MOVE_DATA = "Copy the data to storage that outlives a node"
_SETBACK_CONTROLS = {
    CauseCode.COMES_BACK_SEALED: ("APP-41",),
    CauseCode.COLD_START_DEADLOCK: ("APP-41",),
    CauseCode.SINGLE_COPY_VOLUME: ("LCM-11",),
}


def control_plane_down(component: str) -> Cause:
    """Return the cause for a failure that also stops a control-plane `component`, so that nothing reacts to it."""
    problem = "is lost in the same failure: dead pods keep getting requests, and none is replaced"
    remedy = "Run three control-plane nodes in three zones"
    return cluster_cause(CauseCode.CONTROL_PLANE_DOWN, component, problem, remedy, "SYS-01", "SYS-14")


def evictions_suspended(owner: Owner) -> Cause:
    """Return the cause for pods that stay on failed nodes because most of their zone, or of the cluster, is down.

    Source: Kubernetes documentation, "Nodes", section "Rate limits on eviction".
    """
    problem = "is not replaced: the control plane stops evicting pods when that many nodes fail at once"
    return workload_cause(CauseCode.EVICTIONS_SUSPENDED, owner, problem, "Run pods on nodes that do not fail together")


def preempted(owner: Owner, preemptor: Owner) -> Cause:
    """Return the cause for pods that the scheduler deletes in favour of a pod of higher priority.

    Source: Kubernetes documentation, "Pod Priority and Preemption".
    """
    problem = f"loses pods to {preemptor.reference}, which has a higher priority and fits nowhere else"
    if preemptor is owner:
        problem = "has running pods of a lower priority than its new ones, which preempt them when nodes are full"
    return workload_cause(
        CauseCode.PREEMPTED, owner, problem, "Add spare capacity, or give the pods a higher PriorityClass"
    )


def cannot_start_pods(owner: Owner, defect: str) -> Cause:
    """Return the cause for a workload whose new pods are rejected or never start, because of `defect`."""
    remedy = "Create what the pod template refers to, or correct the template"
    return workload_cause(
        CauseCode.CANNOT_START_PODS, owner, f"can't start new pods: {defect}", remedy, "LCM-07", "APP-42"
    )


def does_not_come_back(owner: Owner, setback: Setback) -> Cause:
    """Return the cause for a replacement pod that starts, and does not serve or has no data."""
    controls = _SETBACK_CONTROLS.get(setback.code, ("APP-25", "APP-26"))
    return workload_cause(setback.code, owner, setback.problem, setback.remedy, *controls)


def waits_for_unready_pod(owner: Owner) -> Cause:
    """Return the cause for a controller that replaces pods in order and waits for one that is not Ready.

    Source: Kubernetes documentation, "StatefulSets".
    """
    return workload_cause(
        CauseCode.WAITS_FOR_UNREADY_POD,
        owner,
        "waits for a pod that is not Ready",
        "Fix the pods that are not Ready",
        "APP-02",
    )


def long_toleration(owner: Owner, seconds: float) -> Cause:
    """Return the cause for a pod that stays bound to an unreachable node for `seconds`.

    Source: Kubernetes documentation, "Taints and Tolerations".
    """
    problem = f"is replaced only {seconds:g} s after its node is marked unreachable"
    if isinf(seconds):
        problem = "tolerates an unreachable node without a time limit, so its pod is never replaced"
    remedy = "Replace pods of a dead node sooner: set tolerationSeconds for node.kubernetes.io/unreachable"
    return workload_cause(CauseCode.LONG_TOLERATION, owner, problem, remedy, "APP-21", patch=patches.short_tolerations)


def statefulset_pod_not_replaced(owner: Owner) -> Cause:
    """Return the cause for a StatefulSet pod, which is not replaced while its node is unreachable.

    Source: Kubernetes documentation, "Force Delete StatefulSet Pods".
    """
    problem = "creates no replacement pod while the dead node may still run the old one"
    remedy = "Run several pods that replicate their data, or taint dead nodes with node.kubernetes.io/out-of-service"
    return workload_cause(CauseCode.STATEFULSET_POD_NOT_REPLACED, owner, problem, remedy, "APP-01", "APP-26")


def daemonset_pod_not_replaced(owner: Owner) -> Cause:
    """Return the cause for a DaemonSet pod, which is tied to its node.

    Source: Kubernetes documentation, "DaemonSet".
    """
    return workload_cause(
        CauseCode.DAEMONSET_POD_NOT_REPLACED,
        owner,
        "does not replace the pod of a failed node on another node",
        "",
        "APP-17",
    )


def node_local_volume(owner: Owner, volume: str) -> Cause:
    """Return the cause for a pod whose `volume` exists on only one node."""
    return workload_cause(
        CauseCode.NODE_LOCAL_VOLUME, owner, f"keeps volume {volume} on one node", _MOVE_DATA, "LCM-11"
    )


def data_on_host(owner: Owner, directory: str) -> Cause:
    """Return the cause for a pod that is replaced on another node, which lacks its hostPath `directory`."""
    problem = f"comes back on another node without its data in the hostPath {directory}"
    return workload_cause(CauseCode.DATA_ON_HOST, owner, problem, _MOVE_DATA, "APP-25")


def volume_still_attached(owner: Owner, volume: str) -> Cause:
    """Return the cause for a replacement pod that waits for `volume` to be detached from the failed node.

    Source: Kubernetes documentation, "Node Shutdowns".
    """
    problem = f"waits until volume {volume} is detached from the dead node"
    remedy = "Run a standby with a volume of its own, or taint dead nodes with node.kubernetes.io/out-of-service"
    return workload_cause(CauseCode.VOLUME_STILL_ATTACHED, owner, problem, remedy, "LCM-11")


def zonal_volume(owner: Owner, volume: str) -> Cause:
    """Return the cause for a pod whose `volume` can only be reached from nodes that are unavailable."""
    problem = f"needs volume {volume}, which no remaining node can reach"
    remedy = "Keep two nodes in the volume's zone, and run a replica with its own volume in another zone"
    return workload_cause(CauseCode.ZONAL_VOLUME, owner, problem, remedy, "LCM-11")


def quota_exceeded(quota: str, resource: str, owner: Owner) -> Cause:
    """Return the cause for a ResourceQuota that has too little of `resource` left for one more pod of `owner`."""
    remedy = "Raise the quota by the pods that an update adds, or set maxSurge to 0 and maxUnavailable to 1"
    return cluster_cause(
        CauseCode.QUOTA_EXCEEDED, quota, f"has no {resource} left for a new pod of {owner.reference}", remedy
    )


def quota_needs_value(quota: str, resource: str, owner: Owner) -> Cause:
    """Return the cause for a ResourceQuota that rejects the pods of `owner` because a container omits `resource`."""
    remedy = f"Set {resource} in every container, or add a LimitRange with a default"
    return workload_cause(
        CauseCode.QUOTA_NEEDS_VALUE, owner, f"omits {resource}, so {quota} rejects its new pods", remedy
    )


def unschedulable_replacement(owner: Owner, reason: str) -> Cause:
    """Return the cause for a replacement pod that fits on none of the remaining nodes, for the scheduler's `reason`."""
    remedy = "Add a node, lower the resource requests, or relax the placement rules"
    return workload_cause(
        CauseCode.UNSCHEDULABLE_REPLACEMENT, owner, with_reason("fits on no other node", reason), remedy, "SYS-21"
    )


def pinned_to_node(owner: Owner, node: str) -> Cause:
    """Return the cause for a replacement pod that is confined to one `node`, so that more nodes don't help."""
    remedy = "Remove the node selector or affinity, after moving what the pod needs on that node"
    # A single pod has an outage even if it is not pinned, so the controls for too few pods apply to it.
    controls = MEMBER_CONTROLS if len(owner.pods) == 1 else ()
    return workload_cause(CauseCode.PINNED_TO_NODE, owner, f"may run only on node {node}", remedy, *controls)


def init_container_waits(owner: Owner, service: str) -> Cause:
    """Return the cause for new pods that do not start while `service`, which an init container calls, is down."""
    remedy = "Keep that Service available, or let the application start without it and retry"
    return workload_cause(
        CauseCode.INIT_CONTAINER_WAITS, owner, f"has an init container that waits for {service}", remedy
    )


def webhook_deadlock(configuration: str) -> Cause:
    """Return the cause for an admission webhook that must admit its own replacement pods.

    Source: Kubernetes documentation, "Dynamic Admission Control".
    """
    problem = "must admit every new pod, including its own: while the webhook is down, no pod can be created"
    remedy = "Exclude the webhook's own namespace with a namespaceSelector"
    return cluster_cause(CauseCode.WEBHOOK_DEADLOCK, configuration, problem, remedy, "SYS-23")


def webhook_down(configuration: str, service: str) -> Cause:
    """Return the cause for an admission webhook that rejects pods while `service`, its backend, is down."""
    remedy = "Keep the webhook available with two spread pods and a disruption budget"
    return cluster_cause(
        CauseCode.WEBHOOK_DOWN,
        configuration,
        f"rejects new pods and evictions while {service} is down",
        remedy,
        "SYS-23",
    )
