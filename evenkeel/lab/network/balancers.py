"""The two load balancers in front of the API servers and the application, each on a machine of its own.

Each runs HAProxy and keepalived, as kubeadm's guide to highly available clusters has it. keepalived gives the balanced
address to one of them: the other takes it when the first one falls silent, or says that its HAProxy does not answer.
Nobody gives it back: a second move would only be a second interruption.
"""

from __future__ import annotations

import os
import shutil
from pathlib import Path

from evenkeel.clusters.cluster import Balancer, ClusterError
from evenkeel.lab import templates
from evenkeel.lab.layout import BALANCED_ADDRESS, Machine
from evenkeel.lab.machines import power
from evenkeel.lab.site import Site

_BOOT = Path(__file__).with_name("balancer.sh")


def write(site: Site, balancer: Machine) -> None:
    """Its configuration and services, and a copy of its own of the authority of the API servers' certificates, which
    must have been made: a node may lose its disks."""
    templates.write("balancer", balancer.root, site=site, balancer=balancer)
    shutil.copy2(site.masters[0].kubernetes / "pki" / "ca.crt", balancer.root)


def start(site: Site, balancer: Machine) -> None:
    """Switch it on, and see to it that HAProxy and keepalived run. They do already: nothing happens."""
    given = {
        **site.supply.environment(),
        # Each health check is a handshake. With a curve that the machine may prefer, one cost 20 times as much.
        "OPENSSL_CONF": os.devnull,
        "SERVICES": str(balancer.root / "services"),
    }
    services = [_service(balancer, name) for name in ("haproxy", "keepalived")]
    boot = power.switch_on(balancer, _BOOT, given, services)
    for service in services:
        power.sv(site.supply, boot, "start", service)


def kill_proxy(site: Site, balancer: Machine) -> None:
    """SIGKILL its HAProxy, and keep it from being started again."""
    boot = power.running(balancer.root)
    if boot is None:
        raise ClusterError(f"balancer {balancer.name} is off")
    for verb in ("once", "kill"):
        power.sv(site.supply, boot, verb, _service(balancer, "haproxy"))


def _service(balancer: Machine, name: str) -> str:
    return f"{balancer.root}/run/service/{name}"


def look(site: Site, balancer: Machine) -> Balancer:
    """Whether it is on, and whether its HAProxy runs."""
    boot = power.running(balancer.root)
    try:
        status = power.sv(site.supply, boot, "status", _service(balancer, "haproxy")) if boot else ""
    except ClusterError:  # it goes down at this very moment
        status = ""
    return Balancer(
        name=balancer.name, address=balancer.address, power="on" if boot else "off", serves=status.startswith("run:")
    )


def holds_address(balancer: Machine) -> bool:
    """Whether the balanced address is this balancer's, asked of its kernel."""
    boot = power.running(balancer.root)
    try:
        return boot is not None and f" {BALANCED_ADDRESS}\n" in Path(f"/proc/{boot.init.pid}/net/fib_trie").read_text()
    except OSError:  # it went down this very moment
        return False
