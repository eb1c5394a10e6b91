"""Selects the shell and the power switch for a cluster's nodes, from the policy or by detection."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from dataclasses import dataclass

from evenkeel.base.profile import Nodes
from evenkeel.kube.clusters.cluster import ProviderNode
from evenkeel.kube.clusters.nodes import engine
from evenkeel.kube.clusters.nodes.machine import Machine
from evenkeel.kube.clusters.nodes.shells.container import ContainerShell
from evenkeel.kube.clusters.nodes.shells.pod import PodShell
from evenkeel.kube.clusters.nodes.shells.shell import Shell
from evenkeel.kube.clusters.nodes.shells.ssh import Ssh
from evenkeel.kube.clusters.nodes.switches.command import CommandSwitch
from evenkeel.kube.clusters.nodes.switches.container import ContainerSwitch
from evenkeel.kube.clusters.nodes.switches.reboot import RebootSwitch, read_node_boot_id
from evenkeel.kube.clusters.nodes.switches.switch import Switch
from evenkeel.kube.objects.cluster import Node
from evenkeel.kube.rest import WATCH_CACHE_QUERY, Rest, quote_name

NO_SWITCH_REASON = (
    "no power switch is configured for its nodes: set the power commands of your infrastructure in the policy "
    "(nodes.power), or allow reboots from inside (nodes.power.reboot_from_inside)"
)


@dataclass(frozen=True)
class NodeAccess:
    """The shell and the power switch for a cluster's nodes, or the reason why each is unavailable."""

    shell: Shell | None = None
    no_shell_reason: str = ""
    switch: Switch | None = None
    no_switch_reason: str = ""


def detect(
    settings: Nodes, nodes: Sequence[ProviderNode], os_images: Sequence[str], rest: Callable[[], Rest]
) -> NodeAccess:
    """Return the node access that the policy's `settings` and the cluster allow, without changing anything.

    `os_images` are the nodes' operating systems, as their kubelets report them.
    """

    def read_boot_id(node: ProviderNode) -> str:
        if shell is not None:
            return read_node_boot_id(Machine(node, shell))
        return rest().get(f"/api/v1/nodes/{quote_name(node.name)}", Node, WATCH_CACHE_QUERY).status.node_info.boot_id

    container_engine = engine.detect(nodes) if settings.shell in ("auto", "container") else None
    shell, no_shell_reason = _select_shell(settings, container_engine, os_images, rest)
    switch: Switch | None = None
    if settings.power.switch_off:
        switch = CommandSwitch(settings.power, read_boot_id, nodes)
    elif container_engine is not None:
        switch = ContainerSwitch(container_engine, nodes)
    elif settings.power.reboot_from_inside and shell is not None:
        switch = RebootSwitch(shell)
    return NodeAccess(shell, no_shell_reason, switch, "" if switch else NO_SWITCH_REASON)


def _select_shell(
    settings: Nodes, container_engine: engine.Engine | None, os_images: Sequence[str], rest: Callable[[], Rest]
) -> tuple[Shell | None, str]:
    if container_engine is not None:
        return ContainerShell(container_engine), ""
    if settings.shell == "none":
        return None, "the profile disables shell access to its nodes (nodes.shell: none)"
    if settings.shell == "container":
        return None, "its nodes are not containers of docker, podman or nerdctl on this machine"
    if settings.ssh and settings.shell != "pod":
        return Ssh(settings.ssh), ""
    if settings.shell == "ssh":
        return None, "the profile selects SSH but has no SSH command: set nodes.ssh, such as `ssh admin@{address} sudo`"
    shell_less_os = next((os_image for os_image in os_images if os_image.startswith(("Talos", "Bottlerocket"))), "")
    if shell_less_os:
        return (
            None,
            f"{shell_less_os} has no shell for a privileged pod to use: use its own API for operations on nodes",
        )
    return PodShell(rest()), ""
