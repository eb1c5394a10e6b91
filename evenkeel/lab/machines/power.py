"""Switches a machine of the lab on and off.

A machine is a set of namespaces under one first process. Killing that process is a power cut: the kernel ends every
process of the namespace at once, and network, mounts and addresses go with it. Its directory is what stays.
"""

from __future__ import annotations

import shutil
import subprocess
from collections.abc import Mapping, Sequence
from pathlib import Path

import msgspec

from evenkeel.clusters.cluster import ClusterError
from evenkeel.lab.artifacts import Artifacts
from evenkeel.lab.layout import FABRIC_PREFIX, Machine
from evenkeel.lab.machines import cgroups, fabric
from evenkeel.lab.machines.processes import Process, await_file, spawn, told, wait_gone

_BOOTED_S = 20.0
_CUT = "cut"  # names the boot that must not be taken for one that is on


class Boot(msgspec.Struct, frozen=True):
    """A machine that was switched on: kept in its directory, so that any process can act on it."""

    number: int
    supervisor: Process  # `unshare`, the parent of the machine's first process
    init: Process

    @property
    def id(self) -> str:
        return f"{self.number}-{self.init.started}"


def last_boot(root: Path) -> Boot | None:
    try:
        return msgspec.json.decode((root / "boot.json").read_bytes(), type=Boot)
    except FileNotFoundError:
        return None


def running(root: Path) -> Boot | None:
    """The machine's boot if it is on, and nobody has begun to cut its power."""
    boot, cut = last_boot(root), root / _CUT
    return boot if boot and boot.init.alive and not (cut.exists() and cut.read_text() == boot.id) else None


def switch_on(
    machine: Machine, script: Path, given: Mapping[str, str], services: Sequence[str], weight: int = 1
) -> Boot:
    """Run `script` as the first process of new namespaces, and return when its `services` are supervised, which are
    directories as the machine sees them. On already: nothing happens. Raises ClusterError.

    The script writes its pid as the machine under the lab counts into `init.pid` in the directory RUN, which is made
    anew, and waits for a line on its standard input: then the network cable has been laid. On busy processors the
    machine gets `weight` times as much as one program.
    """
    root = machine.root
    if on := running(root):
        return on
    number = 1
    if previous := last_boot(root):
        # Whoever cut its power may have been killed before it was gone, and the kernel may still be busy ending what
        # its control groups hold.
        switch_off(root)
        cgroups.remove(machine.name, timeout_s=2.0)
        number += previous.number
    run, log = root / "run", root / "console.log"
    shutil.rmtree(run, ignore_errors=True)
    run.mkdir(parents=True)
    environment = {
        **given,
        "RUN": str(run),
        "ADDRESS": f"{machine.address}/{FABRIC_PREFIX}",
        "CGROUP_PROCS": " ".join(map(str, cgroups.create(machine.name, weight))),
    }
    argv = ["unshare", "--mount", "--uts", "--ipc", "--pid", "--net", "--fork", "--kill-child", "sh", str(script)]
    unshare = spawn(argv, env=environment, log=log, stdin=subprocess.PIPE)
    await_file(run / "init.pid", unshare, log, _BOOTED_S)
    pid = int((run / "init.pid").read_text())
    boot = Boot(number, Process.of(unshare.pid), Process.of(pid))
    # In one step: another process may be looking at this very moment.
    new = root / "boot.json.new"
    new.write_bytes(msgspec.json.encode(boot))
    new.replace(root / "boot.json")
    fabric.plug_in(machine, pid, number)
    assert unshare.stdin is not None
    with unshare.stdin as waiting:
        waiting.write(b"plugged in\n")
    for service in services:
        # What runit makes when it has begun to supervise: earlier, a verb for the service would find nobody.
        await_file(Path(f"/proc/{pid}/root{service}/supervise/ok"), unshare, log, _BOOTED_S)
    return boot


def switch_off(root: Path) -> None:
    """Cut the machine's power: every process of it is gone at once. Off already: nothing happens.

    That it is cut is written down first. A killed machine lives on while the kernel ends its processes; whoever is to
    switch it on and takes it for one that is on leaves it to die, as happened when the process that cut the power was
    killed in that very moment, and a watchdog found all nodes still there.
    """
    boot = last_boot(root)
    if boot is None:
        return
    (root / _CUT).write_text(boot.id)
    boot.init.kill()
    if left := wait_gone([boot.init, boot.supervisor], timeout_s=10):
        raise ClusterError(f"{root.name}: process {left[0].pid} still exists 10 s after SIGKILL")


def sv(supply: Artifacts, boot: Boot, verb: str, service: str) -> str:
    """Tell runit to do something with a service, which is a directory as the machine sees it. Raises ClusterError."""
    argv = [str(supply.programs["sv"]), "-w", "5", verb, f"/proc/{boot.init.pid}/root{service}"]
    return told(argv, env=supply.environment())
