"""Checks the step from a route, such as an Ingress, to a port of its Service.

A `Break` is a problem that makes requests fail even without a disruption. A `RouteTarget` is a route's reference to one
backend Service.
"""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import replace

from evenkeel.base.result.cause_codes import CauseCode
from evenkeel.kube.objects.base import Metadata, Object, with_field_paths
from evenkeel.kube.objects.gateway_api import GROUP, ROUTES, ReferenceGrant, Route, UDPRoute
from evenkeel.kube.objects.gateways import IngressRoute, Middleware
from evenkeel.kube.objects.knative import KnativeService
from evenkeel.kube.objects.networking import Ingress, Service
from evenkeel.kube.snapshot.namespace_coverage import covers_namespace
from evenkeel.kube.snapshot.snapshot import Snapshot
from evenkeel.kube.snapshot.views.operators import possible_owner
from evenkeel.kube.snapshot.views.routes import RouteTarget, is_mesh_route, targets_of
from evenkeel.kube.unstructured import mappings, text
from evenkeel.model.dependencies.inventory import inventory_of
from evenkeel.model.reachability.entries import product_route_targets, routed_requests
from evenkeel.model.reachability.ingress_controller import NGINX, backend_ports, controller_of, is_redirected
from evenkeel.model.reachability.request import Break, Certainty, Origin, Request

CONTROL = "ACC-06"


def check_request(snapshot: Snapshot, request: Request) -> Iterator[Break]:
    """Yield what keeps the request's route from leading to its Service.

    For a request from any client (`ANYWHERE`) in manifests, check instead whether a route misspells the Service's name.
    """
    target = request.route
    if target is not None:
        yield from check_backend(snapshot, target, request.service)
    elif request.origin is Origin.ANYWHERE and not snapshot.live:
        yield from _check_unrouted(snapshot, request.service)


def missing_services(snapshot: Snapshot) -> Iterator[tuple[Service, Break]]:
    """Yield a placeholder Service and a break for each Service that a route names but that does not exist.

    Nothing is yielded for manifests, because they are often incomplete. There, the missing Service is reported as a
    finding, and as a possible break of the Services that the route may have meant.
    """
    targets = snapshot.derive(_dangling_targets) if snapshot.live else ()
    for (namespace, name), target in {dangling.service: dangling for dangling in targets}.items():
        yield Service(metadata=Metadata(name=name, namespace=namespace)), _missing_service(target)


def _check_unrouted(snapshot: Snapshot, service: Service) -> Iterator[Break]:
    """Yield a possible break if a route that names a missing Service may have meant this one.

    The route must name the same namespace and a matching port, and no other route may lead to this Service. A missing
    Service that an operator may create is ignored.
    """
    for target in snapshot.derive(_dangling_targets):
        namespace, name = target.service
        has_port = any(target.port in (None, port.port, port.name) for port in service.spec.ports or ())
        if namespace != service.namespace or not has_port or possible_owner(snapshot, namespace, name):
            continue
        if all(request.service is not service for request in snapshot.derive(routed_requests)):
            what = f"its backend Service {namespace}/{name} is not in these manifests, and may mean {service.name}"
            yield replace(_missing_service(target), what=what, certainty=Certainty.POSSIBLE)
        return


def _dangling_targets(snapshot: Snapshot) -> list[RouteTarget]:
    """Return the references of routes to Services that do not exist.

    A reference is left out if it gets no requests, if it names a Knative Service, or if its namespace was not read. The
    result is empty if the Services or Knative Services could not be read.
    """
    if not snapshot.unreadable.keys().isdisjoint((Service, KnativeService)):
        return []
    inventory = snapshot.derive(inventory_of)
    namespaces_read = {snapshot.namespace} if snapshot.namespace else snapshot.dumped_namespaces  # empty: all
    routes = [route for kind in ROUTES for route in inventory.snapshot.list_objects(kind) if not is_mesh_route(route)]
    targets = [
        *(target for ingress in inventory.snapshot.list_objects(Ingress) for target in targets_of(ingress)),
        *(target for route in routes for target in targets_of(route)),
        *product_route_targets(snapshot),
    ]
    return [
        target
        for target in targets
        if target.carries_requests
        and target.service[1]
        and target.service not in inventory.services.by_key
        and not is_redirected(snapshot, target)
        and not snapshot.get_object(KnativeService, *target.service)
        and (not namespaces_read or target.service[0] in namespaces_read)
    ]


def _missing_service(target: RouteTarget) -> Break:
    namespace, name = target.service
    return Break(
        subject=target.route,
        code=CauseCode.MISSING_ROUTE_SERVICE,
        control=CONTROL,
        what=f"its backend Service {namespace}/{name} does not exist",
        summary=f"{target.route.reference} names a Service that does not exist",
        remedy="Correct the Service's name in the route, or delete the route",
        missing=([Service, KnativeService], namespace),
    )


def check_backend(snapshot: Snapshot, target: RouteTarget, service: Service) -> Iterator[Break]:
    """Yield what stops a route to an existing Service: its port, protocol, weight, ReferenceGrant or Middleware.

    Source: Kubernetes documentation, "Ingress"; Gateway API documentation, "ReferenceGrant" and BackendRef.
    """
    route = target.route
    name = "/".join(target.service)
    ports = service.spec.ports or []
    if isinstance(route, Ingress | Route):
        accepts_any_port = service.spec.type == "ExternalName" and not ports
    else:  # the custom resource of a proxy, such as Traefik's IngressRoute
        accepts_any_port = service.spec.type == "ExternalName" or not target.port
    used = backend_ports(snapshot, target, service)
    names_service_port = any(target.port in (port.port, port.name) for port in ports)
    controller = controller_of(snapshot, target)
    # If the route names no port of the Service, `used` has the ports whose targetPort it names instead.
    nginx_finds_port = bool(used) and controller.product == NGINX and controller.is_shown
    if not (accepts_any_port or names_service_port or nginx_finds_port):
        problem = f"Service {name} has no port {target.port}" if target.port else f"names no port of Service {name}"
        port_list = ", ".join(f"{port.name} {port.port}".strip() for port in ports) or "none"
        certainty = Certainty.CERTAIN
        if used:
            port_list += ". Only some controllers, such as ingress-nginx, accept its targetPort instead"
            certainty = Certainty.POSSIBLE if controller.product else Certainty.LIKELY
        yield Break(
            subject=route,
            code=CauseCode.WRONG_ROUTE_PORT,
            control=CONTROL,
            what=f"{problem}; it has {port_list}",
            summary=f"{route.reference} names a wrong port",
            remedy="Name a port of the Service in the route, not the container's",
            certainty=certainty,
            path=f"{target.path}.port",
            value=target.port,
            target=target.identify(target.port),
        )
    protocol = "UDP" if isinstance(route, UDPRoute) else "TCP"
    protocols = {port.protocol or "TCP" for port in used}
    if protocols and protocol not in protocols:
        yield Break(
            subject=route,
            code=CauseCode.WRONG_ROUTE_PORT,
            control=CONTROL,
            what=f"needs {protocol}, but port {target.port} of Service {name} is {min(protocols)}",
            certainty=Certainty.POSSIBLE,  # some proxies connect to the pods whatever the protocol
        )
    if target.has_zero_weight and target.carries_requests:
        yield Break(
            subject=route,
            code=CauseCode.ROUTE_WITHOUT_WEIGHT,
            control=CONTROL,
            what=f"gives weight 0 to {name} and to every other backend of its rule, so it forwards nothing",
            summary=f"{route.reference} gives all backends weight 0",
            remedy="Give one backend of the rule a weight above 0",
            path=f"{target.path}.weight",
            value=0,
            target=target.identify(name),
        )
    if isinstance(route, IngressRoute):
        yield from _missing_middlewares(snapshot, route, target)
    if isinstance(route, Route) and not may_refer_to(snapshot, route, "Service", target.service):
        yield Break(
            subject=route,
            code=CauseCode.ROUTE_NOT_ACCEPTED,
            control=CONTROL,
            what=f"no ReferenceGrant in {service.namespace} allows it to use {name}",
            summary=f"{route.reference} has no ReferenceGrant",
            remedy=f"Add a ReferenceGrant in {service.namespace}",
            path=target.path,
            value=name,
            target=target.identify(name),
            missing=([ReferenceGrant], service.namespace),
        )


def _missing_middlewares(snapshot: Snapshot, route: IngressRoute, target: RouteTarget) -> Iterator[Break]:
    """Yield a break for each missing Middleware of the target's rule, because Traefik then drops that rule.

    The break is only possible if the input has no Middleware in that namespace, because it may have left the kind out.
    """
    for rule_path, rule in with_field_paths("spec.routes", mappings(route.spec, "routes")):
        references = mappings(rule, "middlewares") if target.path.startswith(f"{rule_path}.") else []
        for path, reference in with_field_paths(f"{rule_path}.middlewares", references):
            namespace, name = text(reference, "namespace") or route.namespace, text(reference, "name")
            if "@" in name or not covers_namespace(snapshot, namespace):  # with @, it names its provider
                continue
            if snapshot.get_object(Middleware, namespace, name) is None:
                certainty = Certainty.CERTAIN if snapshot.live else Certainty.LIKELY
                yield Break(
                    subject=route,
                    code=CauseCode.ROUTE_NOT_ACCEPTED,
                    control=CONTROL,
                    what=f"its Middleware {namespace}/{name} was not found, and without it Traefik drops the route",
                    summary=f"{route.reference} names a Middleware that does not exist",
                    remedy="Create the Middleware, or correct its name in the route",
                    certainty=certainty if snapshot.list_in_namespace(Middleware, namespace) else Certainty.POSSIBLE,
                    path=path,
                    value=name,
                    missing=([Middleware], namespace),
                )


def may_refer_to(snapshot: Snapshot, source: Object, kind: str, key: tuple[str, str]) -> bool:
    """Return whether a route or Gateway may use an object of a core kind. Another namespace needs a ReferenceGrant."""
    namespace, name = key
    if namespace == source.namespace:
        return True
    return any(
        any((f.group, f.kind, f.namespace) == (GROUP, source.kind, source.namespace) for f in grant.spec.from_ or ())
        and any(t.group in ("", "core") and t.kind == kind and t.name in ("", name) for t in grant.spec.to or ())
        for grant in snapshot.list_objects(ReferenceGrant)
        if grant.namespace == namespace
    )
