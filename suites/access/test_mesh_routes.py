"""Routes of the mesh: existing hosts and subsets, valid weights, timeouts and retries."""

from __future__ import annotations

from collections.abc import Iterator

from evenkeel.audit import thresholds
from evenkeel.audit.access.mesh import qualified_host, service_key
from evenkeel.audit.fixtures import Expect, Mesh, Routes, control
from evenkeel.base.timing.durations import duration_s
from evenkeel.kube.objects.base import with_field_paths
from evenkeel.kube.objects.gateway_api import Route
from evenkeel.kube.objects.istio import (
    MESH_GATEWAY,
    Destination,
    DestinationRule,
    HTTPRoute,
    IstioGateway,
    ServiceEntry,
    VirtualService,
    route_destinations,
)
from evenkeel.kube.objects.knative import KnativeService
from evenkeel.kube.objects.networking import Service
from evenkeel.kube.snapshot.namespace_coverage import covers_kind, covers_namespace
from evenkeel.kube.snapshot.views.operators import possible_owner
from evenkeel.kube.snapshot.views.routes import is_mesh_route

HOST_KINDS = (Service, KnativeService, ServiceEntry)


@control(
    "ACC-22",
    "The hosts and subsets that VirtualServices name exist",
    severity="high",
    cluster_wide=True,
    reason="Requests to a host that doesn't exist, or to a subset that no DestinationRule defines, fail with 503.",
    remedy="Correct the host (a short name means the VirtualService's namespace), or add the Service, the "
    "ServiceEntry, or the subset to the host's DestinationRule.",
)
def test_hosts_and_subsets_exist(mesh: Mesh, expect: Expect) -> None:
    """The host of each destination and mirror of a VirtualService must be a Service (including Knative's), or a
    ServiceEntry that is exported to the namespace. Hosts are resolved as Istio does: a name without dots in the
    VirtualService's namespace, any other name as written. The port, if set, must be one of the Service's, and the
    subset must be defined in a DestinationRule for that host. The VirtualService's own hosts inside the mesh must exist
    if they look like Service names, and so must the Gateways and delegates that it names. Namespaces that the manifests
    don't describe are skipped. A Gateway or delegate is unknown if the manifests have no object of that kind in its
    namespace.
    """
    for virtual_service in mesh.list_objects(VirtualService):
        _check_hosts_and_gateways(mesh, virtual_service, expect)
        for path, destination in _destinations(virtual_service):
            _check_destination(mesh, virtual_service, path, destination, expect)


def _destinations(virtual_service: VirtualService) -> Iterator[tuple[str, Destination]]:
    """Yield the field path and value of each destination and mirror of the VirtualService."""
    for path, destinations in route_destinations(virtual_service):
        for item_path, weighted in with_field_paths(path, destinations):
            yield f"{item_path}.destination", weighted.destination
    for path, http in with_field_paths("spec.http", virtual_service.typed_spec.http):
        if http.mirror is not None:
            yield f"{path}.mirror", http.mirror
        for item_path, mirror in with_field_paths(f"{path}.mirrors", http.mirrors):
            yield f"{item_path}.destination", mirror.destination


def _check_destination(
    mesh: Mesh, virtual_service: VirtualService, path: str, destination: Destination, expect: Expect
) -> None:
    """Check that the destination's host, port and subset exist.

    In manifests, a missing host is only unknown if an operator may create its Service, or if it is outside the cluster,
    because its ServiceEntry may be defined elsewhere. A host in a namespace that the manifests don't describe is noted.
    """
    snapshot = mesh.snapshot
    declared_host = destination.host
    host = qualified_host(declared_host, virtual_service.namespace)
    key = service_key(host)  # (namespace, name), or None for a host outside the cluster
    if key is not None and not covers_namespace(snapshot, key[0]):
        expect.note(
            f"{virtual_service.reference}: {declared_host} was not checked: "
            "these manifests don't describe its namespace"
        )
        return
    if mesh.host_exists(host, virtual_service.namespace):
        expect(virtual_service, True)
        service = mesh.service(host)
        port_number = destination.port.number if destination.port is not None else 0
        if service is not None and port_number:
            ports = [port.port for port in service.spec.ports or ()]
            message = f"{service.reference} has no port {port_number}; it has {ports}"
            expect(virtual_service, port_number in ports, message, path=f"{path}.port.number", value=port_number)
    elif key and (owner := possible_owner(snapshot, *key)):
        expect.uncertain(
            virtual_service, f"destination host {declared_host} is not in these manifests, but {owner} may create it"
        )
    else:
        full_name = f"{declared_host}.svc.cluster.local"  # Istio does not expand `name.namespace`
        hint = f"; write {full_name}" if declared_host.count(".") == 1 and mesh.service(full_name) is not None else ""
        if key is None and not snapshot.live and not hint:
            expect.uncertain(
                virtual_service, f"routes to {declared_host}, for which these manifests have no ServiceEntry"
            )
        else:
            expect.present(
                virtual_service,
                False,
                f"destination host {host} does not exist{hint}",
                path=f"{path}.host",
                value=declared_host,
                kinds=HOST_KINDS,
                namespaces=[key[0], virtual_service.namespace] if key else (),
            )
    if destination.subset:
        names = [subset.name for rule in mesh.destination_rules(host) for subset in rule.typed_spec.subsets or ()]
        detail = f"its DestinationRule has {', '.join(names)}" if names else "no DestinationRule defines any"
        message = f"{declared_host} has no subset {destination.subset}: {detail}"
        # Istio looks for a rule in the client's namespace, in that of the host, and in the root namespace.
        namespaces = [virtual_service.namespace, key[0], mesh.profile.mesh.root_namespace] if key else []
        expect.present(
            virtual_service,
            destination.subset in names,
            message,
            path=f"{path}.subset",
            value=destination.subset,
            kinds=[DestinationRule],
            namespaces=namespaces,
        )


def _check_hosts_and_gateways(mesh: Mesh, virtual_service: VirtualService, expect: Expect) -> None:
    """Check that the hosts, gateways and delegates that the VirtualService names exist.

    A host is checked only if it names a Service and the VirtualService applies to traffic inside the mesh. In
    manifests, references to namespaces that they don't describe are skipped, and so are Services that an operator may
    create. A Gateway or delegate is unknown if the manifests have no object of its kind in that namespace.
    """
    snapshot = mesh.snapshot
    spec = virtual_service.typed_spec
    own_namespace = virtual_service.namespace
    is_for_mesh = MESH_GATEWAY in (spec.gateways or [MESH_GATEWAY])
    mesh_hosts = spec.hosts if is_for_mesh else None
    for path, host in with_field_paths("spec.hosts", mesh_hosts):
        key = service_key(qualified_host(host, own_namespace))
        if key is not None and covers_namespace(snapshot, key[0]):
            host_exists = mesh.host_exists(qualified_host(host, own_namespace), own_namespace)
            if host_exists or not possible_owner(snapshot, *key):
                expect.present(
                    virtual_service,
                    host_exists,
                    f"its host {host} does not exist",
                    path=path,
                    value=host,
                    kinds=HOST_KINDS,
                    namespaces=[key[0], own_namespace],
                )
    for path, name in with_field_paths("spec.gateways", spec.gateways):
        namespace, _, gateway_name = name.rpartition("/")
        namespace = own_namespace if namespace in ("", ".") else namespace
        if name != MESH_GATEWAY and "." not in gateway_name and covers_namespace(snapshot, namespace):
            if not covers_kind(snapshot, IstioGateway, namespace):
                expect.uncertain(virtual_service, f"Gateway {namespace}/{gateway_name} may be installed from elsewhere")
                continue
            gateway = snapshot.get_object(IstioGateway, namespace, gateway_name)
            message = f"is bound to Gateway {namespace}/{gateway_name}, which does not exist"
            expect.present(
                virtual_service, gateway, message, path=path, value=name, kinds=[IstioGateway], namespaces=[namespace]
            )
    for path, http in with_field_paths("spec.http", spec.http):
        if http.delegate is not None and covers_namespace(snapshot, http.delegate.namespace or own_namespace):
            delegate_key = (http.delegate.namespace or own_namespace, http.delegate.name)
            if not covers_kind(snapshot, VirtualService, delegate_key[0]):
                expect.uncertain(virtual_service, f"its delegate {http.delegate.name} may be installed from elsewhere")
                continue
            delegate = snapshot.get_object(VirtualService, *delegate_key)
            message = f"delegates to VirtualService {'/'.join(delegate_key)}, which does not exist"
            expect.present(
                virtual_service,
                delegate,
                message,
                path=f"{path}.delegate",
                value=delegate_key[1],
                kinds=[VirtualService],
                namespaces=[delegate_key[0]],
            )


@control(
    "ACC-23",
    "The weights of every route are valid and not all zero",
    severity="medium",
    reason="If all weights are zero, every request fails. With a negative weight, the proxies reject the "
    "configuration.",
    remedy="Give the destinations of a route weights of 0 or more that add up to 100.",
)
def test_route_weights_are_valid(mesh: Mesh, routes: Routes, expect: Expect) -> None:
    """No route of a VirtualService may have a negative weight. If it has several destinations, their weights (0 by
    default) must add up to more than 0; a single destination gets all requests whatever its weight. A sum other than
    100 is valid, because weights are relative, and the report notes it. In each rule of a Gateway API route, no weight
    may be negative, and the weights (1 by default) must add up to more than 0.
    """
    for virtual_service in mesh.list_objects(VirtualService):
        for path, destinations in route_destinations(virtual_service):
            weights = [weighted.weight for weighted in destinations]
            _check_weights(virtual_service, path, weights, len(weights) == 1, expect)
            if len(weights) > 1 and sum(weights) not in (0, 100):
                expect.note(f"{virtual_service.reference} {path}: weights {weights} add up to {sum(weights)}, not 100")
    for route in routes.gateway_api_routes():
        for path, rule in with_field_paths("spec.rules", route.spec.rules):
            weights = [backend.weight for backend in rule.backend_refs or ()]
            _check_weights(route, f"{path}.backendRefs", weights, False, expect)


def _check_weights(
    subject: VirtualService | Route, path: str, weights: list[int], is_single_destination: bool, expect: Expect
) -> None:
    """Check that no weight is negative, and that their sum is above 0 unless `is_single_destination` is true."""
    if weights and expect(
        subject, min(weights) >= 0, f"a route has a negative weight in {weights}", path=path, value=weights
    ):
        message = f"route weights {weights} add up to 0: no request is served"
        expect(subject, is_single_destination or sum(weights) > 0, message, path=path, value=weights)


@control(
    "ACC-28",
    "Every route of the mesh has a timeout and limits its retries",
    severity="medium",
    advice=True,
    cluster_wide=True,
    reason="Without a timeout, callers of a service that hangs wait until they hang too. Too many retries overload it.",
    remedy="Set timeout, and retries with few attempts and a perTryTimeout below it, on every HTTP route.",
)
def test_timeouts_and_retries(mesh: Mesh, routes: Routes, expect: Expect) -> None:
    """Each HTTP route of a VirtualService with destinations (no redirect, direct response or delegate) has a timeout
    greater than 0 (absent or 0s means none), at most three attempts (Istio's default is 2), and a perTryTimeout not
    longer than the timeout. Each rule of an HTTPRoute or GRPCRoute on a Service has a request timeout, or one for
    backend requests. ACC-09 checks Gateway API routes through a gateway.
    """
    for virtual_service in mesh.list_objects(VirtualService):
        for path, http in with_field_paths("spec.http", virtual_service.typed_spec.http):
            if http.route and http.redirect is None and http.direct_response is None:
                _check_timeout_and_retries(virtual_service, path, http, expect)
    for route in routes.gateway_api_routes():
        if is_mesh_route(route) and route.kind in ("HTTPRoute", "GRPCRoute"):
            for path, rule in with_field_paths("spec.rules", route.spec.rules):
                timeouts = [rule.timeouts.request, rule.timeouts.backend_request] if rule.timeouts else []
                has_timeout = any(duration_s(timeout) for timeout in timeouts if timeout)
                expect(route, has_timeout, "a route has no timeout", path=f"{path}.timeouts", value=timeouts)


def _check_timeout_and_retries(virtual_service: VirtualService, path: str, http: HTTPRoute, expect: Expect) -> None:
    """Check that the route has a timeout, that it retries only a few times, and that one try fits into the timeout."""
    timeout = duration_s(http.timeout) if http.timeout else 0.0
    if timeout is None:
        expect.uncertain(virtual_service, f"{path}.timeout {http.timeout!r} is not a duration")
        return
    expect(virtual_service, timeout > 0, "a route has no timeout", path=f"{path}.timeout", value=http.timeout)
    if http.retries is not None:
        attempts = http.retries.attempts or 0
        max_attempts = thresholds.MAX_RETRY_ATTEMPTS
        message = f"a route makes {attempts} retries, the limit is {max_attempts}"
        expect(virtual_service, 0 <= attempts <= max_attempts, message, path=f"{path}.retries.attempts", value=attempts)
        per_try_timeout = http.retries.per_try_timeout
        per_try_s = duration_s(per_try_timeout)
        if per_try_s and timeout:
            message = (
                f"one try may take {per_try_s:g} s, but the route's timeout is {timeout:g} s: "
                "there is no time for a retry"
            )
            expect(
                virtual_service,
                per_try_s <= timeout,
                message,
                path=f"{path}.retries.perTryTimeout",
                value=per_try_timeout,
            )
