"""Creates the cluster with kubeadm's phases, for all control-plane nodes at once instead of one after the other.

Each control plane runs the phases of `kubeadm init` with the same certificate authorities and a static list of etcd
members, so etcd starts with all of them and nobody waits for a join. Everything that ends up on the nodes (static
pods, kubeconfigs, certificates, RBAC, add-ons) is kubeadm's own. Its configuration is `templates/node/etc-kubernetes`.
"""

from __future__ import annotations

import re
import shutil

import yaml

from evenkeel.lab.layout import FRONT_API_PORT, LabHome, Node
from evenkeel.lab.machines.node import told_by
from evenkeel.lab.machines.power import Boot
from evenkeel.lab.timings import Timings

# What every control plane must share. The rest of the certificates is each one's own.
_SHARED = (
    "ca.crt",
    "ca.key",
    "front-proxy-ca.crt",
    "front-proxy-ca.key",
    "sa.key",
    "sa.pub",
    "etcd/ca.crt",
    "etcd/ca.key",
)
# Outside of the cluster nobody answers the lab's DNS. If it asked the machine's server all the same, whoever wants a
# name that does not exist would wait for up to 6 s. `loop` only looks for servers that ask each other in a circle.
_OTHER_SERVERS = re.compile(r" *forward [^{]*\{[^}]*\}\n| *loop\n")


def make_authorities(boot: Boot) -> None:
    """On the first control plane: the authorities and its own certificates."""
    _kubeadm(boot, "init phase certs all")


def share_authorities(first: Node, other: Node) -> None:
    """Give another control plane the first one's authorities and service account key."""
    for name in _SHARED:
        target = other.kubernetes / "pki" / name
        target.parent.mkdir(parents=True, exist_ok=True)
        shutil.copy2(first.kubernetes / "pki" / name, target)


def make_control_plane(boot: Boot) -> None:
    """Certificates, kubeconfigs, static pods and the kubelet's configuration of one control plane."""
    later = "upload-config,upload-certs,mark-control-plane,bootstrap-token,addon"
    _kubeadm(boot, f"init --skip-phases=preflight,wait-control-plane,kubelet-finalize,show-join-command,{later}")


def make_worker(boot: Boot, issuer: Boot, node: Node) -> None:
    """The kubelet's configuration and client certificate of one worker, issued on a control plane."""
    (node.kubernetes / "pki").mkdir(parents=True, exist_ok=True)
    (node.kubernetes / "manifests").mkdir(exist_ok=True)
    issued = _kubeadm(issuer, f"kubeconfig user --client-name=system:node:{node.name} --org=system:nodes")
    # Before the authority is there: kubeadm takes a node with its certificate and without its key for a mistake.
    _kubeadm(boot, "init phase kubelet-start")
    (node.kubernetes / "pki" / "ca.crt").write_text(told_by(issuer, ["cat", "/etc/kubernetes/pki/ca.crt"]))
    kubeconfig = node.kubernetes / "kubelet.conf"
    kubeconfig.touch(mode=0o600)
    kubeconfig.write_text(issued)


def finish(boot: Boot) -> None:
    """On one control plane, once the API answers: configuration into the cluster, RBAC and kube-proxy."""
    earlier = "preflight,certs,kubeconfig,etcd,control-plane,kubelet-start,wait-control-plane"
    _kubeadm(boot, f"init --skip-phases={earlier},upload-certs,kubelet-finalize,addon/coredns,show-join-command")


def mark(boot: Boot) -> None:
    """Label a control plane as such, as soon as its kubelet has registered it: kubeadm waits for that for a minute.
    `finish` has done it for its own."""
    _kubeadm(boot, "init phase mark-control-plane", timeout_s=90.0)


def dns_manifest(boot: Boot, timings: Timings) -> str:
    """CoreDNS as kubeadm would install it, as YAML, with the readiness period of the timings and no other servers."""
    text = _kubeadm(boot, "init phase addon coredns --print-manifest")
    # Where there are patches it says so on the same output, and ends no line before a manifest that was looked at.
    text = re.sub(r"(?m)^\[patches\].*$", "", text)
    text = re.sub(r"(?m)^---(?=\S)", "---\n", text)
    documents = [document for document in yaml.safe_load_all(text) if document]
    for document in documents:
        if document["kind"] == "ConfigMap":
            document["data"]["Corefile"] = _OTHER_SERVERS.sub("", document["data"]["Corefile"])
        if document["kind"] == "Deployment" and timings.dns_readiness_period_s:
            [container] = document["spec"]["template"]["spec"]["containers"]
            container["readinessProbe"]["periodSeconds"] = timings.dns_readiness_period_s
    return yaml.safe_dump_all(documents)


def write_kubeconfig(lab: LabHome, first: Node) -> None:
    """The administrator's, with the address of the lab's front door."""
    config = yaml.safe_load((first.kubernetes / "admin.conf").read_text())
    config["clusters"][0]["cluster"]["server"] = f"https://127.0.0.1:{FRONT_API_PORT}"
    lab.kubeconfig.touch(mode=0o600)
    lab.kubeconfig.write_text(yaml.safe_dump(config))


def _kubeadm(boot: Boot, command: str, timeout_s: float = 60.0) -> str:
    argv = ["kubeadm", *command.split(), "--config=/etc/kubernetes/kubeadm.yaml"]
    return told_by(boot, argv, timeout_s=timeout_s)
