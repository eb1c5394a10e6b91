"""A reboot without warning, from inside the node: what a power cut is to a machine that boots again by itself.

Nobody can keep it off, so that it comes back as soon as it can. It is the kernel that reboots: in a container that is
the kernel of the machine that runs it, so it is only done where process 1 is the machine's own.
"""

from __future__ import annotations

from evenkeel.clusters.cluster import ClusterError, Node
from evenkeel.clusters.nodes.machine import Machine
from evenkeel.clusters.nodes.shells.shell import Shell
from evenkeel.clusters.nodes.switches.switch import Switch
from evenkeel.timing.waiting import attempts

BACK_WITHIN_S = 600.0
LOOK_S = 2.0
MACHINES_OWN = "pid:[4026531836]"
"""The kernel's first namespace of processes, whose number is part of its interface (PROC_PID_INIT_INO)."""


class RebootSwitch(Switch):
    by = "a reboot from inside, which the profile allows"
    keeps_off = False

    def __init__(self, shell: Shell) -> None:
        self._shell = shell

    def off(self, node: Node) -> None:
        machine = Machine(node, self._shell)
        said = machine.do("readlink /proc/1/ns/pid; [ -w /proc/sysrq-trigger ] && echo allowed; :").split()
        if said != [MACHINES_OWN, "allowed"]:
            raise ClusterError(
                f"node {node.name} is a container, or does not allow SysRq: its kernel may be that of the whole "
                "machine, which must go on. Name commands in the profile (nodes.power)"
            )
        machine.do_last("echo 1 > /proc/sys/kernel/sysrq; echo b > /proc/sysrq-trigger", cuts=True)

    def on(self, node: Node) -> None:
        """Waits: it is on its way."""
        for _ in attempts(BACK_WITHIN_S, LOOK_S):
            if self.boot_id(node):
                return
        raise ClusterError(f"node {node.name} is not back {BACK_WITHIN_S:.0f} s after its reboot")

    def boot_id(self, node: Node) -> str:
        """Empty also while it can't be reached: it is booting."""
        try:
            return booted(Machine(node, self._shell))
        except ClusterError:
            return ""

    def is_on(self, node: Node) -> bool:
        return bool(self.boot_id(node))


def booted(machine: Machine) -> str:
    """Which boot of a node it is: the kernel's, and the start of process 1 for those that share a kernel."""
    said = machine.do("cat /proc/sys/kernel/random/boot_id; sed 's/.*) //' /proc/1/stat", timeout_s=10.0).split()
    return f"{said[0]}-{said[20]}"
