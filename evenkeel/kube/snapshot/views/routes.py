"""Routes into the cluster: Ingresses and the Gateway API's, with the Services that they name."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import suppress
from dataclasses import dataclass
from hashlib import sha256

from evenkeel.base.profile import Profile
from evenkeel.kube.objects.base import Object, with_field_paths
from evenkeel.kube.objects.gateway_api import ROUTES, BackendReference, Route, RouteRule
from evenkeel.kube.objects.networking import Ingress
from evenkeel.kube.snapshot.redaction import is_redacted
from evenkeel.kube.snapshot.snapshot import Snapshot, Unreadable, View

ANNOTATION_BACKEND_PORT = "use-annotation"  # the port of a backend that the AWS controller reads from an annotation


@dataclass(frozen=True)
class RouteTarget:
    """A route's reference to a Service, as (namespace, name). `port` is a number, a name, or None if not given.

    `host` and `url_path` say which requests it gets. `carries_requests` is false for a mirror, and for a backend with
    weight 0 unless its rule has nowhere else to send the requests.
    """

    route: Object
    path: str
    service: tuple[str, str]
    port: int | str | None
    host: str = ""
    url_path: str = ""
    carries_requests: bool = True
    has_zero_weight: bool = False

    @property
    def shown_host(self) -> str:
        """The host, unless a saved snapshot has redacted it. The path is never shown, because it may be a secret."""
        return "" if is_redacted(self.host) else self.host

    def identify(self, value: object) -> str:
        """Return a text that identifies a finding about `value`: the host, a hash of the URL path, and the value.

        The field path is not enough, because another backend may later take the same position in the list. A host or
        path that a saved snapshot has redacted is left out, because its replacement differs in each snapshot.
        """
        is_known = self.url_path and not is_redacted(self.url_path)
        digest = sha256(self.url_path.encode(errors="replace")).hexdigest()[:8] if is_known else ""
        return " ".join(filter(None, (self.shown_host, digest, str(value))))


class Routes(View):
    """Ingresses and Gateway API routes."""

    def gateway_api_routes(self) -> Iterator[Route]:
        """Yield the HTTPRoutes and other Gateway API routes, including those of a service mesh."""
        for kind in ROUTES:
            yield from self.list_objects(kind)

    def targets(self) -> Iterator[RouteTarget]:
        """Yield every reference from an Ingress or a Gateway API route to a Service."""
        for ingress in self.list_objects(Ingress):
            yield from targets_of(ingress)
        for route in self.gateway_api_routes():
            yield from targets_of(route)


def targets_of(route: Ingress | Route) -> Iterator[RouteTarget]:
    """Yield the references of an Ingress or a Gateway API route to Services.

    A backend carries requests if it has a positive weight and is not a mirror. One with weight 0 also counts if its
    rule is a dead end: no backend has a weight, and no filter, such as a redirect, may answer in their place.
    """
    if isinstance(route, Ingress):
        yield from _ingress_targets(route)
        return
    hosts = ",".join(route.spec.hostnames or ())
    for rule_path, rule in with_field_paths("spec.rules", route.spec.rules):
        paths = ",".join(match.path.value for match in rule.matches or () if match.path is not None)
        may_answer = any(
            route_filter.type in ("RequestRedirect", "ExtensionRef") for route_filter in rule.filters or ()
        )
        is_dead_end = not may_answer and not any(backend.weight for backend in rule.backend_refs or ())
        for path, reference in _backends(rule, rule_path):
            if reference.kind == "Service" and reference.group in ("", "core"):
                key = reference.namespace or route.namespace, reference.name
                is_mirror = path.endswith("requestMirror.backendRef")
                carries_requests = (reference.weight > 0 or is_dead_end) and not is_mirror
                yield RouteTarget(
                    route, path, key, reference.port, hosts, paths, carries_requests, not reference.weight
                )


def _ingress_targets(ingress: Ingress) -> Iterator[RouteTarget]:
    """Yield a target for each Service backend of the Ingress, with the host and path that lead to it."""
    matches = [("", "")] if ingress.spec.default_backend is not None else []
    matches += [
        (rule.host, http_path.path)
        for rule in ingress.spec.rules or ()
        if rule.http
        for http_path in rule.http.paths or ()
    ]
    for (path, backend), match in zip(ingress.backends, matches, strict=True):
        service = backend.service
        # A backend with this port names an action that an annotation defines, not a Service.
        is_action = service is not None and service.port.name == ANNOTATION_BACKEND_PORT
        if backend.resource is None and not is_action:
            name, port = (service.name, service.port.name or service.port.number) if service else ("", None)
            yield RouteTarget(ingress, f"{path}.service", (ingress.namespace, name), port, *match)


def routed_services(snapshot: Snapshot, profile: Profile) -> set[tuple[str, str]]:
    """Return the namespace and name of the Services that a route is known to send outside requests to."""
    return set(routed_ports(snapshot, profile))


def routed_ports(snapshot: Snapshot, profile: Profile) -> dict[tuple[str, str], set[int | str | None]]:
    """Return the `RouteTarget.port` values of the routes for outside requests, by the key of their Service."""
    ports: dict[tuple[str, str], set[int | str | None]] = {}
    with suppress(Unreadable):
        for target in Routes(snapshot, profile).targets():
            if not (isinstance(target.route, Route) and is_mesh_route(target.route)):
                ports.setdefault(target.service, set()).add(target.port)
    return ports


def is_mesh_route(route: Route) -> bool:
    """Return whether the route applies to calls between services, not to traffic through a gateway."""
    parents = route.spec.parent_refs or []
    return bool(parents) and all(p.kind == "Service" for p in parents)


def _backends(rule: RouteRule, path: str) -> Iterator[tuple[str, BackendReference]]:
    yield from with_field_paths(f"{path}.backendRefs", rule.backend_refs)
    for filter_path, route_filter in with_field_paths(f"{path}.filters", rule.filters):
        if route_filter.request_mirror is not None:
            yield f"{filter_path}.requestMirror.backendRef", route_filter.request_mirror.backend_ref
