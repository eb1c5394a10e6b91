"""NodeResourcesFit: the pod's requests must fit, including extended resources and the node's number of pods.

Among the nodes where they do, the least allocated ones are preferred.

Source: Kubernetes documentation, "Resource Management for Pods and Containers" and "Scheduler Configuration".
"""

from __future__ import annotations

from collections.abc import Sequence

from evenkeel.model.scheduling.framework import MAX_SCORE, NodeFilter, Plugin
from evenkeel.model.scheduling.pods import PodInfo
from evenkeel.model.scheduling.state import ClusterState, NodeInfo


def free_fraction(node: NodeInfo, resource: str, request: int) -> float:
    """Return the fraction (0 to 1) of the node's resource that would remain after one more `request`."""
    allocatable = node.allocatable.get(resource)
    return max(0, node.free[resource] - request) / allocatable if allocatable else 1.0


def _prefilter(pod: PodInfo, _: ClusterState) -> NodeFilter | None:
    requests = pod.requests.items()

    def check(node: NodeInfo) -> str:
        free = node.free
        for resource, amount in requests:
            if amount > free.get(resource, 0) and amount and not node.synthetic:
                return "had too many pods" if resource == "pods" else f"had insufficient {resource}"
        return ""

    return check


def _score(pod: PodInfo, nodes: Sequence[NodeInfo], _: ClusterState) -> Sequence[float] | None:
    cpu = pod.requests.get("cpu", 0)
    memory = pod.requests.get("memory", 0)
    return [MAX_SCORE * (free_fraction(node, "cpu", cpu) + free_fraction(node, "memory", memory)) / 2 for node in nodes]


PLUGIN = Plugin("NodeResourcesFit", 6, _prefilter, _score, depends_on_pods=True)
