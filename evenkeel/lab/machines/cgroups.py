"""The lab's place in the machine's cgroups: one group for the lab, one below it for each node.

Works with version 1 (one tree a controller) and version 2 (one tree). In version 2 processes live in leaves only, so
a node's own processes sit in `init` below its group, beside the `kubepods` that the kubelet makes.
"""

from __future__ import annotations

import os
import signal
from pathlib import Path

from evenkeel.lab.layout import NAME
from evenkeel.timing.waiting import attempts

MOUNT = Path("/sys/fs/cgroup")
_V2_CONTROLLERS = ("cpu", "cpuset", "io", "memory", "pids", "hugetlb")


def unified() -> bool:
    """True on a machine whose only hierarchy is version 2."""
    return (MOUNT / "cgroup.controllers").exists()


def hierarchies() -> list[Path]:
    """Every tree a process has a place in."""
    if unified():
        return [MOUNT]
    # `unified` beside version 1 trees carries no controllers; runc leaves it alone, and so do we.
    return sorted(d for d in MOUNT.iterdir() if d.is_dir() and not d.is_symlink() and (d / "tasks").exists())


def trees() -> list[Path]:
    """Every tree that may hold something of the lab: runc also makes groups in a `unified` beside version 1 trees."""
    if unified():
        return [MOUNT]
    return sorted(d for d in MOUNT.iterdir() if not d.is_symlink() and (d / "cgroup.procs").exists())


def create(node: str, weight: int = 1) -> list[Path]:
    """Make the node's groups; returns the `cgroup.procs` files that its first process has to enter. On busy processors
    a node gets `weight` times as much as one program."""
    procs = []
    for tree in hierarchies():
        group = tree / NAME / node
        if unified():
            for parent in (tree, tree / NAME):
                parent.mkdir(exist_ok=True)
                _enable(parent)
            group = group / "init"
        group.mkdir(parents=True, exist_ok=True)
        if not unified():
            _inherit_cpuset(tree / NAME)
            _inherit_cpuset(group)
        _weigh(tree / NAME, node, weight)
        procs.append(group / "cgroup.procs")
    return procs


def _weigh(lab: Path, node: str, weight: int) -> None:
    """Let the lab's share of the processors grow with its nodes. As a single group it would get no more than any one
    program of the machine, and beside a busy test its API servers were too late for the balancers (decision 0035)."""
    for name, one in (("cpu.shares", 1024), ("cpu.weight", 100)):  # versions 1 and 2, each with its usual value
        if (lab / name).exists():
            (lab / node / name).write_text(str(one * weight))
            (lab / name).write_text(str(sum(int(each.read_text()) for each in lab.glob(f"*/{name}"))))


def _enable(group: Path) -> None:
    """Hand this group's controllers on to its children (version 2); one that can't be handed on is left out."""
    control = group / "cgroup.subtree_control"
    missing = set((group / "cgroup.controllers").read_text().split()) & set(_V2_CONTROLLERS)
    for controller in missing - set(control.read_text().split()):
        try:
            control.write_text(f"+{controller}")
        except OSError:
            continue


def _inherit_cpuset(group: Path) -> None:
    """A version 1 cpuset starts empty and takes no process until it names processors and memory nodes."""
    for name in ("cpuset.cpus", "cpuset.mems"):
        file = group / name
        if file.exists() and not file.read_text().strip():
            file.write_text((group.parent / name).read_text())


def cpu_s() -> float:
    """Return the CPU seconds that all nodes and balancers have used. Raises `OSError` if they are not counted."""
    if unified():
        fields = (MOUNT / NAME / "cpu.stat").read_text().split()
        return int(fields[fields.index("usage_usec") + 1]) / 1e6
    return int((MOUNT / "cpuacct" / NAME / "cpuacct.usage").read_text()) / 1e9


def members(node: str = "", *, thorough: bool = True) -> set[int]:
    """Pids of every process in the groups of one node, or of the whole lab.

    One tree knows them all as long as nobody moved a process in a single one; `thorough` asks every tree.
    """
    pids: set[int] = set()
    for tree in trees() if thorough else hierarchies()[:1]:
        for directory, _, files in os.walk(tree / NAME / node):
            if "cgroup.procs" in files:
                try:
                    pids.update(int(p) for p in (Path(directory) / "cgroup.procs").read_text().split())
                except OSError:  # removed meanwhile
                    continue
    return pids


def kill_members(timeout_s: float = 5.0) -> None:
    """SIGKILL everything in the lab's groups: what is left when the records of a lab are gone."""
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
    """Remove the groups of one node, or all of the lab's; returns what could not be removed.

    A group is busy for a moment after its last process died, hence the retries.
    """
    left: list[Path] = []
    for _ in attempts(timeout_s, every_s=0.02):
        left = []
        for tree in trees():
            top = tree / NAME / node if node else tree / NAME
            for directory, _, _ in os.walk(top, topdown=False):
                try:
                    Path(directory).rmdir()
                except FileNotFoundError:
                    continue
                except OSError:
                    left.append(Path(directory))
        if not left:
            break
    return left
