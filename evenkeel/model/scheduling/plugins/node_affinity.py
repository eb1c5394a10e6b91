"""NodeAffinity: the node selector and required node affinity restrict a pod, and preferred terms attract it.

Source: Kubernetes documentation, "Assigning Pods to Nodes".
"""

from __future__ import annotations

from collections.abc import Sequence

from evenkeel.kube.node_matching import matches_node_affinity, matches_term
from evenkeel.model.scheduling.framework import MAX_SCORE, NodeFilter, Plugin
from evenkeel.model.scheduling.pods import PodInfo
from evenkeel.model.scheduling.state import ClusterState, NodeInfo


def allows(pod: PodInfo, node: NodeInfo) -> bool:
    """Return whether the pod's node selector and required node affinity allow the node."""
    return not node.labels_known or matches_node_affinity(node.node, pod.spec)


def _prefilter(pod: PodInfo, _: ClusterState) -> NodeFilter | None:
    return lambda node: "" if allows(pod, node) else "didn't match the pod's node affinity or selector"


def _score(pod: PodInfo, nodes: Sequence[NodeInfo], _: ClusterState) -> Sequence[float] | None:
    affinity = pod.spec.affinity.node_affinity
    if affinity is None or not affinity.preferred:
        return None
    weights = [sum(t.weight for t in affinity.preferred if matches_term(t.preference, node.node)) for node in nodes]
    highest = max(weights)
    return [MAX_SCORE * weight / highest for weight in weights] if highest else None


PLUGIN = Plugin("NodeAffinity", 4, _prefilter, _score, weight=2, labels_only=True)
