"""Finds the Services to whose pods an ingress or gateway proxy sends requests itself, bypassing kube-proxy.

kube-proxy falls back to terminating pods while no other is Ready. These proxies give such a pod no new requests, and
answer 503 instead.

Source: Kubernetes documentation, "Virtual IPs and Service Proxies"; Traefik, issue 12417; the documentation of
ingress-nginx ("Service Upstream"), NGINX Ingress Controller, HAProxy Ingress, Kong, Traefik ("nativeLB") and APISIX.
"""

from __future__ import annotations

import re
from collections.abc import Iterable, Mapping

from evenkeel.kube.objects.base import CustomResource, Object
from evenkeel.kube.objects.networking import Ingress, Service
from evenkeel.kube.snapshot.snapshot import Snapshot
from evenkeel.kube.snapshot.views.shutdown import container_settings, parse_seconds
from evenkeel.kube.unstructured import mappings
from evenkeel.model.dependencies.controllers import proxy_product
from evenkeel.model.dependencies.detectors.routes import attachments
from evenkeel.model.dependencies.inventory import Component, inventory_of
from evenkeel.model.simulation.builders.load_balancers import INGRESS_TARGET_TYPE
from evenkeel.model.simulation.model import ProxyReload

TRAEFIK_THROTTLE_S = 2.0
"""The default seconds after one change to its configuration for which Traefik applies no other.

Source: Traefik documentation, `providers.providersThrottleDuration`.
"""
_THROTTLE_SETTING = re.compile("providersThrottleDuration", re.IGNORECASE)
_CLUSTER_IP_ANNOTATIONS = (
    "nginx.ingress.kubernetes.io/service-upstream",
    "nginx.org/use-cluster-ip",
    "haproxy-ingress.github.io/service-upstream",
    "ingress.kubernetes.io/service-upstream",
    "traefik.ingress.kubernetes.io/service.nativelb",
    "traefik.io/service.nativelb",
)


def directly_routed_services(snapshot: Snapshot) -> Mapping[str, ProxyReload | None]:
    """Return the Services that some route reaches by the addresses of their pods, each with its slowest proxy."""
    routed: dict[str, ProxyReload | None] = {}
    for route, _, proxies, backends in attachments(snapshot.derive(inventory_of)):
        reloads = [snapshot.derive(_reload, component) for component in (proxies.components if proxies else ())]
        for service in backends:
            if not _uses_kube_proxy(route, service):
                routed[service.reference] = slowest([routed.get(service.reference), *reloads])
    return routed


def slowest(reloads: Iterable[ProxyReload | None]) -> ProxyReload | None:
    """Return the longest of the reloads, or None if there is none."""
    return max(filter(None, reloads), default=None)


def _reload(snapshot: Snapshot, proxy: Component) -> ProxyReload | None:
    """Return the time that a Traefik lets pass between two changes. Other proxies are not known to wait."""
    for container in proxy.spec.containers or ():
        if proxy_product(container.image) == "traefik":
            values = (value for name, value in container_settings(container) if _THROTTLE_SETTING.search(name))
            value = next(values, "")
            seconds = 0.0 if value in ("0", "0s") else parse_seconds(value)
            return ProxyReload(TRAEFIK_THROTTLE_S if seconds is None else seconds, proxy.reference)
    return None


def _uses_kube_proxy(route: Object, service: Service) -> bool:
    """Return whether the route is set to use the Service's cluster IP or node port instead of the pods' addresses."""
    if any(resource.annotations.get(key) == "true" for resource in (route, service) for key in _CLUSTER_IP_ANNOTATIONS):
        return True
    if isinstance(route, Ingress):
        return route.annotations.get(INGRESS_TARGET_TYPE) == "instance"
    if not isinstance(route, CustomResource):
        return False
    # Traefik (`nativeLB`) and APISIX (`resolveGranularity`) have this setting on each reference to a Service.
    settings = [
        backend.get("nativeLB") is True or backend.get("resolveGranularity") == "service"
        for rules, backends in (("routes", "services"), ("http", "backends"))
        for rule in mappings(route.spec, rules)
        for backend in mappings(rule, backends)
        if service.name in (backend.get("name"), backend.get("serviceName"))
    ]
    return bool(settings) and all(settings)
