"""`evenkeel cluster stop` ends the runs on a cluster or in a namespace, and keeps new ones out until `resume`."""

from __future__ import annotations

import subprocess
import sys
from pathlib import Path

import pytest

from evenkeel.chaos.safety import lease, lever, safety_session
from evenkeel.chaos.safety.lever import StoppedError
from evenkeel.kube.managed_namespace import CREATED_BY_RUN_LABEL
from tests.chaos.safety import shared_cluster
from tests.chaos.safety.shared_cluster import Cluster, command
from tests.chaos.safety.test_lost_machine import UNCORDON, opened, plant

pytestmark = pytest.mark.integration

server = shared_cluster.server
cluster = shared_cluster.cluster

USERS_TESTS = """
import time

def test_first(chaos):
    with chaos.patched("service/{app}", {{"spec": {{"selector": {{"away": "true"}}}}}}):
        time.sleep(600)

def test_second(chaos):
    raise SystemExit("the second test has run")
"""


@pytest.mark.parametrize("run_is_confined", [True, False])
def test_a_running_fault_is_rolled_back_by_the_lever_of_the_other_scope(
    cluster: Cluster, run_is_confined: bool
) -> None:
    runner, stopper = (cluster.editor, cluster.admin) if run_is_confined else (cluster.admin, cluster.editor)
    machine = cluster.disrupt("endpoint", runner, confined=run_is_confined)
    assert command(stopper, "stop", "--reason=incident 7")[0] == 0
    result = machine.finish().partition("RESULT ")[2]
    assert result.startswith("unknown"), machine.output
    assert "incident 7" in result
    assert "evenkeel cluster resume" in result
    assert run_is_confined or f"system:serviceaccount:{cluster.shop.namespace}:editor" in result
    assert (cluster.changes(), cluster.own_objects()) == ([], [])


def test_the_lever_ends_a_pytest_session_and_refuses_the_next(cluster: Cluster, tmp_path: Path) -> None:
    (tmp_path / "test_own.py").write_text(USERS_TESTS.format(app=cluster.shop.app))
    (tmp_path / "conftest.py").write_text('pytest_plugins = ["evenkeel.testing"]')
    (tmp_path / "evenkeel.yaml").write_text(f"disruption: {{namespaces: [{cluster.shop.namespace}]}}")
    options = [f"--kubeconfig={cluster.editor}", "--context=test", "--allow-disruption", "--accept-outage"]
    pytest_ = [
        sys.executable,
        "-m",
        "pytest",
        "test_own.py",
        "--profile=kubeadm",
        *options,
        "--policy=evenkeel.yaml",
    ]
    with (tmp_path / "log").open("wb") as log:
        process = subprocess.Popen(pytest_, cwd=tmp_path, stdout=log, stderr=log, start_new_session=True)
    cluster.processes.append(process)
    machine = shared_cluster.Machine(process, tmp_path)
    machine.wait_until(lambda: cluster.changes() == ["endpoint"])
    command(cluster.editor, "stop", "--reason=incident 7")
    output = machine.finish()
    assert (process.returncode, cluster.changes()) == (pytest.ExitCode.INTERRUPTED, []), output
    assert "incident 7" in output
    assert "the second test has run" not in output
    refused = subprocess.run(pytest_, cwd=tmp_path, capture_output=True, text=True, check=False)
    assert refused.returncode == pytest.ExitCode.USAGE_ERROR
    assert "incident 7" in refused.stderr


def test_a_namespaces_lever_leaves_other_namespaces_alone_and_is_lifted_separately(cluster: Cluster) -> None:
    own, other = opened(cluster.editor, cluster.shop.namespace), opened(cluster.admin, "default")
    assert command(cluster.editor, "stop")[0] == 0
    with pytest.raises(StoppedError):
        safety_session.prepare_start(own)
    assert lever.stops(cluster.rest, other.confined_to) == []
    assert command(cluster.admin, "stop")[0] == 0
    assert command(cluster.editor, "resume")[0] == 1
    with pytest.raises(StoppedError):
        safety_session.prepare_start(own)
    assert command(cluster.admin, "resume")[0] == 0
    assert lever.stops(own.rest(), own.confined_to) == []


def test_heal_works_while_the_lever_is_pulled_and_does_not_lift_it(cluster: Cluster) -> None:
    namespace = "/api/v1/namespaces/evenkeel"
    cluster.rest.merge("/api/v1/nodes/a", {"spec": {"unschedulable": True}})
    plant(cluster, "evenkeel", UNCORDON)
    assert command(cluster.admin, "stop", "-n", "evenkeel")[0] == 0
    cluster.rest.merge(namespace, {"metadata": {"labels": {CREATED_BY_RUN_LABEL: "true"}}})
    try:
        assert command(cluster.admin, "heal")[0] == 0
        lease.delete_run_namespace(opened(cluster.admin))
    finally:
        cluster.rest.merge(namespace, {"metadata": {"labels": {CREATED_BY_RUN_LABEL: None}}})
    assert cluster.changes() == []
    assert cluster.shop.read(namespace)["status"]["phase"] == "Active"
