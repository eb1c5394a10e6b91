"""Stops a lab and removes all its processes, mounts, namespaces, cgroups, interfaces and changed settings."""

from __future__ import annotations

import shutil

from evenkeel.clusters.cluster import ClusterError
from evenkeel.lab import host, state
from evenkeel.lab.layout import LabHome
from evenkeel.lab.machines import cgroups, fabric, power
from evenkeel.lab.machines.processes import end, serving
from evenkeel.timing.waiting import together


def down(lab: LabHome) -> list[str]:
    """Take the lab down; returns what there was. No lab: nothing happens."""
    with state.changing(lab):
        found = remains(lab)
        tear_down(lab)
        if left := remains(lab):
            raise ClusterError(f"the lab is stopped, but these are left: {', '.join(left)}; see {lab.root}")
        return found


def remains(lab: LabHome) -> list[str]:
    """What of a lab is on this machine, in words; empty when nothing is."""
    pids = cgroups.members()
    parts = {
        f"{len(pids)} processes in its cgroups": pids,
        "its front door": serving(lab.front),
        "its Prometheus": serving(lab.prometheus),
        "its network": fabric.exists(),
        "its nodes' disks": lab.nodes.exists(),
        "its balancers": lab.balancers.exists(),
        "changed settings of this machine": lab.host.exists(),
    }
    return [what for what, there in parts.items() if there]


def tear_down(lab: LabHome) -> None:
    """Remove all of it, whether the records are complete or not. The checkpoint stays."""
    for home in (lab.front, lab.prometheus, *lab.cables.glob("*")):
        end(home)
    together(power.switch_off, [*lab.balancers.glob("*"), *lab.nodes.glob("*")])
    cgroups.kill_members()
    fabric.destroy()
    stuck = cgroups.remove()
    for directory in (lab.nodes, lab.prometheus, lab.front, lab.balancers, lab.cables):
        shutil.rmtree(directory, ignore_errors=True)
    host.restore(lab.host)
    for record in (lab.state, lab.kubeconfig, state.OWNER):
        record.unlink(missing_ok=True)
    if stuck:
        raise ClusterError(f"cgroup {stuck[0]} can't be removed: one of its processes is still running")
