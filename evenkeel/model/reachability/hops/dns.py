"""Checks that the NetworkPolicies of a caller and of cluster DNS allow the caller to look up a Service's name.

A break is a problem that makes requests fail without any disruption.
"""

from __future__ import annotations

from collections.abc import Sequence
from functools import partial

from evenkeel.base.result.cause_codes import CauseCode
from evenkeel.kube.objects.policy import IPBlock, NetworkPolicyRule
from evenkeel.kube.snapshot.snapshot import Snapshot
from evenkeel.kube.snapshot.views.cluster_dns import NAMESPACE
from evenkeel.model.dependencies.inventory import Component, inventory_of
from evenkeel.model.reachability.hops.network_policy import CONTROL
from evenkeel.model.reachability.peers import Match, Peer, match_addresses, pods_of
from evenkeel.model.reachability.policies import Policies, Port, rules_of
from evenkeel.model.reachability.request import Break, Certainty, Origin, Request

_DNS_LABELS = {"k8s-app": "kube-dns"}
_API_SERVER_PORT = 6443
_OPENSHIFT_NAMESPACE = "openshift-dns"
_LINK_LOCAL_PREFIX = "169.254."


def check_request(snapshot: Snapshot, request: Request) -> list[Break]:
    """Return the break if the caller can't reach cluster DNS."""
    if request.origin is not Origin.CALLER or not snapshot.derive(Policies).exist:
        return []
    return check_lookup(snapshot, request.clients[0], request.certainty)


def check_workload(snapshot: Snapshot, component: Component) -> list[Break]:
    """Return the break if the pods can't reach cluster DNS, although their egress rules show that they call others.

    A rule that allows only particular IP ranges or the API server's port doesn't count, because it needs no lookup.
    """
    policies = snapshot.derive(Policies)
    isolating = policies.isolating(Peer.of(component), "Egress") if policies.exist else ()
    calls_by_name = any(_is_for_named_hosts(rule) for policy in isolating for rule in rules_of(policy, "Egress"))
    return check_lookup(snapshot, component, Certainty.LIKELY) if calls_by_name else []


def _is_for_named_hosts(rule: NetworkPolicyRule) -> bool:
    if any(port.port == _API_SERVER_PORT for port in rule.ports or ()):
        return False
    return not rule.to or any(peer.ip_block is None or peer.ip_block.cidr.endswith("/0") for peer in rule.to)


def check_lookup(snapshot: Snapshot, component: Component, certainty: Certainty) -> list[Break]:
    """Return the break if the pods' egress rules don't allow cluster DNS.

    Resolvers ask over UDP first, and do not try TCP after a timeout.

    Source: Kubernetes documentation, "Network Policies" (default deny all egress traffic).
    """
    policies = snapshot.derive(Policies)
    client = Peer.of(component)
    if component.spec.dns_policy not in ("", "ClusterFirst") or client.on_host_network:
        return []
    decisions = (policies.decide("Egress", client, *server) for server in snapshot.derive(_name_servers))
    decision = max(decisions, key=lambda candidate: candidate.allowed)
    if decision.allowed >= Match.LIKELY:
        return []
    # Blame a policy with egress rules rather than a default denial, because it was meant to allow something.
    policy = max(decision.policies, key=lambda candidate: bool(candidate.spec.egress))
    what = f"does not let {component.reference} reach cluster DNS on UDP port 53, so it resolves no name"
    doubt = policies.may_allow(client, "Egress")
    if decision.allowed is Match.UNLIKELY:
        doubt = "its ipBlock may hold an address of cluster DNS that the input does not show"
    return [
        Break(
            subject=policy,
            code=CauseCode.BLOCKED_BY_NETWORK_POLICY,
            control=CONTROL,
            what=f"{what}, but {doubt}" if doubt else what,
            summary=f"{policy.reference} blocks DNS",
            remedy=f"Add an egress rule for UDP and TCP port 53 in the namespace {NAMESPACE}",
            certainty=Certainty.POSSIBLE if doubt else certainty,
            path="spec.egress",
            target=f"{component.reference} to DNS",
        )
    ]


def _name_servers(snapshot: Snapshot) -> list[tuple[Peer, Port]]:
    """Return the pods that may answer lookups, each with a port on which it may do so.

    Pods with the label of kube-dns are listed with port 53 and with each numeric UDP targetPort of the kube-dns
    Service. Distributions differ in their labels, so if there are no such pods, any pod in the DNS namespace of
    Kubernetes or of OpenShift may be a name server. Each peer's `in_block` decides whether an ipBlock covers it.
    """
    inventory = snapshot.derive(inventory_of)
    known = inventory.with_labels(NAMESPACE, _DNS_LABELS)
    service = inventory.services.by_key.get((NAMESPACE, "kube-dns"))
    servers: list[tuple[Peer, Port]] = [(Peer(NAMESPACE), (53, "UDP"))]
    if known:
        servers = [(Peer(NAMESPACE, component.pod_labels), (53, "UDP")) for component in known]
        targets = [port.target for port in service.spec.ports or () if port.protocol == "UDP"] if service else []
        servers += [
            (peer, (target, "UDP")) for peer, _ in list(servers) for target in targets if isinstance(target, int)
        ]
    else:
        servers.append((Peer(_OPENSHIFT_NAMESPACE), (5353, "UDP")))
    cluster_ips = list(service.addresses) if service and service.spec.cluster_ip else []
    pod_ips = [pod.status.pod_ip for component in known for pod in pods_of(snapshot, component) if pod.status.pod_ip]
    in_block = partial(_match_name_server, cluster_ips, pod_ips)
    return [(peer._replace(in_block=in_block), port) for peer, port in servers]


def _match_name_server(cluster_ips: Sequence[str], pod_ips: Sequence[str], block: IPBlock) -> Match:
    """Return how likely it is that an ipBlock covers a name server, given the known addresses of cluster DNS.

    The result is never `NO`, because the kubelet may point pods at a DNS cache with any address. That address is
    usually link-local, so a link-local block is a likely match.

    Source: Kubernetes documentation, "Using NodeLocal DNSCache in Kubernetes Clusters".
    """
    if block.cidr.startswith(_LINK_LOCAL_PREFIX):
        return Match.LIKELY
    found = match_addresses(block, [*cluster_ips, *pod_ips])
    # The block may be meant for an address that is not known. `match_addresses` without addresses tests it against the
    # ranges that pods may have.
    if not cluster_ips or not (pod_ips or block.cidr.endswith("/32")):
        found = max(found, match_addresses(block, ()))
    return max(found, Match.UNLIKELY)
