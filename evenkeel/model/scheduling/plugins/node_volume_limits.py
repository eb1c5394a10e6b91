"""NodeVolumeLimits: a CSI driver attaches only so many volumes to one node.

Source: Kubernetes documentation, "Node-specific Volume Limits".
"""

from __future__ import annotations

from evenkeel.model.scheduling.framework import NodeFilter, Plugin
from evenkeel.model.scheduling.pods import PodInfo
from evenkeel.model.scheduling.state import ClusterState, NodeInfo


def _prefilter(pod: PodInfo, _: ClusterState) -> NodeFilter | None:
    drivers = {claim.driver for claim in pod.claims if claim.driver}
    if not drivers:
        return None

    def check(node: NodeInfo) -> str:
        for driver in drivers.intersection(node.volume_limits):
            attached = {claim for other in node.pods for claim in other.info.claims if claim.driver == driver}
            added = {claim for claim in pod.claims if claim.driver == driver} - attached
            if added and len(attached) + len(added) > node.volume_limits[driver]:
                return "exceed max volume count"
        return ""

    return check


PLUGIN = Plugin("NodeVolumeLimits", 7, _prefilter, depends_on_pods=True)
