"""The node failure scenarios: one node, a whole zone or a control-plane node loses power."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Collection, Iterable, Mapping, Sequence

from msgspec.structs import replace

from evenkeel.audit.application.spread import spread_rules, uses_host_port
from evenkeel.impact import causes, leaders
from evenkeel.impact.backend import Backend, BackendPod, zone_by_node
from evenkeel.impact.cluster_model import ClusterModel
from evenkeel.impact.estimate import (
    INDEFINITE_S,
    NO_IMPACT,
    Estimate,
    full_outage,
    needs_intervention,
    partial_outage,
    worst_estimate,
)
from evenkeel.impact.replacement import recovery_after_node_failure
from evenkeel.kube.objects.cluster import Node
from evenkeel.snapshot.snapshot import NotApplicable, Snapshot
from evenkeel.snapshot.views.workloads import Workload


def estimate(backend: Backend, cluster: ClusterModel) -> Estimate:
    """Return the impact of the most harmful node failure.

    The pods of a failed node receive requests until the node is marked unreachable, and are replaced after that.

    Raises:
        Unreadable: An object that decides the outcome could not be read.

    Source: Kubernetes documentation, "Nodes".
    """
    if not cluster.snapshot.live:
        return _estimate_from_manifests(backend, cluster, "node")
    domains = _candidate_domains(backend.by_node, cluster.controller_leader_node, backend)
    return worst_estimate(_estimate_failure("node", node, [node], pods, backend, cluster) for node, pods in domains)


def estimate_zone(backend: Backend, cluster: ClusterModel) -> Estimate:
    """Return the impact of the most harmful zone failure.

    Raises:
        NotApplicable: The cluster has fewer than two zones.
        Unreadable: An object that decides the outcome could not be read.
    """
    if not cluster.snapshot.live:
        return _estimate_from_manifests(backend, cluster, "zone")
    zones = cluster.snapshot.derive(_nodes_by_zone)
    if len(zones) < 2:
        raise NotApplicable("the cluster has fewer than two zones")
    domains = _candidate_domains(
        backend.by_zone, cluster.snapshot.derive(zone_by_node).get(cluster.controller_leader_node, ""), backend
    )
    return worst_estimate(
        _estimate_failure("zone", zone, zones[zone], pods, backend, cluster) for zone, pods in domains
    )


def estimate_control_plane_node(backend: Backend, cluster: ClusterModel) -> Estimate:
    """Return the impact of the most harmful control-plane node failure, which affects only the pods on that node.

    Raises:
        NotApplicable: No control-plane node is visible.
        Unreadable: An object that decides the outcome could not be read.
    """
    control_plane_nodes = cluster.snapshot.derive(_control_plane_nodes)
    if not control_plane_nodes:
        raise NotApplicable("no control-plane node is visible")
    domains = ((node, pods) for node, pods in backend.by_node.items() if node in control_plane_nodes)
    return worst_estimate(_estimate_failure("node", node, [node], pods, backend, cluster) for node, pods in domains)


def _candidate_domains(
    domains: Mapping[str, list[BackendPod]], leader_domain: str, backend: Backend
) -> Iterable[tuple[str, list[BackendPod]]]:
    """Return the nodes or zones whose failure may be the worst case, each with its pods.

    For interchangeable pods that is the one with the most pods, unless one also hosts the leading
    kube-controller-manager, whose failure is detected later.
    """
    if domains and backend.interchangeable and leader_domain not in domains:
        return [max(domains.items(), key=lambda domain: len(domain[1]))]
    return domains.items()


def _nodes_by_zone(snapshot: Snapshot) -> dict[str, set[str]]:
    nodes: dict[str, set[str]] = defaultdict(set)
    for node in snapshot.list_objects(Node):
        if node.zone:
            nodes[node.zone].add(node.name)
    return nodes


def _control_plane_nodes(snapshot: Snapshot) -> set[str]:
    return {node.name for node in snapshot.list_objects(Node) if node.control_plane} if snapshot.live else set()


def _estimate_failure(
    topology: str,
    name: str,
    failed_nodes: Collection[str],
    pods: Sequence[BackendPod],
    backend: Backend,
    cluster: ClusterModel,
) -> Estimate:
    """Estimate the failure of the node or zone that hosts `members`.

    `topology` is "node" or "zone". `name` is empty for manifests, which do not show where pods will run.
    """
    failed_unit = f"{topology.capitalize()} {name}" if name else ""
    first_pod = pods[0]
    pod_count = len(backend.pods)
    election = leaders.find_election(first_pod, cluster.snapshot)
    if len(pods) < pod_count and (election is None or election.has_quorum(pod_count - len(pods), pod_count)):
        detection_s = (
            cluster.profile.access_detection_s
            if backend.local_traffic_policy
            else cluster.failure_detection_s(failed_nodes)
        )
        until_detected = partial_outage(
            detection_s, len(pods) / pod_count, failed_unit, causes.slow_node_failure_detection(detection_s)
        )
        return (
            until_detected
            if election is None
            else worst_estimate([until_detected, election.outage_if_unreachable(first_pod, failed_unit)])
        )
    seconds, delay_cause = min(
        (recovery_after_node_failure(backend_pod, failed_nodes, cluster) for backend_pod in pods),
        key=lambda recovery: recovery[0],
    )
    if len(pods) < pod_count:
        redundancy_cause = causes.quorum_lost(first_pod)
    elif pod_count == 1:
        redundancy_cause = causes.single_replica(first_pod)
    else:
        redundancy_cause = (
            causes.colocated_pods(first_pod, topology) if name else causes.no_spread_rule(first_pod, topology)
        )
    all_causes = [redundancy_cause, *([delay_cause] if delay_cause else [])]
    return (
        needs_intervention(failed_unit, *all_causes)
        if seconds == INDEFINITE_S
        else full_outage(seconds, failed_unit, *all_causes)
    )


def _estimate_from_manifests(backend: Backend, cluster: ClusterModel, topology: str) -> Estimate:
    """Estimate the worst placement that the manifests allow, assuming that soft spreading rules are followed."""
    if len(backend.pods) > 1 and any(_is_spread(workload, topology) for workload in backend.workloads):
        return _estimate_failure(topology, "", (), backend.pods[:1], backend, cluster)
    if not backend.pods:
        return NO_IMPACT
    return replace(
        _estimate_failure(topology, "", (), backend.pods, backend, cluster), worst_case_only=len(backend.pods) > 1
    )


def _is_spread(workload: Workload, topology: str) -> bool:
    """Return whether a rule keeps the workload's pods from all running on one node, or in one zone."""
    if workload.kind == "DaemonSet" or (topology == "node" and uses_host_port(workload)):
        return True
    return any(
        rule.selects_own_pods and rule.term.topology_key == causes.TOPOLOGY_KEYS[topology]
        for rule in spread_rules(workload)
    )
