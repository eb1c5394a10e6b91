"""Predicts where Karpenter plans to put the pods of the nodes that it removes.

The scheduler may later choose other nodes for these pods.

Source: Karpenter documentation, "Disruption", under "Control Flow".
"""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from typing import NamedTuple

from evenkeel.model.scheduling import scheduler
from evenkeel.model.scheduling.pods import Pod
from evenkeel.model.scheduling.state import NodeInfo
from evenkeel.model.simulation import cloud
from evenkeel.model.simulation.engine import Simulation
from evenkeel.model.simulation.model import SimulatedPod

SMALLEST_NODE = {"cpu": 1000, "memory": 2**30}
"""The room that a new node is assumed to have at least, in millicores and bytes."""


class Launch(NamedTuple):
    """A node that is starting, and the pods for which it was launched."""

    like: NodeInfo
    pods: Sequence[SimulatedPod]


class Packing(NamedTuple):
    """`destinations` are the existing nodes that get a pod, and the `homeless` pods need a further node.

    A packing `is_premature` if a pod of the candidate needs a node that is still starting.
    """

    destinations: list[NodeInfo]
    homeless: list[SimulatedPod]
    is_premature: bool


def pack(
    simulation: Simulation, candidate: NodeInfo, moving: Iterable[SimulatedPod], starting: Sequence[Launch]
) -> Packing:
    """Plan a node for each `moving` pod, the largest first, as if `candidate` were removed. The state is not changed.

    Each pod goes to the first existing node that fits, or else to one of the nodes that are `starting`. The pods that
    fit on neither are `homeless`. The last field of the result says whether a pod of the candidate needs a starting
    node.
    """
    state = simulation.state
    pods = sorted(moving, key=lambda pod: -pod.info.requests.get("cpu", 0))
    destinations: dict[SimulatedPod, NodeInfo] = {}

    def place(pod: SimulatedPod) -> bool:
        if (node := scheduler.first_fit(pod.replacement_info, state, simulation.random)) is not None:
            state.bind(Pod(pod.name, pod.replacement_info), node)
            destinations[pod] = node
        return node is not None

    with state.transaction():
        state.set_cordoned(candidate, True)
        for pod in pods:
            state.unbind(pod)
        overflow = [pod for pod in pods if not place(pod)]
        existing = list(destinations.values())
        for launch in starting if overflow else ():
            _add_expected_node(simulation, launch)
        homeless = [pod for pod in overflow if not place(pod)]
    return Packing(existing, homeless, any(pod in destinations and pod in candidate.pods for pod in overflow))


def _add_expected_node(simulation: Simulation, launch: Launch) -> None:
    """Add a node that is still starting to the state, so that pods can be planned on it.

    In the worst case it has room only for the pods that it was launched for. No other drain then counts on this node
    and waits for it, so more drains overlap.
    """
    node = cloud.provision(simulation, launch.like)
    for resource, least in SMALLEST_NODE.items() if simulation.assume_worst() else ():
        needed = sum(pod.info.requests.get(resource, 0) for pod in launch.pods)
        node.free[resource] = min(node.free.get(resource, 0), max(needed, least))
