"""Collects the expiry times of control-plane and kubelet certificates. They are only inspected, never trusted."""

from __future__ import annotations

import ssl
from datetime import datetime
from typing import Any

from evenkeel.base.confidentiality import redact
from evenkeel.kube.client import Client
from evenkeel.kube.objects.cluster import Node
from evenkeel.kube.snapshot.evidence import api, etcd, forward
from evenkeel.kube.snapshot.snapshot import Unreadable
from evenkeel.kube.snapshot.views.control_plane import API_SERVER, CONTROLLER_MANAGER, ETCD, SCHEDULER

TLS_PORT_BY_COMPONENT = {API_SERVER: 6443, CONTROLLER_MANAGER: 10257, SCHEDULER: 10259, ETCD: 2379}
KUBELET_TTL_METRICS = (
    "kubelet_certificate_manager_client_ttl_seconds",
    "kubelet_certificate_manager_server_ttl_seconds",
)


def collect(client: Client) -> dict[str, Any]:
    """Return `{certificates: [{owner, what, not_after}], unseen: [reason], kubelets: {node: {metric: seconds}}}`.

    `not_after` is ISO 8601 in UTC. `unseen` explains each certificate that could not be inspected.
    """
    certificates: list[dict[str, str]] = []
    errors: list[str] = []
    if client.host.startswith("https:"):
        try:
            certificates.append(_entry("API endpoint", redact.address(client.host), _endpoint_certificate(client)))
        except (OSError, ValueError) as error:
            errors.append(f"certificate of the API endpoint: {error}")
    for component, port in TLS_PORT_BY_COMPONENT.items():
        try:
            for pod in api.ready_component_pods(client, component):
                try:
                    certificates.append(
                        _entry(pod.name, f"serving on {port}", forward.serving_certificate(client, pod, port))
                    )
                except Unreadable as error:
                    errors.append(str(error))
        except Unreadable as error:
            errors.append(str(error))
    kubelets = _kubelet_ttls(client, errors)
    return {"certificates": certificates, "unseen": list(dict.fromkeys(errors)), "kubelets": kubelets}


def _endpoint_certificate(client: Client) -> bytes:
    """Return the certificate (DER) that the API endpoint presents to this client."""
    endpoint = client.endpoint()
    with endpoint.start_tls(endpoint.dial(10)) as stream:
        assert isinstance(stream, ssl.SSLSocket)
        return stream.getpeercert(binary_form=True) or b""


def _entry(owner: str, description: str, der: bytes) -> dict[str, str]:
    from cryptography import x509

    not_after: datetime = x509.load_der_x509_certificate(der).not_valid_after_utc
    return {"owner": owner, "what": description, "not_after": not_after.isoformat()}


def _kubelet_ttls(client: Client, errors: list[str]) -> dict[str, dict[str, float]]:
    """Return the remaining seconds of each kubelet's certificates, from its metrics (needs nodes/proxy)."""
    ttls: dict[str, dict[str, float]] = {}
    try:
        nodes = api.items(client, "/api/v1/nodes", Node)
    except Unreadable as error:
        errors.append(f"certificates of the kubelets: {error}")
        return ttls
    for node in nodes:
        try:
            metrics = api.get(client, f"/api/v1/nodes/{node.name}/proxy/metrics", timeout_s=(5, 15))
            ttls[node.name] = etcd.parse_samples(metrics or b"", KUBELET_TTL_METRICS)
        except Unreadable as error:
            errors.append(f"kubelet of {node.name}: {error}")
    return ttls
