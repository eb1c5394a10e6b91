"""The nodes' connection tracking shows exactly the calls of the sample store, also those that no manifest names."""

from __future__ import annotations

import json
import subprocess
import sys
from pathlib import Path

import pytest

from evenkeel.base.result import model
from evenkeel.chaos.experiment import runner
from evenkeel.chaos.prove.plan import estimation
from evenkeel.chaos.prove.plan.dependency_observation import observe_cluster
from evenkeel.chaos.prove.plan.scope import Scope
from evenkeel.chaos.prove.run.traffic import PlanTraffic
from evenkeel.lab.lab import Lab
from evenkeel.lab.systems import store
from tests.lab.example import kubectl
from tests.lab.reference_systems import installed_system

pytestmark = [pytest.mark.lab, pytest.mark.nightly(part="dependencies"), pytest.mark.usefixtures("broken_workload")]

CALLS = {
    "frontend": ("catalog", "recommendations"),
    "checkout": ("catalog", "payments", "tax"),
    "cart": ("sessions", "recommendations"),
    "catalog": ("tax",),
}
NODE_PORT = 30083
PROBE_WITHOUT_CALLS = (
    "extends: lab\ninside: [service]\nprobes: {store/checkout: [{path: /absent, expect_status: 404, rate: 2}]}\n"
)
LOCUSTFILE = """
from locust import HttpUser, constant, task

class Buyer(HttpUser):
    wait_time = constant(0.3)

    @task
    def buy(self):
        self.client.get("/api", name="buy")
"""


def test_every_call_of_the_store_is_observed_and_no_other(lab: Lab, tmp_path: Path) -> None:
    settings = runner.settings_for(
        lab,
        allow_disruption=True,
        policy=str(store.POLICY),
        run_directory=str(tmp_path),
    )
    with installed_system(lab, "store"):
        traffic = PlanTraffic(settings, estimation.estimate(settings, Scope(namespaces=["store"])).application)
        try:
            traffic.start()
            observations = observe_cluster(settings)
        finally:
            traffic.close()
            runner.clean_up(settings)
    assert {(edge.source, edge.target) for edge in observations.edges if " store/" in edge.source} == {
        (f"Deployment store/{caller}", f"Service store/{name}") for caller, names in CALLS.items() for name in names
    }


def test_a_dependency_that_only_the_locustfile_uses_is_found_and_is_not_soft(lab: Lab, tmp_path: Path) -> None:
    (tmp_path / "profile.yaml").write_text(PROBE_WITHOUT_CALLS)
    (tmp_path / "locustfile.py").write_text(LOCUSTFILE)
    exposed = {"spec": {"type": "NodePort", "ports": [{"port": 80, "nodePort": NODE_PORT}]}}
    command = [sys.executable, "-m", "evenkeel", "prove", "-nstore", "--scenario=dependency", "--cluster=lab"]
    command += ["--policy=profile.yaml", "--run-dir=run", "--allow-disruption", "--accept-outage"]
    command += ["--time=9m"]  # silences and their repetitions come first
    with installed_system(lab, "store") as access:
        kubectl(lab, "patch", "service/checkout", "-nstore", "--patch", json.dumps(exposed))
        command += [
            "--locustfile=locustfile.py",
            "--locust-users=3",
            f"--locust-host=http://{access.address(NODE_PORT)}",
        ]
        output = subprocess.run(command, cwd=tmp_path, capture_output=True, text=True, check=False, timeout=900).stdout
    plan = model.decode((tmp_path / "run" / "run.json").read_bytes()).plan
    assert plan is not None
    assert [(weakness.kind, weakness.dependency) for weakness in plan.weaknesses] == [
        ("hidden-dependency", "store/tax")
    ], output
    assert "soft" not in output
    assert "GET buy: failed for" in output
