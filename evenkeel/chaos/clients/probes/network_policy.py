"""Finds the NetworkPolicies that block the probe pods, and generates policies that allow them. It applies nothing.

Source: Kubernetes documentation, "Network Policies".
"""

from __future__ import annotations

import json
from collections.abc import Iterable, Iterator, Mapping, Sequence
from contextlib import suppress
from functools import cache
from ipaddress import ip_network
from typing import Any, NamedTuple
from urllib.parse import urlsplit

import msgspec

from evenkeel.base.wording import join_truncated
from evenkeel.chaos.clients.probes import health
from evenkeel.chaos.clients.probes.placements import LABELS, Placement
from evenkeel.chaos.history.probe import Probe
from evenkeel.kube.objects.cluster import Namespace
from evenkeel.kube.objects.networking import Service
from evenkeel.kube.objects.pod import Pod, PodTemplate
from evenkeel.kube.objects.policy import NetworkPolicy, NetworkPolicyPeer
from evenkeel.kube.rest import Rest, RestError, resource_path
from evenkeel.kube.selectors import matches_map, matches_or_absent
from evenkeel.model.reachability.peers import NAMESPACE_NAME_LABEL, Match, Peer, match_port
from evenkeel.model.reachability.policies import Direction, rules_of

API_VERSION = "networking.k8s.io/v1"
NAME = "evenkeel-probes"


class ConnectionEnd(NamedTuple):
    """The pods at one end of a connection. For a server, `name` identifies its Service and `port` is set."""

    name: str
    namespace: str
    labels: Mapping[str, str]
    port: int = 0
    protocol: str = "TCP"


DNS = ConnectionEnd("the cluster's DNS", "kube-system", {"k8s-app": "kube-dns"}, 53, "UDP")
ISTIOD = ConnectionEnd("the mesh's control plane", "istio-system", {"app": "istiod", "istio": "pilot"}, 15012)


class Obstacle(NamedTuple):
    """A NetworkPolicy that isolates `server` (Ingress) or the probe pods (Egress), while no rule allows the
    connection.
    """

    server: str
    direction: Direction
    policy: NetworkPolicy


def server_of(probe: Probe) -> str:
    return DNS.name if probe.protocol == "dns" else probe.service


def obstacles(rest: Rest, placement: Placement, probes: Sequence[Probe]) -> list[Obstacle]:
    """Return the NetworkPolicies that would block a probe pod, if the cluster enforces them. Raises `RestError`."""

    @cache
    def policies(namespace: str) -> list[NetworkPolicy]:
        return rest.readable_items(resource_path(f"{API_VERSION}/networkpolicies", namespace), NetworkPolicy)

    @cache
    def namespace_labels(namespace: str) -> Mapping[str, str]:
        with suppress(RestError):
            return rest.get(f"/api/v1/namespaces/{namespace}", Namespace).labels
        return {NAMESPACE_NAME_LABEL: namespace}

    def covers(peer: NetworkPolicyPeer, own: ConnectionEnd, other: ConnectionEnd) -> bool:
        if peer.ip_block is not None:
            # The pods' addresses are not known here, so only a block of all addresses counts as a match.
            return peer.ip_block.cidr.endswith("/0") and not peer.ip_block.except_
        if peer.namespace_selector is None and own.namespace != other.namespace:
            return False
        in_namespace = matches_or_absent(peer.namespace_selector, namespace_labels(other.namespace))
        return in_namespace and matches_or_absent(peer.pod_selector, other.labels)

    def blocking(direction: Direction, server: ConnectionEnd) -> list[Obstacle]:
        own, other = (server, probe) if direction == "Ingress" else (probe, server)
        isolating = [
            policy
            for policy in policies(own.namespace)
            if direction in policy.spec.directions and matches_or_absent(policy.spec.pod_selector, own.labels)
        ]
        for rule in (rule for policy in isolating for rule in rules_of(policy, direction)):
            ports = [match_port(port, Peer(), server.port, server.protocol) > Match.NO for port in rule.ports or ()]
            peers = [covers(peer, own, other) for peer in rule.from_ or rule.to or ()]
            # A rule without ports allows every port, and a rule without peers allows every peer.
            if (not ports or any(ports)) and (not peers or any(peers)):
                return []
        return [Obstacle(server.name, direction, isolating[0])] if isolating else []

    probe = ConnectionEnd("", placement.namespace, placement.labels)
    found = [*blocking("Egress", DNS), *(blocking("Egress", ISTIOD) if placement.in_mesh else ())]
    for service, port in dict.fromkeys((probe.service, urlsplit(probe.url).port) for probe in probes):
        if service and (policies(service.partition("/")[0]) or policies(probe.namespace)):
            for server in _servers(rest, service, port or 0):
                found += [*blocking("Egress", server), *blocking("Ingress", server)]
    return found


def _servers(rest: Rest, reference: str, number: int) -> Iterator[ConnectionEnd]:
    """Yield a `ConnectionEnd` for each pod behind the Service NAMESPACE/NAME, except pods on the host network.

    `number` is the Service's port or node port. Each result has the container port that it leads to.
    """
    namespace, _, name = reference.partition("/")
    pods = rest.readable_items(resource_path("pods", namespace), Pod)
    for service in rest.readable_items(resource_path("services", namespace), Service):
        target = next((port.target for port in service.spec.ports or () if number in (port.port, port.node_port)), 0)
        if service.name != name:
            continue
        for pod in pods:
            if matches_map(service.spec.selector, pod.labels) and not pod.spec.host_network:
                pod_port = health.port_number(target or number, PodTemplate(spec=pod.spec))
                yield ConnectionEnd(reference, namespace, pod.labels, pod_port)


def ingress_rule(namespace: str) -> dict[str, Any]:
    namespaces = {"matchLabels": {NAMESPACE_NAME_LABEL: namespace}}
    return {"from": [{"namespaceSelector": namespaces, "podSelector": {"matchLabels": LABELS}}]}


def remedy(found: Iterable[Obstacle], ingress: Mapping[str, Any]) -> list[dict[str, Any]]:
    """Return NetworkPolicy manifests that remove the obstacles. `ingress` is the rule that admits the probe pods.

    Each manifest selects only pods that are already isolated. Selecting any other pod would isolate it, and so cut off
    its other clients.
    """
    manifests = {}
    for _, direction, policy in found:
        if direction == "Ingress":
            name = f"{NAME}-{policy.name}"
            selector = msgspec.to_builtins(policy.spec.pod_selector) or {}
            spec = {"podSelector": {key: value for key, value in selector.items() if value}}
            rules = [ingress]
        else:
            name = NAME
            spec = {"podSelector": {"matchLabels": LABELS}}
            rules = [{"to": [{"namespaceSelector": {}}]}, {"ports": [{"port": DNS.port, "protocol": DNS.protocol}]}]
        manifests[policy.namespace, name] = {
            "apiVersion": API_VERSION,
            "kind": "NetworkPolicy",
            "metadata": {"name": name, "namespace": policy.namespace},
            "spec": {**spec, "policyTypes": [direction], direction.lower(): rules},
        }
    return list(manifests.values())


def exemptions(policies: Iterable[NetworkPolicy], addresses: Iterable[str]) -> list[dict[str, Any]]:
    """Return the NetworkPolicies that exempt all probe pods, and these IP addresses, from `policies`."""
    directions: tuple[Direction, ...] = ("Ingress", "Egress")
    found = [
        Obstacle("", direction, policy)
        for policy in policies
        for direction in directions
        if direction in policy.spec.directions
    ]
    hosts = [{"ipBlock": {"cidr": str(ip_network(address))}} for address in addresses]
    return remedy(found, {"from": [{"namespaceSelector": {}, "podSelector": {"matchLabels": LABELS}}, *hosts]})


def advice(found: Sequence[Obstacle], namespace: str) -> str:
    """Return a message that names the blocking NetworkPolicies and gives the manifests that fix them.

    The manifests are JSON, because line wrapping in a terminal would break YAML.
    """
    policies = join_truncated(sorted({f"{obstacle.policy.namespace}/{obstacle.policy.name}" for obstacle in found}))
    servers = join_truncated(sorted({obstacle.server for obstacle in found}))
    manifest = json.dumps({"apiVersion": "v1", "kind": "List", "items": remedy(found, ingress_rule(namespace))})
    return (
        f"NetworkPolicy {policies} keeps the probe pods from {servers}. "
        f"To admit them, give this to `kubectl apply -f -`: {manifest}"
    )


def general_advice(namespace: str) -> str:
    return (
        "If a NetworkPolicy or a network plugin's own policy blocks the probe pods, allow their egress and add this "
        f"ingress rule: {json.dumps(ingress_rule(namespace))}. With strict mTLS, they must run within the mesh: "
        "set `probe_pods.namespace` in the policy. Its `inside` can leave out a route, such as node-port"
    )
