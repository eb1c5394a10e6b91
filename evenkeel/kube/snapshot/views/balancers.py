"""Finds the load balancers in front of the API servers, where they are visible."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Mapping

from evenkeel.kube.objects.pod import Pod
from evenkeel.kube.snapshot.snapshot import Snapshot
from evenkeel.kube.snapshot.views.control_plane import NAMESPACE

POD_NAME_PREFIXES = ("kube-vip", "haproxy", "keepalived", "nginx-proxy", "metallb")


def in_cluster_balancers(snapshot: Snapshot) -> Mapping[str, list[str]]:
    """Return, for each load balancer that runs as host-network pods in kube-system, the nodes where it is Ready."""
    nodes_by_name: dict[str, set[str]] = defaultdict(set)
    for pod in snapshot.list_objects(Pod):
        name = next((prefix for prefix in POD_NAME_PREFIXES if pod.name.startswith(prefix)), "")
        if name and pod.namespace == NAMESPACE and pod.spec.host_network and not pod.finished:
            nodes_by_name[name].update([pod.spec.node_name] if pod.ready else [])
    return {name: sorted(nodes) for name, nodes in nodes_by_name.items()}


def external_balancers(snapshot: Snapshot) -> tuple[int, list[str]]:
    """Return the number of load balancer machines that the provider reports, and the names of those that serve."""
    machines = snapshot.cluster.get("balancers") or []
    return len(machines), sorted(
        machine["name"] for machine in machines if machine["power"] == "on" and machine["serves"]
    )
