"""Lists the requests that each Service gets: through routes, load balancers and node ports, and from its callers."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterator, Sequence

from evenkeel.base.result.dependencies import OTHER_PORT, Call, DependencyGraph, Edge
from evenkeel.base.result.matrix import Strength
from evenkeel.kube.objects.base import CustomResource, with_field_paths
from evenkeel.kube.objects.gateway_api import Route
from evenkeel.kube.objects.istio import VirtualService, route_destinations
from evenkeel.kube.objects.networking import Ingress, Service, ServicePort
from evenkeel.kube.snapshot.redaction import is_redacted
from evenkeel.kube.snapshot.snapshot import Snapshot
from evenkeel.kube.snapshot.views.ports import is_metrics_port_name
from evenkeel.kube.snapshot.views.routes import RouteTarget, targets_of
from evenkeel.kube.unstructured import mappings, text
from evenkeel.model.dependencies.detectors.routes import PRODUCT_ROUTES, Attachment, attachments
from evenkeel.model.dependencies.inventory import Component, Inventory, inventory_of, is_exposed
from evenkeel.model.reachability.ingress_controller import backend_ports, is_redirected
from evenkeel.model.reachability.request import Origin, Request


def requests_by_service(snapshot: Snapshot, graph: DependencyGraph) -> dict[str, list[Request]]:
    """Return the known requests to each Service, by its reference. Callers that can do without it are left out."""
    inventory = snapshot.derive(inventory_of)
    requests: dict[str, list[Request]] = defaultdict(list)
    for request in snapshot.derive(routed_requests):
        requests[request.service.reference].append(request)
    for service in filter(is_exposed, inventory.services.by_key.values()):
        # The node port of a routed Service is usually there only for the route's load balancer.
        if service.spec.type != "NodePort" or service.reference not in requests:
            requests[service.reference].append(Request(Origin.OUTSIDE, service, client_ports(service)))
    for edge in graph.edges:
        if (edge.strength is Strength.SOFT and not edge.at_start) or edge.external_only:
            continue
        caller = inventory.by_reference.get(edge.source)
        needed = inventory.services.by_reference(edge.target)
        if caller is not None and caller.serves and needed is not None:
            requests[edge.target] += _requests_of_caller(edge, caller, needed)
    return requests


def _requests_of_caller(edge: Edge, caller: Component, service: Service) -> Iterator[Request]:
    """Yield the requests that stand for the caller's dependency (`edge`) on the Service.

    Normally there is one request for each address in the caller's settings (`edge.calls`). A hard dependency shows that
    some port must answer, but not that each address is in use. So it gets one certain request for any port, and its
    addresses become uncertain requests, unless there is only one address and it is certain or covers all ports.
    """
    ports = service.spec.ports or ()
    any_port = Request(Origin.CALLER, service, ports, [caller], None, edge.strength is Strength.HARD)
    # A caller that was only seen in traffic may just scrape metrics, so the metrics ports count for it too.
    if not (edge.calls or any_port.certain):
        yield any_port
        return
    calls = edge.calls or (Call(),)
    requests = [any_port._replace(ports=_called_ports(call, service), call=call) for call in calls]
    if not any_port.certain or (len(calls) == 1 and (calls[0].certain or list(requests[0].ports) == list(ports))):
        yield from requests
    else:
        yield any_port
        yield from (request._replace(certain=False) for request in requests)


def _called_ports(call: Call, service: Service) -> Sequence[ServicePort]:
    """Return the ports that a caller's address leads to, or all ports except those for metrics if it shows none.

    The result is empty if the name is only looked up, or if a cluster IP lacks the port. The name of a headless Service
    resolves to its pods, so there the address's port is a port of the pods, and is compared with the targetPorts.

    Source: Kubernetes documentation, "Service", section "Headless Services".
    """
    ports = service.spec.ports or ()
    if call.lookup_only:
        return ()
    if not call.port or (service.headless and call.port == OTHER_PORT):
        return client_ports(service)
    named = [port for port in ports if port.port == call.port]
    if not service.headless:
        return named
    direct = ServicePort(port=call.port, protocol=named[0].protocol if named else "TCP")
    return [port for port in ports if port.target == call.port] or [direct]


def client_ports(service: Service) -> Sequence[ServicePort]:
    """Return the ports of a Service without those for metrics, unless it has no others."""
    ports = service.spec.ports or ()
    return [port for port in ports if not is_metrics_port_name(port.name)] or ports


def serves_only_metrics(service: Service) -> bool:
    """Return whether the names of all ports of the Service mark them as metrics ports."""
    ports = service.spec.ports or ()
    return bool(ports) and all(is_metrics_port_name(port.name) for port in ports)


def routed_requests(snapshot: Snapshot) -> list[Request]:
    """Return a request for each backend of a route from outside, if its Service exists.

    The clients of such a request are the proxies that serve the route, such as the pods of an ingress controller. A
    cloud load balancer has no pods, so its requests come directly from outside. A request is not certain if the route's
    controller was only inferred.
    """
    inventory = snapshot.derive(inventory_of)
    requests = []
    for attachment in attachments(inventory):
        proxies = attachment.proxies
        is_cloud_load_balancer = proxies is not None and not proxies.targets
        origin = Origin.OUTSIDE if is_cloud_load_balancer else Origin.PROXY
        clients = (
            [component for target in proxies.targets for component in _components(inventory, target)] if proxies else []
        )
        certain = proxies is None or proxies.strength is Strength.HARD
        for target in _targets(attachment, inventory):
            service = inventory.services.by_key.get(target.service)
            if service is not None and target.carries_requests and not is_redirected(snapshot, target):
                ports = backend_ports(snapshot, target, service) or client_ports(service)
                requests.append(Request(origin, service, ports, clients, target, certain))
    return requests


def _components(inventory: Inventory, reference: str) -> Sequence[Component]:
    if service := inventory.services.by_reference(reference):
        return [component for component in inventory.behind(service) if component.serves]
    return [inventory.by_reference[reference]]


def _targets(attachment: Attachment, inventory: Inventory) -> Sequence[RouteTarget]:
    """Return the route's references to Services. A backend whose reference can't be read gets one without a port."""
    route = attachment.route
    if isinstance(route, Ingress | Route):
        return list(targets_of(route))
    with_port: list[RouteTarget] = []
    if isinstance(route, VirtualService):
        with_port += _istio_targets(route, inventory)
    elif isinstance(route, CustomResource):
        with_port += product_targets(route)
    backends = {service.key for service in attachment.backends}
    others = sorted(backends - {target.service for target in with_port})
    return [
        *(t for t in with_port if t.service in backends),
        *(RouteTarget(route, "spec", key, None) for key in others),
    ]


def _istio_targets(route: VirtualService, inventory: Inventory) -> Iterator[RouteTarget]:
    hosts = ",".join(route.typed_spec.hosts or ())
    for split_path, split in route_destinations(route):
        for path, weighted in with_field_paths(split_path, split):
            port = weighted.destination.port
            if service := inventory.services.resolve(weighted.destination.host, route.namespace):
                number = port.number if port is not None else None
                is_used = bool(weighted.weight) or not any(other.weight for other in split)
                yield RouteTarget(route, f"{path}.destination", service.key, number, hosts, "", is_used)


def product_targets(route: CustomResource) -> Iterator[RouteTarget]:
    """Yield the references to Services in a route of Traefik, Contour or APISIX."""
    for kind, _, rules_field, backends_field, name_field in PRODUCT_ROUTES:
        rules = mappings(route.spec, rules_field) if isinstance(route, kind) else ()
        for rule_path, rule in with_field_paths(f"spec.{rules_field}", rules):
            for path, backend in with_field_paths(f"{rule_path}.{backends_field}", mappings(rule, backends_field)):
                port = text(backend, "port") or text(backend, "servicePort")
                name = text(backend, name_field)
                # A name with "@" belongs to another Traefik provider, and is not a Kubernetes Service.
                if text(backend, "kind") in ("", "Service") and "@" not in name:
                    key = text(backend, "namespace") or route.namespace, name
                    host, url_path = text(route.spec, "virtualhost.fqdn"), text(rule, "match")
                    yield RouteTarget(route, path, key, _known_port(port), host, url_path)


def _known_port(port: str) -> int | str | None:
    """Return the port as a number or a name, or None if it is empty or a saved snapshot has redacted it."""
    if port.isdecimal():
        return int(port)
    return None if is_redacted(port) else port or None


def product_route_targets(snapshot: Snapshot) -> list[RouteTarget]:
    """Return the references to Services in all readable routes of Traefik, Contour and APISIX."""
    known = snapshot.derive(inventory_of).snapshot
    return [
        target for kind, *_ in PRODUCT_ROUTES for route in known.list_objects(kind) for target in product_targets(route)
    ]
