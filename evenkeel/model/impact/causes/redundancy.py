"""Causes for too few pods, and for pods that fail together."""

from __future__ import annotations

from functools import partial

from evenkeel.base.result.cause_codes import CauseCode
from evenkeel.base.result.matrix import Cause
from evenkeel.kube.node_matching import HOSTNAME_LABEL, ZONE_LABEL
from evenkeel.kube.snapshot.views.template_owners import TEMPLATE_OWNERS
from evenkeel.model.impact import patches
from evenkeel.model.impact.causes.common import MEMBER_CONTROLS, cluster_cause, scaling_remedy, workload_cause
from evenkeel.model.simulation.model import Owner
from evenkeel.model.software import singletons

TOPOLOGY_KEYS = {"node": HOSTNAME_LABEL, "zone": ZONE_LABEL}
"""The node labels that spread pods over nodes and over zones.

Source: Kubernetes documentation, "Well-Known Labels, Annotations and Taints".
"""


def single_replica(owner: Owner) -> Cause:
    """Return the cause for a workload with one pod.

    The remedy depends on whether an operator or an autoscaler sets the number of pods. If a second pod would be unsafe,
    the remedy says what to do instead, and there is no patch.
    """
    if owner.workload is None and owner.operator is None:
        return unmanaged_pod(owner)
    # A template owner, such as an Argo Rollout, runs any pod template. Other operators manage replication themselves.
    if owner.operator is not None and owner.operator.kind not in TEMPLATE_OWNERS:
        remedy = scaling_remedy(owner, "Add replicas in the operator's resource (three if they need a quorum)")
        return workload_cause(CauseCode.SINGLE_REPLICA, owner, "runs one pod", remedy, *MEMBER_CONTROLS)
    if owner.workload is not None and (risk := singletons.second_replica_risk(owner.workload)):
        # `risk` prints as advice that begins with its `action`, which is capitalized here.
        remedy = str(risk._replace(action=risk.action[0].upper() + risk.action[1:]))
        return workload_cause(CauseCode.SINGLE_REPLICA, owner, "runs one pod", remedy, *MEMBER_CONTROLS)
    is_known_to_scale = owner.workload is not None and singletons.scaling_evidence(owner.workload)
    condition = "" if is_known_to_scale else f" {singletons.PRECONDITION}"
    if owner.operator is not None:
        field = (
            "the annotation autoscaling.knative.dev/min-scale"
            if "knative" in owner.operator.api_version
            else "replicas"
        )
        remedy = f"Run two pods{condition}: raise {field} in the operator's resource"
        return workload_cause(CauseCode.SINGLE_REPLICA, owner, "runs one pod", remedy, "APP-01")
    has_autoscaler = owner.workload is not None and bool(owner.workload.autoscaler or owner.workload.custom_scaler)
    remedy = (
        f"Run two pods{condition}: set {'the minimum of its autoscaler' if has_autoscaler else 'spec.replicas'} to 2"
    )
    return workload_cause(CauseCode.SINGLE_REPLICA, owner, "runs one pod", remedy, "APP-01", patch=patches.two_replicas)


def unmanaged_pod(owner: Owner) -> Cause:
    """Return the cause for a pod that no controller recreates."""
    remedy = "Manage the pod with a Deployment. That replaces it, so first move any data to a PersistentVolume"
    return workload_cause(CauseCode.UNMANAGED_POD, owner, "has no controller that would recreate it", remedy, "APP-03")


def colocated_pods(owner: Owner, topology: str) -> Cause:
    """Return the cause for pods that all run on one node or in one zone. `topology` is "node" or "zone"."""
    controls = ["APP-17", "APP-19"] if topology == "node" else ["APP-18"]
    return _spread_cause(CauseCode.COLOCATED_PODS, owner, topology, f"has all its pods on one {topology}", *controls)


def no_spread_rule(owner: Owner, topology: str) -> Cause:
    """Return the cause for a manifest that lets all pods run on one node or in one zone."""
    problem = f"has no rule that keeps its pods from being on one {topology}"
    controls = ["APP-19", "LCM-12"] if topology == "node" else ["APP-19"]  # LCM-12 reports it for monitoring
    return _spread_cause(CauseCode.NO_SPREAD_RULE, owner, topology, problem, *controls)


def no_rule_between_workloads(owner: Owner, topology: str) -> Cause:
    """Return the cause for a single pod that may share a node or zone with the other workloads of its Service."""
    problem = f"has no rule that keeps its pod and the Service's other pods from being on one {topology}"
    remedy = f"Add a podAntiAffinity with the Service's selector and topologyKey {TOPOLOGY_KEYS[topology]}"
    return workload_cause(CauseCode.NO_RULE_BETWEEN_WORKLOADS, owner, problem, remedy)


def kept_on_one_node(owner: Owner) -> Cause:
    """Return the cause for pods that a required pod affinity keeps together, usually to share a volume."""
    remedy = "Remove the required podAffinity; if the pods share a volume, make it ReadWriteMany first"
    return workload_cause(
        CauseCode.KEPT_ON_ONE_NODE,
        owner,
        "keeps all its pods on one node with a required podAffinity",
        remedy,
        "APP-19",
    )


def _spread_cause(code: CauseCode, owner: Owner, topology: str, problem: str, *controls: str) -> Cause:
    remedy = f"Spread the pods: add a topologySpreadConstraint with topologyKey {TOPOLOGY_KEYS[topology]}"
    return workload_cause(
        code,
        owner,
        problem,
        remedy,
        *controls,
        patch=partial(patches.topology_spread, topology_key=TOPOLOGY_KEYS[topology]),
    )


def on_spot_nodes(owner: Owner) -> Cause:
    """Return the cause for a workload that cannot serve without its pods on spot nodes."""
    remedy = "Keep some pods on on-demand nodes: add such a node pool, and spread the pods over both kinds"
    return workload_cause(
        CauseCode.ON_SPOT_NODES, owner, "depends on spot nodes, which can all be reclaimed at once", remedy
    )


def selects_one_pod(service: str, owner: Owner) -> Cause:
    """Return the cause for a Service that selects a single one of the owner's pods."""
    remedy = "Let clients use a Service that selects several pods, or add automatic failover"
    return cluster_cause(CauseCode.SELECTS_ONE_POD, service, f"selects only one pod of {owner.reference}", remedy)


def single_ready_pod(owner: Owner) -> Cause:
    """Return the cause for a workload with several pods, of which only one is Ready."""
    return workload_cause(
        CauseCode.SINGLE_READY_POD, owner, "has only one Ready pod", "Fix the pods that are not Ready", "APP-02"
    )


def addressed_by_pod_name(owner: Owner, pod_name: str) -> Cause:
    """Return the cause for clients that know only one of the owner's pods."""
    remedy = "Give the clients the names of all pods, or a Service that follows the primary"
    return workload_cause(
        CauseCode.ADDRESSED_BY_POD_NAME, owner, f"has clients that connect only to its pod {pod_name}", remedy
    )


def no_other_node(owner: Owner) -> Cause:
    """Return the cause for pods that share a node because the cluster has only that one."""
    return workload_cause(
        CauseCode.SINGLE_NODE,
        owner,
        "runs in a cluster of one node",
        "Add a second node, and spread the pods",
        "SYS-19",
    )
