"""A marked test is the client of a real fault, and gets the cluster's Events and logs."""

from __future__ import annotations

import json
from pathlib import Path

import pytest

from evenkeel.chaos.context.settings import Settings
from tests.lab import team
from tests.packaging.test_custom_controls import run

pytestmark = [pytest.mark.lab, pytest.mark.nightly(part="experiments"), pytest.mark.usefixtures("broken_workload")]

TEST = """
import pytest
from kubernetes import client, config

@pytest.fixture(scope="module")
def apps(chaos):
    return client.AppsV1Api(config.new_client_from_config(str(chaos.kubeconfig), chaos.context))

@pytest.mark.under_fault("pod-kill", app="reference/web", max_outage_s=120)
def test_all_replicas_are_ready(apps):
    web = apps.read_namespaced_deployment("web", "reference")
    assert web.status.ready_replicas == web.spec.replicas
"""


def test_a_marked_test_notices_a_pod_kill_and_has_its_events(editor: Settings, tmp_path: Path) -> None:
    (tmp_path / "conftest.py").write_text('pytest_plugins = ["evenkeel.testing"]\n')
    (tmp_path / "test_it.py").write_text(TEST)
    result = run(tmp_path, "pytest", *team.options(editor), "--allow-disruption", "--pod-logs", "--run-dir=out")
    assert result.returncode == pytest.ExitCode.OK, result.stdout + result.stderr
    [block] = json.loads((tmp_path / "out/run.json").read_text())["experiments"]
    assert (block["verdict"], block["targets"][0]["failed"] > 0) == ("pass", True)
    assert "Scheduled Pod web-" in block["attachments"]["Events"]
    assert [text for text in block["attachments"].values() if text.startswith("not read")] == []
