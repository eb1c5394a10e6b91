"""Routes of the mesh: existing hosts and subsets, valid weights, timeouts and retries."""

from __future__ import annotations

from collections.abc import Iterator

from evenkeel.audit.access.mesh import MESH, full, service_of, splits
from evenkeel.audit.access.routes import of_mesh
from evenkeel.audit.nouns import Expect, Mesh, Profile, Routes, control
from evenkeel.kube.objects.base import numbered
from evenkeel.kube.objects.gateway_api import Route
from evenkeel.kube.objects.istio import Destination, HTTPRoute, IstioGateway, VirtualService
from evenkeel.snapshot.sight import in_sight
from evenkeel.snapshot.views.control_plane import duration_s
from evenkeel.snapshot.views.operators import maker


@control(
    "ACC-22",
    "The hosts and subsets that VirtualServices name exist",
    severity="high",
    cluster_wide=True,
    reason="Requests to a host that doesn't exist, or to a subset that no DestinationRule defines, fail with 503.",
    remedy="Correct the host (a short name means the VirtualService's namespace), or add the Service, the "
    "ServiceEntry, or the subset to the host's DestinationRule.",
    source="S3-2, S3-25",
)
def test_hosts_and_subsets(mesh: Mesh, expect: Expect) -> None:
    """Each destination and mirror of a VirtualService: its host, resolved as Istio does (a name without dots in the
    VirtualService's namespace, any other as it is), is a Service, Knative's included, or a ServiceEntry that is
    exported to the namespace; its port, where given, is one of the Service's; its subset is in a DestinationRule for
    that host. Its own hosts inside the mesh exist if their names look like a Service's, and so do the Gateways and
    delegates that it names. In manifests, namespaces that they don't describe are left out.
    """
    for virtual in mesh.of(VirtualService):
        _applies_to(mesh, virtual, expect)
        for path, destination in _destinations(virtual):
            _leads_to(mesh, virtual, path, destination, expect)


def _destinations(virtual: VirtualService) -> Iterator[tuple[str, Destination]]:
    for path, split in splits(virtual):
        for place, each in numbered(path, split):
            yield f"{place}.destination", each.destination
    for path, http in numbered("spec.http", virtual.declared.http):
        if http.mirror is not None:
            yield f"{path}.mirror", http.mirror
        for place, mirror in numbered(f"{path}.mirrors", http.mirrors):
            yield f"{place}.destination", mirror.destination


def _leads_to(mesh: Mesh, virtual: VirtualService, path: str, destination: Destination, expect: Expect) -> None:
    snapshot, named = mesh.snapshot, destination.host
    host = full(named, virtual.namespace)
    key = service_of(host)
    if key is not None and not in_sight(snapshot, key[0]):
        expect.note(f"{virtual.reference}: {named} was not checked: these manifests don't describe its namespace")
        return
    if mesh.knows(host, virtual.namespace):
        expect(virtual, True)
        service, number = mesh.service(host), destination.port.number if destination.port is not None else 0
        if service is not None and number:
            ports = [port.port for port in service.spec.ports or ()]
            message = f"{service.reference} has no port {number}; it has {ports}"
            expect(virtual, number in ports, message, path=f"{path}.port.number", value=number)
    elif key and (operated := maker(snapshot, *key)):
        expect.uncertain(virtual, f"{named} is not in these manifests, but {operated} may make it")
    else:
        whole = f"{named}.svc.cluster.local"  # Istio does not expand `name.namespace`
        instead = f"; write {whole}" if named.count(".") == 1 and mesh.service(whole) is not None else ""
        if key is None and not snapshot.live and not instead:
            expect.uncertain(virtual, f"these manifests have no ServiceEntry for {named}")
        else:
            expect(virtual, False, f"host {host} does not exist{instead}", path=f"{path}.host", value=named)
    if destination.subset:
        names = [s.name for rule in mesh.rules(host) for s in rule.declared.subsets or ()]
        there = f"its DestinationRule has {', '.join(names)}" if names else "no DestinationRule defines any"
        message = f"{named} has no subset {destination.subset}: {there}"
        expect(virtual, destination.subset in names, message, path=f"{path}.subset", value=destination.subset)


def _applies_to(mesh: Mesh, virtual: VirtualService, expect: Expect) -> None:
    """The hosts whose calls it routes, its gateways and its delegates."""
    snapshot, declared, own = mesh.snapshot, virtual.declared, virtual.namespace
    for path, host in numbered("spec.hosts", declared.hosts if MESH in (declared.gateways or [MESH]) else ()):
        key = service_of(full(host, own))
        if key is not None and in_sight(snapshot, key[0]):
            known = mesh.knows(full(host, own), own)
            if known or not maker(snapshot, *key):
                expect(virtual, known, f"its host {host} does not exist", path=path, value=host)
    for path, name in numbered("spec.gateways", declared.gateways):
        namespace, _, plain = name.rpartition("/")
        namespace = own if namespace in ("", ".") else namespace
        if name != MESH and "." not in plain and in_sight(snapshot, namespace):
            found = snapshot.named(IstioGateway, namespace, plain)
            message = f"there is no Gateway {namespace}/{plain}"
            expect(virtual, found, message, path=path, value=name)
    for path, http in numbered("spec.http", declared.http):
        if http.delegate is not None and in_sight(snapshot, http.delegate.namespace or own):
            wanted = (http.delegate.namespace or own, http.delegate.name)
            there, message = snapshot.named(VirtualService, *wanted), f"there is no VirtualService {'/'.join(wanted)}"
            expect(virtual, there, message, path=f"{path}.delegate", value=wanted[1])


@control(
    "ACC-23",
    "The weights of every route are valid and not all zero",
    severity="medium",
    reason="If all weights are zero, every request fails. With a negative weight, the proxies reject the "
    "configuration.",
    remedy="Give the destinations of a route weights of 0 or more that add up to 100.",
    source="S3-2",
)
def test_weights(mesh: Mesh, routes: Routes, expect: Expect) -> None:
    """For each route of a VirtualService: no weight is negative, and where it has several destinations their weights
    add up to more than 0 (0 by default; a single destination gets all requests whatever its weight). A sum other than
    100 is valid, since weights are relative; the report notes it. For each rule of a Gateway API route: no weight is
    negative, and they (1 by default) add up to more than 0.
    """
    for virtual in mesh.of(VirtualService):
        for path, split in splits(virtual):
            weights = [each.weight for each in split]
            _weigh(virtual, path, weights, len(weights) == 1, expect)
            if len(weights) > 1 and sum(weights) not in (0, 100):
                expect.note(f"{virtual.reference} {path}: weights {weights} add up to {sum(weights)}, not 100")
    for route in routes.of_gateways():
        for path, rule in numbered("spec.rules", route.spec.rules):
            weights = [backend.weight for backend in rule.backend_refs or ()]
            _weigh(route, f"{path}.backendRefs", weights, False, expect)


def _weigh(subject: VirtualService | Route, path: str, weights: list[int], alone: bool, expect: Expect) -> None:
    if weights and expect(subject, min(weights) >= 0, f"negative weight in {weights}", path=path, value=weights):
        message = f"weights {weights} add up to 0: no request is served"
        expect(subject, alone or sum(weights) > 0, message, path=path, value=weights)


@control(
    "ACC-28",
    "Every route of the mesh has a timeout and limits its retries",
    severity="medium",
    advice=True,
    cluster_wide=True,
    reason="Without a timeout, callers of a service that hangs wait until they hang too. Too many retries overload it.",
    remedy="Set timeout, and retries with few attempts and a perTryTimeout below it, on every HTTP route.",
    source="S4-21, S4-9",
)
def test_timeouts_and_retries(mesh: Mesh, routes: Routes, profile: Profile, expect: Expect) -> None:
    """Each HTTP route of a VirtualService with destinations (no redirect, direct response or delegate) has a timeout
    greater than 0 (absent or 0s means none), at most the profile's `mesh.max_retry_attempts` attempts (Istio's default
    is 2), and a perTryTimeout not longer than the timeout. Each rule of an HTTPRoute or GRPCRoute on a Service has a
    request timeout, or one for backend requests. ACC-09 checks Gateway API routes through a gateway.
    """
    for virtual in mesh.of(VirtualService):
        for path, http in numbered("spec.http", virtual.declared.http):
            if http.route and http.redirect is None and http.direct_response is None:
                _bounded(virtual, path, http, profile, expect)
    for route in routes.of_gateways():
        if of_mesh(route) and route.kind in ("HTTPRoute", "GRPCRoute"):
            for path, rule in numbered("spec.rules", route.spec.rules):
                given = [rule.timeouts.request, rule.timeouts.backend_request] if rule.timeouts else []
                timed = any(duration_s(each) for each in given if each)
                expect(route, timed, "a route has no timeout", path=f"{path}.timeouts", value=given)


def _bounded(virtual: VirtualService, path: str, http: HTTPRoute, profile: Profile, expect: Expect) -> None:
    timeout = duration_s(http.timeout) if http.timeout else 0.0
    if timeout is None:
        expect.uncertain(virtual, f"{path}.timeout {http.timeout!r} is not a duration")
        return
    expect(virtual, timeout > 0, "a route has no timeout", path=f"{path}.timeout", value=http.timeout)
    if http.retries is not None:
        attempts, most = http.retries.attempts or 0, profile.mesh.max_retry_attempts
        message = f"{attempts} retries, allowed are {most}"
        expect(virtual, 0 <= attempts <= most, message, path=f"{path}.retries.attempts", value=attempts)
        stated = http.retries.per_try_timeout
        each = duration_s(stated)
        if each and timeout:
            message = f"one try may take {each:g} s, but all together {timeout:g} s: there is no time for a retry"
            expect(virtual, each <= timeout, message, path=f"{path}.retries.perTryTimeout", value=stated)
