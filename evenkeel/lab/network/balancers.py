"""Runs the two load balancers in front of the API servers and the application, each on its own machine.

Each runs HAProxy and keepalived, as in kubeadm's guide to highly available clusters. One holds the virtual IP. The
other takes it over when the first stops advertising or its HAProxy fails. There is no preemption, because a second
failover would be a second interruption.
"""

from __future__ import annotations

import os
import shutil
from pathlib import Path

from evenkeel.kube.clusters.cluster import Balancer, ClusterError
from evenkeel.lab import templates
from evenkeel.lab.layout import VIRTUAL_IP, Machine
from evenkeel.lab.machines import power
from evenkeel.lab.spec import LabSpec

BALANCER_CPU_WEIGHT = 2  # that of a worker, so that starting pods do not delay the health checks


def write_config(spec: LabSpec, balancer: Machine) -> None:
    """Write a load balancer's configuration, and copy the API servers' CA certificate, which must already exist.

    It needs its own copy, because a node may lose its disks.
    """
    templates.write("balancer", balancer.root, spec=spec, balancer=balancer)
    shutil.copy2(spec.control_planes[0].kubernetes / "pki" / "ca.crt", balancer.root)


def start(spec: LabSpec, balancer: Machine) -> None:
    """Power the load balancer on and start HAProxy and keepalived, unless they are running."""
    environment = {
        **spec.artifacts.environment(),
        # Ignore the host's OpenSSL settings. They may prefer a curve that makes the TLS handshake of each health check
        # 20 times as expensive.
        "OPENSSL_CONF": os.devnull,
        "SERVICES": str(balancer.root / "services"),
    }
    services = [_service_path(balancer, name) for name in ("haproxy", "keepalived")]
    boot = power.switch_on(balancer, power.APPLIANCE_SCRIPT, environment, services, BALANCER_CPU_WEIGHT)
    for service in services:
        power.control_service(spec.artifacts, boot, "start", service)


def kill_proxy(spec: LabSpec, balancer: Machine) -> None:
    """Kill the load balancer's HAProxy with SIGKILL, and keep runit from restarting it.

    Raises:
        ClusterError: The load balancer is powered off.
    """
    boot = power.current_boot(balancer.root)
    if boot is None:
        raise ClusterError(f"load balancer {balancer.name} is off; power it on first")
    for verb in ("once", "kill"):  # `sv once` tells runit not to restart the service
        power.control_service(spec.artifacts, boot, verb, _service_path(balancer, "haproxy"))


def _service_path(balancer: Machine, name: str) -> str:
    return f"{balancer.root}/run/service/{name}"


def read_status(spec: LabSpec, balancer: Machine) -> Balancer:
    """Return whether the load balancer is powered on and whether its HAProxy runs."""
    boot = power.current_boot(balancer.root)
    try:
        status = (
            power.control_service(spec.artifacts, boot, "status", _service_path(balancer, "haproxy")) if boot else ""
        )
    except ClusterError:  # it is being powered off
        status = ""
    return Balancer(
        name=balancer.name, address=balancer.address, power="on" if boot else "off", serves=status.startswith("run:")
    )


def holds_virtual_ip(balancer: Machine) -> bool:
    """Return whether the load balancer holds the virtual IP, according to its routing table."""
    boot = power.current_boot(balancer.root)
    try:
        return boot is not None and f" {VIRTUAL_IP}\n" in Path(f"/proc/{boot.init.pid}/net/fib_trie").read_text()
    except OSError:  # it was just powered off
        return False
