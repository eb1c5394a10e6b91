"""Powers the lab's machines on and off.

A machine is a set of namespaces under one init process. Killing that process is a power cut: the kernel kills every
process in the PID namespace, and the network, mounts and addresses disappear. Only its directory persists.
"""

from __future__ import annotations

import os
import shutil
import subprocess
from collections.abc import Mapping, Sequence
from functools import partial
from pathlib import Path

import msgspec

from evenkeel.base.timing.waiting import wait_until
from evenkeel.kube.clusters.cluster import ClusterError
from evenkeel.kube.clusters.timer_slack import TIMER_SLACK_NS
from evenkeel.lab.artifacts import Artifacts
from evenkeel.lab.layout import FABRIC_PREFIX, Machine
from evenkeel.lab.machines import cgroups, fabric
from evenkeel.lab.machines.processes import Process, run_on_host, spawn, wait_for_exit, wait_for_file

APPLIANCE_SCRIPT = Path(__file__).with_name("appliance.sh")  # boots a machine that is not a Kubernetes node
_BOOT_TIMEOUT_S = 20.0
_POWER_CUT_FILE = "cut"  # a file with the id of the boot whose power has been cut


class Boot(msgspec.Struct, frozen=True):
    """One boot of a machine. It is stored in the machine's directory, so that any process can act on it."""

    number: int
    supervisor: Process  # `unshare`, the parent of the machine's first process
    init: Process

    @property
    def id(self) -> str:
        """An id that is different for every boot."""
        return f"{self.number}-{self.init.started}"


def last_boot(root: Path) -> Boot | None:
    """Return the most recent boot of the machine in `root`, or None if it has never booted."""
    try:
        return msgspec.json.decode((root / "boot.json").read_bytes(), type=Boot)
    except FileNotFoundError:
        return None


def current_boot(root: Path) -> Boot | None:
    """Return the machine's current boot, or None if it is off or being powered off."""
    boot = last_boot(root)
    marker = root / _POWER_CUT_FILE
    return boot if boot and boot.init.alive and not (marker.exists() and marker.read_text() == boot.id) else None


def switch_on(
    machine: Machine, script: Path, variables: Mapping[str, str], services: Sequence[str], weight: int = 1
) -> Boot:
    """Boot the machine unless it is running, and return when runit supervises its `services`.

    `script` runs as the init process of new namespaces. It must write its PID on the host to `$RUN/init.pid`, and wait
    for a line on standard input, which means that the network is connected. `services` are runit directories as the
    machine sees them. Under CPU contention, the machine gets `weight` times the share of an ordinary process.

    Raises:
        ClusterError: The machine does not boot within the timeout.
    """
    root = machine.root
    if current := current_boot(root):
        return current
    number = 1
    if previous := last_boot(root):
        # The process that cut the power may have been killed halfway, and the kernel may still be ending the processes
        # in the machine's cgroups.
        switch_off(root)
        cgroups.remove(machine.name, timeout_s=2.0)
        number += previous.number
    run_dir = root / "run"
    log = root / "console.log"
    shutil.rmtree(run_dir, ignore_errors=True)
    run_dir.mkdir(parents=True)
    environment = {
        **variables,
        "RUN": str(run_dir),
        "ADDRESS": f"{machine.address}/{FABRIC_PREFIX}",
        "CGROUP_PROCS": " ".join(map(str, cgroups.create(machine.name, weight))),
        "TIMER_SLACK_NS": str(TIMER_SLACK_NS),
    }
    argv = ["unshare", "--mount", "--uts", "--ipc", "--pid", "--net", "--fork", "--kill-child", "sh", str(script)]
    unshare = spawn(argv, env=environment, log=log, stdin=subprocess.PIPE)
    wait_for_file(run_dir / "init.pid", unshare, log, _BOOT_TIMEOUT_S)
    pid = int((run_dir / "init.pid").read_text())
    boot = Boot(number, Process.from_pid(unshare.pid), Process.from_pid(pid))
    # Replace the file atomically, because another process may be reading it.
    temporary = root / "boot.json.new"
    temporary.write_bytes(msgspec.json.encode(boot))
    temporary.replace(root / "boot.json")
    fabric.connect(machine, pid, number)
    assert unshare.stdin is not None
    with unshare.stdin as stdin:
        stdin.write(b"plugged in\n")
    for service in services:
        # runit creates this pipe when it starts supervising, and then opens it. Until then, `sv` commands would fail.
        pipe = Path(f"/proc/{pid}/root{service}/supervise/ok")
        wait_for_file(pipe, unshare, log, _BOOT_TIMEOUT_S)
        wait_until(partial(_has_reader, pipe), _BOOT_TIMEOUT_S)
    return boot


def _has_reader(pipe: Path) -> bool:
    try:
        os.close(os.open(pipe, os.O_WRONLY | os.O_NONBLOCK))
    except OSError:
        return False
    return True


def switch_off(root: Path) -> None:
    """Cut the machine's power, unless it is off, by killing all its processes at once.

    The cut is recorded first. A killed machine looks alive while the kernel ends its processes. Without the record, a
    watchdog that rolls back at that moment would consider it running and not boot it.

    Raises:
        ClusterError: A process still exists 10 seconds after SIGKILL.
    """
    boot = last_boot(root)
    if boot is None:
        return
    (root / _POWER_CUT_FILE).write_text(boot.id)
    boot.init.kill()
    if survivors := wait_for_exit([boot.init, boot.supervisor], timeout_s=10):
        raise ClusterError(f"can't power off {root.name}: process {survivors[0].pid} still exists 10 s after SIGKILL")


def control_service(artifacts: Artifacts, boot: Boot, verb: str, service: str) -> str:
    """Run runit's `sv` on a service directory as the machine sees it, and return the output.

    Raises:
        ClusterError: The command fails.
    """
    argv = [str(artifacts.programs["sv"]), "-w", "5", verb, f"/proc/{boot.init.pid}/root{service}"]
    return run_on_host(argv, env=artifacts.environment())
