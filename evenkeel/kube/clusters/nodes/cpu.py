"""Reads the CPU counters of the host that runs container nodes.

The counters are read from inside a node, because the host may be the container engine's VM and not this machine.
"""

from __future__ import annotations

import re
from collections.abc import Sequence

from evenkeel.kube.clusters import pressure
from evenkeel.kube.clusters.cluster import ClusterError
from evenkeel.kube.clusters.nodes.machine import Machine

TIMEOUT_S = 10.0
# In a container's cgroup namespace the root group is the container itself.
READ_COUNTERS_SCRIPT = f"""\
cat {pressure.STAT_FILE} {pressure.CPU_PRESSURE_FILE}
cat /sys/fs/cgroup/cpu.stat 2> /dev/null || echo usage_usec $(( $(cat /sys/fs/cgroup/cpuacct/cpuacct.usage) / 1000 ))
"""


def usage(machines: Sequence[Machine]) -> pressure.CpuUsage | None:
    """Return the counters of the shared machine and of each running node, or None if no node reports them."""
    # One at a time: entering six containers at once stalled etcd for a second on two CPUs, and probes failed.
    outputs = [_read(machine) for machine in machines]
    cpu_seconds_by_node = {
        machine.name: int(used[1]) / 1e6
        for machine, output in zip(machines, outputs, strict=True)
        if (used := re.search(r"^usage_usec (\d+)$", output, re.MULTILINE))
    }
    # Every output also has the counters of the whole host. Use the last one that is not empty, which is the newest.
    return pressure.usage(next(filter(None, reversed(outputs))), cpu_seconds_by_node) if cpu_seconds_by_node else None


def _read(machine: Machine) -> str:
    try:
        return machine.check_output(READ_COUNTERS_SCRIPT, TIMEOUT_S)
    except ClusterError:
        return ""  # the node is off
