"""NodeResourcesBalancedAllocation: prefers nodes on which the pod evens out the use of CPU and memory.

Source: Kubernetes documentation, "Scheduler Configuration".
"""

from __future__ import annotations

from collections.abc import Sequence

from evenkeel.model.scheduling.framework import MAX_SCORE, Plugin
from evenkeel.model.scheduling.plugins.node_resources_fit import free_fraction
from evenkeel.model.scheduling.pods import PodInfo
from evenkeel.model.scheduling.state import ClusterState, NodeInfo


def _balance(node: NodeInfo, cpu: int, memory: int) -> float:
    return MAX_SCORE * (1 - abs(free_fraction(node, "cpu", cpu) - free_fraction(node, "memory", memory)) / 2)


def _score(pod: PodInfo, nodes: Sequence[NodeInfo], _: ClusterState) -> Sequence[float] | None:
    cpu = pod.requests.get("cpu", 0)
    memory = pod.requests.get("memory", 0)
    if not cpu and not memory:
        return None
    # A pod that leaves the balance as it is scores three quarters of the maximum.
    return [0.75 * MAX_SCORE + (_balance(node, cpu, memory) - _balance(node, 0, 0)) / 2 for node in nodes]


PLUGIN = Plugin("NodeResourcesBalancedAllocation", 11, score=_score)
