"""A healthy copy of the reference application, which situations modify."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Any

import yaml

from evenkeel.kube.clusters import addons
from evenkeel.kube.rest import Rest
from evenkeel.lab.readiness import wait_for, workload_missing
from tests.lab.situations import mutations
from tests.lab.situations.mutations import Object

SHOP = "situations"
MANIFEST = Path(addons.__file__).with_name("reference.yaml")
WEB = f"/apis/apps/v1/namespaces/{SHOP}/deployments/web"
SERVICE = f"/api/v1/namespaces/{SHOP}/services/web"
BUDGET = f"/apis/policy/v1/namespaces/{SHOP}/poddisruptionbudgets/web"
LABELS = {"app": "web"}
READY_S = 60.0


def manifest(kind: str, name: str, api_version: str = "v1", namespace: str = SHOP, **rest: Any) -> Object:
    """Return an object in the test application's namespace, or a cluster-scoped one if `namespace` is empty."""
    metadata = {"name": name} | ({"namespace": namespace} if namespace else {})
    return {"apiVersion": api_version, "kind": kind, "metadata": metadata, **rest}


def objects() -> Iterator[Object]:
    """The lab's reference application with two replicas in a namespace of its own, called from inside only."""
    for obj in yaml.safe_load_all(MANIFEST.read_text()):
        if obj["kind"] == "PriorityClass":
            continue
        if obj["kind"] == "Namespace":
            obj["metadata"]["name"] = SHOP
        else:
            obj["metadata"]["namespace"] = SHOP
        if obj["kind"] == "Deployment":
            obj["spec"]["replicas"] = 2
        if obj["kind"] == "Service":
            obj["spec"] = {"selector": LABELS, "ports": [{"name": "http", "port": 80, "targetPort": "http"}]}
        if obj["kind"] == "ResourceQuota":
            obj["spec"]["hard"] = {"pods": "60", "requests.cpu": "9999", "requests.memory": "999Gi"}
        yield obj


@contextmanager
def open_shop(rest: Rest) -> Iterator[None]:
    """The shop, with all of its pods Ready."""
    every = list(objects())
    try:
        for obj in every:
            mutations.create(rest, obj)
        wait_for("the shop", lambda: workload_missing(rest, WEB), READY_S)
        yield
    finally:
        mutations.delete(rest, every[0])
