"""Faults find, hit and measure the pods of real operators, as they would in a user's cluster."""

from __future__ import annotations

import base64
import subprocess
import sys
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

import msgspec
import pytest

from evenkeel.base.result import model
from evenkeel.lab.lab import Lab
from evenkeel.lab.systems import deploy
from evenkeel.lab.systems.catalogue import find
from tests.lab.example import kubectl

pytestmark = [pytest.mark.lab, pytest.mark.nightly(part="stateful"), pytest.mark.usefixtures("broken_workload")]

POLICY = """
extends: lab
inside: [service]
recovery_budget_s: 120
budgets:
  F-01: {app: 0, replacement-ready: 60}
  F-26: {app: 0, api-read: 30, api-write: 30}
  F-27: {app: 90, api-read: 30, api-write: 30, takeover: 90, replacement-ready: 120}
  F-47: {app: 90, api-read: 30, api-write: 30, takeover: 90, return: 120}
"""
# agnhost exits with its kept-alive connections open, which now and then cuts a request. No estimate is about that.
ON_NEW_CONNECTIONS = r"""
probes: {canary/web: [{type: tcp, body: "GET /hostname HTTP/1.0\r\n\r\n", expect_text: 200 OK}]}
"""
DATABASE_NODE_PORT = 30083


@contextmanager
def installed(lab: Lab, name: str) -> Iterator[None]:
    deploy.add(lab, find(name), lambda _: None)
    try:
        yield
    finally:
        deploy.remove(lab, find(name))


def disrupt(folder: Path, *arguments: str, probes: str = "") -> str:
    """Run a command that must succeed, and return its output. Its files are in `folder`/run."""
    policy = folder / "policy.yaml"
    policy.write_text(POLICY + probes)
    options = ("--cluster=lab", f"--policy={policy}", f"--run-dir={folder / 'run'}", "--allow-disruption")
    command = [sys.executable, "-m", "evenkeel", *arguments, *options]
    result = subprocess.run(command, capture_output=True, text=True, check=False, timeout=600)
    assert result.returncode == 0, result.stdout + result.stderr
    return result.stdout


@pytest.mark.parametrize("fault", ["leader-kill", "leader-cut-off"])
def test_cloudnative_pg_keeps_every_acknowledged_write_when_it_loses_its_primary(
    lab: Lab, tmp_path: Path, fault: str
) -> None:
    with installed(lab, "cloudnative-pg"):
        password = base64.b64decode(kubectl(lab, "get", "secret/db-app", "-nledger", "-ojsonpath={.data.password}"))
        url = f"postgresql://app:{password.decode()}@{deploy.system_access(lab).address(DATABASE_NODE_PORT)}/app"
        options = ("--target=labelled", "--app=service/ledger/db-rw", f"--data={url}", "--accept-outage")
        output = disrupt(tmp_path, "prove", "--fault", fault, "--data-rate=20", "--output=json", *options)
    [experiment] = msgspec.json.decode(output, type=list[model.Experiment])
    assert experiment.application == "Cluster ledger/db"
    assert {("data", "pass"), ("one-leader", "pass")} <= {(check.name, check.verdict) for check in experiment.checks}


def test_pod_failure_and_canary_release_of_an_argo_rollout_match_their_estimates(lab: Lab, tmp_path: Path) -> None:
    with installed(lab, "argo-rollouts"):
        disrupt(tmp_path, "prove", "canary/web", "--scenario=pod,rollout", probes=ON_NEW_CONNECTIONS)
        replica_sets = kubectl(lab, "get", "replicasets", "-ncanary", "-oname").split()
    run = model.decode((tmp_path / "run" / "run.json").read_bytes())
    assert run.plan is not None
    assert {(tested.test.column, tested.verdict) for tested in run.plan.tested} == {
        ("pod", "pass"),
        ("rollout", "pass"),
    }
    assert len(replica_sets) == 1, "the test revision is left"
