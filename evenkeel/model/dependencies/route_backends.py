"""Lists the Services to which a route sends requests. Mirrors and backends with the weight 0 are left out."""

from __future__ import annotations

from evenkeel.kube.objects.gateway_api import Route
from evenkeel.kube.objects.istio import VirtualService, route_destinations
from evenkeel.kube.objects.networking import Ingress, Service
from evenkeel.model.dependencies.hosts import ServiceDirectory
from evenkeel.model.dependencies.inventory import Inventory


def ingress_backends(ingress: Ingress, services: ServiceDirectory) -> list[Service]:
    """Return the backends of an Ingress."""
    return services.existing(
        (ingress.namespace, backend.service.name) for _, backend in ingress.backends if backend.service
    )


def gateway_api_backends(route: Route, services: ServiceDirectory) -> list[Service]:
    """Return the backends of a route of the Gateway API."""
    return services.existing(
        (backend.namespace or route.namespace, backend.name)
        for rule in route.spec.rules or ()
        for backend in rule.backend_refs or ()
        if backend.kind == "Service" and backend.group in ("", "core") and backend.weight
    )


def istio_backends(route: VirtualService, inventory: Inventory) -> list[Service]:
    """Return the backends of a VirtualService and of those that it delegates to."""
    return inventory.services.existing(service.key for service, _ in istio_destinations(route, inventory))


def istio_destinations(route: VirtualService, inventory: Inventory) -> list[tuple[Service, str]]:
    """Return each Service that a VirtualService routes to with the name of the subset, which may be empty."""
    delegates = [
        inventory.snapshot.get_object(VirtualService, rule.delegate.namespace or route.namespace, rule.delegate.name)
        for rule in route.typed_spec.http or ()
        if rule.delegate is not None
    ]
    named = [
        (inventory.services.resolve(weighted.destination.host, virtual_service.namespace), weighted.destination.subset)
        for virtual_service in (route, *delegates)
        if virtual_service is not None
        for _, split in route_destinations(virtual_service)
        for weighted in split
        # A destination without a weight gets requests only if no other destination of its rule has one.
        if weighted.weight or not any(other.weight for other in split)
    ]
    return [(service, subset) for service, subset in named if service is not None]
