"""Checks that the NetworkPolicies on both sides allow a client's pod to connect to the pods of a Service.

A `Break` is a problem that makes requests fail even without a disruption.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import replace
from typing import NamedTuple

from evenkeel.base.result.cause_codes import CauseCode
from evenkeel.kube.objects.gateway_api import Route
from evenkeel.kube.snapshot.snapshot import Snapshot
from evenkeel.model.dependencies.inventory import inventory_of, is_exposed
from evenkeel.model.reachability.entries import routed_requests
from evenkeel.model.reachability.hops.mutual_tls import is_ambient, is_tunnelled
from evenkeel.model.reachability.peers import HBONE_PORT, Match, Peer
from evenkeel.model.reachability.policies import Decision, Direction, Policies, Port
from evenkeel.model.reachability.request import Break, Certainty, Origin, Request

CONTROL = "ACC-13"
SHARED_ADDRESS = "only a ConfigMap that others share suggests the call: declare the dependency as hard or none"
_TUNNEL: Port = (HBONE_PORT, "TCP")


class _Side(NamedTuple):
    """The decision of one end of a connection."""

    direction: Direction
    own: Peer
    decision: Decision
    port: Port


def check_request(snapshot: Snapshot, request: Request) -> Iterator[Break]:
    """Yield a break if no pod of the client may connect to any pod of the Service on any of the request's ports.

    If the policies refuse every possible client, the break names no particular one. A connection that they allow still
    gets a possible break if a network plugin's policy, or a closed tunnel port of Istio, may block it. Policies apply
    after the Service's address has been translated, so they must allow the targetPort.

    Source: Kubernetes documentation, "Network Policies".
    """
    policies = snapshot.derive(Policies)
    if not policies.exist:
        return
    servers = [
        Peer.of(component) for component in snapshot.derive(inventory_of).behind(request.service) if component.serves
    ]
    if not servers or not request.ports or (request.origin is Origin.ANYWHERE and request.service.headless):
        return
    any_client_sides = _best_connection(snapshot, request._replace(route=None), [Peer(anyone=True)], servers)
    if any_client_sides[0].decision.allowed is Match.NO:  # one finding then stands for all clients
        yield _refusal(
            policies,
            request._replace(origin=Origin.ANYWHERE, clients=(), route=None, certain=True),
            any_client_sides[0],
        )
    elif request.origin is Origin.ANYWHERE:
        yield from _closed_tunnel(snapshot, request, servers)
    else:
        sides = _best_connection(snapshot, request, _clients(request), servers)
        if sides[0].decision.allowed < Match.LIKELY:
            yield _refusal(policies, request, sides[0])
        else:
            yield from _plugin_doubts(policies, request, sides)


def _clients(request: Request) -> list[Peer]:
    if request.origin is Origin.PROXY and not request.clients:
        return [Peer(unseen_controller=True)]
    return [Peer.of(client) for client in request.clients] or [Peer(outside=True)]


def _closed_tunnel(snapshot: Snapshot, request: Request, servers: Sequence[Peer]) -> Iterator[Break]:
    """Yield a possible break if NetworkPolicies block the tunnel port of a Service in Istio's ambient mode.

    No client in the mesh can then connect. Nothing is yielded if the Service gets requests from outside the cluster.
    """
    known, policies = snapshot.derive(inventory_of).snapshot, snapshot.derive(Policies)
    if not all(server.component is not None and is_ambient(known, server.component) for server in servers):
        return
    decisions = [policies.decide("Ingress", Peer(anyone=True), server, _TUNNEL) for server in servers]
    is_tunnel_closed = all(decision.allowed is Match.NO for decision in decisions)
    if not is_tunnel_closed or all(port.protocol != "TCP" for port in request.ports):
        return
    gets_outside_requests = is_exposed(request.service) or any(
        routed.service is request.service for routed in snapshot.derive(routed_requests)
    )
    if not gets_outside_requests:
        refusal = _refusal(policies, request, _Side("Ingress", servers[0], decisions[0], _TUNNEL))
        yield replace(refusal, certainty=Certainty.POSSIBLE)


def _best_connection(
    snapshot: Snapshot, request: Request, clients: Sequence[Peer], servers: Sequence[Peer]
) -> list[_Side]:
    """Return both sides of the connection that is most likely to be allowed, the stricter one first."""
    policies = snapshot.derive(Policies)
    connections = []
    for client, server, called in ((c, s, p) for c in clients for s in servers for p in request.ports):
        in_tunnel = called.protocol == "TCP" and is_tunnelled(snapshot, request, client.component, server.component)
        port = _TUNNEL if in_tunnel else (called.target, called.protocol)
        ingress = _Side("Ingress", server, policies.decide("Ingress", client, server, port), port)
        egress = _Side("Egress", client, policies.decide("Egress", client, server, port), port)
        connections.append(sorted([ingress, egress], key=lambda side: side.decision.allowed))
        if connections[-1][0].decision.allowed is Match.YES:
            break
    return max(connections, key=lambda sides: sides[0].decision.allowed)


def _refusal(policies: Policies, request: Request, side: _Side) -> Break:
    """Return the break for a request that the NetworkPolicies of one side, the client or the server, refuse.

    The break is as certain as the request itself, with two exceptions. Its certainty is POSSIBLE if there is a `doubt`,
    which is a reason why the connection may work anyway. It is at most LIKELY if the client is a proxy whose pods are
    not in the input, unless the refused port is the tunnel of Istio's ambient mode.
    """
    # A policy with rules was meant to allow something, and so is more likely at fault than a default denial.
    is_ingress = side.direction == "Ingress"
    policy = max(
        side.decision.policies,
        key=lambda candidate: bool(candidate.spec.ingress if is_ingress else candidate.spec.egress),
    )
    service = request.service.reference
    ports = " or ".join(dict.fromkeys(str(port.target) for port in request.ports))
    if side.port == _TUNNEL:
        ports = f"{HBONE_PORT} (the tunnel of Istio's ambient mode)"
    client = request.clients[0].reference if request.clients else request.source
    if request.route is not None:
        proxy = "load balancer" if request.origin is Origin.OUTSIDE else "controller"
        client = f"{client if request.clients else f'the {proxy}'} for {request.route.route.reference}"
    what = f"allows no connection from {client} to port {ports} of the pods of {service}"
    doubt = policies.may_allow(side.own, side.direction)
    certainty = request.certainty
    is_unseen_proxy = request.origin is Origin.PROXY and not request.clients
    if side.decision.allowed is Match.UNLIKELY:
        doubt = "that depends on where the client runs, and on the network plugin"
        if is_unseen_proxy:
            what = f"allows only some clients on port {ports} of the pods of {service}"
            doubt = f"{client} is not in the input: add its manifests, or audit the cluster with its namespace"
    elif is_unseen_proxy and side.port != _TUNNEL:
        what, certainty = f"{what}, unless that runs in their namespace", Certainty.LIKELY
        # Charts without a namespace go to `default`, K3s has its controller in `kube-system`, and many Gateways have
        # their proxies beside them.
        is_shared = request.service.namespace in ("default", "kube-system")
        if is_shared or (request.route and isinstance(request.route.route, Route)):
            certainty = Certainty.POSSIBLE
    elif certainty is Certainty.POSSIBLE:
        doubt = doubt or SHARED_ADDRESS
    return Break(
        subject=policy,
        code=CauseCode.BLOCKED_BY_NETWORK_POLICY,
        control=CONTROL,
        what=f"{what}, but {doubt}" if doubt else what,
        summary=f"{policy.reference} blocks {'its requests' if is_ingress else 'the way to ' + service}",
        remedy=f"Add an {side.direction.lower()} rule for the {'client' if is_ingress else 'pods'} and port {ports}",
        certainty=Certainty.POSSIBLE if doubt else certainty,
        path=f"spec.{side.direction.lower()}",
        target=f"{client} to {service}",
    )


def _plugin_doubts(policies: Policies, request: Request, sides: Sequence[_Side]) -> Iterator[Break]:
    """Yield one possible break if a network plugin's own policy, such as Cilium's, may deny the connection."""
    for direction, own, decision, _ in sides:
        if policy := policies.may_deny(own, direction, decision):
            yield Break(
                subject=policy,
                code=CauseCode.BLOCKED_BY_NETWORK_POLICY,
                control=CONTROL,
                what=f"is not evaluated, and may block requests from {request.source} to {request.service.reference}",
                certainty=Certainty.POSSIBLE,
            )
            return
