"""Destroys one node of a running lab and replaces it by a new machine with the same name and address."""

from __future__ import annotations

import shutil

from evenkeel.kube.clusters.cluster import ClusterError
from evenkeel.lab import kubeadm
from evenkeel.lab.layout import LabNode
from evenkeel.lab.machines import node as machine
from evenkeel.lab.machines import power
from evenkeel.lab.spec import LabSpec


def wipe(node: LabNode) -> None:
    """Power the node off and erase its disks. Its boot record stays, so the next boot gets a new number."""
    power.switch_off(node.root)
    for disk in (*node.binds.values(), node.etc):
        shutil.rmtree(disk, ignore_errors=True)


def rebuild(spec: LabSpec, node: LabNode) -> None:
    """Wipe the node, and join it as a new machine with credentials from another control-plane node.

    Raises:
        ClusterError: No other control-plane node is powered on, or kubeadm fails.
    """
    issuer = next(
        (
            control_plane
            for control_plane in spec.control_planes
            if control_plane != node and power.current_boot(control_plane.root)
        ),
        None,
    )
    if issuer is None:
        raise ClusterError(f"node {node.name} can't join: no other control-plane node is on; power one on first")
    wipe(node)
    machine.prepare(spec, node, joins_etcd=True)
    if node.is_control_plane:
        kubeadm.copy_authorities(issuer, node)
        kubeadm.init_control_plane(machine.power_on(spec, node))
    else:
        kubeadm.init_worker(machine.power_on(spec, node), machine.require_boot(issuer), node)
