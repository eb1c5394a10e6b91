"""Recognizes databases, caches and message brokers, and finds those whose clients are unknown."""

from __future__ import annotations

from collections.abc import Iterator

from evenkeel.base.result.dependencies import DependencyGraph
from evenkeel.kube.snapshot.views.software import image_name
from evenkeel.model.dependencies.detections import Gap
from evenkeel.model.dependencies.inventory import Component, Inventory
from evenkeel.model.software.catalogue import PRODUCT_BY_PORT, product_of
from evenkeel.model.software.product import Product

NO_CLIENT = "no client of these data stores was found, so declare the workloads that need them"


def is_backing_service(component: Component) -> bool:
    """Return whether the component's first container runs a database, cache or broker that calls no application."""
    product = _main_product(component)
    return product is not None and product.backing_service


def _main_product(component: Component) -> Product | None:
    return next((product_of(image_name(container.image)) for container in component.spec.containers or ()), None)


def without_clients(inventory: Inventory, graph: DependencyGraph) -> Iterator[Gap]:
    """Yield a gap for each data store that has a Service, but no known client inside or outside the cluster.

    Its address is probably in a Secret or in an image, so the graph lacks a dependency. A data store is recognized by
    its image or by a well-known port.
    """
    with_clients = {edge.target for edge in graph.edges} | graph.entry_points
    for component in inventory.components:
        if not component.serves or component.reference in with_clients:
            continue
        services = inventory.services_of(component)
        if not services or any(service.reference in with_clients for service in services):
            continue
        ports = (port.port for service in services for port in service.spec.ports or ())
        if _main_product(component) is not None or any(port in PRODUCT_BY_PORT for port in ports):
            yield Gap(NO_CLIENT, component.reference)
