"""Runs etcd on three machines of its own, which are not Kubernetes nodes.

Source: Kubernetes documentation, "Set up a High Availability etcd Cluster with kubeadm".
"""

from __future__ import annotations

import shutil

from evenkeel.lab import templates
from evenkeel.lab.layout import Machine
from evenkeel.lab.machines import node, power
from evenkeel.lab.spec import LabSpec

_CERTIFICATES = ("etcd-ca", "etcd-server", "etcd-peer", "apiserver-etcd-client")
_KUBEADM_CONFIG = "etcd-certificates.yaml"


def create(spec: LabSpec) -> None:
    """Issue etcd's certificates on the first control-plane node, which must be running, and start the members.

    Raises:
        ClusterError: kubeadm fails, or a machine does not boot.
    """
    issuer = spec.control_planes[0]
    (issuer.kubernetes / _KUBEADM_CONFIG).write_text(templates.text(_KUBEADM_CONFIG, spec=spec))
    for certificate in _CERTIFICATES:
        phase = ["kubeadm", "init", "phase", "certs", certificate, f"--config=/etc/kubernetes/{_KUBEADM_CONFIG}"]
        node.check_output(node.require_boot(issuer), phase)
    for member in spec.external_etcd:
        templates.write("etcd", member.root, spec=spec, member=member)
        shutil.copytree(issuer.kubernetes / "pki" / "etcd", member.root / "pki")
        power_on(spec, member)


def power_on(spec: LabSpec, member: Machine) -> None:
    """Boot a member's machine unless it is running. Raises `ClusterError` if it does not boot."""
    environment = {**spec.artifacts.environment(), "SERVICES": str(member.root / "services")}
    power.switch_on(member, power.APPLIANCE_SCRIPT, environment, [f"{member.root}/run/service/etcd"])
