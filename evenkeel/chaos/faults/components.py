"""The parts of a cluster that faults hit or query. Each function returns why the cluster lacks its part, or nothing."""

from __future__ import annotations

from evenkeel.chaos.context.experiment_context import ExperimentContext

HIDDEN_CONTROL_PLANE = "no node belongs to the control plane, as where a provider runs it; ask how that is tested"


def control_plane(context: ExperimentContext) -> str:
    return HIDDEN_CONTROL_PLANE if context.is_control_plane_hidden else ""


def api_server_pods(context: ExperimentContext) -> str:
    return _static_pods(context, "kube-apiserver")


def etcd_pods(context: ExperimentContext) -> str:
    return _static_pods(context, "etcd")


def etcd_pods_unless_hidden(context: ExperimentContext) -> str:
    """A fault that may hit control-plane nodes must know where etcd's members run, or it could break their quorum."""
    return "" if context.is_control_plane_hidden else etcd_pods(context)


def _static_pods(context: ExperimentContext, name: str) -> str:
    if context.is_control_plane_hidden:
        return HIDDEN_CONTROL_PLANE
    return "" if context.cluster_state().component(name) else f"{name} does not run as pods in kube-system"


def machines(context: ExperimentContext) -> str:
    nodes = [] if context.cluster.confined_to else context.nodes()
    return "all nodes are virtual, and have no machine" if nodes and all(node.is_virtual for node in nodes) else ""


def two_workers(context: ExperimentContext) -> str:
    count = sum(node.is_worker and not node.is_virtual for node in context.nodes())
    return "" if count > 1 else f"the cluster has {count} worker(s), and needs two"


def zones(context: ExperimentContext) -> str:
    count = len({node.zone for node in context.nodes() if node.zone and not node.is_virtual})
    if count > 1:
        return ""
    return f"the cluster has {count} zone(s), and needs two; check the nodes' labels topology.kubernetes.io/zone"
