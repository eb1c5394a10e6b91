"""Finds where a service mesh sends the requests for a Service through a waypoint, or on to other Services."""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from evenkeel.base.result.dependencies import Edge
from evenkeel.base.result.matrix import Strength
from evenkeel.kube.objects.base import Object
from evenkeel.kube.objects.cluster import Namespace
from evenkeel.kube.objects.gateway_api import ROUTES
from evenkeel.kube.objects.istio import MESH_GATEWAY, VirtualService
from evenkeel.kube.objects.networking import Service
from evenkeel.model.dependencies.controllers import Controllers
from evenkeel.model.dependencies.detections import Detection, Gap
from evenkeel.model.dependencies.inventory import Inventory
from evenkeel.model.dependencies.route_backends import gateway_api_backends, istio_backends

WAYPOINT_LABEL = "istio.io/use-waypoint"
WAYPOINT_NAMESPACE_LABEL = "istio.io/use-waypoint-namespace"
UNKNOWN_WAYPOINT = "no pods were found for these waypoints"


def detect(inventory: Inventory) -> Iterator[Detection]:
    """Yield an edge from each Service to the Services and waypoints that its requests are sent to."""
    services = inventory.services
    for virtual_service in inventory.snapshot.list_objects(VirtualService):
        spec = virtual_service.typed_spec
        if MESH_GATEWAY in (spec.gateways or [MESH_GATEWAY]):
            backends = istio_backends(virtual_service, inventory)
            for host in spec.hosts or ():
                yield from _redirections(virtual_service, services.resolve(host, virtual_service.namespace), backends)
    for kind in ROUTES:
        for route in inventory.snapshot.list_objects(kind):
            for parent in route.spec.parent_refs or ():
                if parent.kind == "Service":
                    service = services.by_key.get((parent.namespace or route.namespace, parent.name))
                    yield from _redirections(route, service, gateway_api_backends(route, services))
    yield from _waypoints(inventory)


def _redirections(route: Object, service: Service | None, backends: Sequence[Service]) -> Iterator[Edge]:
    """Yield the edges to a route's backends. Each of several backends gets only some requests, so it is not hard."""
    if service is None:
        return
    strength = Strength.HARD if len(backends) == 1 else Strength.INFERRED
    for backend in backends:
        evidence = f"{route.reference}: it routes {service.name} to {backend.name}"
        yield Edge(service.reference, backend.reference, strength, evidence)


def _waypoints(inventory: Inventory) -> Iterator[Detection]:
    """Yield the edges to waypoints. A Service's own label takes precedence over that of its namespace.

    Source: Istio documentation, "Configure waypoint proxies".
    """
    controllers = Controllers(inventory)
    namespaces = {
        namespace_object.name: namespace_object for namespace_object in inventory.snapshot.list_objects(Namespace)
    }
    for service in inventory.services.by_key.values():
        labelled = service if WAYPOINT_LABEL in service.labels else namespaces.get(service.namespace)
        if labelled is None or labelled.labels.get(WAYPOINT_LABEL, "none") == "none" or service.headless:
            continue
        name = labelled.labels[WAYPOINT_LABEL]
        namespace = labelled.labels.get(WAYPOINT_NAMESPACE_LABEL, service.namespace)
        proxies = controllers.of_gateway(namespace, name)
        if proxies is None and inventory.snapshot.live:
            yield Gap(UNKNOWN_WAYPOINT, f"{namespace}/{name}")
        if proxies is not None and "gateway.istio.io/managed" not in service.labels:  # not a proxy's own Service
            evidence = f"{labelled.reference}: label {WAYPOINT_LABEL}"
            yield from (Edge(service.reference, target, proxies.strength, evidence) for target in proxies.targets)
