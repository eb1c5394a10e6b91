"""The lab's entrance on this machine: HAProxy on 127.0.0.1, which forwards every connection unread.

It reaches into the fabric's namespace (HAProxy's own `namespace` keyword), so it is the one door between the machine
and the lab, and it opens inwards only. It stands for the client's way to the balanced address: that is why it checks
nothing and chooses nothing. The balancers do that.
"""

from __future__ import annotations

from evenkeel.lab import templates
from evenkeel.lab.artifacts import Artifacts
from evenkeel.lab.layout import LabHome
from evenkeel.lab.machines.processes import serve


def start(lab: LabHome, supply: Artifacts) -> None:
    """Write the configuration and start HAProxy; returns when it accepts connections."""
    templates.write("front", lab.front)
    argv = [str(supply.programs["haproxy"]), "-db", "-f", str(lab.front / "haproxy.cfg")]
    serve(lab.front, argv, supply.environment(), ready="admin.sock")
