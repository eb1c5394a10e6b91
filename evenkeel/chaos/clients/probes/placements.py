"""Chooses the nodes on which probe pods run."""

from __future__ import annotations

from collections.abc import Collection

import msgspec

from evenkeel.chaos.clients.prober import inside
from evenkeel.chaos.context.experiment_context import ExperimentContext
from evenkeel.chaos.safety.run_namespace import NAMESPACE
from evenkeel.kube.clusters.nodes.images import NodeWithImages
from evenkeel.kube.rest import Rest, resource_path
from evenkeel.kube.unstructured import mappings, text

MAX_NODES_OF_UNKNOWN_ARCHITECTURE = 4  # each wrong guess costs a pod start


class Placement(msgspec.Struct, frozen=True):
    """Where a probe pod may run: a node, an image that the node has, and the namespace for the pod."""

    name: str
    address: str
    architecture: str
    image: str
    namespace: str = NAMESPACE
    pull_secrets: tuple[str, ...] = ()
    architecture_guessed: bool = False  # whether the architecture is a guess


def candidates(context: ExperimentContext, avoided: Collection[str], near: str = "") -> list[Placement]:
    """Return the nodes and images with which a probe pod may run, best first.

    A run in one namespace can't read nodes. It takes the nodes and images of the application's pods, and tries each
    architecture in turn.

    Raises:
        RestError: Nodes or pods can't be listed.
    """
    namespace = context.cluster.confined_to
    if not namespace:
        return find(context.rest, avoided, near)
    ready = {pod.name for pod in context.app_pods() if pod.ready and pod.spec.node_name not in avoided}
    pods = context.rest.items(resource_path("pods", namespace), dict)  # the typed Pod has no imagePullSecrets
    by_node = {text(pod, "spec.nodeName"): pod for pod in pods if text(pod, "metadata.name") in ready}
    nodes = sorted(by_node, key=lambda node: (node != near, node))[:MAX_NODES_OF_UNKNOWN_ARCHITECTURE]
    return [
        Placement(
            name=node,
            address=text(by_node[node], "status.hostIP"),
            architecture=architecture,
            image=by_node[node]["spec"]["containers"][0]["image"],
            namespace=namespace,
            pull_secrets=tuple(text(secret, "name") for secret in mappings(by_node[node], "spec.imagePullSecrets")),
            architecture_guessed=True,
        )
        for architecture in inside.architectures()
        for node in nodes
    ]


def find(rest: Rest, avoided: Collection[str], near: str = "") -> list[Placement]:
    """Return the possible placements, best first. Nodes in `avoided` are excluded, as the fault affects them.

    The node `near` comes first, workers come before control-plane nodes, and the second choice is in another zone.

    Raises:
        RestError: The nodes can't be listed.
    """
    architectures = inside.architectures()
    nodes = [
        node
        for node in rest.items("/api/v1/nodes", NodeWithImages)
        if node.ready
        and node.labels.get("kubernetes.io/os", "linux") == "linux"
        and node.name not in avoided
        and node.status.node_info.architecture in architectures
        and node.image
    ]
    nodes.sort(key=lambda node: (node.name != near, node.control_plane, node.spec.unschedulable, node.name))
    ordered = nodes[:1] + sorted(nodes[1:], key=lambda node: (node.control_plane, node.zone == nodes[0].zone))
    return [Placement(node.name, node.address, node.status.node_info.architecture, node.image) for node in ordered]
