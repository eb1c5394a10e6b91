"""NodeName: a pod that is meant for one node runs nowhere else.

Source: Kubernetes documentation, "Assigning Pods to Nodes".
"""

from __future__ import annotations

from evenkeel.model.scheduling.framework import NodeFilter, Plugin
from evenkeel.model.scheduling.pods import PodInfo
from evenkeel.model.scheduling.state import ClusterState


def _prefilter(pod: PodInfo, _: ClusterState) -> NodeFilter | None:
    if not pod.required_node:
        return None
    return lambda node: "" if node.name == pod.required_node else "didn't match the requested node name"


PLUGIN = Plugin("NodeName", 2, _prefilter, labels_only=True)
