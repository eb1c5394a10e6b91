"""A run is lost with its watchdog and its files, while a pod's packets are filtered."""

from __future__ import annotations

import os
import shutil
import subprocess
import sys
from contextlib import suppress
from pathlib import Path

import psutil

from evenkeel.chaos.clients.probes.placements import RUN_ID_LABEL
from evenkeel.chaos.safety import lease
from evenkeel.kube.rest import Rest
from tests.staging.applications import service
from tests.staging.namespace import Staging

CALL = "import socket; s = socket.socket(); s.settimeout(2); print(s.connect_ex(('{}', 80)))"


def kill_run(staging: Staging) -> None:
    """Kill the processes that this test has started in its directory, and delete their journal."""
    started = []
    for process in psutil.Process().children(recursive=True):
        with suppress(psutil.Error):
            if Path(process.environ().get("EVENKEEL_STATE", "/")).is_relative_to(staging.directory):
                process.suspend()  # or it would notice the end of the others
                started.append(process)
    for process in started:
        process.kill()
    shutil.rmtree(staging.directory / "state")


def reaches_db(staging: Staging) -> bool:
    address = staging.kubectl("get", "service/db", "-ojsonpath={.spec.clusterIP}")
    return staging.kubectl("exec", "deployment/web", "--", "/usr/bin/python3", "-c", CALL.format(address)) == "0\n"


def probe_pods(staging: Staging) -> list[str]:
    return staging.kubectl("get", "pods", "--all-namespaces", f"--selector={RUN_ID_LABEL}", "-oname").split()


def test_heal_on_another_machine_removes_the_filter_the_probe_pods_and_the_lease(staging: Staging) -> None:
    staging.deploy(*service("db"), *service("web", calls="db"))
    web = f"{staging.name}/web"
    staging.prove(
        *("--fault=dependency-block", f"--edge={web}={staging.name}/db", "--accept-outage", "--allow-disruption"),
        meanwhile=lambda: kill_run(staging),
    )
    left = (reaches_db(staging), bool(probe_pods(staging)))
    healed = subprocess.run(
        [sys.executable, "-m", "evenkeel", "cluster", "heal", *staging.options],
        env=os.environ | {"EVENKEEL_STATE": str(staging.directory / "elsewhere")},
        capture_output=True,
        text=True,
        timeout=300,
    )
    assert left == (False, True)
    assert healed.returncode == 0, healed.stdout + healed.stderr
    assert "undone: remove the packet filters" in healed.stdout, "it was not left to the node's timer"
    assert (reaches_db(staging), probe_pods(staging)) == (True, [])
    lease.refuse_if_busy(Rest.for_cluster(staging.cluster))  # raises if the next run would have to wait
