"""Finds the entry points, and the ingress controllers and gateways through which requests from outside reach them."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from typing import NamedTuple

from evenkeel.base.result.dependencies import Edge
from evenkeel.base.result.matrix import Strength
from evenkeel.kube.objects.base import CustomResource, Object
from evenkeel.kube.objects.gateway_api import ROUTES
from evenkeel.kube.objects.gateways import ApisixRoute, HTTPProxy, IngressRoute
from evenkeel.kube.objects.istio import MESH_GATEWAY, IstioGateway, VirtualService
from evenkeel.kube.objects.networking import Ingress, Service
from evenkeel.kube.objects.openshift import OpenShiftRoute
from evenkeel.kube.unstructured import mapping, mappings, text
from evenkeel.model.dependencies.controllers import CLASS_ANNOTATION, OPENSHIFT_ROUTER_LABEL, Controllers, Proxies
from evenkeel.model.dependencies.detections import Detection, EntryPoint, Gap
from evenkeel.model.dependencies.inventory import ANY_NAMESPACE, Inventory, is_exposed
from evenkeel.model.dependencies.route_backends import gateway_api_backends, ingress_backends, istio_backends

UNKNOWN_CONTROLLER = "no ingress controller or gateway pods were found for these routes, so declare them"
NO_CONTROLLER_PODS = "no pods of its controller were found"
PRODUCT_ROUTES: Sequence[tuple[type[CustomResource], str, str, str, str]] = (
    (IngressRoute, "traefik", "routes", "services", "name"),
    (HTTPProxy, "contour", "routes", "services", "name"),
    (ApisixRoute, "apisix", "http", "backends", "serviceName"),
)
"""Each product's own kind of route, with the fields of its rules, of a rule's backends and of a backend's name."""


class Attachment(NamedTuple):
    """A route, the field that attaches it to a controller or gateway, that one's proxies, and the route's backends."""

    route: Object
    field: str
    proxies: Proxies | None
    backends: Sequence[Service]


def detect(inventory: Inventory) -> Iterator[Detection]:
    """Yield the entry points, and an edge from each route's backends to the proxies that serve the route.

    An entry point is a Service that clients outside the cluster reach, directly or through a route. If a cluster has no
    known proxy for a route, a gap is yielded, with a dependency of each backend on the proxy that was not found.
    """
    for service in inventory.services.by_key.values():
        if is_exposed(service):
            yield EntryPoint(service.reference)
    for route, field, proxies, backends in attachments(inventory):
        if proxies is None and inventory.snapshot.live:  # manifests rarely include the controller
            unresolved = tuple(
                Edge(backend.reference, route.reference, Strength.HARD, NO_CONTROLLER_PODS, external_only=True)
                for backend in backends
            )
            yield Gap(UNKNOWN_CONTROLLER, route.reference, unresolved)
        proxies = proxies or Proxies()
        for backend in backends:
            yield EntryPoint(backend.reference)
            for target in proxies.targets:
                evidence = f"{route.reference}: {field}"
                yield Edge(backend.reference, target, proxies.strength, evidence, external_only=True)


def attachments(inventory: Inventory) -> Iterator[Attachment]:
    """Yield the routes of all kinds for requests from outside, once for each controller or gateway that serves them."""
    controllers = Controllers(inventory)
    for of_kind in (_ingresses, _gateway_api_routes, _virtual_services, _openshift_routes, _product_routes):
        yield from of_kind(inventory, controllers)


def _ingresses(inventory: Inventory, controllers: Controllers) -> Iterator[Attachment]:
    for ingress in inventory.snapshot.list_objects(Ingress):
        if name := ingress.spec.ingress_class_name or "":
            field = f"spec.ingressClassName is {name}"
        elif ingress.annotations.get(CLASS_ANNOTATION):
            field = f"annotation {CLASS_ANNOTATION}"
        else:
            field = "it names no class"
        backends = ingress_backends(ingress, inventory.services)
        yield Attachment(ingress, field, controllers.of_ingress(ingress), backends)


def _gateway_api_routes(inventory: Inventory, controllers: Controllers) -> Iterator[Attachment]:
    for kind in ROUTES:
        for route in inventory.snapshot.list_objects(kind):
            for parent in route.spec.parent_refs or ():
                if parent.kind != "Service":
                    namespace = parent.namespace or route.namespace
                    field = f"spec.parentRefs names {parent.kind} {namespace}/{parent.name}"
                    proxies = controllers.of_gateway(namespace, parent.name)
                    yield Attachment(route, field, proxies, gateway_api_backends(route, inventory.services))


def _virtual_services(inventory: Inventory, controllers: Controllers) -> Iterator[Attachment]:
    snapshot = inventory.snapshot
    for route in snapshot.list_objects(VirtualService):
        for gateway_name in route.typed_spec.gateways or ():
            if gateway_name == MESH_GATEWAY:
                continue
            gateway = snapshot.get_object(IstioGateway, *_gateway_key(gateway_name, route.namespace))
            selector = gateway.selector if gateway is not None else {}
            if any("egress" in value for value in selector.values()):
                continue
            selected = inventory.with_labels(ANY_NAMESPACE, selector) if selector else []
            field = f"spec.gateways names {gateway.reference}" if gateway is not None else "spec.gateways"
            proxies = controllers.proxies(selected, identified=True)
            yield Attachment(route, field, proxies, istio_backends(route, inventory))


def _gateway_key(name: str, route_namespace: str) -> tuple[str, str]:
    """Return the namespace and name for `name`, `namespace/name` or the older `name.namespace.svc.cluster.local`."""
    if "/" in name:
        namespace, _, name = name.partition("/")
        return route_namespace if namespace == "." else namespace, name
    labels = name.split(".")
    return labels[1] if len(labels) > 1 else route_namespace, labels[0]


def _openshift_routes(inventory: Inventory, controllers: Controllers) -> Iterator[Attachment]:
    for route in inventory.snapshot.list_objects(OpenShiftRoute):
        names = sorted({admission.router_name for admission in route.status.ingress or ()}) or ["default"]
        routers = [
            router for name in names for router in inventory.with_labels(ANY_NAMESPACE, {OPENSHIFT_ROUTER_LABEL: name})
        ]
        targets = (route.spec.to, *(route.spec.alternate_backends or ()))
        backends = inventory.services.existing(
            (route.namespace, target.name) for target in targets if target.weight != 0
        )
        field = f"its router is {', '.join(names)}"
        yield Attachment(route, field, controllers.proxies(routers, identified=True), backends)


def _product_routes(inventory: Inventory, controllers: Controllers) -> Iterator[Attachment]:
    for kind, product, rules_field, backends_field, name_field in PRODUCT_ROUTES:
        for route in inventory.snapshot.list_objects(kind):
            rules = [*mappings(route.spec, rules_field), mapping(route.spec, "tcpproxy")]
            keys = [
                (text(backend, "namespace") or route.namespace, text(backend, name_field))
                for rule in rules
                for backend in mappings(rule, backends_field)
                if text(backend, "kind") in ("", "Service")
            ]
            backends = inventory.services.existing(keys)
            yield Attachment(route, f"spec.{rules_field}", controllers.of_product(product), backends)
