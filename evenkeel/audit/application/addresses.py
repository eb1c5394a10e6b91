"""Finds hard-coded IP addresses in configuration, and the node or pod that each belongs to."""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping
from dataclasses import dataclass
from ipaddress import IPv4Address, IPv4Network, IPv6Address, IPv6Network, ip_address, ip_network

from evenkeel.kube.objects.cluster import Node
from evenkeel.kube.objects.pod import Pod
from evenkeel.kube.snapshot.snapshot import Snapshot

Address = IPv4Address | IPv6Address
_V4 = r"(?:\d{1,3}\.){3}\d{1,3}"
_V6 = r"[0-9A-Fa-f]{0,4}(?::[0-9A-Fa-f]{0,4}){2,7}"
# An address as a host: a whole word, with or without scheme, user and port; 10.0.0.0/8 is a network, not a host.
_HOST = re.compile(rf"(?:^|[\s,;=@\"'\[(]|://)({_V4}|\[{_V6}\])(?::\d+)?(?=$|[\s,;\"'\])?]|/(?!\d))")
_HOST_WITH_SCHEME_OR_PORT = re.compile(rf"(?:(?:://|@)({_V4}|\[{_V6}\])(?![.\d]))|(?<![\w.])({_V4}|\[{_V6}\]):\d+\b")
PRIVATE_NETWORKS = tuple(
    ip_network(n) for n in ("10.0.0.0/8", "172.16.0.0/12", "192.168.0.0/16", "100.64.0.0/10", "fc00::/7")
)
_USUAL_CLUSTER_NETWORKS = tuple(ip_network(n) for n in ("10.244.0.0/16", "10.96.0.0/12", "10.42.0.0/15"))
"""The networks that kubeadm, Flannel, k3s and RKE give to pods and Services by default."""


def is_in_usual_cluster_network(address: Address) -> bool:
    """Return whether the address probably belongs to a pod or a Service, and not to a server with a fixed one."""
    return any(address in network for network in _USUAL_CLUSTER_NETWORKS)


def may_contain_address(text: str) -> bool:
    """Return whether `text` could contain an IP address. This is a fast filter before `find_addresses`."""
    return "." in text or "[" in text


def find_addresses(text: str) -> Iterator[str]:
    """Yield the IP addresses that a variable or an argument uses as hosts."""
    for match in _HOST.finditer(text):
        yield match[1].strip("[]")


def find_addresses_in_file(text: str) -> Iterator[str]:
    """Yield the IP addresses in a ConfigMap entry. In multi-line text, only those with a scheme or a port count."""
    if not may_contain_address(text):
        return
    if "\n" not in text.strip():
        yield from find_addresses(text.strip())
        return
    for match in _HOST_WITH_SCHEME_OR_PORT.finditer(text):
        yield (match[1] or match[2]).strip("[]")


@dataclass(frozen=True)
class AddressIndex:
    """The IP addresses of the cluster's nodes and pods, and its pod networks."""

    node_by_address: Mapping[str, str]  # addresses are in canonical form
    pod_by_address: Mapping[str, str]
    pod_networks: tuple[IPv4Network | IPv6Network, ...]

    def owner(self, address: Address) -> str:
        """Return the node or pod that has the address, or "". Any other address in a pod network gives "a pod"."""
        text = str(address)
        if text in self.node_by_address:
            return f"node {self.node_by_address[text]}"
        if text in self.pod_by_address:
            return f"pod {self.pod_by_address[text]}"
        return "a pod" if any(address in network for network in self.pod_networks) else ""


def build_address_index(snapshot: Snapshot) -> AddressIndex:
    """Return the index of node and pod addresses. Call this through `Snapshot.derive`."""
    nodes = {_canonical(text): node.name for node in snapshot.list_objects(Node) for text in node.addresses if text}
    pods = {}
    for pod in snapshot.list_objects(Pod):
        if pod.status.pod_ip and not pod.spec.host_network:
            pods[_canonical(pod.status.pod_ip)] = f"{pod.namespace}/{pod.name}"
    networks = tuple(n for node in snapshot.list_objects(Node) if (n := _parse_network(node.spec.pod_cidr)) is not None)
    return AddressIndex(nodes, pods, networks)


def parse_address(text: str) -> Address | None:
    """Return the IP address in `text`, or None if it is not one."""
    try:
        return ip_address(text)
    except ValueError:
        return None


def _canonical(text: str) -> str:
    """Return the canonical form of an IPv6 address, and any other text unchanged."""
    address = parse_address(text) if ":" in text else None
    return text if address is None else str(address)


def _parse_network(text: str) -> IPv4Network | IPv6Network | None:
    try:
        return ip_network(text, strict=False)
    except ValueError:
        return None


def is_private(address: Address) -> bool:
    """Return whether the address is in a private range, as clusters use for nodes, pods and Services."""
    return any(address in network for network in PRIVATE_NETWORKS)
