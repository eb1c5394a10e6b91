"""Saves a lab after its first start, so that later starts are faster.

A checkpoint is an etcd snapshot and each node's certificates and configuration. It is taken while the lab runs, right
after its first start, and holds nothing a user did to it. Images aren't in it (the template has them), nor are
containers: a restored node starts like one that was switched on for the first time.
"""

from __future__ import annotations

import shutil
import time
from pathlib import Path

from evenkeel.lab.artifacts.cache import directory, key
from evenkeel.lab.layout import NAME
from evenkeel.lab.machines import node as machine
from evenkeel.lab.machines.processes import told
from evenkeel.lab.site import Site

_KEPT = (
    "etc-kubernetes",
    *(f"kubelet/{name}" for name in ("pki", "config.yaml", "kubeadm-flags.env", "instance-config.yaml")),
)
_MAX_AGE_S = 90 * 24 * 3600  # certificates last a year; a restored lab should not be the one that shows them expiring


def path(site: Site) -> Path:
    """Where the checkpoint of such a lab is kept; changes whenever anything that shapes a lab does."""
    here, apart = Path(__file__).parent, {"artifacts", "systems", "__pycache__"}
    files = sorted(file for file in here.rglob("*") if file.is_file() and not apart & {*file.relative_to(here).parts})
    shape = [repr(site.topology), site.supply.kubernetes, site.supply.template.name]
    return site.home.checkpoints / key([*shape, *(file.read_bytes() for file in files)])


def usable(checkpoint: Path) -> bool:
    return checkpoint.is_dir() and time.time() - checkpoint.stat().st_mtime < _MAX_AGE_S


def save(site: Site, checkpoint: Path) -> None:
    """Take a checkpoint of a running lab; earlier ones are dropped."""
    first = site.masters[0]
    pki = "/etc/kubernetes/pki/etcd"
    access = [f"--cacert={pki}/ca.crt", f"--cert={pki}/server.crt", f"--key={pki}/server.key"]
    snapshot = ["etcdctl", "--endpoints=https://127.0.0.1:2379", *access, "snapshot", "save", "/var/lib/etcd/new.db"]
    machine.told_by(machine.on(first), snapshot)
    shutil.rmtree(site.home.checkpoints, ignore_errors=True)
    with directory(checkpoint) as building:
        shutil.move(first.etcd / "new.db", building / "etcd.db")
        for node in site.nodes:
            _copy(node.root, building / node.name)


def restore(site: Site, checkpoint: Path) -> None:
    """Fill the (prepared, never booted) nodes' disks from the checkpoint."""
    token = f"{NAME}-{time.time_ns()}"  # the same for all members: the cluster's id comes from it
    for node in site.nodes:
        _copy(checkpoint / node.name, node.root)
        if node.is_control_plane:
            told(
                [
                    *(str(site.supply.binaries / "etcdutl"), "snapshot", "restore", str(checkpoint / "etcd.db")),
                    f"--name={node.name}",
                    f"--initial-cluster={site.members}",
                    f"--initial-cluster-token={token}",
                    f"--initial-advertise-peer-urls=https://{node.address}:2380",
                    f"--data-dir={node.etcd / 'data'}",
                ]
            )


def _copy(source: Path, target: Path) -> None:
    """What is kept of a node's directory."""
    (target / "kubelet").mkdir(parents=True, exist_ok=True)
    for name in _KEPT:
        if (source / name).is_dir():
            shutil.copytree(source / name, target / name, dirs_exist_ok=True, symlinks=True)
        elif (source / name).exists():
            shutil.copy2(source / name, target / name)
