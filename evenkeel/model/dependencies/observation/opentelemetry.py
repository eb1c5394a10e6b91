"""Reads dependencies from the service graph that the OpenTelemetry Collector or Tempo derives from traces.

`client` and `server` hold the `service.name` of a span, which is matched to the name of a workload or Service. The
labels for namespaces exist only if `k8s.namespace.name` is one of the configured dimensions.

Source: OpenTelemetry Collector documentation, "Service Graph Connector".
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterator, Mapping

from evenkeel.base.result.dependencies import Edge
from evenkeel.kube.objects.networking import Service
from evenkeel.kube.snapshot.snapshot import Snapshot
from evenkeel.model.dependencies.detections import Gap
from evenkeel.model.dependencies.hosts import is_cluster_host
from evenkeel.model.dependencies.inventory import Component, Inventory
from evenkeel.model.dependencies.observation.calls import call_edge, find_workload, is_address, printable

METRICS = ("traces_service_graph_request_total",)
LABELS = ("client", "server", "connection_type", "client_k8s_namespace_name", "server_k8s_namespace_name")
CALLER_NAMESPACE = "client_k8s_namespace_name"
MESSAGING = "messaging_system"  # from a producer to a consumer, neither of which waits for the other
VIRTUAL_NODE = "virtual_node"  # one end sent no span
ROOT_CLIENT = "user"  # the virtual client of a trace's root span

UNKNOWN_NAME = "these names in the OpenTelemetry service graph are no workload or Service"
AMBIGUOUS_NAME = (
    "these names in the OpenTelemetry service graph are in several namespaces; add the dimension k8s.namespace.name"
)


def detect(inventory: Inventory, labels: Mapping[str, str], evidence: str) -> Iterator[Edge | Gap]:
    """Yield the edges that one series with all of `LABELS` shows, or a gap if one of its ends is unknown."""
    client, connection_type = labels["client"], labels["connection_type"]
    if connection_type == MESSAGING or (client == ROOT_CLIENT and connection_type == VIRTUAL_NODE):
        return
    namespace = labels[CALLER_NAMESPACE] or _only_namespace(inventory, client)
    if isinstance(namespace, Gap):
        yield namespace
        return
    callers = _callers(inventory, namespace, client)
    if not callers:
        yield Gap(UNKNOWN_NAME, printable(client))
        return
    target = _target(inventory, labels, namespace)
    if isinstance(target, Gap):
        yield target
        return
    for caller in callers:
        yield from call_edge(caller, target, evidence)


def _callers(inventory: Inventory, namespace: str, name: str) -> list[Component]:
    if workload := find_workload(inventory, namespace, name):
        return [workload]
    service = inventory.services.by_key.get((namespace, name))
    return inventory.behind(service) if service is not None else []


def _target(inventory: Inventory, labels: Mapping[str, str], client_namespace: str) -> Service | Component | str | Gap:
    """Return the Service, workload or external address that the label `server` names, or a gap if it is unknown.

    Without a label for the server's namespace, the client's namespace is tried first, and last the only namespace that
    has this name.
    """
    server = labels["server"]
    if not is_address(server):
        return Gap(UNKNOWN_NAME, printable(server))
    host = server.lower().partition(":")[0]
    namespace = labels["server_k8s_namespace_name"]
    if target := _named(inventory, namespace or client_namespace, host):
        return target
    # A `connection_type` marks a server that sent no span of its own, such as a database outside the cluster.
    if not namespace and "." in host and labels["connection_type"] and not is_cluster_host(host):
        return server.lower()
    elsewhere = namespace or _only_namespace(inventory, host)
    if isinstance(elsewhere, Gap):
        return elsewhere
    return _named(inventory, elsewhere, host) or Gap(UNKNOWN_NAME, printable(server))


def _named(inventory: Inventory, namespace: str, host: str) -> Service | Component | None:
    service = inventory.services.resolve(host, namespace)
    return inventory.services.follow_aliases(service) or service or find_workload(inventory, namespace, host)


def _only_namespace(inventory: Inventory, name: str) -> str | Gap:
    namespaces = inventory.snapshot.derive(_namespaces_by_name, inventory).get(name, set())
    if len(namespaces) == 1:
        return next(iter(namespaces))
    return Gap(AMBIGUOUS_NAME if namespaces else UNKNOWN_NAME, printable(name))


def _namespaces_by_name(snapshot: Snapshot, inventory: Inventory) -> dict[str, set[str]]:
    namespaces: dict[str, set[str]] = defaultdict(set)
    for namespace, name in (*inventory.services.by_key, *(component.object.key for component in inventory.components)):
        namespaces[name].add(namespace)
    return namespaces
