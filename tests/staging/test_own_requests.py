"""A run says which of its requests write, keeps no service down with them, and sends none after its end."""

from __future__ import annotations

import json
import os
import signal
import subprocess
import sys
import time
from collections.abc import Callable
from pathlib import Path

import pytest
import yaml

from evenkeel.base.result.plan import Invariant
from evenkeel.base.result.verdict import EXIT_INTERRUPTED
from evenkeel.cli import writes_text
from tests.lab.waiting import wait
from tests.staging.applications import Manifest, manifest, pod_spec, service
from tests.staging.namespace import TIMEOUT_S, Staging

QUIET_S = 5  # longer than a kubelet lets a deleted pod run
SECRET = "Almond66"
GET = "import sys, urllib.request; print(urllib.request.urlopen(sys.argv[1], timeout=6).read().decode())"


def get(staging: Staging, deployment: str, path: str = "/") -> str:
    return staging.kubectl(
        "exec", f"deployment/{deployment}", "--", "/usr/bin/python3", "-c", GET, f"http://127.0.0.1:8080{path}"
    )


def orders_service(name: str, **options) -> list[Manifest]:
    objects = service(name, **options)
    [container] = pod_spec(objects)["containers"]
    container["command"][-1] = "/code/orders.py"
    container["resources"]["requests"]["cpu"] = "60m"
    return objects


@pytest.fixture
def orders(staging: Staging) -> Callable[[], int]:
    """Counts what `web` has stored in a ledger outside its namespace. The policy's only probe stores an order."""
    ledger = staging.cleanup.enter_context(
        Staging(staging.cluster, f"{staging.name}-ledger", staging.directory).created()
    )
    ledger.deploy(*orders_service("ledger", replicas=1))
    staging.deploy(*orders_service("web", calls=f"ledger.{ledger.name}.svc.cluster.local."))
    staging.use_role()
    probe = {"method": "POST", "path": f"/orders?key={SECRET}", "body": SECRET, "expect_status": 201, "rate": 2}
    policy = {"extends": "kubeadm", "probes": {f"{staging.name}/web": [probe]}, "traffic": {"max_users": 20}}
    (staging.directory / "evenkeel.yaml").write_text(yaml.safe_dump(policy))
    return lambda: int(get(ledger, "ledger"))


def start(staging: Staging, *arguments: str) -> subprocess.Popen[str]:
    command = [sys.executable, "-m", "evenkeel", *arguments, "-n", staging.name, "--scenario=pod", *staging.options]
    variables = os.environ | {"EVENKEEL_STATE": str(staging.directory / "state"), "EVENKEEL_RUNS": "runs"}
    return subprocess.Popen(
        [*command, "--policy=evenkeel.yaml"],
        cwd=staging.directory,
        env=variables,
        stdout=subprocess.PIPE,
        stderr=subprocess.STDOUT,
        text=True,
    )


def finish(process: subprocess.Popen[str]) -> str:
    """Return the output, with its lines joined."""
    try:
        output, _ = process.communicate(timeout=TIMEOUT_S)
    finally:
        process.terminate()
    sys.stdout.write(output)  # for the report of a failure
    return " ".join(output.split())


def late_orders(orders: Callable[[], int]) -> int:
    at_end = orders()
    time.sleep(QUIET_S)
    return orders() - at_end


def test_a_night_announces_the_writes_of_its_load_test_and_its_faults_and_none_comes_late(staging, orders):
    if "metrics.k8s.io" not in staging.kubectl("api-versions"):
        pytest.skip("the cluster has no metrics API")
    cpu = {"type": "Resource", "resource": {"name": "cpu", "target": {"type": "Utilization", "averageUtilization": 60}}}
    scaling = {
        "scaleTargetRef": {"apiVersion": "apps/v1", "kind": "Deployment", "name": "web"},
        "minReplicas": 2,
        "maxReplicas": 4,
        "metrics": [cpu],
        "behavior": {"scaleDown": {"stabilizationWindowSeconds": 15}},
    }
    staging.apply(manifest("autoscaling/v2", "HorizontalPodAutoscaler", "web", spec=scaling))
    announced = [f"POST /orders in the load test of {staging.name}/web", f"POST /orders to {staging.name}/web"]

    preview = finish(start(staging, "run", "--dry-run"))
    assert all(line in preview for line in announced)
    assert orders() == 0

    night = finish(start(staging, "run", "--allow-disruption"))
    assert late_orders(orders) == 0
    assert orders() > 0
    assert all(line in night.partition("Plan for")[0] for line in announced)
    assert SECRET not in preview + night
    run = json.loads((staging.directory / "runs/latest/run.json").read_text())
    assert (len(run["loads"]), bool(run["experiments"])) == (1, True)


def test_no_write_arrives_after_sigterm_has_ended_a_run(staging, orders):
    process = start(staging, "prove", "--allow-disruption")
    staging.cleanup.callback(process.terminate)
    wait("the probes write", lambda: orders() > 20, 120)
    process.send_signal(signal.SIGTERM)
    output = finish(process)
    assert late_orders(orders) == 0
    assert process.returncode == EXIT_INTERRUPTED
    assert writes_text.HEADING in output.partition("Plan for")[0]


def test_a_retry_storm_ends_without_a_restart_and_the_run_does_not_pass(staging):
    staging.deploy(*yaml.safe_load_all((Path(__file__).parent / "cases/retry-storm.yaml").read_text()))
    policy = {"probes": {f"{staging.name}/c41-web": [{"path": "/menu", "timeout_s": 3, "rate": 8}]}}
    options = "--scenario=dependency", "--accept-outage", "--allow-disruption"
    done = staging.prove("-n", staging.name, *options, policy=policy)
    assert "Soup" in get(staging, "c41-web", "/menu")
    assert "restarting" not in done.output
    found = {weakness.service for weakness in done.plan.weaknesses if weakness.invariant is Invariant.RECOVERY}
    assert (done.code, found, done.plan.left_broken) == (1, {f"{staging.name}/c41-web"}, []), done.output
