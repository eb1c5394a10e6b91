"""What a Prometheus knows of itself: its targets, and the names of its metrics. Asked through the API server's proxy to
its Service (services/proxy), or at an address of its own.
"""

from __future__ import annotations

from typing import Any

from evenkeel.kube.client import Client
from evenkeel.kube.objects.access import Service
from evenkeel.profile.fields import MonitoringServer
from evenkeel.prometheus.client import Prometheus, PrometheusError
from evenkeel.snapshot.evidence import api
from evenkeel.snapshot.snapshot import Unreadable

SELECTORS = ("operated-prometheus=true", "app.kubernetes.io/name=prometheus", "app=prometheus")
TIMEOUT_S = 20.0


def ask(client: Client, config: MonitoringServer | None = None) -> dict[str, Any]:
    """Return `{targets: [{job, instance, health, error, pool}…], metrics: [name…]}`.

    Without `config`, Services with the usual labels are tried. They get no credentials: anybody can set a label.

    Raises:
        Unreadable: There is no Prometheus, or it does not respond.
    """
    if config is not None:
        return _read(client, config)
    refusals = []
    for selector in SELECTORS:
        for service in api.items(client, "/api/v1/services", Service, {"labelSelector": selector}):
            port = next((p.name or str(p.port) for p in service.spec.ports or ()), "9090")
            base = f"/api/v1/namespaces/{service.namespace}/services/{service.name}:{port}/proxy"
            try:
                return _read(client, MonitoringServer(url=base))
            except Unreadable as error:
                refusals.append(str(error).replace(client.host + base, f"{service.namespace}/{service.name}"))
    why = "; ".join(refusals) or f"no Service labelled {' or '.join(SELECTORS)}"
    raise Unreadable(f"Prometheus could not be asked: {why}")


def _read(client: Client, config: MonitoringServer) -> dict[str, Any]:
    try:
        server = Prometheus(config, client, TIMEOUT_S)
        return {"targets": [_target(each) for each in server.active_targets()], "metrics": server.metric_names()}
    except PrometheusError as error:
        raise Unreadable(str(error)) from error


def _target(given: dict[str, Any]) -> dict[str, str]:
    labels = given.get("labels") or {}
    return {
        "job": str(labels.get("job", "")),
        "instance": str(labels.get("instance", "")),
        "health": str(given.get("health", "")),
        "error": str(given.get("lastError", "")),
        "pool": str(given.get("scrapePool", "")),
    }
