"""Destroys one node of a running lab and replaces it by a new machine with the same name and address."""

from __future__ import annotations

import shutil

from evenkeel.clusters.cluster import ClusterError
from evenkeel.lab import kubeadm
from evenkeel.lab.layout import Node
from evenkeel.lab.machines import node as machine
from evenkeel.lab.machines import power
from evenkeel.lab.site import Site


def wipe(node: Node) -> None:
    """Off, and its disks emptied. Only its record of boots stays: a new machine boots with a new number."""
    power.switch_off(node.root)
    for disk in (*node.binds.values(), node.etc):
        shutil.rmtree(disk, ignore_errors=True)


def rebuild(site: Site, node: Node) -> None:
    """Wiped, prepared as for its first start, and joined by kubeadm's phases with what another master gives it.

    Raises ClusterError when no other master is on.
    """
    helper = next((master for master in site.masters if master != node and power.running(master.root)), None)
    if helper is None:
        raise ClusterError(f"node {node.name} can't join: no other control-plane node is on")
    wipe(node)
    machine.prepare(site, node, joins=True)
    if node.is_control_plane:
        kubeadm.share_authorities(helper, node)
        kubeadm.make_control_plane(machine.power_on(site, node))
    else:
        kubeadm.make_worker(machine.power_on(site, node), machine.on(helper), node)
