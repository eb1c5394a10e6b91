"""NodeUnschedulable: a cordoned node takes only pods that tolerate it.

Source: Kubernetes documentation, "Nodes".
"""

from __future__ import annotations

from evenkeel.kube.node_matching import CORDON_TAINT, tolerates
from evenkeel.model.scheduling.framework import NodeFilter, Plugin
from evenkeel.model.scheduling.pods import PodInfo
from evenkeel.model.scheduling.state import ClusterState


def _prefilter(pod: PodInfo, _: ClusterState) -> NodeFilter | None:
    tolerations = pod.spec.tolerations
    return lambda node: "were unschedulable" if node.cordoned and not tolerates(tolerations, CORDON_TAINT) else ""


PLUGIN = Plugin("NodeUnschedulable", 1, _prefilter)
