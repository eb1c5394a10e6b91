"""Doubts each request that the policies, client settings or injected faults of a service mesh may reject.

A `Break` is a problem that makes requests fail even without a disruption. Those of this hop are never certain.

Source: Istio documentation, "Authorization Policy"; Linkerd documentation, "Authorization Policy".
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from fnmatch import fnmatchcase
from typing import NamedTuple

from evenkeel.base.result.cause_codes import CauseCode
from evenkeel.kube import selectors
from evenkeel.kube.kinds import by_model
from evenkeel.kube.objects.base import Object
from evenkeel.kube.objects.cluster import Namespace
from evenkeel.kube.objects.gateway_api import Route
from evenkeel.kube.objects.istio import (
    AuthorizationPolicy,
    AuthorizationRule,
    EnvoyFilter,
    HTTPRoute,
    Source,
    VirtualService,
)
from evenkeel.kube.objects.meshes import (
    MESH_POLICIES,
    LinkerdServer,
    MeshTrafficPermission,
    ServiceIntentions,
    TrafficPermission,
)
from evenkeel.kube.snapshot.snapshot import Snapshot
from evenkeel.kube.unstructured import mapping, mappings, text, texts
from evenkeel.model.dependencies.detectors.external_authorization import known_authorizers
from evenkeel.model.dependencies.inventory import Component, Inventory, inventory_of
from evenkeel.model.reachability.hops.mesh_clients import blocking_setting
from evenkeel.model.reachability.hops.mutual_tls import is_in_mesh, may_be_in_mesh, root_namespaces
from evenkeel.model.reachability.peers import Match, pods_of
from evenkeel.model.reachability.request import Break, Certainty, Origin, Request

_MAYBE = Match.LIKELY
_LINKERD_DEFAULT = "config.linkerd.io/default-inbound-policy"
_LINKERD_OPEN = ("", "all-unauthenticated", "audit")
_PROXIES: dict[type[Object], tuple[str, ...]] = {
    LinkerdServer: ("linkerd-proxy",),
    Namespace: ("linkerd-proxy",),  # it may set Linkerd's default policy
    MeshTrafficPermission: ("kuma-sidecar",),
    TrafficPermission: ("kuma-sidecar",),
    ServiceIntentions: ("consul-dataplane", "envoy-sidecar"),
}
"""For each kind with policies, how the names of the containers that enforce them begin."""
_MESH_WIDE = (MeshTrafficPermission, TrafficPermission, ServiceIntentions)
"""The kinds whose policies reach beyond their namespace."""


class _Identity(NamedTuple):
    """The identity of a client in Istio's mesh."""

    namespace: str
    account: str


def check_request(snapshot: Snapshot, request: Request) -> Iterator[Break]:
    """Yield a possible break unless the policies at the Service's pods, and at the route's proxy, allow the request."""
    inventory = snapshot.derive(inventory_of)
    others = snapshot.derive(_other_policies)
    has_istio = bool(snapshot.derive(_enforced_policies))
    for server in (component for component in inventory.behind(request.service) if component.serves):
        blocker = snapshot.derive(_aborting_routes).get(request.service.reference)
        blocker = blocker or _of_other_mesh(inventory, others, server) or blocking_setting(inventory, request, server)
        blocker = blocker or _envoy_filter(inventory, server)
        if blocker is None and has_istio:
            blocker = _at_server(snapshot, request, server) or _at_proxy(snapshot, request)
        what = "may make the mesh reject"
        if blocker is None and (unread := _unread_kind(snapshot, server)):
            blocker, what = server.object, f"is in a mesh, and {by_model(unread).plural} that were not read may reject"
        if blocker is not None:
            yield Break(
                subject=blocker,
                code=CauseCode.BLOCKED_BY_MESH_POLICY,
                control="",
                what=f"{what} requests from {request.source} to {request.service.reference}",
                certainty=Certainty.POSSIBLE,
            )
            return


def _aborting_routes(snapshot: Snapshot) -> dict[str, Object]:
    """Return a VirtualService that injects errors, by the reference of each Service whose requests get them."""
    inventory = snapshot.derive(inventory_of)
    return {
        service.reference: virtual
        for virtual in inventory.snapshot.list_objects(VirtualService)
        for route in virtual.typed_spec.http or ()
        for host in _aborted_hosts(virtual, route)
        if (service := inventory.services.resolve(host, virtual.namespace))
    }


def _aborted_hosts(virtual: VirtualService, route: HTTPRoute) -> Sequence[str]:
    if route.direct_response is not None and not route.match:  # no request reaches a pod
        return virtual.typed_spec.hosts or ()
    return [entry.destination.host for entry in route.route or ()] if mapping(route.fault, "abort") else ()


def _envoy_filter(inventory: Inventory, server: Component) -> EnvoyFilter | None:
    """Return a filter for the proxies of the server's pods. It may do anything to their requests."""
    for found in inventory.snapshot.list_objects(EnvoyFilter):
        labels = {key: str(value) for key, value in mapping(found.spec, "workloadSelector.labels").items()}
        contexts = {text(patch, "match.context") for patch in mappings(found.spec, "configPatches")}
        if contexts - {"GATEWAY"} and _reaches(inventory, found, labels, server):
            return found
    return None


def _other_policies(snapshot: Snapshot) -> list[Object]:
    return [policy for model in MESH_POLICIES for policy in snapshot.derive(inventory_of).snapshot.list_objects(model)]


def _unread_kind(snapshot: Snapshot, server: Component) -> type[Object] | None:
    """Return a kind of policy that the mesh of the server's pods enforces, and that was not read completely."""
    known = snapshot.derive(inventory_of).snapshot
    if (AuthorizationPolicy in snapshot.unreadable or snapshot.unread_namespaces) and is_in_mesh(known, server):
        return AuthorizationPolicy
    for model, proxies in _PROXIES.items():
        if model in snapshot.unreadable or (model in _MESH_WIDE and snapshot.unread_namespaces):
            specs = (server.spec, *(pod.spec for pod in pods_of(known, server)))
            if any(container.name.startswith(proxies) for spec in specs for container in spec.running_containers):
                return model
    return None


def _of_other_mesh(inventory: Inventory, policies: Sequence[Object], server: Component) -> Object | None:
    """Return an object with which Linkerd, Kuma or Consul may restrict the clients of the server's pods."""
    namespace = inventory.snapshot.get_object(Namespace, "", server.namespace)
    if (own_default := (server.pod_metadata.annotations or {}).get(_LINKERD_DEFAULT)) is not None:
        if own_default not in _LINKERD_OPEN:
            return server.object
    elif namespace is not None and namespace.annotations.get(_LINKERD_DEFAULT, "") not in _LINKERD_OPEN:
        return namespace
    return next(
        (p for p in policies if isinstance(p, _MESH_WIDE) or p.unplaced or p.namespace == server.namespace), None
    )


def _enforced_policies(snapshot: Snapshot) -> list[AuthorizationPolicy]:
    """Return the policies that may reject a request. A known external authorizer counts as a dependency instead."""
    inventory = snapshot.derive(inventory_of)
    dependencies = {policy.key for policy, _, _ in known_authorizers(inventory)}
    return [
        policy
        for policy in inventory.snapshot.list_objects(AuthorizationPolicy)
        if policy.typed_spec.action != "AUDIT" and policy.annotations.get("istio.io/dry-run") != "true"
        if policy.key not in dependencies
    ]


def _at_server(snapshot: Snapshot, request: Request, server: Component) -> AuthorizationPolicy | None:
    """Return a policy that may reject the request. One from any client passes if some workload is allowed."""
    inventory = snapshot.derive(inventory_of)
    policies = [
        policy
        for policy in snapshot.derive(_enforced_policies)
        if _selects(inventory, policy, server) or _targets_service(policy, request)
    ]
    if not policies:
        return None
    ports = {str(port.target) for port in request.ports}
    is_any_client = request.origin is Origin.ANYWHERE
    identities = {_identity(inventory, client, server) for client in request.clients} or {None}
    if is_any_client:
        identities = {None, *snapshot.derive(_meshed_identities), _identity(inventory, server, server)}
    blockers = [_blocker(policies, identity, ports) for identity in sorted(identities, key=str)]
    return None if is_any_client and None in blockers else next(filter(None, blockers), None)


def _at_proxy(snapshot: Snapshot, request: Request) -> AuthorizationPolicy | None:
    """Return a policy of the route's gateway that may reject a request from outside."""
    if request.route is None:
        return None
    inventory, route = snapshot.derive(inventory_of), request.route.route
    parents = {parent.name for parent in route.spec.parent_refs or ()} if isinstance(route, Route) else set()

    def applies(policy: AuthorizationPolicy) -> bool:
        if targets := _targets(policy):
            return any(kind == "Gateway" and name in parents for kind, name in targets)
        if request.clients:
            return any(_selects(inventory, policy, proxy) for proxy in request.clients)
        # The gateway's pods are not in the input, so they may be the ones that the policy selects.
        return isinstance(route, VirtualService) and not inventory.with_labels(policy.namespace, _labels(policy))

    return _blocker(list(filter(applies, snapshot.derive(_enforced_policies))), None, set())


def _labels(policy: AuthorizationPolicy) -> dict[str, str]:
    selector = policy.typed_spec.selector
    return dict(selector.match_labels or {}) if selector else {}


def _targets(policy: AuthorizationPolicy) -> list[tuple[str, str]]:
    references = filter(None, (policy.typed_spec.target_ref, *(policy.typed_spec.target_refs or ())))
    return [(text(reference, "kind"), text(reference, "name")) for reference in references]


def _selects(inventory: Inventory, policy: AuthorizationPolicy, pods: Component) -> bool:
    return not _targets(policy) and _reaches(inventory, policy, _labels(policy), pods)


def _reaches(inventory: Inventory, policy: Object, labels: dict[str, str], pods: Component) -> bool:
    is_in_reach = policy.namespace == pods.namespace or policy.unplaced or pods.object.unplaced
    if not (is_in_reach or policy.namespace in root_namespaces(inventory)):
        return False
    return (not labels or selectors.matches_map(labels, pods.pod_labels)) and may_be_in_mesh(inventory.snapshot, pods)


def _targets_service(policy: AuthorizationPolicy, request: Request) -> bool:
    """Return whether a policy is for the Service, or for a Gateway beside it, which may be its waypoint."""
    is_beside = policy.namespace == request.service.namespace
    return any(
        kind == "GatewayClass" or (is_beside and (kind == "Gateway" or name == request.service.name))
        for kind, name in _targets(policy)
    )


def _identity(inventory: Inventory, client: Component, server: Component) -> _Identity | None:
    """Return the identity that the server sees, or None if that is not known."""
    known = inventory.snapshot
    # If neither shows a proxy, their namespace has one for both or for neither.
    shares_setting = client.namespace == server.namespace and not is_in_mesh(known, server)
    has_identity = is_in_mesh(known, client) or (shares_setting and may_be_in_mesh(known, client))
    return _Identity(client.namespace, client.spec.effective_service_account) if has_identity else None


def _meshed_identities(snapshot: Snapshot) -> set[_Identity | None]:
    inventory = snapshot.derive(inventory_of)
    return {_identity(inventory, component, component) for component in inventory.components}


def _blocker(
    policies: Sequence[AuthorizationPolicy], client: _Identity | None, ports: set[str]
) -> AuthorizationPolicy | None:
    """Return a DENY or CUSTOM policy that may match, or else an ALLOW policy if none of those matches for certain."""

    def match(policy: AuthorizationPolicy) -> Match:
        rules = policy.typed_spec.rules or ()
        return max((_match_rule(rule, policy.namespace, client, ports) for rule in rules), default=Match.NO)

    allowing = [policy for policy in policies if policy.typed_spec.action == "ALLOW"]
    if denying := next((p for p in policies if p.typed_spec.action != "ALLOW" and match(p) is not Match.NO), None):
        return denying
    return allowing[0] if allowing and max(map(match, allowing)) is not Match.YES else None


def _match_rule(rule: AuthorizationRule, namespace: str, client: _Identity | None, ports: set[str]) -> Match:
    """Return whether a rule matches all requests of the client. A `Match` is ordered, so `min` means "and"."""
    sources = (_match_source(entry.source, namespace, client) for entry in rule.from_ or ())
    operations = (_match_operation(mapping(entry, "operation"), ports) for entry in rule.to or ())
    return min(max(sources, default=Match.YES), max(operations, default=Match.YES), _MAYBE if rule.when else Match.YES)


def _match_operation(operation: dict[str, object], ports: set[str]) -> Match:
    """Only the ports of a request are known, and not its host, method or path."""
    matches = []
    for field in (field for field in operation if operation[field]):
        values = set(texts(operation, field))
        if field == "ports" and ports and all(map(str.isdigit, ports)):
            matches.append(Match.YES if ports <= values else _MAYBE if ports & values else Match.NO)
        else:
            matches.append(Match.YES if field in ("hosts", "methods", "paths") and values & {"*", "/*"} else _MAYBE)
    return min(matches, default=Match.YES)


def _match_source(source: Source, namespace: str, client: _Identity | None) -> Match:
    """Users are taken to have logged in, so that a policy that only demands a token rejects none of them."""
    if source.not_request_principals == ["*"]:
        return Match.NO
    unknown = (source.ip_blocks, source.not_ip_blocks, source.remote_ip_blocks, source.not_remote_ip_blocks)
    has_token_rule = source.request_principals not in (None, [], ["*"]) or source.not_request_principals
    matches = [_MAYBE if any(unknown) or has_token_rule else Match.YES]
    own_namespace, account = client or ("", "")
    accounts = [f"{own_namespace}/{account}", *([account] if own_namespace == namespace else [])]
    principal = f"/ns/{own_namespace}/sa/{account}"
    for included, excluded, names in (
        (source.namespaces, source.not_namespaces, [own_namespace]),
        (source.service_accounts, source.not_service_accounts, accounts),
        (source.principals, source.not_principals, [f"cluster.local{principal}"]),
    ):
        if included:
            matches.append(_match_names(included, names) if client else _MAYBE)
        if excluded:
            opposite = {Match.YES: Match.NO, Match.NO: Match.YES}.get(_match_names(excluded, names), _MAYBE)
            matches.append(opposite if client else _MAYBE)
    return min(matches)


def _match_names(patterns: Sequence[str], names: Sequence[str]) -> Match:
    """A principal of another trust domain than the default may match, because the mesh's own domain is not read."""
    pairs = [(name, pattern) for name in names for pattern in patterns]
    if any(fnmatchcase(name, pattern) for name, pattern in pairs):
        return Match.YES
    paths = ((name.partition("/ns/")[2], pattern.partition("/ns/")[2]) for name, pattern in pairs)
    return _MAYBE if any(path and fnmatchcase(path, pattern) for path, pattern in paths) else Match.NO
