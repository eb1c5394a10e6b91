"""Live evidence beyond objects, by name. Asked for only when a control wants it, or a snapshot is saved.

A new kind of evidence is a function from a client to JSON-able data, and one entry below.
"""

from __future__ import annotations

from collections.abc import Callable
from typing import Any

from evenkeel.kube.client import Client
from evenkeel.snapshot.evidence import anonymous, api, certificates, dns, etcd, prometheus
from evenkeel.snapshot.snapshot import Unreadable

VELA = "app.kubernetes.io/name=vela-core"  # of its chart; the metrics API selects by labels only


def _kubevela_usage(client: Client) -> dict[str, Any]:
    """What KubeVela's controllers use: `{pods: [PodMetrics…]}`."""
    pods = api.items(client, "/apis/metrics.k8s.io/v1beta1/pods", Any, {"labelSelector": VELA})
    if not pods:
        raise Unreadable(f"the metrics API knows no pod labelled {VELA}")
    return {"pods": pods}


ASKERS: dict[str, Callable[..., Any]] = {
    "etcd": etcd.ask,
    "etcd-metrics": etcd.metrics,
    "certificates": certificates.ask,
    "anonymous": anonymous.ask,
    "dns": dns.ask,
    "kubevela-usage": _kubevela_usage,
    "prometheus": prometheus.ask,
}


def ask(name: str, client: Client, *arguments: object) -> Any:
    """Raises `Unreadable` with the reason when the cluster would not say. `arguments` go to the evidence's function."""
    if name not in ASKERS:
        raise Unreadable(f"nobody knows how to ask a cluster for {name}")
    return ASKERS[name](client, *arguments)
