"""Actions of chaostoolkit-kubernetes, in shipped experiments and in users' files, are measured and rolled back."""

from __future__ import annotations

from pathlib import Path

import pytest

from evenkeel.chaos.context.application import parse
from evenkeel.chaos.context.experiment_context import ExperimentContext, desired_replicas
from evenkeel.chaos.experiment import runner
from evenkeel.chaos.safety.preflight import budget_violations, read_budgets
from evenkeel.kube.rest import Rest
from evenkeel.lab.lab import Lab
from tests.chaos.own_files import python, terminate, write
from tests.lab.waiting import wait

pytestmark = pytest.mark.lab

OWN_METHODS = {
    "own-termination": terminate(label_selector="app=web", ns="reference", rand=True),
    "own-scaling": python("chaosk8s.deployment.actions.scale_deployment", name="web", replicas=3, ns="reference"),
    "own-cordon": python("chaosk8s.node.actions.cordon_node", name="worker-3"),
}
NIGHTLY = [
    pytest.param(name, marks=pytest.mark.nightly(part="experiments"))
    for name in ("own-termination", "terminate-pods", "drain-node", "scale-down")
]


@pytest.mark.parametrize("name", ["own-scaling", "own-cordon", *NIGHTLY])
def test_the_action_is_measured_verified_and_rolled_back(
    lab: Lab, slow_host_policy: Path, tmp_path: Path, monkeypatch: pytest.MonkeyPatch, name: str
) -> None:
    monkeypatch.setenv("EVENKEEL_STATE", str(tmp_path / "state"))
    context = ExperimentContext(lab, Rest.for_cluster(lab), parse("reference/web"))
    wait("the cluster is steady", lambda: not context.health_problems(), 90)
    # After an earlier test's rollout, the budget allows nothing until the last pod of its revision is gone.
    wait(
        "the budget is current",
        lambda: not budget_violations(read_budgets(context.rest, "reference"), context.app_pods()[:1]),
        90,
    )
    settings = runner.settings_for(
        lab, allow_disruption=True, policy=str(slow_host_policy), run_directory=str(tmp_path / "run")
    )
    try:
        result = runner.run(write(tmp_path, method=[OWN_METHODS[name]]) if name in OWN_METHODS else name, settings)
    finally:
        runner.clean_up(settings)
    assert result.verdict == "pass", result.reason
    assert result.proof.proven
    assert [check.verdict for check in result.checks if check.name == "chaos-toolkit"] == ["pass"]
    assert not [node.name for node in context.nodes() if node.spec.unschedulable]
    assert {"app", "api-write"} <= {request.name for request in result.targets if request.requests}
    assert context.health_problems() == []
    assert desired_replicas(context.workload()) == 4
