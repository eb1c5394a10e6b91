"""A fault that was meant for another cluster does not hit the lab."""

from __future__ import annotations

import json
from pathlib import Path

import pytest

from evenkeel.kube import kubeconfig
from evenkeel.kube.rest import Rest, resource_path
from evenkeel.lab.lab import Lab
from tests.packaging.test_custom_controls import run

pytestmark = pytest.mark.lab

CONFTEST = """
pytest_plugins = ["evenkeel.testing"]

def pytest_addoption(parser):
    parser.addoption("--kubeconfig")
"""


def pod_uids(lab: Lab) -> set[str]:
    """Return the pods of the reference application's namespace that are not being deleted."""
    pods = json.loads(Rest.for_cluster(lab).request("GET", resource_path("pods", "reference")))["items"]
    return {pod["metadata"]["uid"] for pod in pods if "deletionTimestamp" not in pod["metadata"]}


def test_a_kubeconfig_that_the_project_takes_is_refused_and_no_pod_is_deleted(
    lab: Lab, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    context, _ = kubeconfig.contexts(lab.kubeconfig)
    (tmp_path / "meant").write_text(json.dumps(kubeconfig.document(context, {"server": "https://127.0.0.1:1"}, {})))
    (tmp_path / "conftest.py").write_text(CONFTEST)
    (tmp_path / "test_it.py").write_text("def test_it(chaos):\n    chaos.assert_survives('pod-kill')\n")
    monkeypatch.setenv("KUBECONFIG", str(lab.kubeconfig))
    before = pod_uids(lab)
    assert before

    result = run(tmp_path, "pytest", "--kubeconfig=meant", f"--context={context}", "--allow-disruption")

    assert before <= pod_uids(lab)
    assert result.returncode == pytest.ExitCode.USAGE_ERROR, result.stdout
    assert "--evenkeel-kubeconfig" in result.stderr
