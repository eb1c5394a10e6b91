"""Checks that a caller's NetworkPolicies allow its connections to hosts outside the cluster."""

from __future__ import annotations

from collections.abc import Sequence
from functools import partial

from evenkeel.base.result.cause_codes import CauseCode
from evenkeel.base.result.dependencies import OTHER_PORT, OutsideCall
from evenkeel.kube.objects.policy import IPBlock
from evenkeel.kube.placeholders import is_placeholder
from evenkeel.kube.snapshot.redaction import is_redacted
from evenkeel.kube.snapshot.snapshot import Snapshot
from evenkeel.model.dependencies.inventory import inventory_of
from evenkeel.model.reachability.hops.dns import check_lookup
from evenkeel.model.reachability.hops.network_policy import CONTROL
from evenkeel.model.reachability.peers import Match, Peer
from evenkeel.model.reachability.policies import Policies
from evenkeel.model.reachability.request import Break, Certainty


def check_outside_call(snapshot: Snapshot, call: OutsideCall) -> list[Break]:
    """Return the breaks if the host's name can't be resolved, or no rule allows its port outside the cluster.

    They are never certain, because a setting does not show that requests need the host. Any ipBlock may hold the
    address of a name.

    Source: Kubernetes documentation, "Network Policies".
    """
    component = snapshot.derive(inventory_of).by_reference[call.source]
    policies = snapshot.derive(Policies)
    client = Peer.of(component)
    isolating = policies.isolating(client, "Egress")
    if not isolating:
        return []
    certainty = Certainty.POSSIBLE if call.may_be_link or call.shared else Certainty.LIKELY
    breaks = check_lookup(snapshot, component, certainty) if call.by_name else []
    rule_ports = [port.port for policy in isolating for rule in policy.spec.egress or () for port in rule.ports or ()]
    # If the address shows no port, a rule for any port except that of DNS may be meant for this call.
    ports = [call.port] if call.port else [OTHER_PORT, *(port for port in rule_ports if port and port != 53)]
    host = Peer(outside=True, in_block=None if call.within is None else partial(_match_literal, call.within))
    if any(policies.decide("Egress", client, host, (p, "TCP")).allowed >= Match.LIKELY for p in ports):
        return breaks
    # A policy with rules was meant to allow something, and so is more likely at fault than a default denial.
    policy = max(isolating, key=lambda candidate: bool(candidate.spec.egress))
    what = f"allows no connection from {call.source} to the address outside the cluster in {call.setting}"
    doubt = policies.may_allow(client, "Egress")
    refusal = Break(
        subject=policy,
        code=CauseCode.BLOCKED_BY_NETWORK_POLICY,
        control=CONTROL,
        what=f"{what}, but {doubt}" if doubt else what,
        summary=f"{policy.reference} blocks the way out of the cluster",
        remedy="Add an egress rule with an ipBlock and the port of that address",
        certainty=Certainty.POSSIBLE if doubt else certainty,
        path="spec.egress",
        target=f"{call.source} to {call.setting}",
    )
    return [refusal, *breaks]


def _match_literal(within: Sequence[str], block: IPBlock) -> Match:
    if is_placeholder(block.cidr) or is_redacted(block.cidr):
        return Match.LIKELY
    return Match.YES if block.cidr in within and set(within).isdisjoint(block.except_ or ()) else Match.NO
