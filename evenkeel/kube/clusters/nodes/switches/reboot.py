"""Simulates a power cut with an immediate reboot from inside the node, through SysRq.

The node cannot be kept off and comes back as soon as it can. SysRq reboots the kernel, which a container shares with
its host, so this is refused unless the node's process 1 is in the initial PID namespace.
"""

from __future__ import annotations

from evenkeel.base.timing.waiting import attempts
from evenkeel.kube.clusters.cluster import ClusterError, ProviderNode
from evenkeel.kube.clusters.nodes.machine import Machine
from evenkeel.kube.clusters.nodes.shells.shell import Shell
from evenkeel.kube.clusters.nodes.switches.switch import Switch

REBOOT_TIMEOUT_S = 600.0
POLL_INTERVAL_S = 2.0
INITIAL_PID_NAMESPACE = "pid:[4026531836]"
"""The kernel's initial PID namespace, whose inode number is fixed (PROC_PID_INIT_INO)."""


class RebootSwitch(Switch):
    """A power switch that reboots a node instead of keeping it off."""

    description = "a reboot from inside, which the policy allows"
    can_keep_off = False

    def __init__(self, shell: Shell) -> None:
        self._shell = shell

    def off(self, node: ProviderNode) -> None:
        machine = Machine(node, self._shell)
        output = machine.check_output("readlink /proc/1/ns/pid; [ -w /proc/sysrq-trigger ] && echo allowed; :").split()
        if output != [INITIAL_PID_NAMESPACE, "allowed"]:
            raise ClusterError(
                f"node {node.name} is a container, or does not allow SysRq: a reboot could restart the whole "
                "host machine. Set power commands in the policy (nodes.power)"
            )
        machine.run_disruptive("echo 1 > /proc/sys/kernel/sysrq; echo b > /proc/sysrq-trigger", disconnects=True)

    def on(self, node: ProviderNode) -> None:
        """Wait until the node has finished rebooting.

        Raises:
            ClusterError: The node is still unreachable after the timeout.
        """
        for _ in attempts(REBOOT_TIMEOUT_S, POLL_INTERVAL_S):
            if self.boot_id(node):
                return
        raise ClusterError(f"node {node.name} is not back {REBOOT_TIMEOUT_S:.0f} s after its reboot; check its console")

    def boot_id(self, node: ProviderNode) -> str:
        """Return the boot id, or an empty string while the node is unreachable because it is booting."""
        try:
            return read_node_boot_id(Machine(node, self._shell))
        except ClusterError:
            return ""

    def is_on(self, node: ProviderNode) -> bool:
        return bool(self.boot_id(node))


def read_node_boot_id(machine: Machine) -> str:
    """Return the kernel's boot id plus the start time of process 1, which distinguishes the boots of a container."""
    output = machine.check_output(
        "cat /proc/sys/kernel/random/boot_id; sed 's/.*) //' /proc/1/stat", timeout_s=10.0
    ).split()
    return f"{output[0]}-{output[20]}"  # output[20] is the field `starttime` of proc_pid_stat(5)
