"""TaintToleration: a pod must tolerate a node's NoSchedule and NoExecute taints, and avoids PreferNoSchedule.

Source: Kubernetes documentation, "Taints and Tolerations".
"""

from __future__ import annotations

from collections.abc import Sequence

from evenkeel.kube.node_matching import tolerates
from evenkeel.kube.objects.pod import Toleration
from evenkeel.model.scheduling.framework import NodeFilter, Plugin, normalize
from evenkeel.model.scheduling.pods import PodInfo
from evenkeel.model.scheduling.state import ClusterState, NodeInfo

SOFT_EFFECT = "PreferNoSchedule"


def tolerates_taints(tolerations: Sequence[Toleration] | None, node: NodeInfo) -> bool:
    """Return whether the tolerations cover all NoSchedule and NoExecute taints of the node."""
    return all(taint.effect == SOFT_EFFECT or tolerates(tolerations, taint) for taint in node.taints)


def _prefilter(pod: PodInfo, _: ClusterState) -> NodeFilter | None:
    tolerations = pod.spec.tolerations
    return lambda node: "had untolerated taints" if node.taints and not tolerates_taints(tolerations, node) else ""


def _score(pod: PodInfo, nodes: Sequence[NodeInfo], _: ClusterState) -> Sequence[float] | None:
    if not any(node.taints for node in nodes):
        return None
    return normalize([-sum(not tolerates(pod.spec.tolerations, taint) for taint in node.taints) for node in nodes])


PLUGIN = Plugin("TaintToleration", 3, _prefilter, _score, weight=3)
