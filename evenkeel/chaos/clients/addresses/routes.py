"""Finds where a caller in the cluster connects to reach a Service, which is written NAMESPACE/NAME[:PORT].

Source: Kubernetes documentation, "Service".
"""

from __future__ import annotations

import re

from evenkeel.base.profile import addresses
from evenkeel.base.wording import join_truncated
from evenkeel.chaos.clients.addresses.process import AddressError
from evenkeel.chaos.clients.probes import health
from evenkeel.kube.objects.networking import Service, ServicePort
from evenkeel.kube.objects.pod import Pod, PodTemplate
from evenkeel.kube.rest import Rest, resource_path
from evenkeel.kube.selectors import matches_map


def split(reference: str) -> tuple[str, str, str]:
    if not re.fullmatch(addresses.SERVICE, reference):
        raise AddressError(f"{reference!r} names no Service; write NAMESPACE/NAME or NAMESPACE/NAME:PORT")
    service, _, port = reference.partition(":")
    namespace, _, name = service.partition("/")
    return namespace, name, port


def find(rest: Rest, reference: str) -> tuple[str, int]:
    """Return the cluster IP, or else a DNS name, and the port. Raises `AddressError` or `RestError`."""
    namespace, name, wanted = split(reference)
    services = {service.name: service for service in rest.items(resource_path("services", namespace), Service)}
    if (service := services.get(name)) is None:
        others = join_truncated(sorted(services)) or "none"
        raise AddressError(f"there is no Service {namespace}/{name}; that namespace has {others}")
    if service.spec.external_name:  # on kind, that may be a real database
        raise AddressError(f"Service {namespace}/{name} is only an alias (ExternalName); name the Service behind it")
    if service.spec.cluster_ip not in ("", "None"):
        return service.spec.cluster_ip, select_port(service, wanted).port
    host = f"{name}.{namespace}.svc"
    if wanted.isdigit() and not service.spec.ports:
        return host, int(wanted)
    return host, _pod_port(rest, service, select_port(service, wanted))


def select_port(service: Service, wanted: str) -> ServicePort:
    matching = service.tcp_ports(wanted)
    if len(matching) != 1:
        name = "/".join(service.key)
        choices = ", ".join(f"{name}:{port.name or port.port}" for port in service.tcp_ports())
        raise AddressError(f"name one TCP port of Service {name}; it has {choices or 'none'}")
    return matching[0]


def _pod_port(rest: Rest, service: Service, port: ServicePort) -> int:
    """Return the container port behind a port of a headless Service.

    No proxy translates the ports of a headless Service, so its callers connect to the pods' own port.
    """
    if isinstance(port.target, int):
        return port.target
    pods = rest.items(resource_path("pods", service.namespace), Pod)
    selected = (PodTemplate(spec=pod.spec) for pod in pods if matches_map(service.spec.selector, pod.labels))
    return next(filter(None, (health.port_number(port.target, pod) for pod in selected)), port.port)
