"""Reads CPU counters through nodes that are containers, whose machine may be a VM of the container engine."""

from __future__ import annotations

import re
from collections.abc import Sequence

from evenkeel.clusters import pressure
from evenkeel.clusters.cluster import ClusterError
from evenkeel.clusters.nodes.machine import Machine
from evenkeel.waiting import side_by_side

TIMEOUT_S = 10.0
# In a container's cgroup namespace the root group is the container itself.
SCRIPT = f"""\
cat {pressure.STAT} {pressure.CPU}
cat /sys/fs/cgroup/cpu.stat 2> /dev/null || echo usage_usec $(( $(cat /sys/fs/cgroup/cpuacct/cpuacct.usage) / 1000 ))
"""


def usage(machines: Sequence[Machine]) -> pressure.CpuUsage | None:
    """Return the counters of the shared machine and of each running node, or None if no node reports them."""
    outputs = side_by_side(_read, machines, threads=8)
    nodes_s = {
        machine.name: int(used[1]) / 1e6
        for machine, output in zip(machines, outputs, strict=True)
        if (used := re.search(r"^usage_usec (\d+)$", output, re.MULTILINE))
    }
    return pressure.usage(next(filter(None, outputs)), nodes_s) if nodes_s else None


def _read(machine: Machine) -> str:
    try:
        return machine.do(SCRIPT, TIMEOUT_S)
    except ClusterError:
        return ""  # the node is off
