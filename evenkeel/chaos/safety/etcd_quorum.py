"""Finds etcd's members, wherever the distribution runs them, and refuses a fault that would break their quorum."""

from __future__ import annotations

import ipaddress
from collections.abc import Iterable

from evenkeel.chaos.safety.preflight import ClusterState, Refusal
from evenkeel.kube.objects.cluster import Node
from evenkeel.kube.snapshot.views.control_plane import API_SERVER, ETCD, LOOPBACK_HOSTS, flag_values, flags, host_of

VOTER_CONDITION = "EtcdIsVoter"  # of a Node, in k3s and RKE2


def require_etcd_quorum(cluster_state: ClusterState, lost: Iterable[str]) -> list[Refusal]:
    """Refuse the loss of these nodes if it leaves etcd no majority, or may do so because its members are unknown."""
    gone = set(lost)
    members = _members(cluster_state)
    if not members:
        observed = "may run a member of etcd, whose members are not known"
        advice = "choose a worker, or give each member's node the label node-role.kubernetes.io/etcd"
        suspects = (node for node in cluster_state.nodes if node.control_plane and node.name in gone)
        return [Refusal(f"Node {node.name}", observed, advice) for node in suspects]
    remaining = sum(is_healthy and member not in gone for member, is_healthy in members.items())
    needed = len(members) // 2 + 1
    if remaining >= needed:
        return []
    observed = f"only {remaining} would be healthy without {', '.join(sorted(gone))}, but a quorum needs {needed}"
    advice = "the API server could no longer write: use a cluster with more members, or another fault"
    return [Refusal(f"etcd ({len(members)} members)", observed, advice)]


def _members(cluster_state: ClusterState) -> dict[str, bool]:
    """Return whether each member is healthy, by its node or else its address. It is empty if they can't be known.

    Where etcd is no pod, a member counts as healthy while its node is Ready, and always if it is on no node.
    """
    pods = cluster_state.component(ETCD)
    names = {pod.spec.node_name for pod in pods} | {node.name for node in cluster_state.nodes if node.has_etcd_role}
    unhealthy = {pod.spec.node_name for pod in pods if not pod.ready}
    unhealthy |= {node.name for node in cluster_state.nodes if not node.ready or _has_no_vote(node)}
    if pods:  # a member whose pod is missing does not run
        unhealthy |= names - {pod.spec.node_name for pod in pods}
    return {name: name not in unhealthy for name in names or _named_by_api_servers(cluster_state)}


def _has_no_vote(node: Node) -> bool:
    return node.status.condition(VOTER_CONDITION) is not None and not node.status.condition_is_true(VOTER_CONDITION)


def _named_by_api_servers(cluster_state: ClusterState) -> set[str]:
    """Return the nodes and the outside addresses in `--etcd-servers`, or nothing if that leaves a member in doubt."""
    servers = cluster_state.component(API_SERVER)
    node_by_host = {flags(pod).get("advertise-address"): pod.spec.node_name for pod in servers}
    node_by_host |= {host: node.name for node in cluster_state.nodes for host in (node.name, *node.addresses)}
    on_nodes, outside = set(), set()
    for pod in servers:
        for host in map(host_of, flag_values(pod, "etcd-servers")):
            if host in LOOPBACK_HOSTS:  # each API server has a member beside it, also one whose pod is missing
                on_nodes |= {pod.spec.node_name, *(node.name for node in cluster_state.nodes if node.control_plane)}
            elif host in node_by_host:
                on_nodes.add(node_by_host[host])
            else:
                outside.add(host)
    # A host name may stand for a node, and a single address for a load balancer in front of nodes.
    may_hide_nodes = not all(map(_is_ip_address, outside)) or (len(outside) == 1 and not on_nodes)
    return set() if may_hide_nodes else on_nodes | outside


def _is_ip_address(host: str) -> bool:
    try:
        ipaddress.ip_address(host)
    except ValueError:
        return False
    return True
