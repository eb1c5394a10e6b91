"""An etcd cluster whose election timeout is too long for its network."""

from __future__ import annotations

from collections.abc import Callable, Iterator
from contextlib import contextmanager

from evenkeel.chaos.faults import node_files, static_pods
from evenkeel.chaos.faults.etcd import members
from evenkeel.chaos.faults.static_pods import ETCD_MANIFEST
from evenkeel.lab.lab import Lab


@contextmanager
def waits_10_s_for_its_leader(lab: Lab) -> Iterator[None]:
    """Members hold an election when they have not heard of their leader for ten seconds, as if it were far away."""
    nodes = members.running_control_planes(lab)

    def patient(node: str) -> None:
        manifest = node_files.read_original(lab, node, ETCD_MANIFEST)
        node_files.replace_file(lab, node, ETCD_MANIFEST, static_pods.with_flag(manifest, "election-timeout", "10000"))

    try:
        for node in nodes:
            _restarted(lab, node, lambda node=node: patient(node))  # type: ignore[misc]
        yield
    finally:
        for node in nodes:
            _restarted(lab, node, lambda node=node: node_files.restore_backup(lab, node, ETCD_MANIFEST))  # type: ignore[misc]


def _restarted(lab: Lab, node: str, change: Callable[[], None]) -> None:
    """Apply a change to one member and wait for its restart. Restarting two at once would lose quorum."""
    old = members.pid(lab, node)
    static_pods.restart_etcd(lab, node, change)
    members.wait_for_restart(lab, node, old)
