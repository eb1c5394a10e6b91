"""Replaces files on a node, and keeps a backup there from which any process can restore them.

All functions are idempotent, and raise `ClusterError` if a command on the node fails.
"""

from __future__ import annotations

import shlex
from pathlib import PurePosixPath

from evenkeel.kube.clusters.cluster import Cluster, ClusterError

BACKUP_DIRECTORY = "/etc/kubernetes/evenkeel"


def shell(cluster: Cluster, node: str, command: str, timeout_s: float = 30.0, stdin: str | None = None) -> str:
    result = cluster.exec(node, ["sh", "-c", command], timeout_s=timeout_s, stdin=stdin)
    if result.returncode:
        error = result.stderr.strip()[-200:] or result.returncode
        raise ClusterError(f"node {node}: {command[:120]!r} failed: {error}")
    return result.stdout


def back_up(cluster: Cluster, node: str, path: str) -> None:
    backup = _backup_path(path)
    shell(cluster, node, f"mkdir -p -m 700 {BACKUP_DIRECTORY} && if [ ! -e {backup} ]; then cp -p {path} {backup}; fi")


def replace_file(cluster: Cluster, node: str, path: str, text: str) -> None:
    """Replace the content of a file atomically, after backing up the original."""
    back_up(cluster, node, path)
    staged = f"{_backup_path(path)}.new"
    shell(cluster, node, f"(umask 077; printf %s {shlex.quote(text)} > {staged}) && mv {staged} {path}")


def restore_backup(cluster: Cluster, node: str, path: str) -> None:
    backup = _backup_path(path)
    shell(cluster, node, f"if [ -e {backup} ]; then mv {backup} {path}; fi && (rmdir {BACKUP_DIRECTORY} 2>&- || :)")


def discard_backup(cluster: Cluster, node: str, path: str) -> None:
    shell(cluster, node, f"rm -f {_backup_path(path)}; rmdir {BACKUP_DIRECTORY} 2>&- || :")


def read_original(cluster: Cluster, node: str, path: str) -> str:
    """Return the content that a file had before it was replaced."""
    backup = _backup_path(path)
    return shell(cluster, node, f"if [ -e {backup} ]; then cat {backup}; else cat {path}; fi")


def has_backup(cluster: Cluster, node: str, path: str) -> bool:
    """Return whether a file has a backup, which means that it has not been restored yet."""
    return cluster.exec(node, ["test", "-e", _backup_path(path)]).returncode == 0


def _backup_path(path: str) -> str:
    return f"{BACKUP_DIRECTORY}/{PurePosixPath(path).name}"
