"""Tells which nodes can run a pod that Evenkeel binds to them, and why such a pod will never start."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Callable, Sequence

from evenkeel.kube.node_matching import OS_LABEL
from evenkeel.kube.objects.cluster import Node
from evenkeel.kube.objects.pod import Pod
from evenkeel.kube.rest import WATCH_CACHE_QUERY, Rest, RestError

LIST_TIMEOUT_S = 30.0  # for all pods of a large cluster
_PULL_FAILURES = ("ErrImagePull", "ImagePullBackOff", "InvalidImageName", "ErrImageNeverPull")


def obstacle(node: Node) -> str:
    """Return why a node runs no Linux pod of ours however much room it has, or an empty string."""
    if node.is_virtual:
        return "it is a virtual node, as of Fargate, and not a machine"
    if (system := node.labels.get(OS_LABEL, "linux")) != "linux":
        return f"it runs {system}, and not Linux"
    return ""


def with_room(rest: Rest, nodes: Sequence[str], wanted: int, has_room: Callable[[str, list[Pod]], bool]) -> list[str]:
    """Return `nodes` in their order, so that the first `wanted` have room beside their pods, if those can be read.

    Only the pods of these first nodes are read. If one of the nodes is full, one more request finds all full ones.
    """

    def unfinished(**query: str) -> list[Pod]:
        pods = rest.items("/api/v1/pods", Pod, WATCH_CACHE_QUERY | query, timeout_s=LIST_TIMEOUT_S)
        return [pod for pod in pods if not pod.finished]

    by_node = defaultdict(list)
    try:
        if all(has_room(node, unfinished(fieldSelector=f"spec.nodeName={node}")) for node in nodes[:wanted]):
            return list(nodes)
        for pod in unfinished():
            by_node[pod.spec.node_name].append(pod)
    except RestError:  # a full node's kubelet then rejects the pod
        return list(nodes)
    return [node for node in nodes if has_room(node, by_node[node])]


def found_no_room(pod: Pod) -> bool:
    """Return whether the kubelet, as with OutOfpods or OutOfcpu, or the scheduler has turned the pod away."""
    scheduled = pod.status.condition("PodScheduled")
    return pod.status.reason.startswith("OutOf") or (scheduled is not None and scheduled.reason == "Unschedulable")


def lacks_image(pod: Pod) -> bool:
    statuses = pod.status.container_statuses or ()
    return any(status.state.waiting and status.state.waiting.reason in _PULL_FAILURES for status in statuses)
