"""Checks whether a route's proxy or a caller can connect to pods for which Istio accepts only mutual TLS.

A `Break` is a problem that makes requests fail even without a disruption.
"""

from __future__ import annotations

from collections.abc import Mapping

from evenkeel.base.result.cause_codes import CauseCode
from evenkeel.kube import selectors
from evenkeel.kube.objects.base import Object
from evenkeel.kube.objects.cluster import Namespace
from evenkeel.kube.objects.gateway_api import Gateway, GatewayClass, Route
from evenkeel.kube.objects.istio import PeerAuthentication, VirtualService
from evenkeel.kube.objects.networking import ServicePort
from evenkeel.kube.snapshot.snapshot import Snapshot
from evenkeel.kube.snapshot.views.ports import targets_container_port
from evenkeel.kube.snapshot.views.sidecars import istio_injects
from evenkeel.model.dependencies.inventory import ANY_NAMESPACE, Component, Inventory, inventory_of
from evenkeel.model.reachability.hops.route import CONTROL
from evenkeel.model.reachability.peers import Peer, pods_of
from evenkeel.model.reachability.request import Break, Certainty, Origin, Request

_PROXY = "istio-proxy"
_AMBIENT_LABEL = "istio.io/dataplane-mode"


def check_request(snapshot: Snapshot, request: Request) -> list[Break]:
    """Return a possible break for each port in STRICT mode, unless the client is in the mesh.

    A route's proxy must be known to be in it. A caller is doubted only if it is known to be outside.

    Source: Istio documentation, "PeerAuthentication".
    """
    inventory = snapshot.derive(inventory_of)
    known = inventory.snapshot
    if request.origin is Origin.ANYWHERE or not known.list_objects(PeerAuthentication):
        return []
    is_meshed = may_be_in_mesh if request.origin is Origin.CALLER else is_in_mesh
    by_istio = request.route is not None and _is_served_by_istio(known, request.route.route)
    if by_istio or any(is_meshed(known, client) for client in request.clients):
        return []
    client = f"the proxy of {request.source}" if request.route else request.source
    servers = [
        component
        for component in inventory.behind(request.service)
        # Istio's own gateways accept plain connections.
        if component.serves
        and is_in_mesh(known, component)
        and any(c.name != _PROXY for c in component.spec.containers or ())
    ]
    return [
        Break(
            subject=policy,
            code=CauseCode.MUTUAL_TLS_REQUIRED,
            control=CONTROL,
            what=f"is STRICT for {server.reference}, and nothing shows {client} in the mesh",
            certainty=Certainty.POSSIBLE,
            port=port,
        )
        for server in servers
        for port in request.ports
        if (policy := strict_policy(inventory, server, port))
    ]


def is_tunnelled(snapshot: Snapshot, request: Request, client: Component | None, server: Component | None) -> bool:
    """Return whether both ends are in Istio's mesh and one is in ambient mode, so that TCP goes to port 15008.

    Without a `client`, that is the proxy of the request's route.

    Source: Istio documentation, "Ambient and Kubernetes NetworkPolicy".
    """
    known = snapshot.derive(inventory_of).snapshot
    if server is None or not any(
        component is not None and is_ambient(known, component) for component in (client, server)
    ):
        return False
    by_istio = request.route is not None and _is_served_by_istio(known, request.route.route)
    return is_in_mesh(known, server) and (by_istio or (client is not None and is_in_mesh(known, client)))


def is_ambient(snapshot: Snapshot, component: Component) -> bool:
    """Return whether the label of the pods, or else of their namespace, puts them in Istio's ambient mode."""
    labels = _namespace_labels(snapshot, component)
    mode = component.pod_labels.get(_AMBIENT_LABEL, labels.get(_AMBIENT_LABEL))
    return mode == "ambient" and not component.spec.host_network and not istio_injects(labels, component.pod_metadata)


def _namespace_labels(snapshot: Snapshot, component: Component) -> Mapping[str, str]:
    namespace = snapshot.get_object(Namespace, "", component.namespace)
    return namespace.labels if namespace is not None else {}


def _is_served_by_istio(snapshot: Snapshot, route: Object) -> bool:
    if not isinstance(route, Route):
        return isinstance(route, VirtualService)
    for parent in route.spec.parent_refs or ():
        if gateway := snapshot.get_object(Gateway, parent.namespace or route.namespace, parent.name):
            name = gateway.spec.gateway_class_name
            defined = snapshot.get_object(GatewayClass, "", name)
            # istiod creates the class `istio` itself, so no manifest has it.
            if defined.spec.controller_name.startswith("istio.io/") if defined else name == "istio":
                return True
    return False


def may_be_in_mesh(snapshot: Snapshot, component: Component) -> bool:
    """Return whether the pods are in Istio's mesh, or the input lacks their Namespace, whose labels decide that."""
    if snapshot.live or snapshot.get_object(Namespace, "", component.namespace) is not None:
        return is_in_mesh(snapshot, component)
    return istio_injects({"istio-injection": "enabled"}, component.pod_metadata) or is_in_mesh(snapshot, component)


def root_namespaces(inventory: Inventory) -> set[str]:
    """Return the namespaces whose policies apply to the whole mesh."""
    istiods = inventory.with_labels(ANY_NAMESPACE, {"app": "istiod"})
    return {component.namespace for component in istiods} or {"istio-system"}


def is_in_mesh(snapshot: Snapshot, component: Component) -> bool:
    """Return whether the pods are known to be in Istio's mesh."""
    specs = [component.spec, *(pod.spec for pod in pods_of(snapshot, component))]
    if any(container.name == _PROXY for spec in specs for container in spec.running_containers):
        return True
    is_injected = istio_injects(_namespace_labels(snapshot, component), component.pod_metadata)
    return is_ambient(snapshot, component) or (is_injected and not component.spec.host_network)


def strict_policy(inventory: Inventory, server: Component, port: ServicePort) -> PeerAuthentication | None:
    """Return the PeerAuthentication that requires mutual TLS on the server's port, or None.

    The most specific setting that is not UNSET decides, in this order: port, workload, namespace and mesh.
    """
    policies = inventory.snapshot.list_objects(PeerAuthentication)
    roots = root_namespaces(inventory)
    declared = (
        declared_port.container_port
        for declared_port in Peer.of(server).ports
        if targets_container_port(port, declared_port)
    )
    number = str(next(declared, port.target))
    # Each entry has a rank, a mode and its policy. The ranks are 0 for port, 1 for workload, 2 for namespace and 3 for
    # mesh.
    settings: list[tuple[int, str, PeerAuthentication]] = []
    for policy in policies:
        spec, is_local = policy.typed_spec, policy.namespace == server.namespace
        if policy.namespace_wide and (is_local or policy.namespace in roots):
            settings.append((2 if is_local else 3, policy.mode, policy))
        elif is_local and spec.selector and selectors.matches_map(spec.selector.match_labels, server.pod_labels):
            settings.append((1, policy.mode, policy))
            settings += [
                (0, tls.mode, policy) for key, tls in (spec.port_level_mtls or {}).items() if str(key) == number
            ]
    deciding = min(
        (setting for setting in settings if setting[1] != "UNSET"), key=lambda setting: setting[0], default=None
    )
    if deciding is None:
        return None
    _, mode, deciding_policy = deciding
    return deciding_policy if mode == "STRICT" else None
