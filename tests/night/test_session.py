"""A night under pytest and the CLI, on a real API server whose pods never start."""

import os
import subprocess
import sys
from xml.etree import ElementTree

import pytest

from evenkeel.chaos.prove.plan.next_step import STOPPED
from evenkeel.chaos.safety import run_namespace
from evenkeel.chaos.safety.lease import RunLease
from evenkeel.cli import writes_text
from evenkeel.kube.clusters.kubeconfig import KubeconfigCluster
from evenkeel.report import runs
from tests import apiserver
from tests.chaos.short_waits import EVENKEEL_WITH_SHORT_WAITS

pytestmark = pytest.mark.integration

APPLICATION = """
apiVersion: v1
kind: Namespace
metadata: {name: NS}
---
apiVersion: v1
kind: Service
metadata: {name: web, namespace: NS}
spec: {selector: {app: web}, ports: [{port: 80}]}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: web, namespace: NS}
spec:
  selector: {matchLabels: {app: web}}
  template:
    metadata: {labels: {app: web}}
    spec: {containers: [{name: web, image: web}]}
"""
OWN_TESTS = """
import pytest
def test_passes(): pass
def test_skips(): pytest.skip("no mail server")
"""
HOLDS_THE_LEASE = """
from pathlib import Path
from evenkeel.chaos.safety import lease
from evenkeel.kube.clusters.kubeconfig import KubeconfigCluster
def test_without_a_fault():
    assert lease.current_holder(KubeconfigCluster.open(Path("kubeconfig"), None).rest(), "evenkeel")
"""


@pytest.fixture(scope="module")
def server():
    with apiserver.running() as running:
        for namespace in ("shop", "billing"):
            running.apply(APPLICATION.replace("NS", namespace))
        running.kubectl("create", "namespace", run_namespace.NAMESPACE)  # nothing here could finish its deletion
        yield running


@pytest.fixture
def start(server, tmp_path):
    kubeconfig = server.write_kubeconfig(tmp_path / "kubeconfig", {"token": server.token})
    (tmp_path / "test_own.py").write_text(OWN_TESTS)
    (tmp_path / "evenkeel.yaml").write_text("night: {namespaces: [shop, billing], tests: [test_own.py]}")
    variables = os.environ | {"KUBECONFIG": str(kubeconfig), "EVENKEEL_STATE": str(tmp_path / "state")}

    def run(*arguments):
        command = [sys.executable, "-m", *arguments, "--context=test", "--allow-disruption"]
        return subprocess.run(command, cwd=tmp_path, env=variables, capture_output=True, text=True, timeout=200)

    return run


def test_pytest_lists_and_selects_the_planned_tests(start, tmp_path):
    done = start("pytest", "--evenkeel", "--collect-only", "-q", "-k", "shop/web and rollout or test_own.py")
    names = [line.partition("::")[2] for line in done.stdout.splitlines() if "::" in line]
    assert (done.returncode, names) == (0, ["test_survives[shop/web rollout]", "test_passes", "test_skips"])
    assert not (tmp_path / "reports").exists()


def test_a_part_whose_application_is_down_has_one_report_with_every_kind_of_test(start, tmp_path):
    done = start("evenkeel", "run", "-n", "shop", "--scenario=rollout", "--run-dir=out")
    run = runs.read_run(tmp_path / "out" / runs.RUN_FILE)
    assert (done.returncode, run.cluster.namespace, run.experiments) == (1, "shop", []), done.stdout + done.stderr
    assert not any(control.layer == "system" for control in run.controls)
    assert not any("billing" in finding.object for control in run.controls for finding in control.findings)
    cases = ElementTree.parse(tmp_path / "out/junit.xml").iter("testcase")
    outcomes = {case.get("name"): [child.tag for child in case] for case in cases}
    assert (outcomes["test_own.py::test_passes"], outcomes["test_own.py::test_skips"]) == ([], ["skipped"])
    assert outcomes["shop/web rollout"] != []


@pytest.mark.parametrize("held_in", ["shop", run_namespace.NAMESPACE])
def test_a_night_that_finds_the_lease_held_waits_and_saves_nothing(start, tmp_path, held_in):
    (tmp_path / "impatient.py").write_text(EVENKEEL_WITH_SHORT_WAITS)
    other = RunLease(KubeconfigCluster.open(tmp_path / "kubeconfig", None).rest(), "another team", held_in)
    other.take()
    try:
        done = start("impatient", "run", "-n", "shop", "--scenario=rollout")
    finally:
        other.release()
    assert done.returncode == 4, done.stdout + done.stderr
    assert "min for another team" in done.stderr
    assert not list(tmp_path.rglob("reports/*/*"))


def test_a_night_holds_the_lease_from_its_start_to_its_end(start, server, tmp_path):
    (tmp_path / "test_own.py").write_text(HOLDS_THE_LEASE)
    done = start("pytest", "--evenkeel", "-k", "test_own.py", "--run-dir=out")
    assert (done.returncode, "1 passed" in done.stdout) == (0, True), done.stdout + done.stderr
    assert "evenkeel-run" not in server.kubectl("get", "leases", "--all-namespaces")


def test_a_night_begins_with_the_requests_that_may_write(start, tmp_path):
    (tmp_path / "evenkeel.yaml").write_text("night: {namespaces: [shop]}\njourneys: [test_own.py::test_passes]")
    done = start("pytest", "--evenkeel", "-k", "shop/web and rollout")
    before_any_test = done.stderr.partition("Plan for")[0]
    assert f"{writes_text.HEADING}\n  Journey test_passes" in before_any_test, done.stdout + done.stderr


@pytest.mark.parametrize("section", ["namespaces: [shop, shpo]", "namespaces: [shop], scenarios: [rolout]"])
def test_a_misspelled_night_is_invalid_input(start, tmp_path, section):
    (tmp_path / "evenkeel.yaml").write_text(f"night: {{{section}}}")
    assert start("evenkeel", "run").returncode == 4


@pytest.mark.parametrize(("arguments", "names"), [(["test_own.py::test_passes"], ["test_passes"]), (["--lf"], [])])
def test_a_path_or_a_repetition_without_failures_selects_no_fault(start, arguments, names):
    done = start("pytest", "--evenkeel", "--collect-only", "-q", *arguments)
    assert [line.partition("::")[2] for line in done.stdout.splitlines() if "::" in line] == names


def test_a_file_that_skips_itself_is_listed_without_its_reason(start, tmp_path):
    (tmp_path / "more").mkdir()
    (tmp_path / "evenkeel.yaml").write_text("night: {namespaces: [shop], tests: [more]}")
    assert start("pytest", "--evenkeel", "--collect-only").returncode == 4
    (tmp_path / "more/test_a.py").write_text(OWN_TESTS)
    (tmp_path / "more/test_b.py").write_text("import pytest\npytest.skip('hunter' + '2', allow_module_level=True)")
    done = start("pytest", "--evenkeel", "-k", "test_a.py", "--run-dir=out")
    run = runs.read_run(tmp_path / "out" / runs.RUN_FILE)
    assert (done.returncode, list(run.skipped_tests)) == (0, ["more/test_b.py", "more/test_a.py::test_skips"])
    assert "hunter2" not in (tmp_path / "out" / runs.RUN_FILE).read_text()
    assert any("shop/web rollout" in name for name in run.deselected_tests)


STOPPED_LOAD = """
def pytest_collection_modifyitems(items):
    for item in (item for item in items if item.name.startswith("test_own_autoscalers")):
        load = {"name": "autoscaling", "verdict": "unknown", "reason_code": "stopped"}
        item.user_properties.append(("evenkeel.load", load))
"""


def test_nothing_is_disrupted_after_a_stop_condition_has_ended_a_load_test(start, tmp_path):
    (tmp_path / "conftest.py").write_text(STOPPED_LOAD)
    done = start("pytest", "--evenkeel", "-k", "autoscalers_follow or survives or test_passes", "--run-dir=out")
    run = runs.read_run(tmp_path / "out" / runs.RUN_FILE)
    assert (done.returncode, run.experiments, run.passed_tests) == (5, [], []), done.stdout + done.stderr
    assert {omitted.reason for omitted in run.plan.untested} == {STOPPED}


def test_naming_the_reference_application_starts_no_night(start):
    done = start("evenkeel", "run", "--app=reference/web", "--scenario=rollout")
    assert (done.returncode, "leave out --app" in done.stderr) == (4, True)


def test_a_credential_among_the_parameters_of_a_test_is_on_no_terminal_and_in_no_report(start, tmp_path):
    (tmp_path / "test_own.py").write_text(
        "import pytest\n@pytest.mark.parametrize('url', ['postgres://me:hunter' + '2@db/shop'])\ndef test_db(url): pass"
    )
    done = start("evenkeel", "run", "--policy=evenkeel.yaml", "--namespace=shop", "--scenario=rollout", "--run-dir=out")
    assert ("test_db[url0]" in done.stdout, "hunter2" in done.stdout + done.stderr) == (True, False), done.stderr
    assert runs.read_run(tmp_path / "out" / runs.RUN_FILE).passed_tests == ["test_own.py::test_db[url0]"]
    assert [file for file in (tmp_path / "out").rglob("*") if file.is_file() and b"hunter2" in file.read_bytes()] == []
