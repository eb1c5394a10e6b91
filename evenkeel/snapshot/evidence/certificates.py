"""Until when the certificates are valid that can be seen from here: looked at in a TLS handshake, never trusted."""

from __future__ import annotations

import ssl
from datetime import datetime
from typing import Any

from evenkeel.confidentiality import redact
from evenkeel.kube.client import Client
from evenkeel.kube.objects.cluster import Node
from evenkeel.snapshot.evidence import api, etcd, forward
from evenkeel.snapshot.snapshot import Unreadable
from evenkeel.snapshot.views.control_plane import API_SERVER, CONTROLLER_MANAGER, ETCD, SCHEDULER

PORTS = {API_SERVER: 6443, CONTROLLER_MANAGER: 10257, SCHEDULER: 10259, ETCD: 2379}
KUBELET = ("kubelet_certificate_manager_client_ttl_seconds", "kubelet_certificate_manager_server_ttl_seconds")


def ask(client: Client) -> dict[str, Any]:
    """`{certificates: [{owner, what, not_after}], unseen: [reason]}`; times are ISO 8601 in UTC."""
    found: list[dict[str, str]] = []
    unseen: list[str] = []
    if client.host.startswith("https:"):
        try:
            found.append(_entry("API endpoint", redact.address(client.host), _served(client)))
        except (OSError, ValueError) as error:
            unseen.append(f"the API endpoint's: {error}")
    for component, port in PORTS.items():
        try:
            for pod in api.ready(client, component):
                try:
                    found.append(_entry(pod.name, f"serving on {port}", forward.certificate(client, pod, port)))
                except Unreadable as error:
                    unseen.append(str(error))
        except Unreadable as error:
            unseen.append(str(error))
    kubelets = _kubelets(client, unseen)
    return {"certificates": found, "unseen": list(dict.fromkeys(unseen)), "kubelets": kubelets}


def _served(client: Client) -> bytes:
    """Return the certificate (DER) that the client's own requests are shown."""
    endpoint = client.endpoint()
    with endpoint.secure(endpoint.dial(10)) as stream:
        assert isinstance(stream, ssl.SSLSocket)
        return stream.getpeercert(binary_form=True) or b""


def _entry(owner: str, what: str, der: bytes) -> dict[str, str]:
    from cryptography import x509

    until: datetime = x509.load_der_x509_certificate(der).not_valid_after_utc
    return {"owner": owner, "what": what, "not_after": until.isoformat()}


def _kubelets(client: Client, unseen: list[str]) -> dict[str, dict[str, float]]:
    """Seconds that are left to each kubelet's certificates, by its own metrics (nodes/proxy)."""
    found: dict[str, dict[str, float]] = {}
    try:
        nodes = api.items(client, "/api/v1/nodes", Node)
    except Unreadable as error:
        unseen.append(f"kubelets': {error}")
        return found
    for node in nodes:
        try:
            metrics = api.get(client, f"/api/v1/nodes/{node.name}/proxy/metrics", timeout_s=(5, 15))
            found[node.name] = etcd.samples(metrics or b"", KUBELET)
        except Unreadable as error:
            unseen.append(f"kubelet of {node.name}: {error}")
    return found
