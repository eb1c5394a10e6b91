"""Which ways lead to an application from inside its cluster."""

from __future__ import annotations

from collections.abc import Sequence

import msgspec

from evenkeel.chaos import application
from evenkeel.chaos.application import Application
from evenkeel.chaos.clients import health
from evenkeel.kube.objects.access import Service, ServicePort
from evenkeel.kube.objects.pod import PodTemplate
from evenkeel.kube.rest import Rest, resource
from evenkeel.kube.selectors import matches_map
from evenkeel.prober.config import Target
from evenkeel.prober.inside import INTERVAL_S

SERVICE, HEADLESS, NODE_PORT, DNS = "service", "headless", "node-port", "dns"
NODE = "{node}"  # stands for the address of a node, which is another one for each client
USUAL = Target(name=DNS, kind=DNS, url="", interval_s=INTERVAL_S, good_status=(200, 399))  # as for kubelets
OWN_NAME = msgspec.structs.replace(USUAL, url="dns://kubernetes.default.svc", expect="$(KUBERNETES_SERVICE_HOST)")
"""A name that every cluster has. Its kubelet puts the right address in."""


def to(rest: Rest, applications: Sequence[Application], wanted: Sequence[str], text: str = "") -> list[Target]:
    """One of each `wanted` kind for each application, as far as it has a Service of that kind. `text` is what a good
    answer of the first contains. Raises `RestError`."""
    found = [OWN_NAME] if DNS in wanted else []
    for one in applications:
        services = rest.items(resource("services", one.namespace), Service)
        template = application.workload(rest, one).spec.template
        before = [service for service in services if selects(service, template)]
        before.sort(key=lambda service: (service.name != one.service, service.name))
        taken: dict[str, Target] = {}
        for service in before:
            ports = [port for port in service.spec.ports or () if port.protocol == "TCP"]
            if not ports:
                continue
            scheme, path = health.at_port(ports[0].target, template) or ("tcp", "")
            if text and scheme != "http":
                scheme, path = "http", "/"
            for way, address in addresses(service, ports[0], one.namespace, template).items():
                name = f"{way} {one.namespace}/{service.name}"
                if way in wanted and way not in taken:
                    url = f"{scheme}://{address}{path}"
                    target = msgspec.structs.replace(
                        USUAL, name=name, kind="app", application=str(one), url=url, expect=text
                    )
                    taken[way] = health.classified(target, template, by_user=False)
        found += taken.values()
        text = ""
    return found


def selects(service: Service, template: PodTemplate) -> bool:
    """Return whether the Service sends requests to pods of this template, given that they share a namespace."""
    return matches_map(service.spec.selector, template.metadata.labels or {})


def addresses(service: Service, port: ServicePort, namespace: str, template: PodTemplate) -> dict[str, str]:
    """By kind: host and port."""
    found = {}
    if service.headless:
        found[HEADLESS] = f"{service.name}.{namespace}.svc:{health.port_number(port.target, template) or port.port}"
    elif service.addresses:
        address = service.addresses[0]
        found[SERVICE] = f"[{address}]:{port.port}" if ":" in address else f"{address}:{port.port}"
    if port.node_port and service.spec.external_traffic_policy != "Local":  # else only some nodes answer
        found[NODE_PORT] = f"{NODE}:{port.node_port}"
    return found
