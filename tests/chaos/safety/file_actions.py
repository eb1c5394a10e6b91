"""Rollback actions that need no cluster: the change is a file, and the rollback removes it."""

from __future__ import annotations

import os
from pathlib import Path

from evenkeel.chaos.safety.rollback import rollback_action
from evenkeel.kube.clusters.cluster import Cluster


@rollback_action("test-remove-file")
def remove(cluster: Cluster | None, path: str) -> None:
    """Remove the file."""
    Path(path).unlink(missing_ok=True)


@rollback_action("test-remove-file-and-log")
def remove_and_log(cluster: Cluster | None, path: str, order: str) -> None:
    """Remove the file, and append its name to the file `order`."""
    Path(path).unlink(missing_ok=True)
    with Path(order).open("a") as file:
        file.write(f"{Path(path).name}\n")


@rollback_action("test-remove-file-if-gate-exists")
def remove_if_gate_exists(cluster: Cluster | None, path: str, gate: str) -> None:
    """Remove the file, or fail if the file `gate` does not exist yet."""
    if not Path(gate).exists():
        raise ConnectionRefusedError("gate closed")
    Path(path).unlink(missing_ok=True)


def unregistered(cluster: Cluster | None, path: str) -> None:
    """Remove the file. This is not a registered rollback action, so a journal must not be able to call it."""
    os.unlink(path)  # noqa: PTH108
