"""Keeps the outage of one backend of a reverse proxy from spreading to the proxy's other backends."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Collection, Iterator, Sequence
from dataclasses import replace

from evenkeel.base.result.dependencies import Edge
from evenkeel.base.result.matrix import Strength
from evenkeel.model.dependencies.inventory import Inventory


def separate_backends(
    inventory: Inventory, edges: Sequence[Edge], proxy_routes: Sequence[Edge], entry_points: Collection[str]
) -> Iterator[Edge]:
    """Yield `edges` and `proxy_routes`, weakened where a proxy would pass an outage from one backend to another.

    `proxy_routes` are the dependencies of reverse proxies on the backends in their configuration files. `entry_points`
    are the Services that get requests from outside the cluster.

    Every routed Service depends on its gateway (an ingress or gateway controller). If the gateway in turn depended on
    its backends, one failed backend would take down all the others, so those edges become soft. Any other proxy fails
    with its backends. But if it has several and one of them calls it, only its clients from outside the cluster inherit
    that.
    """
    gateways = find_gateways(inventory, edges)
    for edge in edges:
        is_route = edge.source in gateways and edge.target in entry_points and edge.strength is Strength.INFERRED
        yield as_gateway_backend(edge) if is_route and not edge.external_only else edge
    if not proxy_routes:
        return
    callers: dict[str, set[str]] = defaultdict(set)
    for edge in edges:
        if edge.strength is not Strength.SOFT:
            callers[edge.target].add(edge.source)
    routes_by_proxy: dict[str, list[Edge]] = defaultdict(list)
    for edge in proxy_routes:
        routes_by_proxy[edge.source].append(edge)
    for proxy, routes in routes_by_proxy.items():
        backends = {route.target for route in routes}
        services = [service.reference for service in inventory.services_of(inventory.by_reference[proxy])]
        proxy_callers = {caller for service in services for caller in callers[service]}
        if proxy in gateways:
            yield from map(as_gateway_backend, routes)
        elif len(backends) > 1 and proxy_callers and not proxy_callers.isdisjoint(_with_workloads(inventory, backends)):
            # A backend calls the proxy. Starting the edges at the proxy's Services, as `external_only`, keeps that
            # backend from inheriting the outages of the other backends.
            yield from (replace(route, source=service, external_only=True) for route in routes for service in services)
        else:
            yield from routes


def find_gateways(inventory: Inventory, edges: Sequence[Edge]) -> set[str]:
    """Return the references of the Services and workloads through which requests from outside reach others."""
    return _with_workloads(inventory, {edge.target for edge in edges if edge.external_only and not edge.target_labels})


def as_gateway_backend(edge: Edge) -> Edge:
    """Return the edge as a soft one: a gateway keeps serving its other routes without this backend."""
    return replace(edge, strength=Strength.SOFT, evidence=f"{edge.evidence} (one backend of a gateway)")


def _with_workloads(inventory: Inventory, references: Collection[str]) -> set[str]:
    """Return the references together with those of the workloads behind the Services among them."""
    expanded = set(references)
    for reference in references:
        if service := inventory.services.by_reference(reference):
            expanded.update(component.reference for component in inventory.behind(service))
    return expanded
