"""Decides whether the NetworkPolicies of a pod allow a connection, and whether anything else could overrule them."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterator, Sequence
from typing import Any, Literal, NamedTuple

from evenkeel.kube import selectors
from evenkeel.kube.kinds import by_model
from evenkeel.kube.matching import SelectorIndex
from evenkeel.kube.objects.base import CustomResource, Object
from evenkeel.kube.objects.pod import LabelSelector
from evenkeel.kube.objects.policy import PLUGIN_POLICIES, NetworkPolicy, NetworkPolicyRule
from evenkeel.kube.snapshot.snapshot import Snapshot
from evenkeel.kube.snapshot.unread import UnreadPart, could_hold
from evenkeel.kube.snapshot.views.software import images
from evenkeel.kube.unstructured import mapping, mappings, text, texts
from evenkeel.model.dependencies.inventory import Component
from evenkeel.model.reachability.peers import Match, Peer, match_peer, match_pods, match_port

Direction = Literal["Ingress", "Egress"]
Port = tuple[int | str, str]
"""A pod's port by number or name, and its protocol."""
_ENFORCING_IMAGES = ("calico", "cilium", "kube-router", "antrea", "kube-network-policies", "node")  # calico/node


class Decision(NamedTuple):
    """Whether one side allows a connection. `policies` are those that isolate its pod in that direction."""

    allowed: Match
    policies: Sequence[NetworkPolicy] = ()


class Policies:
    """The network policies of a snapshot. Get them with `snapshot.derive(Policies)`.

    Raises:
        Unreadable: The NetworkPolicies could not be read.
    """

    def __init__(self, snapshot: Snapshot) -> None:
        self._snapshot = snapshot
        # A policy with `rejections` is one that the API server would refuse.
        standard = [policy for policy in snapshot.list_objects(NetworkPolicy) if not policy.rejections]
        self._index = SelectorIndex((p.namespace, _required_labels(p.spec.pod_selector), p) for p in standard)
        self._selecting: dict[Component, list[NetworkPolicy]] = {}
        # The policies of network plugins such as Cilium, by namespace. Cluster-wide ones have the key "".
        self._of_plugins: dict[str, list[Object]] = defaultdict(list)
        readable = (model for model in PLUGIN_POLICIES if model not in snapshot.unreadable)
        for policy in (plugin_policy for model in readable for plugin_policy in snapshot.list_objects(model)):
            self._of_plugins[policy.namespace].append(policy)
        for other in snapshot.other_objects:  # other API groups, of which only the metadata is known
            if other.kind.endswith("NetworkPolicy"):
                self._of_plugins["" if other.kind != "NetworkPolicy" else other.namespace or "default"].append(other)
        self.exist = bool(standard or self._of_plugins)

    def isolating(self, own: Peer, direction: Direction) -> list[NetworkPolicy]:
        """Return the policies that select the pods in this direction. Without any, all connections are allowed.

        Source: Kubernetes documentation, "Network Policies", section "The two sorts of pod isolation".
        """
        if own.component is None or own.on_host_network:
            return []
        if own.component not in self._selecting:
            candidates = self._index.candidates(own.component.namespace, own.component.pod_labels)
            self._selecting[own.component] = [
                policy
                for policy in candidates
                if match_pods(self._snapshot, policy.spec.pod_selector, own) is Match.YES
            ]
        return [policy for policy in self._selecting[own.component] if direction in policy.spec.directions]

    def decide(self, direction: Direction, client: Peer, server: Peer, port: Port) -> Decision:
        """Return whether the client's egress rules, or the server's ingress rules, allow a connection to the port.

        Pods that no policy isolates allow everything. Otherwise the rule that matches best decides, and a rule must
        match both the port and the other end of the connection. A `Match` is ordered from NO to YES, so `min` means
        "and" and `max` means "or". A peer on the host network is never ruled out, because most network plugins apply no
        policy to it.
        """
        own, peer = (server, client) if direction == "Ingress" else (client, server)
        policies = self.isolating(own, direction)
        if not policies:
            return Decision(Match.YES)
        allowed = Match.UNLIKELY if peer.on_host_network else Match.NO
        for rule in (rule for policy in policies for rule in rules_of(policy, direction)):
            port_match = max(
                (match_port(rule_port, server, *port) for rule_port in rule.ports or ()), default=Match.YES
            )
            if port_match > allowed:  # otherwise this rule cannot improve the result
                peer_matches = (
                    match_peer(self._snapshot, rule_peer, own, peer) for rule_peer in rule.from_ or rule.to or ()
                )
                allowed = max(allowed, min(port_match, max(peer_matches, default=Match.YES)))
        return Decision(allowed, policies)

    def may_allow(self, own: Peer, direction: Direction) -> str:
        """Return why a connection that the pods' NetworkPolicies refuse may work anyway, or an empty string."""
        snapshot = self._snapshot
        if other := next(self._plugin_policies(own, direction), None):
            return f"{other.reference}, which is not evaluated, may allow it"
        if unread := next((model for model in PLUGIN_POLICIES if model in snapshot.unreadable), None):
            return f"{by_model(unread).plural}, which could not be read, may allow it"
        parts: list[UnreadPart] = [*snapshot.gaps, *snapshot.problems]
        if any(could_hold(part, ["NetworkPolicy"], [own.namespace or ""]) for part in parts):
            return "a part of the input that was not read may allow it"
        programs = snapshot.derive(images)
        if any("flannel" in name for name in programs) and programs.isdisjoint(_ENFORCING_IMAGES):
            return "Flannel alone does not enforce NetworkPolicies"
        return ""

    def may_deny(self, own: Peer, direction: Direction, decision: Decision) -> Object | None:
        """Return a policy of a network plugin that may refuse a connection that the pods' NetworkPolicies allow.

        A policy may do so if its spec is not known, or if it has a deny rule. One that only allows some traffic also
        denies the rest, but this matters only if no NetworkPolicy isolates the pods already (`decision.policies`).

        Source: Cilium documentation, "Policy Enforcement Modes" and "Deny Policies".
        """
        for policy in self._plugin_policies(own, direction):
            if not isinstance(policy, CustomResource):
                return policy
            rules = mappings(policy.spec, direction.lower())
            actions = {text(rule, "action") for rule in rules}
            if "Deny" in actions or mappings(policy.spec, f"{direction.lower()}Deny"):
                return policy
            # A policy with a `subject`, such as an AdminNetworkPolicy, does not deny what it leaves out.
            if not decision.policies and "subject" not in policy.spec and not any(map(_allows_everything, rules)):
                return policy
        return None

    def _plugin_policies(self, own: Peer, direction: Direction) -> Iterator[Object]:
        if own.component is not None and self._of_plugins:
            for policy in (*self._of_plugins.get(own.component.namespace, ()), *self._of_plugins.get("", ())):
                if not isinstance(policy, CustomResource) or self._may_apply(policy.spec, own, direction):
                    yield policy

    def _may_apply(self, spec: dict[str, Any], own: Peer, direction: Direction) -> bool:
        """Return whether the spec of a network plugin's policy may apply to the pods `own` in this direction.

        A policy for nodes does not. One without `types` or egress rules applies to ingress. Labels that begin with
        `io.` are left out of its selector, because the pods do not carry them.
        """
        if not spec:
            return True  # Cilium also has `specs`, which is not read
        field = direction.lower()
        has_rules = field in spec or f"{field}Deny" in spec or direction in texts(spec, "types")
        is_default = direction == "Ingress" and not {"types", "egress", "egressDeny"} & spec.keys()
        if "nodeSelector" in spec or not (has_rules or is_default):
            return False
        selector = mapping(spec, "endpointSelector") or mapping(spec, "subject.pods.podSelector")
        # Cilium prefixes labels with their source, and derives some from the pod's namespace.
        labels = {key.rpartition(":")[2]: value for key, value in mapping(selector, "matchLabels").items()}
        plain = selectors.label_selector({"matchLabels": {k: v for k, v in labels.items() if not k.startswith("io.")}})
        return match_pods(self._snapshot, plain, own) is not Match.NO


def rules_of(policy: NetworkPolicy, direction: Direction) -> Sequence[NetworkPolicyRule]:
    """Return the rules of a policy for one direction."""
    return (policy.spec.ingress if direction == "Ingress" else policy.spec.egress) or ()


def _required_labels(selector: LabelSelector | None) -> dict[str, str]:
    return (selector.match_labels if selector is not None else None) or {}


def _allows_everything(rule: dict[str, Any]) -> bool:
    return rule in ({"action": "Allow"}, {"fromEntities": ["all"]}, {"toEntities": ["all"]})
