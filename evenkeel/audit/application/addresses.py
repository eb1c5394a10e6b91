"""IP addresses in configuration, and which node or pod has them."""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping
from dataclasses import dataclass
from ipaddress import IPv4Address, IPv4Network, IPv6Address, IPv6Network, ip_address, ip_network

from evenkeel.kube.objects.cluster import Node
from evenkeel.kube.objects.pod import Pod
from evenkeel.snapshot.snapshot import Snapshot

Address = IPv4Address | IPv6Address
_V4 = r"(?:\d{1,3}\.){3}\d{1,3}"
_V6 = r"[0-9A-Fa-f]{0,4}(?::[0-9A-Fa-f]{0,4}){2,7}"
# An address as a host: a whole word, with or without scheme, user and port; 10.0.0.0/8 is a network and none.
_HOST = re.compile(rf"(?:^|[\s,;=@\"'\[(]|://)({_V4}|\[{_V6}\])(?::\d+)?(?=$|[\s,;\"'\])?]|/(?!\d))")
_MARKED = re.compile(rf"(?:(?:://|@)({_V4}|\[{_V6}\])(?![.\d]))|(?<![\w.])({_V4}|\[{_V6}\]):\d+\b")
PRIVATE = tuple(ip_network(n) for n in ("10.0.0.0/8", "172.16.0.0/12", "192.168.0.0/16", "100.64.0.0/10", "fc00::/7"))


def possible(text: str) -> bool:
    """Whether `hosts` may find any: a quick check, since most variables contain none."""
    return "." in text or "[" in text


def hosts(text: str) -> Iterator[str]:
    """Addresses that a variable or an argument uses as hosts."""
    for match in _HOST.finditer(text):
        yield match[1].strip("[]")


def hosts_in_file(text: str) -> Iterator[str]:
    """Addresses in a ConfigMap's entry: the whole of a short one, else only what a scheme or a port marks as a host."""
    if not possible(text):
        return
    if "\n" not in text.strip():
        yield from hosts(text.strip())
        return
    for match in _MARKED.finditer(text):
        yield (match[1] or match[2]).strip("[]")


@dataclass(frozen=True)
class Cluster:
    """Which node or pod has an address."""

    nodes: Mapping[str, str]  # by address, written as `ip_address` would
    pods: Mapping[str, str]
    networks: tuple[IPv4Network | IPv6Network, ...]

    def owner(self, address: Address) -> str:
        """The node or pod that has the address; empty for none. An address in a node's pod network is taken for a
        deleted pod's.
        """
        text = str(address)
        if text in self.nodes:
            return f"node {self.nodes[text]}"
        if text in self.pods:
            return f"pod {self.pods[text]}"
        return "a pod" if any(address in network for network in self.networks) else ""


def cluster(snapshot: Snapshot) -> Cluster:
    """For `Snapshot.derive`."""
    nodes = {_written(text): node.name for node in snapshot.of(Node) for text in node.addresses if text}
    pods = {}
    for pod in snapshot.of(Pod):
        if pod.status.pod_ip and not pod.spec.host_network:
            pods[_written(pod.status.pod_ip)] = f"{pod.namespace}/{pod.name}"
    networks = tuple(n for node in snapshot.of(Node) if (n := _network(node.spec.pod_cidr)) is not None)
    return Cluster(nodes, pods, networks)


def parsed(text: str) -> Address | None:
    """None for a name, a version number or nonsense."""
    try:
        return ip_address(text)
    except ValueError:
        return None


def _written(text: str) -> str:
    """In canonical form; an IPv4 address has only one."""
    address = parsed(text) if ":" in text else None
    return text if address is None else str(address)


def _network(text: str) -> IPv4Network | IPv6Network | None:
    try:
        return ip_network(text, strict=False)
    except ValueError:
        return None


def private(address: Address) -> bool:
    """Whether it is in a range that clusters use for their nodes, pods and services."""
    return any(address in network for network in PRIVATE)
