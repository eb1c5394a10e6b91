"""Checks that a route's parent Gateways exist, accept the route and have working listeners.

A break is a problem that makes requests fail without any disruption, and a `partial` one lets some through. An
`unplaced` object is a manifest without a namespace. A placeholder is a value that is filled in later, such as
`${HOST}`.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator, Sequence
from dataclasses import replace
from itertools import combinations

from evenkeel.base.result.cause_codes import CauseCode
from evenkeel.kube.objects.base import Condition, Status, with_field_paths
from evenkeel.kube.objects.gateway_api import GROUP, Gateway, Listener, ParentReference, ReferenceGrant, Route
from evenkeel.kube.objects.policy import NetworkPolicyPeer
from evenkeel.kube.placeholders import is_placeholder
from evenkeel.kube.snapshot.namespace_coverage import covers_namespace
from evenkeel.kube.snapshot.snapshot import Snapshot
from evenkeel.model.reachability.hops.route import CONTROL, may_refer_to
from evenkeel.model.reachability.peers import Match, Peer, match_peer
from evenkeel.model.reachability.request import Break, Certainty, Request

_KINDS_BY_PROTOCOL = {
    "HTTP": ("HTTPRoute", "GRPCRoute"),
    "HTTPS": ("HTTPRoute", "GRPCRoute"),
    "TLS": ("TLSRoute", "TCPRoute"),
    "TCP": ("TCPRoute",),
    "UDP": ("UDPRoute",),
}


def check_request(snapshot: Snapshot, request: Request) -> list[Break]:
    """Return what keeps requests from getting through a Gateway to their route."""
    route = request.route.route if request.route is not None else None
    return check_parents(snapshot, route) if isinstance(route, Route) else []


def check_parents(snapshot: Snapshot, route: Route) -> list[Break]:
    """Return a break for each Gateway that is missing or refuses the route, and for each listener that does not work.

    A break is partial if another parent may still serve the route. In manifests, a missing Gateway is usually not a
    break, because the Gateway is often defined elsewhere.

    Source: Gateway API documentation, "Troubleshooting and Status".
    """
    parents = with_field_paths("spec.parentRefs", route.spec.parent_refs)
    refused: list[Break] = []
    attached: list[tuple[Gateway, Listener]] = []
    has_unseen_parent = False
    for path, parent in parents:
        namespace = parent.namespace or route.namespace
        is_gateway = (parent.group, parent.kind) == (GROUP, "Gateway")
        gateway = snapshot.get_object(Gateway, namespace, parent.name) if is_gateway else None
        if gateway is None and is_gateway and snapshot.live:
            found = _unattached(route, f"its parent Gateway {parent.name} does not exist")
            refused.append(replace(found, path=path, value=parent.name, missing=([Gateway], namespace)))
        elif gateway is None and is_gateway and (misplaced := _check_namesakes(snapshot, route, path, parent)):
            refused.append(misplaced)
        elif gateway is None or not gateway.spec.listeners:
            has_unseen_parent = True
        elif isinstance(listeners_or_break := _attach(snapshot, route, path, parent, gateway), Break):
            refused.append(listeners_or_break)
        else:
            attached += ((gateway, listener) for listener in listeners_or_break)
    reported = list(_reported_refusals(route)) if snapshot.live else []
    # The route's status may report the same refusals that were found above, so the two counts are not added.
    refusing_parents = max(len(refused), sum(not refusal.partial for refusal in reported))
    has_other_parent = refusing_parents < len(parents)
    # That no parent serves the route is only as certain as the least certain refusal.
    lowest_certainty = min((refusal.certainty for refusal in refused), default=Certainty.CERTAIN)
    # A refusal is also partial if it is more certain than another one, because that other parent may still serve.
    breaks = [
        replace(refusal, partial=refusal.partial or has_other_parent or refusal.certainty > lowest_certainty)
        for refusal in (*refused, *reported)
    ]
    return breaks + _check_listeners(snapshot, attached, has_unseen_parent or lowest_certainty < Certainty.CERTAIN)


def _check_namesakes(snapshot: Snapshot, route: Route, path: str, parent: ParentReference) -> Break | None:
    """Return a break if manifests lack the parent, but have a Gateway of its name in another namespace."""
    namespace = parent.namespace or route.namespace
    namesakes = [gateway for gateway in snapshot.list_objects(Gateway) if gateway.name == parent.name]
    if not namesakes or any(gateway.unplaced or is_placeholder(namespace + gateway.namespace) for gateway in namesakes):
        return None
    is_described = covers_namespace(snapshot, namespace) if parent.namespace else not route.unplaced
    where = f"namespace {namespace}" if parent.namespace else "its own namespace"
    return replace(
        _unattached(route, f"looks for its parent in {where}, but these manifests have {namesakes[0].reference}"),
        remedy=f"Set the namespace of the parentRef to {namesakes[0].namespace}",
        certainty=Certainty.LIKELY if is_described else Certainty.POSSIBLE,
        path=path,
        value=parent.name,
        missing=([Gateway], namespace),
    )


def _attach(
    snapshot: Snapshot, route: Route, path: str, parent: ParentReference, gateway: Gateway
) -> Sequence[Listener] | Break:
    """Return the listeners that take the route, or the break with the first requirement that none of them meets.

    Each requirement narrows the listeners that the earlier ones have left. In a cluster, a requirement that no listener
    meets is ignored if the route's status says that this parent has accepted it.

    Source: Gateway API reference, ParentReference, Listener and AllowedRoutes.
    """
    listeners = gateway.spec.listeners or []
    names = ", ".join(listener.name for listener in listeners)
    # Each entry has a test, the text that follows "has no listener", and the field and value to report.
    requirements: list[tuple[Callable[[Listener], bool], str, str, object]] = [
        (
            lambda listener: (
                parent.section_name in ("", listener.name) or is_placeholder(parent.section_name + listener.name)
            ),
            f"{parent.section_name}; it has {names}",
            f"{path}.sectionName",
            parent.section_name,
        ),
        (
            lambda listener: parent.port in (None, listener.port),
            f"for it on port {parent.port}",
            f"{path}.port",
            parent.port,
        ),
        (lambda listener: _allows_kind(listener, route), f"for it that takes the kind {route.kind}", path, parent.name),
        (
            lambda listener: _allows_namespace(snapshot, gateway, listener, route),
            f"for it whose allowedRoutes include the namespace {route.namespace}",
            path,
            parent.name,
        ),
        (lambda listener: _shares_host(listener, route), "for it with one of its hostnames", path, parent.name),
    ]
    for is_met, wanted, field, value in requirements:
        if remaining := list(filter(is_met, listeners)):
            listeners = remaining
        elif not (snapshot.live and _is_accepted(route, parent)):  # the controller's status overrules this check
            return replace(_unattached(route, f"{gateway.reference} has no listener {wanted}"), path=field, value=value)
    return listeners


def _allows_kind(listener: Listener, route: Route) -> bool:
    named = [allowed.kind for allowed in listener.allowed_routes.kinds or ()]
    by_protocol = _KINDS_BY_PROTOCOL.get(listener.protocol, (route.kind,))  # implementations may add protocols
    return route.kind in (named or by_protocol)


def _allows_namespace(snapshot: Snapshot, gateway: Gateway, listener: Listener, route: Route) -> bool:
    allowed = listener.allowed_routes.namespaces
    if allowed.from_ not in ("Same", "Selector") or route.unplaced or gateway.unplaced:
        return True
    # A peer of a NetworkPolicy selects namespaces in the same way, and without a selector means its own too.
    rule = NetworkPolicyPeer(namespace_selector=allowed.selector if allowed.from_ == "Selector" else None)
    return match_peer(snapshot, rule, Peer(gateway.namespace), Peer(route.namespace)) is not Match.NO


def _shares_host(listener: Listener, route: Route) -> bool:
    own, hosts = listener.hostname, route.spec.hostnames
    if not own or not hosts or any(map(is_placeholder, (own, *hosts))):
        return True
    pairs = (pair for host in hosts for pair in ((own, host), (host, own)))
    return any(a == b or (a.startswith("*.") and b.endswith(a[1:])) for a, b in pairs)


def _is_accepted(route: Route, parent: ParentReference) -> bool:
    return any(
        (status.parent_ref.name, status.parent_ref.section_name) == (parent.name, parent.section_name)
        and status.condition_is_true("Accepted")
        for status in route.status.parents or ()
    )


def _reported_refusals(route: Route) -> Iterator[Break]:
    for status in route.status.parents or ():
        for condition in _false_conditions(status, "Accepted", "ResolvedRefs"):
            yield replace(
                _unattached(route, f"its controller reports {_describe(condition)}"),
                path=f"status.parents[{status.parent_ref.name}].conditions[{condition.type}]",
                value=condition.reason,
                partial=condition.type == "ResolvedRefs",  # its other rules and backends still work
            )


def _check_listeners(
    snapshot: Snapshot, attached: Sequence[tuple[Gateway, Listener]], has_unseen_parent: bool
) -> list[Break]:
    """Return a break for each of the route's `attached` listeners that does not work.

    A break is partial if another listener of the same protocol works. Otherwise it gets the lowest certainty among the
    breaks, and is at most likely if a parent that could not be checked, or a listener of another protocol, may serve
    the route. Such a listener is no full substitute, because plain HTTP beside HTTPS usually only redirects.
    """
    states = [(listener.protocol, _check_listener(snapshot, gateway, listener)) for gateway, listener in attached]
    working = {protocol for protocol, found in states if found is None}
    certainties = [found.certainty for _, found in states if found is not None]
    shared_certainty = min([*certainties, Certainty.LIKELY if working or has_unseen_parent else Certainty.CERTAIN])
    return [
        replace(found, partial=True) if protocol in working else replace(found, certainty=shared_certainty)
        for protocol, found in states
        if found is not None
    ]


def _check_listener(snapshot: Snapshot, gateway: Gateway, listener: Listener) -> Break | None:
    """Return the most certain reason why a listener does not work, or None.

    If the controller reports the listener as Programmed, the listener's spec is not checked.
    """
    status = next(
        (
            listener_status
            for listener_status in gateway.status.listeners or ()
            if listener_status.name == listener.name
        ),
        Status(),
    )
    found = [_check_status(gateway, listener, status)] if snapshot.live else []
    if not (snapshot.live and status.condition_is_true("Programmed")):
        found += (_check_conflicts(gateway, listener), _check_certificate_grants(snapshot, gateway, listener))
    return max(filter(None, found), key=lambda problem: problem.certainty, default=None)


def _check_conflicts(gateway: Gateway, listener: Listener) -> Break | None:
    """Return a break if listeners that share a port conflict in a way that disables this listener, or None.

    A conflict disables both listeners. If a Gateway has the same port, protocol and hostname twice, the API server
    rejects the whole Gateway. HTTPS and TLS listeners can share a port if their hostnames differ. If HTTP and HTTPS
    share a port, some implementations keep one of them, so that break is not certain.

    Source: Gateway API reference, GatewaySpec, "Distinct Listeners".
    """
    listeners = [candidate for candidate in gateway.spec.listeners or () if candidate.port]
    conflicts = []
    for first, second in combinations(listeners, 2):
        if first.port != second.port:
            continue
        protocols = {first.protocol, second.protocol}
        same_host = first.hostname == second.hostname and not is_placeholder(first.hostname)
        are_distinct = not same_host and (len(protocols) == 1 or protocols == {"HTTPS", "TLS"})
        if same_host and len(protocols) == 1:
            conflicts.append((Certainty.CERTAIN, first, second, "protocol and hostname"))
        elif not are_distinct and listener in (first, second) and protocols <= {"HTTP", "HTTPS", "TLS", "TCP"}:
            certainty = Certainty.CERTAIN if "TCP" in protocols else Certainty.LIKELY
            conflicts.append((certainty, first, second, f"with {first.protocol} and {second.protocol}"))
    if not conflicts:
        return None
    certainty, first, second, how = max(conflicts, key=lambda conflict: conflict[0])
    return replace(
        _closed(gateway, listener, f"listeners {first.name} and {second.name} share port {first.port}, {how}"),
        remedy="Give one of the listeners another port, or remove it",
        certainty=certainty,
        path=f"spec.listeners[{second.name}].port",
        value=second.port,
    )


def _check_certificate_grants(snapshot: Snapshot, gateway: Gateway, listener: Listener) -> Break | None:
    """Return a break if the listener uses a Secret in another namespace without a ReferenceGrant, or None.

    The break is certain only if the listener has no other certificate and the input covers the Secret's namespace.

    Source: Gateway API reference, ListenerTLSConfig.
    """
    tls = listener.tls
    references = (tls.certificate_refs or ()) if tls is not None and tls.mode != "Passthrough" else ()
    refused = [
        reference
        for reference in references
        if reference.namespace
        and reference.kind in ("", "Secret")
        and not is_placeholder(reference.namespace + reference.name + gateway.namespace)
        and not may_refer_to(snapshot, gateway, "Secret", (reference.namespace, reference.name))
    ]
    if not refused:
        return None
    namespace, name = refused[0].namespace, refused[0].name
    certainty = Certainty.CERTAIN if len(refused) == len(references) else Certainty.LIKELY
    if gateway.unplaced or not covers_namespace(snapshot, namespace):
        certainty = Certainty.POSSIBLE
    what = f"no ReferenceGrant was found that allows listener {listener.name} to use Secret {namespace}/{name}"
    return replace(
        _closed(gateway, listener, what),
        remedy=f"Add a ReferenceGrant in {namespace}, or move the Secret to the Gateway's namespace",
        certainty=certainty,
        path=f"spec.listeners[{listener.name}].tls.certificateRefs",
        value=name,
        missing=([ReferenceGrant], namespace),
    )


def _check_status(gateway: Gateway, listener: Listener, status: Status) -> Break | None:
    """Return a break if the status of the listener or of its Gateway has a false condition, or None.

    The break is certain only if the listener is both invalid and not programmed. Otherwise, the listener may still
    serve an older configuration.

    Source: Gateway API reference, GatewayConditionType and ListenerConditionType.
    """
    own = _false_conditions(status, "Accepted", "ResolvedRefs", "Programmed")
    own = [condition for condition in own if condition.reason != "InvalidRouteKinds"]  # it still serves the other kinds
    conditions = own or _false_conditions(gateway.status, "Accepted", "Programmed")
    if not conditions:
        return None
    certainty = Certainty.LIKELY
    if len(own) > 1 and any(condition.type == "Programmed" for condition in own):
        certainty = Certainty.CERTAIN
    elif all(condition.type == "ResolvedRefs" or condition.reason == "AddressNotAssigned" for condition in conditions):
        certainty = Certainty.POSSIBLE  # it may have another certificate, or be reached through a node port
    part = f"listener {listener.name} has" if own else "has"
    return replace(
        _closed(gateway, listener, f"{part} the condition {_describe(conditions[0])}"),
        remedy=f"See what it lacks: kubectl describe gateway -n {gateway.namespace} {gateway.name}",
        certainty=certainty,
        path=f"status.listeners[{listener.name}].conditions" if own else "status.conditions",
        value=conditions[0].reason,
    )


def _false_conditions(status: Status, *types: str) -> list[Condition]:
    return [
        condition for condition in status.conditions or () if condition.type in types and condition.status == "False"
    ]


def _describe(condition: Condition) -> str:
    return f"{condition.type} False: {condition.message or condition.reason}"


def _closed(gateway: Gateway, listener: Listener, what: str) -> Break:
    summary = f"listener {listener.name} of {gateway.reference} is not programmed"
    return Break(subject=gateway, code=CauseCode.GATEWAY_NOT_PROGRAMMED, control=CONTROL, what=what, summary=summary)


def _unattached(route: Route, what: str) -> Break:
    return Break(
        subject=route,
        code=CauseCode.ROUTE_NOT_ACCEPTED,
        control=CONTROL,
        what=what,
        summary=f"{route.reference} is not accepted",
        remedy="Attach the route to a listener that exists and allows it",
    )
