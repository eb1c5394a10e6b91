"""Finds where traffic enters the cluster: gateways, ingress controllers, and other exposed Services and ports."""

from __future__ import annotations

import re
from collections.abc import Iterator
from functools import lru_cache
from typing import Any

from evenkeel.base.profile import matches_any_glob
from evenkeel.kube import selectors
from evenkeel.kube.objects.base import with_field_paths
from evenkeel.kube.objects.istio import IstioGateway
from evenkeel.kube.objects.networking import Service
from evenkeel.kube.objects.workload import DaemonSet
from evenkeel.kube.snapshot.snapshot import View, cached_per_snapshot
from evenkeel.kube.snapshot.views.services import Services
from evenkeel.kube.snapshot.views.software import image_name
from evenkeel.kube.snapshot.views.workloads import Workload, Workloads

GATEWAY_IMAGE_PATTERN = re.compile(
    r"(^|/)(ingress-nginx/controller(-chroot)?|nginx-(plus-)?ingress(-controller)?|traefik|kong|kong-gateway|"
    r"haproxy-ingress(-controller)?|haproxytech/kubernetes-ingress|apisix|tyk-gateway|emissary|higress/gateway|"
    r"gloo-envoy-wrapper|krakend|envoy|skipper|pomerium|spring-cloud-gateway)(:[^/]*)?(@.*)?$"
)
ISTIO_PROXY_IMAGES = frozenset({"proxyv2", "auto"})  # a pod with only these images is a gateway
GATEWAY_LABELS = ("gateway.networking.k8s.io/gateway-name", "gateway.envoyproxy.io/owning-gateway-name")
INJECTION_TEMPLATE_ANNOTATION = "inject.istio.io/templates"


class EntryPoints(View):
    """The entry points of the cluster: gateways, and other exposed Services and host ports."""

    @cached_per_snapshot
    def gateways(self) -> list[Workload]:
        """Workloads that carry traffic into the cluster, in every namespace, without those scaled to zero."""
        workloads = Workloads(self.snapshot, self.profile).in_all_namespaces()
        return [workload for workload in workloads if self.is_gateway(workload) and not workload.scaled_to_zero]

    def is_gateway(self, workload: Workload) -> bool:
        """Return whether images, labels, annotations, the profile or an Istio Gateway mark the workload as a
        gateway.
        """
        if workload.kind in ("Job", "CronJob"):
            return False
        return (
            is_istio_gateway(workload)
            or any(_is_gateway_image(container.image) for _, container in workload.containers)
            or not workload.pod_labels.keys().isdisjoint(GATEWAY_LABELS)
            or matches_any_glob("/".join(workload.key), self.profile.access.gateways)
            or any(
                selectors.matches_map(gateway.selector, workload.pod_labels)
                for gateway in self.snapshot.list_objects(IstioGateway)
            )
        )

    def bypassing_gateways(self) -> Iterator[tuple[Service | Workload, str, Any]]:
        """Yield (object, field path, value) for each external Service and host port that bypasses the gateways.

        Entry points listed in the policy and DaemonSets on the host network are excluded.
        """
        services = Services(self.snapshot, self.profile)
        allowed = self.profile.access.entries
        # Read up front, so that unreadable Gateways give `unknown` whatever is exposed.
        self.snapshot.list_objects(IstioGateway)
        for service in self.list_objects(Service):
            spec = service.spec
            exposed_by_type = spec.type in ("NodePort", "LoadBalancer")
            if not (exposed_by_type or spec.external_ips) or matches_any_glob("/".join(service.key), allowed):
                continue
            if any(map(self.is_gateway, services.workloads(service))):
                continue
            if exposed_by_type:
                yield service, "spec.type", spec.type
            else:
                yield service, "spec.externalIPs", spec.external_ips
        for workload in Workloads(self.snapshot, self.profile).all():
            host_ports = list(_host_ports(workload))
            is_node_agent = isinstance(workload.object, DaemonSet) and workload.spec.host_network
            if host_ports and not (
                is_node_agent or self.is_gateway(workload) or matches_any_glob("/".join(workload.key), allowed)
            ):
                yield from ((workload, path, port) for path, port in host_ports)


def _host_ports(workload: Workload) -> Iterator[tuple[str, int]]:
    for container_path, container in workload.containers:
        for path, port in with_field_paths(f"{container_path}.ports", container.ports):
            host_port = port.host_port or (port.container_port if workload.spec.host_network else 0)
            if host_port:
                yield f"{path}.hostPort", host_port


def is_istio_gateway(workload: Workload) -> bool:
    """Return whether the workload runs Istio's proxy on its own, not as the sidecar of an application."""
    if workload.kind in ("Job", "CronJob"):
        return False
    images = [image_name(container.image) for _, container in workload.containers]
    if images and ISTIO_PROXY_IMAGES.issuperset(images):
        return True
    return (workload.template.metadata.annotations or {}).get(INJECTION_TEMPLATE_ANNOTATION) == "gateway"


@lru_cache(maxsize=65_536)
def _is_gateway_image(image: str) -> bool:
    return GATEWAY_IMAGE_PATTERN.search(image) is not None
