"""The specification of one lab: its directories, topology and artifacts."""

from __future__ import annotations

from collections.abc import Sequence

from evenkeel.kube.clusters.cluster import ClusterError
from evenkeel.lab.artifacts import Artifacts
from evenkeel.lab.layout import STATIC_PODS, LabHome, LabNode, Machine, Topology
from evenkeel.lab.timings import TIMINGS


class LabSpec:
    """Everything that is needed to start, change or stop the machines of one lab."""

    def __init__(self, home: LabHome, topology: Topology, artifacts: Artifacts) -> None:
        self.home = home
        self.topology = topology
        self.artifacts = artifacts
        self.timings = TIMINGS[topology.timings]
        self.nodes = topology.nodes(home.nodes)
        self.control_planes = [node for node in self.nodes if node.is_control_plane]
        self.workers = [node for node in self.nodes if not node.is_control_plane]
        self.workload_nodes = self.workers or self.control_planes  # without workers, pods run on the control plane
        external = (1, 2, 3) if topology.external_etcd else ()
        self.external_etcd = [Machine(home.nodes / f"etcd-{n}", n, f"198.18.0.{n + 4}") for n in external]
        self.etcd_hosts: Sequence[Machine] = self.external_etcd or self.control_planes
        self.etcd_initial_cluster = ",".join(f"{host.name}=https://{host.address}:2380" for host in self.etcd_hosts)
        self.static_pods = [pod for pod in STATIC_PODS if pod != "etcd" or not external]  # of each control-plane node
        # The first load balancer initially holds the virtual IP.
        self.balancers = [Machine(home.balancers / f"lb-{n}", n, f"198.18.0.{n + 1}") for n in (1, 2)]

    def node(self, name: str) -> LabNode:
        """Return the node with this name, or raise `ClusterError`."""
        return _find_machine("node", name, self.nodes)

    def balancer(self, name: str) -> Machine:
        """Return the load balancer with this name, or raise `ClusterError`."""
        return _find_machine("balancer", name, self.balancers)


def _find_machine[MachineT: Machine](kind: str, name: str, machines: Sequence[MachineT]) -> MachineT:
    """Return the machine with this name, or raise a `ClusterError` that lists the valid names."""
    by_name = {machine.name: machine for machine in machines}
    if name not in by_name:
        raise ClusterError(f"no {kind} {name!r} in the lab; choose from {', '.join(by_name)}")
    return by_name[name]
