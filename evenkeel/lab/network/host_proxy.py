"""The host proxy: an HAProxy on 127.0.0.1 that forwards TCP connections into the lab.

It connects into the lab's network namespace with HAProxy's `namespace` keyword, and is the only path between this
machine and the lab. It stands in for a client's route to the virtual IP, so it does no health checks and no balancing.
"""

from __future__ import annotations

from evenkeel.lab import templates
from evenkeel.lab.artifacts import Artifacts
from evenkeel.lab.layout import LabHome
from evenkeel.lab.machines.processes import start_daemon


def start(lab: LabHome, artifacts: Artifacts) -> None:
    """Write the configuration, start HAProxy, and return when it accepts connections.

    Raises:
        ClusterError: HAProxy does not start.
    """
    templates.write("front", lab.host_proxy)
    argv = [str(artifacts.programs["haproxy"]), "-db", "-f", str(lab.host_proxy / "haproxy.cfg")]
    start_daemon(lab.host_proxy, argv, artifacts.environment(), ready_file="admin.sock")
