"""Manages the lab's cgroups: one for the lab, and one below it for each node.

Both cgroup v1 (one hierarchy for each controller) and v2 (a single hierarchy) are supported. A node's own processes
are in `init`, next to the kubelet's `kubepods`. In v2 only leaves can contain processes. In v1 each of their threads
would otherwise compete with all pods together, which then get almost no CPU while containers start.
"""

from __future__ import annotations

import os
import signal
from pathlib import Path

from evenkeel.base.timing.waiting import attempts
from evenkeel.lab.layout import NAME

MOUNT = Path("/sys/fs/cgroup")
_V2_CONTROLLERS = ("cpu", "cpuset", "io", "memory", "pids", "hugetlb")


def is_v2() -> bool:
    """Return whether this machine uses only cgroup v2."""
    return (MOUNT / "cgroup.controllers").exists()


def hierarchies() -> list[Path]:
    """Return the mount points of the cgroup hierarchies that a node's processes must join."""
    if is_v2():
        return [MOUNT]
    # Only v1 hierarchies have a `tasks` file. The v2 one of a hybrid setup has no controllers, and runc skips it too.
    return sorted(d for d in MOUNT.iterdir() if d.is_dir() and not d.is_symlink() and (d / "tasks").exists())


def all_hierarchies() -> list[Path]:
    """Return the mount points that may contain cgroups of the lab, including the v2 one of a hybrid setup."""
    if is_v2():
        return [MOUNT]
    return sorted(d for d in MOUNT.iterdir() if not d.is_symlink() and (d / "cgroup.procs").exists())


def create(node: str, weight: int = 1) -> list[Path]:
    """Create a node's cgroups, and return the `cgroup.procs` files that its first process must join.

    Under CPU contention, the node gets `weight` times the share of an ordinary process.
    """
    procs = []
    for tree in hierarchies():
        group = tree / NAME / node / "init"
        if is_v2():
            for parent in (tree, tree / NAME):
                parent.mkdir(exist_ok=True)
                _enable_controllers(parent)
        group.mkdir(parents=True, exist_ok=True)
        if not is_v2():
            for cgroup in (tree / NAME, group.parent, group):
                _inherit_cpuset(cgroup)
        _set_cpu_weight(tree / NAME, node, weight)
        procs.append(group / "cgroup.procs")
    return procs


def _set_cpu_weight(lab: Path, node: str, weight: int) -> None:
    """Set the node's CPU weight, and the lab's to the sum of all nodes' weights.

    With the default weight, the whole lab would get the share of one process. Next to a busy test, its API servers then
    failed the load balancers' health checks.
    """
    for name, default_weight in (("cpu.shares", 1024), ("cpu.weight", 100)):  # cgroup v1 and v2
        if (lab / name).exists():
            (lab / node / name).write_text(str(default_weight * weight))
            (lab / name).write_text(str(sum(int(weight_file.read_text()) for weight_file in lab.glob(f"*/{name}"))))


def _enable_controllers(group: Path) -> None:
    """Enable this cgroup's controllers for its children (cgroup v2), skipping those that cannot be enabled."""
    control = group / "cgroup.subtree_control"
    wanted = set((group / "cgroup.controllers").read_text().split()) & set(_V2_CONTROLLERS)
    for controller in wanted - set(control.read_text().split()):
        try:
            control.write_text(f"+{controller}")
        except OSError:
            continue


def _inherit_cpuset(group: Path) -> None:
    """Copy the parent's CPUs and memory nodes: a new cgroup v1 cpuset is empty and accepts no processes."""
    for name in ("cpuset.cpus", "cpuset.mems"):
        file = group / name
        if file.exists() and not file.read_text().strip():
            file.write_text((group.parent / name).read_text())


def cpu_s() -> float:
    """Return the CPU seconds that all nodes and balancers have used. Raises `OSError` if they are not counted."""
    if is_v2():
        fields = (MOUNT / NAME / "cpu.stat").read_text().split()
        return int(fields[fields.index("usage_usec") + 1]) / 1e6
    return int((MOUNT / "cpuacct" / NAME / "cpuacct.usage").read_text()) / 1e9


def members(node: str = "", *, thorough: bool = True) -> set[int]:
    """Return the PIDs of all processes in the cgroups of one node, or of the whole lab.

    `thorough` reads every hierarchy. One is enough unless a process was moved in only some of them.
    """
    pids: set[int] = set()
    for tree in all_hierarchies() if thorough else hierarchies()[:1]:
        for directory, _, files in os.walk(tree / NAME / node):
            if "cgroup.procs" in files:
                try:
                    pids.update(int(p) for p in (Path(directory) / "cgroup.procs").read_text().split())
                except OSError:  # removed meanwhile
                    continue
    return pids


def kill_members(timeout_s: float = 5.0) -> None:
    """Kill every process in the lab's cgroups with SIGKILL. This works even if the lab's state files are gone."""
    for _ in attempts(timeout_s, every_s=0.02):
        pids = members()
        if not pids:
            return
        for pid in pids:
            try:
                os.kill(pid, signal.SIGKILL)
            except ProcessLookupError:
                continue


def remove(node: str | None = None, timeout_s: float = 5.0) -> list[Path]:
    """Remove the cgroups of one node, or of the whole lab, and return those that could not be removed.

    Removal is retried, because a cgroup stays busy for a moment after its last process has exited.
    """
    remaining: list[Path] = []
    for _ in attempts(timeout_s, every_s=0.02):
        remaining = []
        for tree in all_hierarchies():
            top = tree / NAME / node if node else tree / NAME
            for directory, _, _ in os.walk(top, topdown=False):
                try:
                    Path(directory).rmdir()
                except FileNotFoundError:
                    continue
                except OSError:
                    remaining.append(Path(directory))
        if not remaining:
            break
    return remaining
