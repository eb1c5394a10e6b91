"""Connects to a cluster, or fails within seconds, and reads its version and distribution."""

from __future__ import annotations

import socket
from contextlib import suppress
from typing import Any
from urllib.parse import urlsplit

import msgspec
from urllib3.exceptions import HTTPError

from evenkeel.clusters.cluster import Capability, Cluster, ClusterError
from evenkeel.clusters.namespace import select_namespace
from evenkeel.confidentiality import redact
from evenkeel.kube import raw
from evenkeel.kube.client import Client
from evenkeel.kube.connection.pool import NotSentError
from evenkeel.kube.objects.base import Items
from evenkeel.kube.objects.cluster import Node

TIMEOUT_S = 4.0


class _Version(msgspec.Struct):
    git_version: str = msgspec.field(default="", name="gitVersion")


def enter(cluster: Cluster, client: Client, namespace: str) -> dict[str, Any]:
    """Confine `cluster` to the namespace that `select_namespace` chooses, if any, and return its `facts`.

    Raises:
        ClusterError: The cluster does not respond, or the requested namespace can't be read.
    """
    described = facts(cluster, client)  # first, because it explains best why a cluster can't be reached
    cluster.confined_to = select_namespace(cluster, namespace)
    return described | {"namespace": cluster.confined_to}


def facts(cluster: Cluster, client: Client) -> dict[str, Any]:
    """What the cluster is, as run.json's header has it. Raises ClusterError when it does not answer within seconds."""
    host = client.host
    where = f"cluster {cluster.name!r} at {redact.address(host)}"
    if not client.proxied:
        _knock(host, where)
    try:
        version = raw.get(client, "/version", timeout_s=(TIMEOUT_S, TIMEOUT_S))
        nodes = list(raw.pages(client, "/api/v1/nodes", timeout_s=(TIMEOUT_S, 4 * TIMEOUT_S)))
    except NotSentError as error:
        raise ClusterError(f"{where}: {error}") from error
    except HTTPError as error:
        reason = getattr(error, "reason", None) or error
        raise ClusterError(f"{where} does not answer: {reason}; check the address and the certificate") from error
    if 401 in (version.status, nodes[0].status):
        raise ClusterError(f"{where} does not accept the kubeconfig's credentials (401): log in again")
    if version.status in raw.BUSY and nodes[0].status in raw.BUSY:
        raise ClusterError(f"{where} does not serve: {raw.refusal(nodes[0])}; try again later")
    git_version = ""
    members: list[Node] = []
    try:
        if version.status == 200:
            git_version = msgspec.json.decode(version.body, type=_Version).git_version
        with suppress(msgspec.ValidationError):  # an oddity of one node must not stop the run: its controls say so
            for page in nodes:
                if page.status == 200:
                    members += msgspec.json.decode(page.body, type=Items[Node]).items
    except (msgspec.DecodeError, RecursionError) as error:
        raise ClusterError(f"{where} answers, but not as an API server does: {error}") from error
    balanced = not cluster.why_not(Capability.LOAD_BALANCER)  # no API of Kubernetes shows what stands before it
    return {
        "name": cluster.name,
        "provider": cluster.provider,
        "distribution": distribution(git_version, members),
        "version": git_version,
        "namespace": cluster.confined_to,
        "nodes": [
            {
                "name": node.name,
                "role": node.role,
                "zone": node.zone,
                "address": node.address,
                "version": node.status.node_info.kubelet_version,
            }
            for node in members
        ],
        **({"balancers": msgspec.to_builtins(cluster.balancers())} if balanced else {}),
    }


def _knock(host: str, where: str) -> None:
    """One plain connection first: it fails in seconds, where the client would retry."""
    parts = urlsplit(host)
    port = parts.port or (443 if parts.scheme == "https" else 80)
    try:
        socket.create_connection((parts.hostname or "", port), timeout=TIMEOUT_S).close()
    except OSError as error:
        raise ClusterError(
            f"{where} can't be reached: {error.strerror or error}; is it running, and reachable from this network?"
        ) from error


_BY_VERSION = {
    "-eks-": "EKS",
    "-gke.": "GKE",
    "+k3s": "k3s",
    "+rke2": "RKE2",
    "-tke.": "TKE",
    "-aliyun": "ACK",
    "+k0s": "k0s",
}
_BY_LABEL = {"minikube.k8s.io/name": "minikube", "node.openshift.io/os_id": "OpenShift"}
_BY_PROVIDER = {"azure": "AKS", "kind": "kind", "kwok": "kwok"}


def distribution(version: str, nodes: list[Node]) -> str:
    """Whose Kubernetes it is, as far as versions, provider ids and labels give it away; empty when they don't."""
    for mark, name in _BY_VERSION.items():
        if mark in version:
            return name
    for node in nodes:
        name = _BY_PROVIDER.get(node.spec.provider_id.partition(":")[0], "")
        name = name or next((known for label, known in _BY_LABEL.items() if label in node.labels), "")
        if name:
            return name
        if "kubeadm.alpha.kubernetes.io/cri-socket" in node.annotations:
            return "kubeadm"
    return (
        "kubeadm" if any("node.kubernetes.io/exclude-from-external-load-balancers" in n.labels for n in nodes) else ""
    )
