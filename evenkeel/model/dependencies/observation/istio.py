"""Reads dependencies from the metrics of Istio's proxies.

Source: Istio documentation, "Istio Standard Metrics".
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping

from evenkeel.base.result.dependencies import Edge
from evenkeel.kube.objects.networking import Service
from evenkeel.model.dependencies.detections import Gap
from evenkeel.model.dependencies.hosts import is_cluster_host
from evenkeel.model.dependencies.inventory import Component, Inventory
from evenkeel.model.dependencies.observation.calls import call_edge, find_workload, is_address, printable

METRICS = ("istio_requests_total", "istio_tcp_connections_opened_total")
LABELS = (
    "source_workload",
    "source_workload_namespace",
    "destination_service",
    "destination_service_name",
    "destination_service_namespace",
    "destination_workload",
    "destination_workload_namespace",
)
CALLER_NAMESPACE = "source_workload_namespace"
UNKNOWN_VALUES = ("", "unknown")
BLOCKED = "BlackHoleCluster"  # the mesh refused the call

UNKNOWN_CALLER = "Istio's metrics show callers from outside the mesh, or that were not found, of"
UNKNOWN_TARGET = "Istio's metrics show calls to destinations that were not found, from"


def detect(inventory: Inventory, labels: Mapping[str, str], evidence: str) -> Iterator[Edge | Gap]:
    """Yield the edge that one series with all of `LABELS` shows, or a gap if one of its ends is unknown."""
    if labels["destination_service_name"] == BLOCKED:
        return
    namespace = labels[CALLER_NAMESPACE]
    caller = find_workload(inventory, namespace, labels["source_workload"])
    target = _target(inventory, labels)
    if caller is not None and target is not None:
        yield from call_edge(caller, target, evidence)
    elif caller is not None:
        yield Gap(UNKNOWN_TARGET, f"{caller.reference} to {printable(labels['destination_service'])}")
    elif isinstance(target, Service | Component):
        yield Gap(UNKNOWN_CALLER, target.reference)


def _target(inventory: Inventory, labels: Mapping[str, str]) -> Service | Component | str | None:
    """Return the Service, or else the workload, or else the external address that was called; None if it is unknown."""
    services = inventory.services
    address = labels["destination_service"].lower()
    host = address.partition(":")[0]
    service = services.by_key.get((labels["destination_service_namespace"], labels["destination_service_name"]))
    if service is None and host not in UNKNOWN_VALUES:  # traffic that passes through has only its Host header
        service = services.resolve(host, labels[CALLER_NAMESPACE])
    if service is not None:
        return services.follow_aliases(service) or service
    if workload := find_workload(inventory, labels["destination_workload_namespace"], labels["destination_workload"]):
        return workload
    is_external = "." in host and is_address(address) and not is_cluster_host(host)
    return address if is_external and labels["destination_workload"] in UNKNOWN_VALUES else None
