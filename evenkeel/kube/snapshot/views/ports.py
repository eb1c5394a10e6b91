"""Maps the ports of a Service to the containers that serve them."""

from __future__ import annotations

from collections.abc import Sequence
from functools import lru_cache

from evenkeel.kube.objects.networking import ServicePort
from evenkeel.kube.objects.pod import Container, ContainerPort, PodSpec
from evenkeel.kube.snapshot.snapshot import cached_per_snapshot
from evenkeel.kube.snapshot.views.software import image_name
from evenkeel.kube.snapshot.views.workloads import ContainersWithPaths, Workload

METRICS_PORT_WORDS = frozenset({"metrics", "prom", "prometheus"})
ISTIO_AUTO_IMAGE = "auto"  # Istio's injector replaces it with a proxy that has probes
METRICS_PROXY_IMAGES = frozenset({"kube-rbac-proxy"})
"""Images of proxies that restrict access to another container's metrics."""
EXPORTER_PORTS = range(9100, 10_000)
"""The ports that Prometheus exporters listen on by default. Source: Prometheus wiki, "Default port allocations"."""
JMX_EXPORTER_PORT = 5556


@lru_cache(maxsize=4096)
def is_metrics_port_name(name: str) -> bool:
    """Return whether a port's name marks it as a metrics port: `http-metrics` does, `metricsapi` does not."""
    return not METRICS_PORT_WORDS.isdisjoint(name.split("-"))


def targets_container_port(port: ServicePort, declared: ContainerPort) -> bool:
    """Return whether a Service port targets this container port, with the same protocol."""
    if port.protocol != declared.protocol:
        return False
    target = port.target
    return target == (declared.name if isinstance(target, str) else declared.container_port)


def probed_ports(container: Container) -> set[int | str]:
    """Return the numbers or names of the ports to which the container's probes connect."""
    probes = filter(None, (container.readiness_probe, container.liveness_probe, container.startup_probe))
    return {action.port for probe in probes for action in (probe.http_get, probe.tcp_socket, probe.grpc) if action}


def check_target_port(port: ServicePort, backends: Sequence[PodSpec]) -> tuple[bool | None, str]:
    """Return whether a Service port reaches a container of these pods, and the declared ports if none matches.

    A named target port must be declared. A numbered one need not be, because containers may listen on undeclared ports.
    If they declare only other ports of that protocol, the result is None (unknown).
    """
    declared = [p for spec in backends for c in spec.running_containers for p in c.ports or ()]
    for container_port in declared:
        if targets_container_port(port, container_port):
            return True, ""
    names = ", ".join(dict.fromkeys(f"{p.name or 'unnamed'} {p.container_port}/{p.protocol}" for p in declared))
    if isinstance(port.target, str):
        return False, names or "none"
    declares_other_ports = any(p.protocol == port.protocol for p in declared)
    return (None if declares_other_ports else True), names


@cached_per_snapshot
def serving_containers(workload: Workload) -> ContainersWithPaths:
    """Return the containers of a workload that receive requests from outside their pod.

    Those are the containers that its Services target. Without a Service, they are the containers that declare a port,
    but only in a workload that has replicas.
    """
    if workload.services:
        return containers_behind(workload, [port for service in workload.services for port in service.spec.ports or ()])
    return [entry for entry in _own_containers(workload) if entry[1].ports] if workload.replicated else []


def containers_by_port(workload: Workload) -> dict[int | str, ContainersWithPaths]:
    """Return the containers that may serve the first target port of the workload's Services, and its further ones.

    Those are the containers that declare the port, or else those that probe it, or else all. A Service with the
    workload's name comes first. A further port is added unless it seems to serve metrics.
    """
    services = sorted(workload.services, key=lambda service: (service.name != workload.name, service.name))
    ports = [port for service in services for port in service.spec.ports or ()]
    containers = _own_containers(workload)
    return {
        port.target: _declaring(containers, [port])
        or [entry for entry in containers if port.target in probed_ports(entry[1])]
        or containers
        for port in (*ports[:1], *(port for port in ports[1:] if not is_metrics_port(port, containers)))
    }


def containers_behind(workload: Workload, ports: Sequence[ServicePort]) -> ContainersWithPaths:
    """Return the containers that these Service ports target, or the likeliest one if none declares such a port."""
    containers = _own_containers(workload)
    targeted = _declaring(containers, ports)
    if targeted or not containers:
        return targeted
    probed = [entry for entry in containers if entry[1].readiness_probe is not None]
    return probed[:1] or containers[:1]


def _declaring(containers: ContainersWithPaths, ports: Sequence[ServicePort]) -> ContainersWithPaths:
    return [
        (path, container)
        for path, container in containers
        if any(targets_container_port(port, declared) for port in ports for declared in container.ports or ())
    ]


def _own_containers(workload: Workload) -> ContainersWithPaths:
    return [entry for entry in workload.containers if entry[1].image != ISTIO_AUTO_IMAGE]


def is_metrics_port(port: ServicePort, containers: ContainersWithPaths) -> bool:
    """Return whether a Service port seems to serve metrics, by its name or by the container that it targets.

    This is a guess. It may choose between remedies or widen a check, but must not exempt anything from one.
    """
    if is_metrics_port_name(port.name):
        return True
    return any(
        targets_container_port(port, declared) and _serves_metrics(container, declared, is_sidecar=position > 0)
        for position, (_, container) in enumerate(containers)
        for declared in container.ports or ()
    )


def _serves_metrics(container: Container, declared: ContainerPort, *, is_sidecar: bool) -> bool:
    image = image_name(container.image)
    has_exporter_port = declared.container_port in EXPORTER_PORTS or declared.container_port == JMX_EXPORTER_PORT
    is_exporter = is_sidecar and image.endswith("exporter") and has_exporter_port
    return is_exporter or image in METRICS_PROXY_IMAGES or is_metrics_port_name(declared.name)


def uses_host_port(workload: Workload) -> bool:
    """Return whether the workload uses a host port, so that two of its pods cannot share a node.

    Source: Kubernetes documentation, "Scheduler Configuration" (the NodePorts plugin).
    """
    ports = [port for container in workload.spec.running_containers for port in container.ports or ()]
    return any(port.host_port for port in ports) or (workload.spec.host_network and bool(ports))
