"""Maintenance: certificates are renewed before they expire, and versions stay within the supported skew."""

from __future__ import annotations

import base64
import binascii
import re
from datetime import datetime

from evenkeel.audit import thresholds
from evenkeel.audit.fixtures import ControlPlane, Expect, Nodes, Snapshot, control
from evenkeel.kube.objects.base import Object
from evenkeel.kube.objects.cluster import Node
from evenkeel.kube.objects.extension import APIService
from evenkeel.kube.objects.pod import Pod
from evenkeel.kube.snapshot.views.control_plane import API_SERVER, CONTROLLER_MANAGER, SCHEDULER
from evenkeel.kube.snapshot.views.webhooks import all_webhooks
from evenkeel.kube.unstructured import parse_time

DAY_S = 86_400.0
NO_ROTATION_TTL_S = 1e15  # a kubelet without rotation reports an infinite time


@control(
    "SYS-17",
    "Certificates are valid for another thirty days",
    severity="high",
    live=True,
    reason="When a certificate expires, components refuse each other's connections, often on all nodes at once.",
    remedy="Run `kubeadm certs renew all`, then restart the static pods; turn on certificate rotation of the "
    "kubelets; renew a webhook's certificate with the tool that issued it.",
    source="F-23",
)
def test_certificates_are_valid(snapshot: Snapshot, expect: Expect) -> None:
    """Three groups of certificates must be valid for at least 30 more days. The serving certificates of the API
    endpoint and of every API server, controller-manager, scheduler and etcd are read in a TLS handshake. The kubelets'
    client and serving certificates are read from their metrics. In each CA bundle of a webhook or an aggregated API, at
    least one certificate must be valid for that long. Client certificates in files on nodes can't be seen, nor can the
    serving certificates of components that could not be reached. The report notes them.
    """
    evidence = snapshot.evidence("certificates")
    expirations: list[tuple[Object | str, str, datetime | None]] = [
        (f"certificate of {entry['owner']}", entry["what"], parse_time(entry["not_after"]))
        for entry in evidence.get("certificates", ())
    ]
    for configuration, path, webhook in snapshot.derive(all_webhooks):
        expirations.append(
            (configuration, f"{path}.clientConfig.caBundle", _latest_expiry(webhook.client_config.ca_bundle))
        )
    expirations += [
        (api, "spec.caBundle", _latest_expiry(api.spec.ca_bundle)) for api in snapshot.list_objects(APIService)
    ]
    for subject, path, not_after in expirations:
        if not_after is not None:
            days = (not_after - snapshot.taken).total_seconds() / DAY_S
            message = (
                f"the certificate expires on {not_after:%Y-%m-%d}, in {days:.0f} days"
                if days > 0
                else f"the certificate expired on {not_after:%Y-%m-%d}"
            )
            expect(subject, days >= thresholds.MIN_CERTIFICATE_DAYS, message, path=path, value=not_after.isoformat())
    for node, gauges in (evidence.get("kubelets") or {}).items():
        for gauge, ttl_s in gauges.items():
            days = ttl_s / DAY_S
            message = f"its certificate expires in {ttl_s / DAY_S:.0f} days"
            if ttl_s < NO_ROTATION_TTL_S:
                expect(
                    f"kubelet {node}", days >= thresholds.MIN_CERTIFICATE_DAYS, message, path=gauge, value=round(days)
                )
    unreadable = evidence.get("unseen", ())
    if unreadable and not expect.checked_counts:
        expect.unknown(f"no certificate could be read: {'; '.join(unreadable)}")
    for reason in unreadable:
        expect.note(f"certificate not checked: {reason}")


def _latest_expiry(bundle: str | None) -> datetime | None:
    """Return when the last certificate of a base64 PEM bundle expires, or None if it has no certificate."""
    if not bundle:
        return None
    from cryptography import x509  # slow to import, and needed only if there is a CA bundle

    try:
        pem = base64.b64decode(bundle, validate=True)
        return max(certificate.not_valid_after_utc for certificate in x509.load_pem_x509_certificates(pem))
    except binascii.Error, ValueError:
        return None


Version = tuple[int, int]


@control(
    "SYS-18",
    "Versions differ no more than Kubernetes supports",
    severity="medium",
    live=True,
    reason="Outside the supported version skew, components meet API fields and behaviour that they don't know.",
    remedy="Upgrade in order: API servers, then controller-manager and scheduler, then kubelets, minor by minor.",
    source="Kubernetes: Version Skew Policy",
)
def test_version_skew(control_plane: ControlPlane, nodes: Nodes, snapshot: Snapshot, expect: Expect) -> None:
    """The minor versions of the API servers, read from their image tags, may differ by at most one. The
    controller-manager and the scheduler must not be newer than the oldest API server, and may be at most one minor
    version older than the newest. Kubelets and kube-proxies, as their nodes report them, must not be newer either, and
    may be at most three older. If the API server pods can't be seen, the version that the API reports is used.
    """
    pods_are_visible = not control_plane.provider_managed
    servers: list[Version] = []
    if pods_are_visible:
        servers = [parsed for pod in control_plane.pods(API_SERVER) if (parsed := _image_version(pod))]
    if reported := _parse_version(str(snapshot.cluster.get("version", ""))):
        servers = servers or [reported]
    if not servers:
        expect.unknown("can't determine the version of any API server")
    oldest = min(servers)
    newest = max(servers)
    server_versions = [_format_version(version) for version in sorted(servers)]
    message = f"API servers run {server_versions[0]} to {server_versions[-1]}: more than one minor version apart"
    expect("API servers", _minor_skew(newest, oldest) <= 1, message, path="version", value=server_versions)
    # Each entry has the object, the field with its version, that version, and how many minor versions it may lag.
    components: list[tuple[Pod | Node, str, Version | None, int]] = []
    if pods_are_visible:
        for component in (CONTROLLER_MANAGER, SCHEDULER):
            components += [
                (pod, "spec.containers[0].image", _image_version(pod), 1) for pod in control_plane.pods(component)
            ]
    for node in nodes.all():
        info = node.status.node_info
        path = "status.nodeInfo"
        components.append((node, f"{path}.kubeletVersion", _parse_version(info.kubelet_version), 3))
        components.append((node, f"{path}.kubeProxyVersion", _parse_version(info.kube_proxy_version), 3))
    for subject, path, version, max_skew in components:
        if version is not None:
            version_text = _format_version(version)
            message = (
                f"version {version_text} is newer than the oldest API server, which runs {_format_version(oldest)}"
            )
            if expect(subject, version <= oldest, message, path=path, value=version_text):
                message = (
                    f"version {version_text} is more than {max_skew} minor version(s) "
                    f"older than the newest API server, which runs {_format_version(newest)}"
                )
                expect(subject, _minor_skew(newest, version) <= max_skew, message, path=path, value=version_text)


def _parse_version(text: str) -> Version | None:
    """Return major and minor of a version such as `v1.36.3`, `1.36` or `v1.30.1-gke.100`, or None if it is invalid."""
    match = re.match(r"v?(\d+)\.(\d+)", text)
    return (int(match[1]), int(match[2])) if match else None


def _image_version(pod: Pod) -> Version | None:
    containers = pod.spec.containers or []
    return _parse_version(containers[0].image.partition("@")[0].rpartition(":")[2]) if containers else None


def _minor_skew(newer: Version, older: Version) -> int:
    """Return how many minor versions lie between the two, or 99 if their major versions differ."""
    return newer[1] - older[1] if newer[0] == older[0] else 99


def _format_version(version: Version) -> str:
    return f"{version[0]}.{version[1]}"
