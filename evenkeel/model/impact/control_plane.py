"""Estimates the impact of each scenario on the Kubernetes API and on the controllers that replace failed pods."""

from __future__ import annotations

from collections import Counter
from collections.abc import Sequence

from evenkeel.base.profile import Profile
from evenkeel.base.result.cause_codes import CauseCode
from evenkeel.base.result.matrix import Cause, Effect, Scenario
from evenkeel.kube.objects.cluster import Node
from evenkeel.kube.snapshot.snapshot import NotApplicable, Snapshot, Unreadable
from evenkeel.kube.snapshot.views import balancers
from evenkeel.kube.snapshot.views.control_plane import API_SERVER, CONTROLLER_MANAGER, SCHEDULER, ControlPlane
from evenkeel.model.impact.causes.common import cluster_cause
from evenkeel.model.impact.estimate import NO_IMPACT, Estimate, full_outage, needs_intervention, worst_estimate

ETCD_LEADER_ELECTION_S = 3.0
"""The assumed seconds until etcd has a new leader. Measurements ranged from 0.5 to 3.4 s."""
MIN_FAULT_TOLERANT_MEMBERS = 3


def estimate_api(scenario: Scenario, snapshot: Snapshot, profile: Profile) -> Estimate:
    """Return the impact of `scenario` on API writes, which need a majority of the etcd members.

    A domain is the node or zone that fails, and the result is that of the worst domain. Writes stop until someone
    intervenes if it has all API servers or etcd loses its majority, and otherwise for one leader election of etcd.

    Raises:
        NotApplicable: A provider manages the control plane, or the scenario does not affect it.
        Unreadable: The control plane is not visible, or the answer depends on an external etcd.

    Source: Kubernetes documentation, "Operating etcd clusters for Kubernetes".
    """
    if not scenario.traits.may_affect_api:
        raise NotApplicable("the scenario does not affect the API servers or etcd")
    control_plane = ControlPlane(snapshot, profile)
    servers = [pod for pod in control_plane.pods(API_SERVER) if pod.ready]
    zones = _zone_by_node(control_plane, scenario)
    match scenario:
        case Scenario.POD:
            return (
                full_outage(ETCD_LEADER_ELECTION_S, f"Pod {servers[0].name}", _single_api_server())
                if len(servers) == 1
                else NO_IMPACT
            )
        case Scenario.BALANCER:
            return _estimate_load_balancer_failure(snapshot, profile)
        case Scenario.DRAIN:
            return NO_IMPACT  # a drain does not evict static pods

    def domain_of(node: str) -> str:
        return f"Zone {zones.get(node, '')}" if scenario is Scenario.ZONE else f"Node {node}"

    members = control_plane.etcd_members
    member_count = len(members.nodes) + len(members.external)
    estimates = [
        _estimate_etcd_failure(domain, failed_count, member_count)
        for domain, failed_count in Counter(map(domain_of, members.nodes)).items()
    ]
    server_domains = {domain_of(pod.spec.node_name) for pod in servers}
    if any(estimate.effect is Effect.STUCK for estimate in estimates):
        return worst_estimate(estimates)
    if len(server_domains) == 1:
        return needs_intervention(server_domains.pop(), _single_api_server())
    if members.external:
        estimates.append(_estimate_external_etcd(scenario, members.external, member_count))
    if not estimates:
        raise Unreadable("no member of etcd is Ready")
    return worst_estimate(estimates)


def _estimate_external_etcd(scenario: Scenario, hosts: Sequence[str], member_count: int) -> Estimate:
    """Estimate the failure of one of etcd's own machines. Raise `Unreadable` if it may cost the quorum."""
    location = f"etcd runs outside the cluster, at {', '.join(hosts)}"
    if scenario is Scenario.ZONE:
        raise Unreadable(f"{location}: the zones of its members are not known")
    if member_count < MIN_FAULT_TOLERANT_MEMBERS:  # one address may also be a load balancer for more members
        raise Unreadable(f"{location}: it is not known whether it has three members")
    return _estimate_etcd_failure(f"Machine {hosts[0]}", 1, member_count)


def _single_api_server() -> Cause:
    remedy = "Run three control-plane nodes in three zones"
    return cluster_cause(
        CauseCode.SINGLE_API_SERVER, API_SERVER, "has no other instance that could take over", remedy, "SYS-01"
    )


def _zone_by_node(control_plane: ControlPlane, scenario: Scenario) -> dict[str, str]:
    """Return the zone of each node, by the node's name.

    For a zone failure, raise `NotApplicable` if there are fewer than two zones or the control plane is in none.
    """
    has_zone = any(node.zone for node in control_plane.nodes)
    zones = {node.name: node.zone for node in control_plane.snapshot.list_objects(Node)}
    if scenario is Scenario.ZONE and (len(set(zones.values()) - {""}) < 2 or not has_zone):
        raise NotApplicable("the cluster has fewer than two zones, or its control plane is in none")
    return zones


def _estimate_etcd_failure(domain: str, failed_count: int, member_count: int) -> Estimate:
    """Estimate the loss of `failed_count` of etcd's members, which all run in `domain`, such as a node or a zone.

    If a majority remains, writes stop for one leader election. Otherwise they stop until someone intervenes.
    """
    if member_count - failed_count > member_count // 2:
        return full_outage(
            ETCD_LEADER_ELECTION_S,
            domain,
            cluster_cause(
                CauseCode.ETCD_LEADER_ELECTION, "etcd", "elects another leader, and accepts no writes meanwhile"
            ),
        )
    if failed_count == 1:
        return needs_intervention(domain, _too_few_etcd_members(member_count))
    problem = f"has most of its members in {domain}"
    remedy = "Spread the control-plane nodes over three zones"
    return needs_intervention(domain, cluster_cause(CauseCode.ETCD_IN_ONE_ZONE, "etcd", problem, remedy, "SYS-14"))


def _too_few_etcd_members(member_count: int) -> Cause:
    problem = f"has {member_count} member(s) of etcd: without one of them there is no majority"
    return cluster_cause(
        CauseCode.TOO_FEW_ETCD_MEMBERS,
        "the control plane",
        problem,
        "Run three control-plane nodes",
        "SYS-01",
        "SYS-09",
    )


def _estimate_load_balancer_failure(snapshot: Snapshot, profile: Profile) -> Estimate:
    """Estimate the failure of one load balancer of the API servers.

    With a second balancer, the API is down for one failover, and otherwise until someone intervenes. `Unreadable` is
    raised if no balancer is visible and the policy says nothing about them.
    """
    machines, serving = balancers.external_balancers(snapshot)
    balancer_groups = [serving] if machines else list(balancers.in_cluster_balancers(snapshot).values())
    if not balancer_groups:
        if "SYS-32" in profile.statements:  # the policy vouches that the load balancer is redundant
            return NO_IMPACT
        raise Unreadable("the load balancer in front of the API servers can't be seen")
    smallest_group = min(balancer_groups, key=len)
    if len(smallest_group) > 1:
        failover = cluster_cause(
            CauseCode.LOAD_BALANCER_FAILOVER,
            "another load balancer",
            "takes over the address after three missed advertisements",
        )
        return full_outage(profile.balancer_failover_s, f"Load balancer {smallest_group[0]}", failover)
    remedy = "Run two load balancers for the API, with a virtual IP address"
    single_balancer = cluster_cause(
        CauseCode.SINGLE_LOAD_BALANCER, "balancers", "in front of the API servers: there is only one", remedy, "SYS-32"
    )
    return needs_intervention(f"Load balancer {', '.join(smallest_group)}".strip(), single_balancer)


def estimate_controllers(scenario: Scenario, snapshot: Snapshot, profile: Profile) -> Estimate:
    """Return the impact of `scenario` on kube-controller-manager and kube-scheduler.

    Clients notice nothing if a standby instance takes over, which it does when the Lease expires.

    Raises:
        NotApplicable: A provider manages the control plane, or the scenario does not affect it.
        Unreadable: The control plane is not visible.

    Source: Kubernetes documentation, "Leases".
    """
    if scenario is Scenario.BALANCER or not scenario.traits.may_affect_api:
        raise NotApplicable("the scenario does not affect the controllers")
    control_plane = ControlPlane(snapshot, profile)
    for component in (CONTROLLER_MANAGER, SCHEDULER):
        nodes = {pod.spec.node_name for pod in control_plane.pods(component) if pod.ready}
        zones = _zone_by_node(control_plane, scenario)
        domains = {zones[node] for node in nodes if node in zones} if scenario is Scenario.ZONE else nodes
        # A single instance is back quickly after a pod failure or a drain.
        if len(domains) < 2 and scenario not in (Scenario.POD, Scenario.DRAIN):
            problem = "has a single instance: while it is down, no failed pod is replaced"
            single_instance = cluster_cause(
                CauseCode.SINGLE_CONTROLLER, component, problem, "Run three control-plane nodes", "SYS-01", "SYS-02"
            )
            return needs_intervention(f"Node {', '.join(nodes)}".strip(), single_instance)
    api = estimate_api(scenario, snapshot, profile)
    return api if api.effect is Effect.STUCK else NO_IMPACT  # controllers can do nothing without the API
