"""Upkeep: certificates are renewed before they expire, and versions stay as close as Kubernetes supports."""

from __future__ import annotations

import base64
import binascii
import re
from datetime import datetime

from evenkeel.audit.nouns import ControlPlane, Expect, Nodes, Profile, Snapshot, control
from evenkeel.audit.system.webhooks import webhooks
from evenkeel.kube.loose import moment
from evenkeel.kube.objects.base import Object
from evenkeel.kube.objects.cluster import Node
from evenkeel.kube.objects.extension import APIService
from evenkeel.kube.objects.pod import Pod
from evenkeel.snapshot.views.control_plane import API_SERVER, CONTROLLER_MANAGER, SCHEDULER

DAY_S = 86_400.0
NOT_ROTATING = 1e15  # a kubelet without rotation reports an infinite time


@control(
    "SYS-17",
    "Certificates are valid for another thirty days",
    severity="high",
    live=True,
    reason="When a certificate expires, components refuse each other's connections, often on all nodes at once.",
    remedy="Run `kubeadm certs renew all`, then restart the static pods; turn on certificate rotation of the "
    "kubelets; renew a webhook's certificate with the tool that issued it.",
    source="F-23, S1-21",
)
def test_certificates_are_valid(snapshot: Snapshot, profile: Profile, expect: Expect) -> None:
    """These certificates are valid for at least the profile's `min_certificate_days`: the serving certificates of the
    API endpoint and of every API server, controller-manager, scheduler and etcd, as seen in a TLS handshake; the
    kubelets' client and serving certificates, by their metrics; and in each CA bundle of webhooks and aggregated APIs
    at least one. Client certificates in files on nodes can't be seen, nor the serving certificates of components that
    could not be reached: the report notes them.
    """
    seen = snapshot.ask("certificates")
    ends: list[tuple[Object | str, str, datetime | None]] = [
        (f"certificate of {entry['owner']}", entry["what"], moment(entry["not_after"]))
        for entry in seen.get("certificates", ())
    ]
    for configuration, path, webhook in snapshot.derive(webhooks):
        ends.append((configuration, f"{path}.clientConfig.caBundle", _latest(webhook.client_config.ca_bundle)))
    ends += [(api, "spec.caBundle", _latest(api.spec.ca_bundle)) for api in snapshot.of(APIService)]
    for subject, what, until in ends:
        if until is not None:
            days = (until - snapshot.taken).total_seconds() / DAY_S
            when = f"expires on {until:%Y-%m-%d}, in {days:.0f} days" if days > 0 else f"expired on {until:%Y-%m-%d}"
            expect(subject, days >= profile.min_certificate_days, when, path=what, value=until.isoformat())
    for node, gauges in (seen.get("kubelets") or {}).items():
        for gauge, left_s in gauges.items():
            days, when = left_s / DAY_S, f"expires in {left_s / DAY_S:.0f} days"
            if left_s < NOT_ROTATING:
                expect(f"kubelet {node}", days >= profile.min_certificate_days, when, path=gauge, value=round(days))
    unseen = seen.get("unseen", ())
    if unseen and not expect.judged:
        expect.unknown(f"no certificate could be seen: {'; '.join(unseen)}")
    for reason in unseen:
        expect.note(f"not seen: {reason}")


def _latest(bundle: str | None) -> datetime | None:
    """When the last certificate of a base64 PEM bundle expires; None for a bundle without certificates."""
    if not bundle:
        return None
    from cryptography import x509  # takes a while to load, and most clusters' webhooks are few

    try:
        pem = base64.b64decode(bundle, validate=True)
        return max(c.not_valid_after_utc for c in x509.load_pem_x509_certificates(pem))
    except (binascii.Error, ValueError):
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
    """Minor versions. API servers, by their images' tags, at most one apart; controller-manager and scheduler no newer
    than the oldest API server and at most one older; kubelets and kube-proxies, by their nodes, no newer and at most
    three older. Where the API servers' pods can't be seen, the version that the API reports is used.
    """
    seen = not control_plane.hidden
    servers = [v for pod in control_plane.pods(API_SERVER) if (v := _of_image(pod))] if seen else []
    if answered := _parsed(str(snapshot.cluster.get("version", ""))):
        servers = servers or [answered]
    if not servers:
        expect.unknown("found no API server's version")
    oldest, newest = min(servers), max(servers)
    said = [_said(version) for version in sorted(servers)]
    message = f"API servers run {said[0]} to {said[-1]}"
    expect("API servers", _apart(newest, oldest) <= 1, message, path="version", value=said)
    others: list[tuple[Pod | Node, str, Version | None, int]] = []
    for component in (CONTROLLER_MANAGER, SCHEDULER) if seen else ():
        others += [(pod, "spec.containers[0].image", _of_image(pod), 1) for pod in control_plane.pods(component)]
    for node in nodes.all():
        info, path = node.status.node_info, "status.nodeInfo"
        others.append((node, f"{path}.kubeletVersion", _parsed(info.kubelet_version), 3))
        others.append((node, f"{path}.kubeProxyVersion", _parsed(info.kube_proxy_version), 3))
    for subject, path, version, most in others:
        if version is not None:
            own = _said(version)
            message = f"{own} is newer than an API server's {_said(oldest)}"
            if expect(subject, version <= oldest, message, path=path, value=own):
                message = f"{own} is more than {most} minor version(s) older than an API server's {_said(newest)}"
                expect(subject, _apart(newest, version) <= most, message, path=path, value=own)


def _parsed(text: str) -> Version | None:
    """Major and minor of `v1.36.3`, `1.36`, `v1.30.1-gke.100`; None for none."""
    match = re.match(r"v?(\d+)\.(\d+)", text)
    return (int(match[1]), int(match[2])) if match else None


def _of_image(pod: Pod) -> Version | None:
    containers = pod.spec.containers or []
    return _parsed(containers[0].image.partition("@")[0].rpartition(":")[2]) if containers else None


def _apart(newer: Version, older: Version) -> int:
    return newer[1] - older[1] if newer[0] == older[0] else 99


def _said(version: Version) -> str:
    return f"{version[0]}.{version[1]}"
