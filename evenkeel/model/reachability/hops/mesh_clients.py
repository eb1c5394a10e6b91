"""Finds the settings with which a client's own Istio proxy may fail to reach a Service.

Source: Istio documentation, "Destination Rule" and "Sidecar".
"""

from __future__ import annotations

from fnmatch import fnmatchcase

from evenkeel.kube import selectors
from evenkeel.kube.objects.base import Object
from evenkeel.kube.objects.istio import DestinationRule, Policy, Sidecar
from evenkeel.kube.objects.networking import Service
from evenkeel.kube.unstructured import get_nested, mapping, mappings, text, texts
from evenkeel.model.dependencies.inventory import Component, Inventory
from evenkeel.model.reachability.hops.mutual_tls import is_ambient, may_be_in_mesh, root_namespaces, strict_policy
from evenkeel.model.reachability.request import Origin, Request


def blocking_setting(inventory: Inventory, request: Request, server: Component) -> Object | None:
    """Return a DestinationRule or a Sidecar that may keep the request from the server's pods."""
    known = inventory.snapshot
    rules, sidecars = known.list_objects(DestinationRule), known.list_objects(Sidecar)
    for rule in filter(_fixes_localities, rules):
        if _names(inventory, rule.typed_spec.host, rule.namespace, request.service):
            return rule
    if request.origin not in (Origin.CALLER, Origin.PROXY) or not (rules or sidecars):
        return None
    is_strict = may_be_in_mesh(known, server) and any(strict_policy(inventory, server, port) for port in request.ports)
    for rule in rules if is_strict else ():
        if _replaces_mutual_tls(rule) and _names(inventory, rule.typed_spec.host, rule.namespace, request.service):
            return rule
    for client in request.clients if sidecars and request.origin is Origin.CALLER else ():
        has_sidecar = may_be_in_mesh(known, client) and not is_ambient(known, client)
        for sidecar in _sidecars_of(inventory, client) if has_sidecar else ():
            # A request to a host that is left out is either refused, or sent without mutual TLS.
            is_closed = is_strict or text(sidecar.spec, "outboundTrafficPolicy.mode") == "REGISTRY_ONLY"
            if is_closed and not _has_egress(inventory, sidecar, client, request):
                return sidecar
    return None


def _policies(rule: DestinationRule) -> list[Policy]:
    spec = rule.typed_spec
    policies = filter(None, (spec.traffic_policy, *(subset.traffic_policy for subset in spec.subsets or ())))
    return [part for policy in policies for part in (policy, *(policy.port_level_settings or ()))]


def _replaces_mutual_tls(rule: DestinationRule) -> bool:
    return any(policy.tls is not None and policy.tls.get("mode") != "ISTIO_MUTUAL" for policy in _policies(rule))


def _fixes_localities(rule: DestinationRule) -> bool:
    """Return whether the rule lists the zones that get requests. The pods in other zones then get none."""
    settings = (policy.load_balancer.locality_lb_setting for policy in _policies(rule) if policy.load_balancer)
    return any(setting.get("distribute") and setting.get("enabled") is not False for setting in settings if setting)


def _names(inventory: Inventory, host: str, namespace: str, service: Service) -> bool:
    if "*" in host:
        return fnmatchcase(f"{service.name}.{service.namespace or namespace}.svc.cluster.local", host)
    named = inventory.services.resolve(host, namespace)
    return named is not None and named.key == service.key


def _sidecars_of(inventory: Inventory, client: Component) -> list[Sidecar]:
    """Return the Sidecars that select the pods, or else those of their namespace, or else those of the mesh."""
    selecting, local, mesh_wide = [], [], []
    for sidecar in inventory.snapshot.list_objects(Sidecar):
        labels = {key: str(value) for key, value in mapping(sidecar.spec, "workloadSelector.labels").items()}
        is_local = sidecar.namespace == client.namespace or sidecar.unplaced or client.object.unplaced
        if labels:
            if is_local and selectors.matches_map(labels, client.pod_labels):
                selecting.append(sidecar)
        elif is_local:
            local.append(sidecar)
        elif sidecar.namespace in root_namespaces(inventory):
            mesh_wide.append(sidecar)
    return selecting or local or mesh_wide


def _has_egress(inventory: Inventory, sidecar: Sidecar, client: Component, request: Request) -> bool:
    service, listeners = request.service, mappings(sidecar.spec, "egress")
    ports = [None, *(port.port for port in request.ports)]
    hosts = (host for entry in listeners if get_nested(entry, "port.number") in ports for host in texts(entry, "hosts"))
    return not listeners or any(
        (client.namespace if namespace == "." else namespace) in ("*", service.namespace)
        and _names(inventory, name, client.namespace, service)
        for namespace, _, name in (host.partition("/") for host in hosts)
    )
