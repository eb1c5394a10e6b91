"""Where traffic enters the cluster: gateways, ingress controllers, and other exposed Services and ports."""

from __future__ import annotations

import re
from collections.abc import Iterator
from functools import lru_cache
from typing import Any

from evenkeel.kube import selectors
from evenkeel.kube.objects.access import Service
from evenkeel.kube.objects.base import numbered
from evenkeel.kube.objects.istio import IstioGateway
from evenkeel.kube.objects.workload import DaemonSet
from evenkeel.profile import among
from evenkeel.snapshot.snapshot import View, remembered
from evenkeel.snapshot.views.ports import for_metrics
from evenkeel.snapshot.views.services import Services
from evenkeel.snapshot.views.software import image_name
from evenkeel.snapshot.views.workloads import Workload, Workloads

IMAGES = re.compile(
    r"(^|/)(ingress-nginx/controller(-chroot)?|nginx-(plus-)?ingress(-controller)?|traefik|kong|kong-gateway|"
    r"haproxy-ingress(-controller)?|haproxytech/kubernetes-ingress|apisix|tyk-gateway|emissary|higress/gateway|"
    r"gloo-envoy-wrapper|krakend|envoy|skipper|pomerium|spring-cloud-gateway)(:[^/]*)?(@.*)?$"
)
PROXIES = frozenset({"proxyv2", "auto"})  # Istio's: a gateway when no container is anything else
MARKS = ("gateway.networking.k8s.io/gateway-name", "gateway.envoyproxy.io/owning-gateway-name")
TEMPLATE = "inject.istio.io/templates"


class Entries(View):
    """Gateways, and other exposed Services and ports."""

    @remembered
    def gateways(self) -> list[Workload]:
        """Workloads that carry traffic into the cluster, in every namespace, without those scaled to zero."""
        everywhere = Workloads(self.snapshot, self.profile).everywhere()
        return [workload for workload in everywhere if self.is_gateway(workload) and not workload.asleep]

    def is_gateway(self, workload: Workload) -> bool:
        """By its images, labels and annotations, by the profile, or because an Istio Gateway configures its proxies."""
        if workload.kind in ("Job", "CronJob"):
            return False
        return (
            of_istio(workload)
            or any(_gateway(container.image) for _, container in workload.containers)
            or not workload.pod_labels.keys().isdisjoint(MARKS)
            or among("/".join(workload.key), self.profile.access.gateways)
            or any(selectors.matches_map(g.selector, workload.pod_labels) for g in self.snapshot.of(IstioGateway))
        )

    def exposed(self) -> Iterator[tuple[Service | Workload, str, Any]]:
        """The ways in that don't lead to a gateway, with field and value: Services that can be reached from outside,
        and host ports of pods, without those that the profile lists. Metrics ports, and ports of node agents on the
        host network, are left out.
        """
        services, listed = Services(self.snapshot, self.profile), self.profile.access.entries
        self.snapshot.of(IstioGateway)  # needed as soon as anything is exposed: unreadable is unknown, not luck
        for service in self.of(Service):
            spec = service.spec
            by_type = spec.type in ("NodePort", "LoadBalancer")
            if not (by_type or spec.external_ips) or among("/".join(service.key), listed):
                continue
            if not any(map(self.is_gateway, services.workloads(service))):
                yield service, *(("spec.type", spec.type) if by_type else ("spec.externalIPs", spec.external_ips))
        for workload in Workloads(self.snapshot, self.profile).all():
            taken = list(_host_ports(workload))
            agent = isinstance(workload.object, DaemonSet) and workload.spec.host_network
            if taken and not (agent or self.is_gateway(workload) or among("/".join(workload.key), listed)):
                yield from ((workload, path, port) for path, port in taken)


def _host_ports(workload: Workload) -> Iterator[tuple[str, int]]:
    for place, container in workload.containers:
        for path, port in numbered(f"{place}.ports", container.ports):
            taken = port.host_port or (port.container_port if workload.spec.host_network else 0)
            if taken and not for_metrics(port.name):
                yield f"{path}.hostPort", taken


def of_istio(workload: Workload) -> bool:
    """Whether it runs only Istio's proxy, not as a sidecar of an application."""
    if workload.kind in ("Job", "CronJob"):
        return False
    images = [image_name(container.image) for _, container in workload.containers]
    if images and PROXIES.issuperset(images):
        return True
    return (workload.template.metadata.annotations or {}).get(TEMPLATE) == "gateway"


@lru_cache(maxsize=65_536)
def _gateway(image: str) -> bool:
    return IMAGES.search(image) is not None
