"""Pod faults really run, and are rolled back, with nothing but the built-in role `edit` in one namespace."""

from __future__ import annotations

import json
import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path

import pytest
import yaml

from evenkeel.chaos.context.application import parse
from evenkeel.chaos.context.experiment_context import ExperimentContext
from evenkeel.chaos.faults.pods.revisions import TAG_ANNOTATION
from evenkeel.kube.rest import Rest
from evenkeel.lab.lab import Lab
from tests.lab.test_disruptor_on_the_lab import kubectl
from tests.lab.waiting import wait

pytestmark = [pytest.mark.lab, pytest.mark.usefixtures("broken_workload")]

HERE = "--namespace=reference"


@pytest.fixture
def command(lab: Lab, tmp_path: Path) -> Iterator[list[str]]:
    """`evenkeel prove --fault` as the team. Only its context names the namespace."""
    context = ExperimentContext(lab, Rest.for_cluster(lab), parse("reference/web"))
    wait("the cluster is steady", lambda: not context.health_problems(), 60)
    kubectl(lab, HERE, "create", "serviceaccount", "team")
    kubectl(lab, HERE, "create", "rolebinding", "team", "--clusterrole=edit", "--serviceaccount=reference:team")
    config = yaml.safe_load(lab.kubeconfig.read_text())
    config["users"][0]["user"] = {"token": kubectl(lab, HERE, "create", "token", "team")}
    config["contexts"][0]["context"]["namespace"] = "reference"
    (tmp_path / "config").write_text(yaml.safe_dump(config))
    options = [f"--kubeconfig={tmp_path}/config", f"--context={config['current-context']}", "--allow-disruption"]
    (tmp_path / "team.yaml").write_text("probes: {reference/web: [{path: /healthz}]}")
    options.append(f"--policy={tmp_path}/team.yaml")
    yield ["env", f"EVENKEEL_STATE={tmp_path}/state", sys.executable, "-m", "evenkeel", "prove", *options]
    kubectl(lab, HERE, "delete", "serviceaccount,rolebinding", "team")
    wait("the cluster is steady", lambda: not context.health_problems(), 90)


def contents(lab: Lab) -> list[str]:
    """Return all that a run must leave as it was: the Namespace, the pod template, and which objects there are."""
    names = kubectl(lab, HERE, "get", "leases,configmaps,secrets,pods", "--output=name").split()
    return [
        kubectl(lab, "get", "namespace", "reference", "--output=json"),
        kubectl(lab, HERE, "get", "deployment", "web", "--output=jsonpath={.spec.template}"),
        *(name for name in names if not name.startswith("pod/web-")),
    ]


@pytest.mark.nightly(part="faults")
@pytest.mark.parametrize("fault", ["pod-kill", "rolling-update", "node-pods-kill", "surplus-pod"])
def test_a_pod_fault_is_measured_from_inside_and_leaves_nothing(lab: Lab, command: list[str], fault: str) -> None:
    before = contents(lab)
    done = subprocess.run(
        [*command, "--fault", fault, "--output=json"], capture_output=True, text=True, timeout=300, check=False
    )
    assert done.stdout, done.stderr
    [result] = json.loads(done.stdout)
    assert result["verdict"] == "pass", result["reason"]
    assert {target["kind"] for target in result["targets"] if target["requests"]} == {"api-read", "app", "dns"}
    checks = {check["name"]: check["verdict"] for check in result["checks"]}
    assert (checks["audits"], checks["cluster"]) == ("pass", "unknown"), result["checks"]
    assert "forbidden" not in done.stdout + done.stderr
    assert contents(lab) == before


def test_the_watchdog_rolls_a_killed_run_back_with_the_teams_rights(lab: Lab, command: list[str]) -> None:
    before = contents(lab)
    # Three starts of kubectl in each poll would take CPU time from the API server while the baseline is measured.
    context = ExperimentContext(lab, Rest.for_cluster(lab), parse("reference/web"))

    def is_applied() -> bool:
        assert run.poll() is None, "the run ended before it applied the bad revision"
        return TAG_ANNOTATION in (context.workload().spec.template.metadata.annotations or {})

    with subprocess.Popen([*command, "--fault", "rolling-update", "--target=bad"]) as run:
        try:
            wait("the bad revision is applied", is_applied, 90, every_s=0.5)
        finally:
            run.kill()
    wait("everything is rolled back", lambda: contents(lab) == before, 90, every_s=1)
