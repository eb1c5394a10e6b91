"""Collects evidence from a live cluster: facts that no API object holds, such as the status of etcd.

A collector runs when a control first calls `Snapshot.evidence` with its name, or when a snapshot is saved. It takes a
client and returns JSON-compatible data, or raises `Unreadable`. To add a kind of evidence, write such a function and
list it in `COLLECTORS`. `anonymous.py` is a short example.
"""

from __future__ import annotations

from collections.abc import Callable
from typing import Any

from evenkeel.kube.client import Client
from evenkeel.kube.snapshot.evidence import anonymous, api, certificates, dns, etcd
from evenkeel.kube.snapshot.snapshot import Unreadable

KUBEVELA_SELECTOR = "app.kubernetes.io/name=vela-core"  # set by its chart; the metrics API selects by labels only


def _kubevela_usage(client: Client) -> dict[str, Any]:
    """Return the resource usage of KubeVela's controllers as `{pods: [PodMetrics…]}`."""
    pods = api.items(client, "/apis/metrics.k8s.io/v1beta1/pods", Any, {"labelSelector": KUBEVELA_SELECTOR})
    if not pods:
        raise Unreadable(
            "can't read KubeVela's resource usage: "
            f"the metrics API has no metrics for a pod labelled {KUBEVELA_SELECTOR}"
        )
    return {"pods": pods}


COLLECTORS: dict[str, Callable[..., Any]] = {
    "etcd": etcd.collect,
    "etcd-metrics": etcd.collect_metrics,
    "certificates": certificates.collect,
    "anonymous": anonymous.collect,
    "dns": dns.collect,
    "kubevela-usage": _kubevela_usage,
}
