"""Describes the two ends of a connection, and decides whether a NetworkPolicy rule matches them."""

from __future__ import annotations

from collections.abc import Callable, Mapping, Sequence
from enum import IntEnum, auto
from ipaddress import IPv4Network, IPv6Network, ip_network
from typing import NamedTuple

from evenkeel.kube import selectors
from evenkeel.kube.objects.cluster import Namespace
from evenkeel.kube.objects.pod import ContainerPort, LabelSelector, Pod
from evenkeel.kube.objects.policy import IPBlock, NetworkPolicyPeer, NetworkPolicyPort
from evenkeel.kube.placeholders import is_placeholder
from evenkeel.kube.snapshot.redaction import is_redacted
from evenkeel.kube.snapshot.snapshot import Snapshot
from evenkeel.kube.snapshot.views import indexes
from evenkeel.kube.snapshot.views.services import CONTROLLER_ADDED_LABELS
from evenkeel.model.dependencies.inventory import Component

NAMESPACE_NAME_LABEL = "kubernetes.io/metadata.name"
HBONE_PORT = 15008
MESH_PORTS = (HBONE_PORT, 4143)
"""The ports through which Istio's ambient mode and Linkerd tunnel the connections to a pod."""
_POD_RANGES = [ip_network(cidr) for cidr in ("10.0.0.0/8", "172.16.0.0/12", "192.168.0.0/16", "fc00::/7")]
Network = IPv4Network | IPv6Network


class Match(IntEnum):
    """Whether a rule applies. Several conditions together are the `min`, and alternatives the `max`."""

    NO = auto()
    UNLIKELY = auto()  # nothing in the snapshot shows it, but nothing rules it out
    LIKELY = auto()  # it depends on something that the snapshot does not show, and is presumably meant to
    YES = auto()


class Peer(NamedTuple):
    """Some pods, or with `outside` a client without a pod. None stands for a namespace or labels that are unknown."""

    namespace: str | None = None
    labels: Mapping[str, str] | None = None
    component: Component | None = None
    outside: bool = False
    anyone: bool = False  # it stands for every possible client, so whatever a rule names may be it
    in_block: Callable[[IPBlock], Match] | None = None  # for a peer that has other addresses than those of pods
    unseen_controller: bool = False  # an ingress controller whose pods are not in the snapshot

    @classmethod
    def of(cls, component: Component) -> Peer:
        """Return the pods of a workload."""
        return cls(component.namespace, component.pod_labels, component)

    @property
    def on_host_network(self) -> bool:
        """Whether its traffic is that of its node, to which most network plugins apply no policy."""
        return self.component is not None and self.component.spec.host_network

    @property
    def ports(self) -> list[ContainerPort]:
        """The ports that its containers declare."""
        containers = self.component.spec.running_containers if self.component is not None else ()
        return [port for container in containers for port in container.ports or ()]


def pods_of(snapshot: Snapshot, component: Component) -> Sequence[Pod]:
    """Return the running pods of a workload, or the bare pod itself."""
    owner = component.object
    if isinstance(owner, Pod):
        return [owner]
    return snapshot.derive(indexes.pods_by_owner).get((owner.namespace, owner.kind, owner.name), ())


def match_port(rule: NetworkPolicyPort, server: Peer, target: int | str, protocol: str) -> Match:
    """Return whether an entry of `ports` covers the server's port `target`, which is the pod's and not the Service's.

    The rule and the target may each be a number or a name, and the ports that the server's containers declare translate
    between the two. The result is `Match.LIKELY` if a name cannot be translated, or if the rule allows the port through
    which a service mesh tunnels connections.

    Source: Kubernetes documentation, "Network Policies".
    """
    if (rule.protocol or "TCP") != protocol:
        return Match.NO
    if rule.port is None or rule.port == target:
        return Match.YES
    declared = [p for p in server.ports if p.protocol == protocol and target in (p.name, p.container_port)]
    if isinstance(rule.port, str):
        if server.component is None or is_placeholder(rule.port) or is_redacted(rule.port):
            return Match.LIKELY
        return Match.YES if any(port.name == rule.port for port in declared) else Match.NO
    number = target if isinstance(target, int) else next((port.container_port for port in declared), None)
    if number is not None and rule.port <= number <= (rule.end_port or rule.port):
        return Match.YES
    return Match.LIKELY if number is None or rule.port in MESH_PORTS else Match.NO


def match_peer(snapshot: Snapshot, rule: NetworkPolicyPeer, own: Peer, peer: Peer) -> Match:
    """Return whether an entry of `from` or `to`, in a policy that selects `own`, covers the peer.

    Source: Kubernetes documentation, "Network Policies", section "Behavior of to and from selectors".
    """
    if peer.anyone:
        return Match.YES
    if peer.unseen_controller:
        return _match_unseen_controller(rule, own)
    if rule.ip_block is not None and peer.in_block is not None:
        return peer.in_block(rule.ip_block)
    if rule.ip_block is not None:
        return Match.LIKELY if peer.outside or peer.component is None else _match_block(snapshot, rule.ip_block, peer)
    if peer.outside:  # some plugins count a node that forwards the request as one of all namespaces
        return Match.UNLIKELY if _is_empty(rule.namespace_selector) and rule.pod_selector is None else Match.NO
    in_namespace = _match_namespace(snapshot, rule.namespace_selector, own, peer)
    return min(in_namespace, match_pods(snapshot, rule.pod_selector, peer))


def _match_unseen_controller(rule: NetworkPolicyPeer, own: Peer) -> Match:
    """Return whether a rule of the policy for `own` admits an ingress controller whose pods are not in the input.

    Its namespace, labels and addresses are unknown, so only a rule for all pods or all addresses is taken to admit it.
    The result is NO for a rule that admits only the namespace of `own`, where a controller is rarely installed.
    """
    if (block := rule.ip_block) is not None:
        return Match.LIKELY if block.cidr.endswith("/0") and not block.except_ else Match.UNLIKELY
    namespaces, pods = rule.namespace_selector, rule.pod_selector
    if namespaces is None or _terms(namespaces) == {NAMESPACE_NAME_LABEL, own.namespace}:
        return Match.NO
    return Match.YES if _is_empty(namespaces) and (pods is None or _is_empty(pods)) else Match.UNLIKELY


def match_pods(snapshot: Snapshot, selector: LabelSelector | None, peer: Peer) -> Match:
    """Return whether a pod selector matches the peer. An absent one matches all pods."""
    if selector is None or _is_empty(selector):
        return Match.YES
    if peer.labels is None:
        return Match.LIKELY
    if selectors.matches(selector, peer.labels):
        return Match.YES
    pods = pods_of(snapshot, peer.component) if peer.component is not None and snapshot.live else ()
    if any(selectors.matches(selector, pod.labels) for pod in pods):  # controllers and webhooks add labels
        return Match.LIKELY
    return Match.LIKELY if _has_unknown_terms(selector) else Match.NO


def _match_namespace(snapshot: Snapshot, selector: LabelSelector | None, own: Peer, peer: Peer) -> Match:
    """Return whether the `namespaceSelector` of a rule matches the namespace of `peer`.

    `own` stands for the pods that the policy applies to. Without a selector, the rule matches only their namespace. The
    result is `Match.LIKELY` if it depends on something unknown, such as the labels of a Namespace that is not in the
    input, or the namespace of an unplaced workload, which is one whose manifest names no namespace.
    """
    if selector is None:
        if peer.namespace == own.namespace:
            return Match.YES
        may_share_namespace = peer.component is not None and (_is_unplaced(own) or _is_unplaced(peer))
        return Match.LIKELY if may_share_namespace else Match.NO
    if _is_empty(selector):
        return Match.YES
    if peer.namespace is None or _is_unplaced(peer) or _has_unknown_terms(selector):
        return Match.LIKELY
    namespace = None if Namespace in snapshot.unreadable else snapshot.get_object(Namespace, "", peer.namespace)
    labels = (namespace.labels if namespace is not None else {}) | {NAMESPACE_NAME_LABEL: peer.namespace}
    if namespace is None and _keys(selector) != {NAMESPACE_NAME_LABEL}:
        return Match.LIKELY
    return Match.YES if selectors.matches(selector, labels) else Match.NO


def _match_block(snapshot: Snapshot, block: IPBlock, peer: Peer) -> Match:
    pods = pods_of(snapshot, peer.component) if peer.component is not None else ()
    return match_addresses(block, [pod.status.pod_ip for pod in pods if pod.status.pod_ip])


def match_addresses(block: IPBlock, known: Sequence[str]) -> Match:
    """Return whether the ipBlock covers one of the `known` addresses or, if none is known, a possible pod address.

    The result is at most `Match.LIKELY`, because network plugins differ in whether an ipBlock applies to pods.
    """
    try:
        network = ip_network(block.cidr, strict=False)
        excepted = [ip_network(cidr, strict=False) for cidr in block.except_ or ()]
        addresses = [ip_network(address) for address in known]
    except ValueError:
        return Match.LIKELY
    # Without known addresses, pods may be in the usual private ranges, or in the block itself if it is not public.
    ranges = addresses or [*_POD_RANGES, *([] if network.is_global or not network.prefixlen else [network])]
    # Of two networks that overlap, one contains the other, so their intersection is the one with the longer prefix.
    overlaps = [
        max(address_range, network, key=lambda n: n.prefixlen)
        for address_range in ranges
        if _overlap(address_range, network)
    ]
    are_all_excepted = all(
        any(_overlap(e, overlap) and e.prefixlen <= overlap.prefixlen for e in excepted) for overlap in overlaps
    )
    return Match.NO if are_all_excepted else Match.LIKELY


def _overlap(network: Network, other: Network) -> bool:
    return network.version == other.version and network.overlaps(other)


def _is_unplaced(peer: Peer) -> bool:
    return peer.component is not None and peer.component.object.unplaced


def _is_empty(selector: LabelSelector | None) -> bool:
    return selector is not None and not selector.match_labels and not selector.match_expressions


def _keys(selector: LabelSelector) -> set[str]:
    return {*(selector.match_labels or ()), *(expression.key for expression in selector.match_expressions or ())}


def _terms(selector: LabelSelector) -> set[str]:
    """Return the keys and values that a selector asks for, without those that it excludes."""
    labels = selector.match_labels or {}
    required = (
        expression for expression in selector.match_expressions or () if expression.operator in ("In", "Exists")
    )
    return {
        *labels,
        *labels.values(),
        *(term for expression in required for term in (expression.key, *(expression.values or ()))),
    }


def _has_unknown_terms(selector: LabelSelector) -> bool:
    """Return whether the selector has a placeholder or redacted value, or a label that controllers add at run time."""
    values = [*(selector.match_labels or {}).values()]
    values += (value for expression in selector.match_expressions or () for value in expression.values or ())
    return any(is_placeholder(v) or is_redacted(v) for v in values) or bool(CONTROLLER_ADDED_LABELS & _keys(selector))
