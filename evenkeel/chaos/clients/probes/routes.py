"""The routes to an application from inside its cluster: cluster IP, headless Service and NodePort, and cluster DNS."""

from __future__ import annotations

from collections.abc import Sequence

import msgspec

from evenkeel.chaos.clients.prober.config import Target
from evenkeel.chaos.clients.prober.inside import INTERVAL_S
from evenkeel.chaos.clients.probes import health
from evenkeel.chaos.context import application
from evenkeel.chaos.context.application import Application
from evenkeel.kube.objects.networking import Service, ServicePort
from evenkeel.kube.objects.pod import PodTemplate
from evenkeel.kube.rest import Rest, resource_path
from evenkeel.kube.selectors import matches_map

SERVICE = "service"
HEADLESS = "headless"
NODE_PORT = "node-port"
DNS = "dns"
NODE_PLACEHOLDER = "{node}"  # each client replaces it with the address of its own node
DEFAULT_TARGET = Target(name=DNS, kind=DNS, url="", interval_s=INTERVAL_S, good_status=(200, 399))  # as for kubelets
DNS_TARGET = msgspec.structs.replace(
    DEFAULT_TARGET, url="dns://kubernetes.default.svc", expect="$(KUBERNETES_SERVICE_HOST)"
)
"""A DNS name that exists in every cluster. The kubelet substitutes the expected address."""


def default_targets(
    rest: Rest, applications: Sequence[Application], wanted: Sequence[str], text: str = ""
) -> list[Target]:
    """Return a target for each application and each route in `wanted` that one of its Services offers.

    A successful response of the first application must contain `text`.

    Raises:
        RestError: Services or workloads can't be read.
    """
    targets = [DNS_TARGET] if DNS in wanted else []
    for app in applications:
        services = rest.items(resource_path("services", app.namespace), Service)
        template = application.workload(rest, app).spec.template
        selecting = [service for service in services if selects(service, template)]
        selecting.sort(key=lambda service: (service.name != app.service, service.name))
        if app.service and app.is_custom:  # its other Services may lead to other pods
            selecting = selecting[:1]
        by_route: dict[str, Target] = {}
        for service in selecting:
            ports = [port for port in service.spec.ports or () if port.protocol == "TCP"]
            if not ports:
                continue
            scheme, path = health.health_check_at_port(ports[0].target, template) or ("tcp", "")
            if text and scheme != "http":
                scheme = "http"
                path = "/"
            for route, address in addresses(service, ports[0], app.namespace, template).items():
                name = f"{route} {app.namespace}/{service.name}"
                if route in wanted and route not in by_route:
                    url = f"{scheme}://{address}{path}"
                    target = msgspec.structs.replace(
                        DEFAULT_TARGET, name=name, kind="app", application=str(app), url=url, expect=text
                    )
                    target = msgspec.structs.replace(target, service=f"{app.namespace}/{service.name}")
                    by_route[route] = health.classify_target(target, template, by_user=False)
        targets += by_route.values()
        text = ""
    return targets


def selects(service: Service, template: PodTemplate) -> bool:
    """Return whether the Service sends requests to pods of this template, given that they share a namespace."""
    return matches_map(application.fixed_selector(service), template.metadata.labels or {})


def addresses(service: Service, port: ServicePort, namespace: str, template: PodTemplate) -> dict[str, str]:
    """Return the "host:port" address of the Service for each route that it offers."""
    by_route = {}
    if service.headless:
        by_route[HEADLESS] = f"{service.name}.{namespace}.svc:{health.port_number(port.target, template) or port.port}"
    elif service.addresses:
        address = service.addresses[0]
        by_route[SERVICE] = f"[{address}]:{port.port}" if ":" in address else f"{address}:{port.port}"
    if port.node_port and service.spec.external_traffic_policy != "Local":  # else only some nodes answer
        by_route[NODE_PORT] = f"{NODE_PLACEHOLDER}:{port.node_port}"
    return by_route
