"""Which way leads into a cluster's nodes, and what switches them: as the profile says, else as it is found out."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from dataclasses import dataclass

from evenkeel.clusters.cluster import Node
from evenkeel.clusters.nodes import engine
from evenkeel.clusters.nodes.machine import Machine
from evenkeel.clusters.nodes.shells.container import ContainerShell
from evenkeel.clusters.nodes.shells.pod import PodShell
from evenkeel.clusters.nodes.shells.shell import Shell
from evenkeel.clusters.nodes.shells.ssh import Ssh
from evenkeel.clusters.nodes.switches.command import CommandSwitch
from evenkeel.clusters.nodes.switches.container import ContainerSwitch
from evenkeel.clusters.nodes.switches.reboot import RebootSwitch, booted
from evenkeel.clusters.nodes.switches.switch import Switch
from evenkeel.kube.objects import cluster
from evenkeel.kube.rest import FROM_CACHE, Rest, name
from evenkeel.profile import Nodes

NO_SWITCH = (
    "nothing is known that switches its nodes: give the commands of what owns the machines in the profile "
    "(nodes.power), or allow reboots from inside (nodes.power.reboot_from_inside)"
)


@dataclass(frozen=True)
class Ways:
    """What there is; where there is none, why not."""

    shell: Shell | None = None
    no_shell: str = ""
    switch: Switch | None = None
    no_switch: str = ""


def find(given: Nodes, nodes: Sequence[Node], systems: Sequence[str], rest: Callable[[], Rest]) -> Ways:
    """`systems` are the operating systems of the nodes, as their kubelets report them. Changes nothing."""

    def boot(node: Node) -> str:
        if shell is not None:
            return booted(Machine(node, shell))
        return rest().get(f"/api/v1/nodes/{name(node.name)}", cluster.Node, FROM_CACHE).status.node_info.boot_id

    containers = engine.running(nodes) if given.shell in ("auto", "container") else None
    shell, no_shell = _shell(given, containers, systems, rest)
    switch: Switch | None = None
    if given.power.switch_off:
        switch = CommandSwitch(given.power, boot, nodes)
    elif containers is not None:
        switch = ContainerSwitch(containers, nodes)
    elif given.power.reboot_from_inside and shell is not None:
        switch = RebootSwitch(shell)
    return Ways(shell, no_shell, switch, "" if switch else NO_SWITCH)


def _shell(
    given: Nodes, containers: engine.Engine | None, systems: Sequence[str], rest: Callable[[], Rest]
) -> tuple[Shell | None, str]:
    if containers is not None:
        return ContainerShell(containers), ""
    if given.shell == "none":
        return None, "the profile allows no way into its nodes (nodes.shell: none)"
    if given.shell == "container":
        return None, "its nodes are no containers that docker, podman or nerdctl of this machine shows"
    if given.ssh and given.shell != "pod":
        return Ssh(given.ssh), ""
    if given.shell == "ssh":
        return None, "the profile wants SSH and does not say how: set nodes.ssh, such as `ssh admin@{address} sudo`"
    closed = next((system for system in systems if system.startswith(("Talos", "Bottlerocket"))), "")
    if closed:
        return None, f"{closed} has no shell for a privileged pod to borrow: use its own API for what is done on nodes"
    return PodShell(rest()), ""
