"""Saves a lab after its first start, so that later starts are faster.

A checkpoint consists of an etcd snapshot and each node's certificates and configuration. It is taken right after the
first start, so it contains no user's changes. It has no images (the containerd template has them) and no containers: a
restored node starts as on its first boot.
"""

from __future__ import annotations

import shutil
import time
from pathlib import Path

from evenkeel.artifacts.cache import atomic_directory, key
from evenkeel.kube.clusters import addons
from evenkeel.lab.layout import NAME
from evenkeel.lab.machines import node as machine
from evenkeel.lab.machines.processes import run_on_host
from evenkeel.lab.spec import LabSpec

_SAVED_PATHS = (
    "etc-kubernetes",
    *(f"kubelet/{name}" for name in ("pki", "config.yaml", "kubeadm-flags.env", "instance-config.yaml")),
)
_MAX_AGE_S = 90 * 24 * 3600  # certificates last a year, and those of a restored lab should not be close to expiry


def path(spec: LabSpec) -> Path:
    """Return the directory of this lab's checkpoint. It changes with the topology, the artifacts and the lab's code."""
    excluded = {"artifacts", "commands", "systems", "__pycache__"}
    files = [
        file
        for package in (Path(__file__).parent, Path(addons.__path__[0]))
        for file in sorted(package.rglob("*"))
        if file.is_file() and excluded.isdisjoint(file.relative_to(package).parts)
    ]
    parameters = [repr(spec.topology), spec.artifacts.kubernetes, spec.artifacts.template.name]
    return spec.home.checkpoints / key([*parameters, *(file.read_bytes() for file in files)])


def is_usable(checkpoint: Path) -> bool:
    """Return whether the checkpoint exists and is younger than 90 days."""
    return checkpoint.is_dir() and time.time() - checkpoint.stat().st_mtime < _MAX_AGE_S


def save(spec: LabSpec, checkpoint: Path) -> None:
    """Take a checkpoint of a running lab, and delete earlier ones."""
    first = spec.control_planes[0]
    pki = "/etc/kubernetes/pki/etcd"
    tls_flags = [f"--cacert={pki}/ca.crt", f"--cert={pki}/server.crt", f"--key={pki}/server.key"]
    snapshot = ["etcdctl", "--endpoints=https://127.0.0.1:2379", *tls_flags, "snapshot", "save", "/var/lib/etcd/new.db"]
    machine.check_output(machine.require_boot(first), snapshot)
    shutil.rmtree(spec.home.checkpoints, ignore_errors=True)
    with atomic_directory(checkpoint) as staging:
        shutil.move(first.etcd / "new.db", staging / "etcd.db")
        for node in spec.nodes:
            _copy(node.root, staging / node.name)


def restore(spec: LabSpec, checkpoint: Path) -> None:
    """Copy the checkpoint onto the disks of nodes that are prepared but have never booted."""
    token = f"{NAME}-{time.time_ns()}"  # the same for all members: the cluster's id comes from it
    for node in spec.nodes:
        _copy(checkpoint / node.name, node.root)
        if node.is_control_plane:
            run_on_host(
                [
                    *(str(spec.artifacts.binaries / "etcdutl"), "snapshot", "restore", str(checkpoint / "etcd.db")),
                    f"--name={node.name}",
                    f"--initial-cluster={spec.etcd_initial_cluster}",
                    f"--initial-cluster-token={token}",
                    f"--initial-advertise-peer-urls=https://{node.address}:2380",
                    f"--data-dir={node.etcd / 'data'}",
                ]
            )


def _copy(source: Path, target: Path) -> None:
    """Copy the files that a checkpoint keeps of a node's directory."""
    (target / "kubelet").mkdir(parents=True, exist_ok=True)
    for name in _SAVED_PATHS:
        if (source / name).is_dir():
            shutil.copytree(source / name, target / name, dirs_exist_ok=True, symlinks=True)
        elif (source / name).exists():
            shutil.copy2(source / name, target / name)
