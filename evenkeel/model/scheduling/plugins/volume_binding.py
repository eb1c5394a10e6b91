"""VolumeBinding: a pod runs only on nodes from which its bound volumes can be reached.

Source: Kubernetes documentation, "Persistent Volumes", section "Node Affinity".
"""

from __future__ import annotations

from evenkeel.kube.node_matching import matches_node_selector
from evenkeel.model.scheduling.framework import NodeFilter, Plugin
from evenkeel.model.scheduling.pods import PodInfo
from evenkeel.model.scheduling.state import ClusterState, NodeInfo


def _prefilter(pod: PodInfo, _: ClusterState) -> NodeFilter | None:
    affinities = [claim.node_affinity for claim in pod.claims if claim.node_affinity is not None]
    if not affinities:
        return None

    def check(node: NodeInfo) -> str:
        reachable = all(matches_node_selector(affinity, node.node) for affinity in affinities)
        return "" if reachable else "didn't match the PersistentVolume's node affinity"

    return check


PLUGIN = Plugin("VolumeBinding", 8, _prefilter, labels_only=True)
