"""Small clusters, and manifests, for claims about what a loss costs."""

from __future__ import annotations

from datetime import UTC, datetime, timedelta
from typing import Any

from evenkeel import profile
from evenkeel.impact import matrix
from evenkeel.result.matrix import Cell, Matrix, Scenario
from evenkeel.snapshot import manifests
from evenkeel.snapshot.snapshot import Snapshot

NOON = datetime(2026, 1, 1, 12, tzinfo=UTC)
PROBE = {"httpGet": {"port": 80}}
Made = dict[str, Any]


def named(kind: str, name: str, version: str = "v1", **rest: Any) -> Made:
    return {"apiVersion": version, "kind": kind, "metadata": {"name": name, "namespace": "shop"}, **rest}


def node(name: str, zone: str = "", *, cpu: str = "4") -> Made:
    labels = {"kubernetes.io/hostname": name, **({"topology.kubernetes.io/zone": zone} if zone else {})}
    status = {
        "conditions": [{"type": "Ready", "status": "True"}],
        "allocatable": {"cpu": cpu, "memory": "8Gi", "pods": "110"},
    }
    return {"apiVersion": "v1", "kind": "Node", "metadata": {"name": name, "labels": labels}, "status": status}


def container(*, probed: bool = True, cpu: str = "100m") -> Made:
    made: Made = {"name": "web", "image": "registry.example/web:1", "resources": {"requests": {"cpu": cpu}}}
    return made | ({"readinessProbe": PROBE} if probed else {})


def web(replicas: int, kind: str = "Deployment", spec: Made | None = None, **rest: Any) -> list[Made]:
    """A workload and its Service. `spec` is added to the pods', `rest` to the workload's."""
    labels = {"app": "web"}
    template = {"metadata": {"labels": labels}, "spec": {"containers": [container()], **(spec or {})}}
    about = {"replicas": replicas, "selector": {"matchLabels": labels}, "template": template, **rest}
    return [named(kind, "web", "apps/v1", spec=about), named("Service", "web", spec={"selector": labels})]


def pods(*nodes: str, kind: str = "Deployment", starts_s: float = 8, spec: Made | None = None) -> list[Made]:
    """Ready pods of the workload, one on each of the nodes."""
    owner, found = {"kind": kind, "name": "web", "controller": True}, []
    began, ready = NOON - timedelta(hours=1), NOON - timedelta(hours=1) + timedelta(seconds=starts_s)
    for number, where in enumerate(nodes):
        pod = named("Pod", f"web-{number}")
        pod["metadata"] |= {"labels": {"app": "web"}, "ownerReferences": [owner] if kind else []}
        pod["spec"] = {"nodeName": where, "containers": [container()], **(spec or {})}
        condition = {"type": "Ready", "status": "True", "lastTransitionTime": ready.isoformat()}
        pod["status"] = {"phase": "Running", "startTime": began.isoformat(), "conditions": [condition]}
        found.append(pod)
    return found


def budget(**spec: Any) -> Made:
    return named("PodDisruptionBudget", "web", "policy/v1", spec={"selector": {"matchLabels": {"app": "web"}}, **spec})


def snapshot(*objects: Made, live: bool = True) -> Snapshot:
    reader = manifests.Reader()
    for number, each in enumerate(objects, 1):
        reader.document(each, "objects.yaml", number)
    read = manifests.snapshot(reader)
    assert not read.problems, read.problems
    return Snapshot(read.objects, source="saved", taken=NOON) if live else read


def estimated(*objects: Made, live: bool = True) -> Matrix:
    return matrix.of(snapshot(*objects, live=live), profile.load("kubeadm"))


def cell(loss: Scenario, *objects: Made, live: bool = True) -> Cell:
    """What the loss costs shop/web."""
    [row] = [row for row in estimated(*objects, live=live).rows if row.name == "shop/web"]
    return next(found for found in row.cells if found.loss is loss)
