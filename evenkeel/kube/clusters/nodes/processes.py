"""Finds and signals a node's processes by the name of their executable."""

from __future__ import annotations

import re

from evenkeel.kube.clusters.cluster import ClusterError
from evenkeel.kube.clusters.nodes.machine import Machine

# The kernel truncates process names to 15 characters, so the executable's file name is compared as well.
FIND_PROCESSES_SCRIPT = """\
find_processes() {
  for file in $(grep -slx "$(printf %.15s "$1")" /proc/[0-9]*/comm); do
    pid=${file#/proc/}; pid=${pid%/comm}
    program=$(readlink "/proc/$pid/exe") || continue
    program=${program% (deleted)}
    if [ "${program##*/}" = "$1" ]; then echo "$pid"; fi
  done
}
"""
# The command's stream may pass through the process that it kills, so the signal is sent after the command returns.
_DELAYED_KILL = "(sleep 0.1; kill -{signal} $pids) < /dev/null > /dev/null 2>&1 &"


def kill(machine: Machine, program: str, signal: str) -> list[int]:
    """Send a signal to all processes of a program, and return their PIDs.

    Raises:
        ClusterError: The program or signal name is invalid, or the node cannot be reached.
    """
    if not re.fullmatch(r"[\w.-]+", program) or not re.fullmatch(r"[A-Z0-9]+", signal):
        raise ClusterError(f"invalid program name {program!r} or signal {signal!r}: use only letters and digits")
    kill_command = _DELAYED_KILL if machine.shell.needs_api else "kill -{signal} $pids 2> /dev/null"
    output = machine.check_output(
        f'{FIND_PROCESSES_SCRIPT}pids=$(find_processes {program})\n[ -n "$pids" ] || exit 0\necho $pids\n'
        f"{kill_command.format(signal=signal.removeprefix('SIG'))}\nexit 0"
    )
    return [int(pid) for pid in output.split()]
