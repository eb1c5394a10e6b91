"""One node of the lab: prepares its disks, boots it, and runs commands on it.

How it is switched on and off is in `power`. Its disks are directories that stay.
"""

from __future__ import annotations

import shutil
from collections.abc import Sequence
from pathlib import Path

from evenkeel.clusters.cluster import ClusterError, Completed
from evenkeel.clusters.nodes import program
from evenkeel.kube.rest import RestError
from evenkeel.lab import templates
from evenkeel.lab.layout import SERVICE_SUBNET, STATIC_PODS, Node
from evenkeel.lab.machines import power
from evenkeel.lab.machines.power import Boot
from evenkeel.lab.machines.processes import succeeded, told
from evenkeel.lab.site import Site

SERVICES = ("containerd", "kubelet")
BINARIES = "/opt/evenkeel/bin"  # where a node sees the cluster's binaries
PATH = f"{BINARIES}:/usr/sbin:/usr/bin:/sbin:/bin"
_ENVIRONMENT = {"PATH": PATH, "HOME": "/root", "KUBECONFIG": "/etc/kubernetes/admin.conf"}
# A real master shares its processors with no worker. Here pods that start would make every API server late.
MASTER_WEIGHT = 2
_BOOT = Path(__file__).with_name("boot.sh")
_DATABASES = ("meta.db", "metadata.db")


def prepare(site: Site, node: Node, *, joins: bool = False) -> None:
    """Lay out the disks of a node that has never run: images imported, configuration written. `joins`: its member of
    etcd has been added to a cluster that runs."""
    for directory in (*node.binds.values(), node.root / "log" / "pods", node.root / "log" / "containers"):
        directory.mkdir(parents=True, exist_ok=True)
    node.containerd.rmdir()
    clone(site.supply.template, node.containerd)
    templates.write("node", node.root, site=site, node=node, joins=joins)
    if site.timings.startup_period_s:
        (node.kubernetes / "patches").mkdir()
        for pod in STATIC_PODS:
            patch = templates.text("static-pod.yaml", pod=pod, period=site.timings.startup_period_s)
            (node.kubernetes / "patches" / f"{pod}.yaml").write_text(patch)


def clone(template: Path, target: Path) -> None:
    """Make `target` a containerd root with all images, like `template`, by hard links instead of importing them. Both
    must be on one file system; `target` must not exist.

    Files of committed snapshots and content blobs are never written again (an overlay copies before it changes), so all
    nodes may share them. The databases beside them are written, so each node gets its own copy.
    """
    # Not shutil: owners, device nodes (an overlay's whiteouts) and extended attributes have to come along.
    told(["cp", "-al", str(template), str(target)])
    for name in _DATABASES:
        for database in target.rglob(name):
            own = database.with_suffix(".own")
            shutil.copy2(database, own)
            own.replace(database)


def power_on(site: Site, node: Node) -> Boot:
    """Boot the node from its disks and return when its supervisor of services runs. On already: nothing happens."""
    binds = {**node.binds, BINARIES: site.supply.binaries}
    given = {
        "PATH": "/usr/sbin:/usr/bin:/sbin:/bin",
        "NODE_NAME": node.name,
        "NODE_ETC": str(node.etc),
        "NODE_PACKAGES": str(site.supply.root),
        "NODE_PATH": PATH,
        "NODE_BINDS": " ".join(f"{source}:{target}" for target, source in binds.items()),
        "NODE_SERVICES": SERVICE_SUBNET,
        "NODE_ROUTES": " ".join(f"{n.pod_cidr}={n.address}" for n in site.nodes if n != node),
    }
    services = [f"/run/service/{service}" for service in SERVICES]
    return power.switch_on(node, _BOOT, given, services, MASTER_WEIGHT if node.is_control_plane else 1)


def on(node: Node) -> Boot:
    """Raises ClusterError when it is off."""
    if boot := power.running(node.root):
        return boot
    raise ClusterError(f"node {node.name} is off; `power_on` it first")


def enter(boot: Boot, argv: Sequence[str], *, timeout_s: float = 30.0, stdin: str | None = None) -> Completed:
    """Run a command in the node, with the node's programs and, on a control plane, its administrator's kubeconfig.

    Raises ClusterError when the command does not end in time.
    """
    return program.run([*_nsenter(boot), *argv], timeout_s, stdin, env=_ENVIRONMENT, name=f"{argv[0]} on the node")


def told_by(boot: Boot, argv: Sequence[str], *, timeout_s: float = 30.0, stdin: str | None = None) -> str:
    """What a command on the node writes to its standard output. Raises ClusterError when it fails, too."""
    return succeeded(enter(boot, argv, timeout_s=timeout_s, stdin=stdin), " ".join(argv))


def kubectl(site: Site, command: Sequence[str], stdin: str | None = None) -> None:
    """On a control-plane node, which has the program and an administrator's credentials. Raises RestError when it
    fails: the API may take it later."""
    boots = (power.running(master.root) for master in site.masters)
    boot = next(filter(None, boots), None)
    if boot is None:
        raise ClusterError("no control-plane node of the lab is on")
    done = enter(boot, ["kubectl", *command], timeout_s=120.0, stdin=stdin)
    if done.returncode:
        raise RestError(f"kubectl {command[0]}: {done.stderr.strip()[-400:]}")


def shell(boot: Boot, argv: Sequence[str]) -> list[str]:
    """The machine's command line that runs `argv` in the node, for a caller who wants its terminal."""
    return [*_nsenter(boot), "env", *(f"{name}={value}" for name, value in _ENVIRONMENT.items()), *argv]


def _nsenter(boot: Boot) -> list[str]:
    return ["nsenter", "--target", str(boot.init.pid), "--mount", "--uts", "--ipc", "--net", "--pid", "--"]
