"""Manifests for the tests of rehearsals."""

from __future__ import annotations

from collections import defaultdict
from typing import Any

from evenkeel.kube import decode
from evenkeel.kube.kinds import ALL_KINDS
from evenkeel.kube.snapshot.snapshot import Snapshot

Manifest = dict[str, Any]
HOST = "kubernetes.io/hostname"
ZONE = "topology.kubernetes.io/zone"
READY = {"conditions": [{"type": "Ready", "status": "True"}]}
PASSWORD = "correct-horse-battery"


def shop(kind: str, name: str, **content: Any) -> Manifest:
    return {"kind": kind, "metadata": {"name": name, "namespace": "shop"}, **content}


def node(name: str, **labels: str) -> Manifest:
    """Return a Ready node in the zone that its first letter names."""
    sizes = {"cpu": "4", "memory": "8Gi", "pods": "50"}
    addresses = [{"type": "InternalIP", "address": "192.0.2.1"}]
    return {
        "kind": "Node",
        "metadata": {"name": name, "labels": {HOST: name, ZONE: name[0], **labels}},
        "status": {"capacity": sizes, "allocatable": sizes, "addresses": addresses, **READY},
    }


def pod_spec(**fields: Any) -> Manifest:
    container = {"name": "app", "image": "app:1", "env": [{"name": "DATABASE", "value": PASSWORD}]}
    return {"containers": [container], **fields}


def workload(name: str, replicas: int, kind: str = "Deployment", pod: Manifest | None = None, **spec: Any) -> Manifest:
    template = {"metadata": {"labels": {"app": name}}, "spec": pod_spec(**pod or {})}
    selector = {"matchLabels": {"app": name}}
    return shop(kind, name, spec={"replicas": replicas, "selector": selector, "template": template, **spec})


def service(name: str, **selector: str) -> Manifest:
    return shop("Service", name, spec={"selector": {"app": name, **selector}, "ports": [{"port": 80}]})


def budget(name: str, app: str, **spec: Any) -> Manifest:
    return shop("PodDisruptionBudget", name, spec={"selector": {"matchLabels": {"app": app}}, **spec})


def running_pod(app: str, node_name: str, owner_kind: str = "StatefulSet", **spec: Any) -> Manifest:
    """Return a Ready pod of the workload `app`, for snapshots that no cluster has produced."""
    owner = {"kind": owner_kind, "name": app, "controller": True}
    manifest = shop("Pod", f"{app}-{node_name}", spec=pod_spec(nodeName=node_name, **spec))
    manifest["metadata"] |= {"labels": {"app": app}, "ownerReferences": [owner]}
    return manifest | {"status": {"phase": "Running", **READY}}


def snapshot(*manifests: Manifest) -> Snapshot:
    kinds = {kind.name: kind for kind in ALL_KINDS if not kind.optional}
    objects = defaultdict(list)
    for manifest in manifests:
        kind = kinds[manifest["kind"]]
        objects[kind.model].append(decode.from_dict(kind, manifest))
    return Snapshot(dict(objects), source="saved")
