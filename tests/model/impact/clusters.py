"""Builders of small clusters and manifests, for tests of the failure matrix."""

from __future__ import annotations

from datetime import UTC, datetime, timedelta
from pathlib import Path
from typing import Any

import yaml

from evenkeel.base import profile
from evenkeel.base.result.matrix import Cell, Effect, Matrix, Scenario
from evenkeel.kube.snapshot import manifests
from evenkeel.kube.snapshot.snapshot import Snapshot
from evenkeel.model.impact import matrix
from tests.model.impact import agreement

NOON = datetime(2026, 1, 1, 12, tzinfo=UTC)
PROBE = {"httpGet": {"port": 80}}
Manifest = dict[str, Any]


def case(name: str) -> list[Manifest]:
    """Return the objects of `cases/NAME.yaml`."""
    return list(yaml.safe_load_all((Path(__file__).parent / "cases" / f"{name}.yaml").read_text()))


def shop_object(kind: str, name: str, version: str = "v1", **rest: Any) -> Manifest:
    return {"apiVersion": version, "kind": kind, "metadata": {"name": name, "namespace": "shop"}, **rest}


def node(name: str, zone: str = "", *, cpu: str = "4") -> Manifest:
    labels = {"kubernetes.io/hostname": name, **({"topology.kubernetes.io/zone": zone} if zone else {})}
    status = {
        "conditions": [{"type": "Ready", "status": "True"}],
        "allocatable": {"cpu": cpu, "memory": "8Gi", "pods": "110"},
    }
    return {"apiVersion": "v1", "kind": "Node", "metadata": {"name": name, "labels": labels}, "status": status}


def container(*, probed: bool = True, cpu: str = "100m") -> Manifest:
    fields: Manifest = {"name": "web", "image": "registry.example/web:1", "resources": {"requests": {"cpu": cpu}}}
    return fields | ({"readinessProbe": PROBE} if probed else {})


SLEEPS = {"containers": [container() | {"lifecycle": {"preStop": {"sleep": {"seconds": 2}}}}]}
"""A pod spec that serves just until its endpoint is removed."""


def web(replicas: int, kind: str = "Deployment", spec: Manifest | None = None, **rest: Any) -> list[Manifest]:
    """Return the workload shop/web and its Service. `spec` extends the pod spec, and `rest` the workload spec."""
    labels = {"app": "web"}
    template = {"metadata": {"labels": labels}, "spec": {"containers": [container()], **(spec or {})}}
    workload_spec = {"replicas": replicas, "selector": {"matchLabels": labels}, "template": template, **rest}
    return [
        shop_object(kind, "web", "apps/v1", spec=workload_spec),
        shop_object("Service", "web", spec={"selector": labels, "ports": [{"port": 80}]}),
    ]


def pods(*nodes: str, kind: str = "Deployment", starts_s: float = 8, spec: Manifest | None = None) -> list[Manifest]:
    """Return one Ready pod of shop/web on each of `nodes`. Each pod took `starts_s` seconds to become Ready."""
    owner = {"kind": kind, "name": "web", "controller": True}
    ready_pods = []
    started = NOON - timedelta(hours=1)
    ready = NOON - timedelta(hours=1) + timedelta(seconds=starts_s)
    for number, node_name in enumerate(nodes):
        pod = shop_object("Pod", f"web-{number}")
        pod["metadata"] |= {"labels": {"app": "web"}, "ownerReferences": [owner] if kind else []}
        pod["spec"] = {"nodeName": node_name, "containers": [container()], **(spec or {})}
        condition = {"type": "Ready", "status": "True", "lastTransitionTime": ready.isoformat()}
        pod["status"] = {"phase": "Running", "startTime": started.isoformat(), "conditions": [condition]}
        ready_pods.append(pod)
    return ready_pods


def pdb(**spec: Any) -> Manifest:
    return shop_object(
        "PodDisruptionBudget", "web", "policy/v1", spec={"selector": {"matchLabels": {"app": "web"}}, **spec}
    )


def snapshot(*objects: Manifest, live: bool = True) -> Snapshot:
    reader = manifests.Reader()
    for number, document in enumerate(objects, 1):
        reader.add_document(document, "objects.yaml", number)
    parsed = manifests.snapshot(reader)
    assert not parsed.problems, parsed.problems
    return Snapshot(parsed.objects, source="saved", taken=NOON) if live else parsed


def assert_explained(estimates: Matrix) -> None:
    """Check that each outage has a cause, and each unknown cell a reason."""
    for row in estimates.rows:
        for estimate in row.cells:
            explanation = (
                estimate.reason if estimate.effect is Effect.UNKNOWN else estimate.causes and estimate.causes[0].what
            )
            assert estimate.effect is Effect.OK or explanation, (
                f"{row.name}, {estimate.scenario}: {estimate.effect} has no cause"
            )


def estimate_matrix(*objects: Manifest, live: bool = True) -> Matrix:
    """Return the failure matrix of the objects, after checking that it is explained, and that other commands agree."""
    state, kubeadm = snapshot(*objects, live=live), profile.load("kubeadm")
    estimates = matrix.estimate_matrix(state, kubeadm)
    agreement.check_simulate(state, kubeadm, estimates)
    agreement.check_prove(state, kubeadm, estimates)
    assert_explained(estimates)
    return estimates


def cell(scenario: Scenario, *objects: Manifest, live: bool = True) -> Cell:
    """Return the failure matrix cell of shop/web for `scenario`."""
    [row] = [row for row in estimate_matrix(*objects, live=live).rows if row.name == "shop/web"]
    return next(candidate for candidate in row.cells if candidate.scenario is scenario)
