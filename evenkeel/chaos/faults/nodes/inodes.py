"""Exhausts the inodes of /run on a node, and restores them.

This is partly simulated: the inode limit is lowered to the current usage instead of creating millions of files. /run is
the node's own tmpfs, where the container runtime must write to start a container, so no disk is touched.
"""

from __future__ import annotations

from evenkeel.chaos.safety.rollback import rollback_action
from evenkeel.kube.clusters.cluster import Cluster, ClusterError

RUNTIME_DIRECTORY = "/run"
SPARE_INODES = 32

_FREE = f"stat --file-system --format=%d {RUNTIME_DIRECTORY}"
_TOTAL = f"stat --file-system --format=%c {RUNTIME_DIRECTORY}"
# $1 is the directory for the filler files. The loop is bounded by the new limit and by the count.
_EXHAUST = f"""\
set -e
mkdir "$1"
used=$(( $({_TOTAL}) - $({_FREE}) ))
mount -o remount,nr_inodes=$(( used + {SPARE_INODES} )) {RUNTIME_DIRECTORY}
count=0
while [ $count -lt {4 * SPARE_INODES} ] && touch "$1/$count" 2>/dev/null; do count=$(( count + 1 )); done
"""
# $1 is the directory of the filler files, and $2 the original inode limit.
_RESTORE = f"""\
set -e
mount -o remount,nr_inodes="$2" {RUNTIME_DIRECTORY}
rm -rf "$1"
"""


def free_inodes(cluster: Cluster, node: str) -> int:
    return int(_run_script(cluster, node, _FREE))


def total_inodes(cluster: Cluster, node: str) -> int:
    return int(_run_script(cluster, node, _TOTAL))


def exhaust(cluster: Cluster, node: str, tag: str) -> None:
    _run_script(cluster, node, _EXHAUST, _filler_directory(tag))


@rollback_action("restore-inodes")
def restore_inodes(cluster: Cluster, node: str, tag: str, inodes: int) -> None:
    """Restore the inode limit and delete the filler files. Does nothing on a node that is off, as its tmpfs is gone."""
    if not cluster.is_off(node):
        _run_script(cluster, node, _RESTORE, _filler_directory(tag), str(inodes))


def _filler_directory(tag: str) -> str:
    return f"{RUNTIME_DIRECTORY}/evenkeel-{tag}"


def _run_script(cluster: Cluster, node: str, script: str, *arguments: str) -> str:
    result = cluster.exec(node, ["sh", "-c", script, "sh", *arguments])
    if result.returncode:
        output = result.stderr.strip() or result.stdout.strip()
        raise ClusterError(
            "the script that measures, "
            f"exhausts or restores the free inodes of {RUNTIME_DIRECTORY} failed on node {node}: {output}"
        )
    return result.stdout
