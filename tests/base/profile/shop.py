"""A repository of well-built services, and commands that are run in it."""

from __future__ import annotations

import json
from pathlib import Path
from typing import Any

import yaml
from typer.testing import CliRunner, Result

from evenkeel.base.result.model import Run, decode
from evenkeel.cli.main import build_app


def service(name: str, replicas: int = 3, *, image: str = "", calls: str = "", **template: Any) -> str:
    """Return the manifests of a service in the namespace `shop` that is well built if it has several replicas."""
    metadata = {"name": name, "namespace": "shop", "labels": {"squad": f"{name}-team"}}
    selector = {"matchLabels": {"app": name}}
    container = {
        "name": name,
        "image": f"registry.example/{image or name}:1.0",
        "ports": [{"containerPort": 80}],
        "env": [{"name": "BACKEND_URL", "value": f"http://{calls}"}] if calls else [],
        "resources": {"requests": {"cpu": "100m", "memory": "64Mi"}, "limits": {"memory": "64Mi"}},
        "readinessProbe": {"tcpSocket": {"port": 80}, "periodSeconds": 2},
        "lifecycle": {"preStop": {"sleep": {"seconds": 5}}},
    }
    spread = {"maxSkew": 1, "whenUnsatisfiable": "DoNotSchedule", "labelSelector": selector}
    keys = ("kubernetes.io/hostname", "topology.kubernetes.io/zone")
    pod = {"containers": [container], "topologySpreadConstraints": [spread | {"topologyKey": key} for key in keys]}
    workload = {"selector": selector, "template": {"metadata": {"labels": {"app": name}}, "spec": pod | template}}
    specs = [
        ("apps/v1", "Deployment", workload | {"replicas": replicas}),
        ("v1", "Service", {"selector": {"app": name}, "ports": [{"port": 80}]}),
        ("policy/v1", "PodDisruptionBudget", {"selector": selector, "maxUnavailable": 1}),
    ]
    documents = [{"apiVersion": api, "kind": kind, "metadata": metadata, "spec": spec} for api, kind, spec in specs]
    return yaml.safe_dump_all(json.loads(json.dumps(documents)))  # without anchors


def write(files: dict[str, str]) -> None:
    for name, text in files.items():
        Path(name).parent.mkdir(parents=True, exist_ok=True)
        Path(name).write_text(text)


def evenkeel(*arguments: str) -> Result:
    return CliRunner().invoke(build_app(list(arguments)), arguments, catch_exceptions=False)


def audit(*arguments: str) -> Run:
    result = evenkeel("audit", *(arguments or ["."]), "--output=json")
    assert result.stdout, result.stderr
    run = decode(result.stdout_bytes)
    assert run.summary.exit_code == result.exit_code
    return run


def failures(run: Run) -> set[tuple[str, str]]:
    """Return the control and the object of each finding that fails the run."""
    findings = ((control.id, finding) for control in run.controls for finding in control.findings)
    return {
        (name, reported.object)
        for name, reported in findings
        if not (reported.advice or reported.waiver or reported.report_only)
    }


def failing_services(run: Run) -> set[str]:
    assert run.matrix is not None
    return {row.name for row in run.matrix.rows if any(cell.fails for cell in row.cells)}
