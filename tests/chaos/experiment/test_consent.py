"""A fault that takes a service's last Ready pod runs only with consent."""

from __future__ import annotations

import json
from pathlib import Path
from typing import Any

import pytest
from msgspec.structs import replace

from evenkeel.chaos.context.settings import Settings
from evenkeel.chaos.experiment import runner
from evenkeel.cli.chaos_text import plan_text
from tests.chaos import own_files
from tests.chaos.fake_api import PODS, FakeApi, pod

pytestmark = pytest.mark.integration(simulated=True)


WEB = "Service reference/web (4 Ready pods)"


@pytest.fixture
def settings(settings: Settings, tmp_path: Path) -> Settings:
    return own_files.with_disposable_data(settings, tmp_path)


@pytest.fixture
def single_replica(api: FakeApi) -> None:
    api.spec["replicas"] = 1
    api.disruptions_allowed = 0
    for number in (1, 2, 3):
        del api.objects[f"{PODS}/web-{number}"]


@pytest.fixture
def neighbours(api: FakeApi) -> None:
    """Each worker runs the only pod of another workload."""
    for number in (1, 2, 3):
        neighbour = pod("reference", f"db{number}-0", f"worker-{number}")
        neighbour["metadata"]["ownerReferences"] = [{"kind": "StatefulSet", "name": f"db{number}", "controller": True}]
        api.objects[f"{PODS}/db{number}-0"] = neighbour


@pytest.mark.usefixtures("single_replica")
def test_a_single_replica_is_killed_only_with_consent(api: FakeApi, settings: Settings) -> None:
    assert "--accept-outage" in runner.run("pod-kill", settings).reason
    assert f"DELETE {PODS}/web-0" not in api.changed
    result = runner.run("pod-kill", replace(settings, accept_outage=True))
    assert result.proof.proven, result.reason
    assert result.blast_radius == ["Service reference/web (1 Ready pod)"]


@pytest.mark.usefixtures("neighbours")
def test_a_node_with_the_only_pod_of_another_workload_is_not_drained(api: FakeApi, settings: Settings) -> None:
    result = runner.run("node-drain", settings)
    assert "StatefulSet reference/db" in result.reason
    assert result.injected is None
    assert api.cordoned() == []


@pytest.mark.usefixtures("neighbours")
@pytest.mark.parametrize(("accepted", "refused"), [("reference/db*", False), ("reference/web", True)])
def test_the_dry_run_lists_the_blast_radius_whether_or_not_it_is_accepted(
    settings: Settings, tmp_path: Path, accepted: str, refused: bool
) -> None:
    policy = tmp_path / "policy.yaml"
    policy.write_text(f"extends: lab\ndisruption: {{accept_outage: ['{accepted}'], disposable_data: ['*/*']}}\n")
    plan = runner.plan("node-drain", replace(settings, policy=str(policy)))
    assert "would hit the last Ready pod of:\n    StatefulSet reference/db" in plan_text(plan)
    assert bool(plan.refusals) == refused


def test_a_rollout_that_stops_all_pods_needs_consent(api: FakeApi, settings: Settings) -> None:
    assert runner.plan("rolling-update", settings).blast_radius == []
    api.spec["strategy"] = {"type": "Recreate"}
    assert runner.plan("rolling-update", settings).blast_radius == [WEB]


@pytest.mark.parametrize(
    ("action", "arguments", "expected"),
    [
        ("pod.actions.terminate_pods", {"qty": 3}, ""),
        ("pod.actions.terminate_pods", {"all": True}, WEB),
        ("pod.actions.terminate_pods", {"mode": "percentage", "qty": 80}, WEB),
        ("deployment.actions.scale_deployment", {"name": "web", "replicas": 1}, ""),
        ("deployment.actions.scale_deployment", {"name": "web", "replicas": 0}, WEB),
        ("pod.actions.exec_in_pods", {"cmd": "true"}, "the blast radius is unknown"),
    ],
)
def test_the_actions_of_a_users_experiment_have_a_blast_radius(
    settings: Settings, tmp_path: Path, action: str, arguments: dict[str, Any], expected: str
) -> None:
    module, _, function = f"chaosk8s.{action}".rpartition(".")
    provider = {"type": "python", "module": module, "func": function, "arguments": {"ns": "reference", **arguments}}
    method = [{"type": "action", "name": "disrupt", "provider": provider}]
    file = tmp_path / "own.json"
    file.write_text(json.dumps({"title": "own", "description": "own", "method": method}))
    refusals = [refusal for refusal in runner.plan(str(file), settings).refusals if "--accept-outage" in refusal]
    assert [refusal.partition(":")[0] for refusal in refusals] == ([expected] if expected else [])
