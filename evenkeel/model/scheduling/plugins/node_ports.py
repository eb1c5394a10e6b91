"""NodePorts: two pods on a node cannot use the same host port.

Source: Kubernetes documentation, "Scheduler Configuration".
"""

from __future__ import annotations

from evenkeel.model.scheduling.framework import NodeFilter, Plugin
from evenkeel.model.scheduling.pods import PodInfo
from evenkeel.model.scheduling.state import ClusterState, NodeInfo


def _prefilter(pod: PodInfo, _: ClusterState) -> NodeFilter | None:
    if not pod.host_ports:
        return None

    def check(node: NodeInfo) -> str:
        in_use = (port for other in node.pods for port in other.info.host_ports)
        conflict = any(port.conflicts_with(wanted) for port in in_use for wanted in pod.host_ports)
        return "didn't have free ports for the requested pod ports" if conflict else ""

    return check


PLUGIN = Plugin("NodePorts", 5, _prefilter, depends_on_pods=True)
