"""A fragile application has outages, and after `evenkeel fix --write` alone it has none."""

from __future__ import annotations

import secrets
from collections.abc import Iterator
from pathlib import Path

import pytest
from typer.testing import CliRunner

from evenkeel.base.result import model
from evenkeel.base.result.matrix import Effect
from evenkeel.base.result.measurement import Measurement, worst_measurement
from evenkeel.chaos.context.application import parse
from evenkeel.chaos.context.experiment_context import ExperimentContext
from evenkeel.cli import fix, prove
from evenkeel.kube.clusters.versions import IMAGES
from evenkeel.kube.rest import Rest
from evenkeel.lab.lab import Lab
from tests.lab import condition
from tests.lab.example import kubectl
from tests.lab.waiting import wait

pytestmark = [pytest.mark.lab, pytest.mark.nightly(part="dependencies"), pytest.mark.usefixtures("broken_workload")]

SCENARIOS = ("pod", "drain", "rollout")
MANIFEST = """\
# One pod that takes 6 s to start, without a readiness probe or a budget. An update stops it at once.
apiVersion: apps/v1
kind: Deployment
metadata:
  name: web
  namespace: NAMESPACE
spec:
  replicas: 1
  strategy:
    rollingUpdate: {maxSurge: 1, maxUnavailable: 1}
  selector:
    matchLabels: {app: web}
  template:
    metadata:
      labels: {app: web}
    spec:
      initContainers:
        - name: starts-slowly
          image: IMAGE
          args: [logs-generator, --log-lines-total=6, --run-duration=6s]
      containers:
        - name: web
          image: IMAGE
          args: [netexec, --http-port=8080, --delay-shutdown=2]
          ports:
            - {name: http, containerPort: 8080}
---
apiVersion: v1
kind: Service
metadata:
  name: web
  namespace: NAMESPACE
spec:
  selector: {app: web}
  ports:
    - {name: http, port: 80, targetPort: http}
"""


@pytest.fixture
def namespace(lab: Lab) -> Iterator[str]:
    wait("earlier namespaces are gone", lambda: not condition.terminating_namespaces(Rest.for_cluster(lab)), 90)
    name = f"fragile-{secrets.token_hex(2)}"
    kubectl(lab, "create", "namespace", name)
    yield name
    kubectl(lab, "delete", "namespace", name)


def deploy_and_measure(lab: Lab, manifest: Path, namespace: str, run_dir: Path) -> dict[str, Measurement]:
    """Apply the manifest, and return the measurement of each scenario."""
    kubectl(lab, "apply", manifest=manifest.read_text())
    kubectl(lab, "rollout", "status", f"--namespace={namespace}", "deployment/web", "--timeout=120s")
    service = f"{namespace}/web"
    context = ExperimentContext(lab, Rest.for_cluster(lab), parse(service))
    wait("the cluster is steady", lambda: not context.health_problems(), 90)
    policy = run_dir.with_suffix(".yaml")
    policy.write_text("{extends: lab, inside: [service]}")  # the lab's load balancers lead only to its own application
    options = ["--allow-disruption", "--accept-outage", "--cluster=lab", f"--policy={policy}", f"--run-dir={run_dir}"]
    result = CliRunner().invoke(prove.app, [service, f"--scenario={','.join(SCENARIOS)}", *options])
    assert (run_dir / "run.json").is_file(), result.output  # the exit code is 1 for an outage over its limit
    run = model.decode((run_dir / "run.json").read_bytes())
    assert run.matrix is not None
    [row] = [row for row in run.matrix.rows if row.name == service]
    measured = {
        cell.scenario.value: measurement
        for cell in row.cells
        if cell.scenario in SCENARIOS and (measurement := worst_measurement(row, cell, run.experiments))
    }
    assert set(measured) == set(SCENARIOS), result.output
    return measured


def test_the_fix_alone_removes_the_measured_outages(
    lab: Lab, namespace: str, tmp_path: Path, monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    monkeypatch.setenv("EVENKEEL_STATE", str(tmp_path / "state"))
    manifest = tmp_path / "repository" / "web.yaml"
    manifest.parent.mkdir()
    manifest.write_text(MANIFEST.replace("NAMESPACE", namespace).replace("IMAGE", IMAGES["agnhost"]))

    before = deploy_and_measure(lab, manifest, namespace, tmp_path / "before")
    fixed = CliRunner().invoke(fix.app, [str(manifest.parent), "--write", f"--scale={namespace}/web"])
    assert fixed.exit_code == 0, fixed.output
    assert fixed.stdout, fixed.output
    after = deploy_and_measure(lab, manifest, namespace, tmp_path / "after")

    figures = "\n".join(f"{name}: {before[name].impact} → {after[name].impact}" for name in SCENARIOS)
    with capsys.disabled():
        print(f"\n{fixed.stdout}\nMeasured before and after the fix:\n{figures}")  # noqa: T201
    assert all(measurement.impact.effect is Effect.OUT for measurement in before.values()), figures
    assert not any(
        measurement.impact.effect is Effect.OUT or measurement.over_limit for measurement in after.values()
    ), figures
