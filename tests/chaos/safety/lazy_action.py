"""A rollback action whose module creates the file `loaded-PID` when a process imports it."""

from __future__ import annotations

import os
from pathlib import Path

from evenkeel.chaos.safety.rollback import rollback_action
from evenkeel.kube.clusters.cluster import Cluster

DIRECTORY_VARIABLE = "EVENKEEL_TEST_LOADED"

if folder := os.environ.get(DIRECTORY_VARIABLE):
    (Path(folder) / f"loaded-{os.getpid()}").touch()


@rollback_action("test-do-nothing")
def do_nothing(cluster: Cluster | None) -> None:
    """Do nothing."""
