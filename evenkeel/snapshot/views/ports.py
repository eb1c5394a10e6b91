"""From a Service's ports to the containers behind them."""

from __future__ import annotations

from collections.abc import Sequence
from functools import lru_cache

from evenkeel.kube.objects.access import ServicePort
from evenkeel.kube.objects.pod import ContainerPort, PodSpec
from evenkeel.snapshot.snapshot import remembered
from evenkeel.snapshot.views.software import image_name
from evenkeel.snapshot.views.workloads import Places, Workload

METRICS = frozenset({"metrics", "prom", "prometheus"})
INJECTED = "auto"  # Istio's injector makes a proxy of it, probes included
GUARDS_OF_METRICS = frozenset({"kube-rbac-proxy"})
"""Images of proxies that let only Prometheus read another container's metrics."""


@lru_cache(maxsize=4096)
def for_metrics(name: str) -> bool:
    """Whether a port is only for metrics, by the words of its name: `http-metrics` is, `metricsapi` is not."""
    return not METRICS.isdisjoint(name.split("-"))


def leads_to(port: ServicePort, declared: ContainerPort) -> bool:
    """Whether a Service's port ends at a container's. Protocols must agree."""
    if port.protocol != declared.protocol:
        return False
    target = port.target
    return target == (declared.name if isinstance(target, str) else declared.container_port)


def resolves(port: ServicePort, backends: Sequence[PodSpec]) -> tuple[bool | None, str]:
    """Whether a Service's port ends at some container of its pods, and if not, what they declare.

    A name must be declared. A number need not be, as containers may listen on ports that they don't declare: where they
    declare only others, nobody can tell (None).
    """
    declared = [p for spec in backends for c in spec.running_containers for p in c.ports or ()]
    for each in declared:
        if leads_to(port, each):
            return True, ""
    names = ", ".join(dict.fromkeys(f"{p.name or 'unnamed'} {p.container_port}/{p.protocol}" for p in declared))
    if isinstance(port.target, str):
        return False, names or "none"
    return None if any(p.protocol == port.protocol for p in declared) else True, names


@remembered
def serving_containers(workload: Workload) -> Places:
    """The containers of a workload that are called from outside their pod: see APP-04 for the rules."""
    containers = [each for each in workload.containers if each[1].image != INJECTED]
    services = workload.services
    if not services:
        serving = [each for each in containers if any(not for_metrics(p.name) for p in each[1].ports or ())]
        return serving if workload.replicated else []
    offered = [port for service in services for port in service.spec.ports or ()]
    ports = [port for port in offered if not scraped(port, containers)]
    if offered and not ports:
        return []
    found = [
        (place, container)
        for place, container in containers
        if any(leads_to(port, declared) for port in ports for declared in container.ports or ())
    ]
    if found or not containers:
        return found
    probed = [each for each in containers if each[1].readiness_probe is not None]
    return probed[:1] or containers[:1]


def scraped(port: ServicePort, containers: Places) -> bool:
    """Whether a Service's port is for metrics, by its name, the container port's name, or the container's image."""
    if for_metrics(port.name):
        return True
    for _, container in containers:
        guard = image_name(container.image) in GUARDS_OF_METRICS
        for declared in container.ports or ():
            if (guard or for_metrics(declared.name)) and leads_to(port, declared):
                return True
    return False
