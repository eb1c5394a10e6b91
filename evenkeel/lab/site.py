"""One lab: where its files are, how large it is, and what it is made of."""

from __future__ import annotations

from collections.abc import Sequence
from typing import TypeVar

from evenkeel.clusters.cluster import ClusterError
from evenkeel.lab.artifacts import Artifacts
from evenkeel.lab.layout import LabHome, Machine, Node, Topology
from evenkeel.lab.timings import TIMINGS

_Kind = TypeVar("_Kind", bound=Machine)


class Site:
    """What whoever starts, changes or ends something in the lab has to know."""

    def __init__(self, home: LabHome, topology: Topology, supply: Artifacts) -> None:
        self.home, self.topology, self.supply = home, topology, supply
        self.timings = TIMINGS[topology.timings]
        self.nodes = topology.nodes(home.nodes)
        self.masters = [node for node in self.nodes if node.is_control_plane]
        self.workers = [node for node in self.nodes if not node.is_control_plane]
        self.serving = self.workers or self.masters  # without workers the control planes carry the pods
        self.members = ",".join(f"{node.name}=https://{node.address}:2380" for node in self.masters)  # of etcd
        # The first one has the balanced address at first.
        self.balancers = [Machine(home.balancers / f"lb-{n}", n, f"198.18.0.{n + 1}") for n in (1, 2)]

    def node(self, name: str) -> Node:
        return _named("node", name, self.nodes)

    def balancer(self, name: str) -> Machine:
        return _named("balancer", name, self.balancers)


def _named(kind: str, name: str, machines: Sequence[_Kind]) -> _Kind:
    """The machine of this name; raises ClusterError naming those there are."""
    known = {machine.name: machine for machine in machines}
    if name not in known:
        raise ClusterError(f"no {kind} {name!r} in the lab; choose from {', '.join(known)}")
    return known[name]
