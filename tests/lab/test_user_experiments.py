"""User experiments with chaostoolkit-kubernetes actions run unchanged and are rolled back."""

from __future__ import annotations

from pathlib import Path

import pytest

from evenkeel.chaos.context.application import parse
from evenkeel.chaos.context.experiment_context import ExperimentContext, desired_replicas
from evenkeel.chaos.experiment import runner
from evenkeel.kube.rest import Rest
from evenkeel.lab.lab import Lab
from tests.lab.waiting import wait

pytestmark = pytest.mark.lab

EXAMPLES = Path(__file__).resolve().parents[2] / "examples" / "chaos-toolkit"


@pytest.mark.parametrize("name", ["terminate-a-pod", "scale-down", "cordon-a-node"])
def test_user_experiment_is_measured_verified_and_rolled_back(
    lab: Lab, slow_host_policy: Path, tmp_path: Path, monkeypatch: pytest.MonkeyPatch, name: str
) -> None:
    monkeypatch.setenv("EVENKEEL_STATE", str(tmp_path / "state"))
    context = ExperimentContext(lab, Rest.for_cluster(lab), parse("reference/web"))
    wait("the cluster is steady", lambda: not context.health_problems(), 90)
    settings = runner.settings_for(
        lab, allow_disruption=True, policy=str(slow_host_policy), run_directory=str(tmp_path / "run")
    )
    try:
        result = runner.run(str(EXAMPLES / f"{name}.yaml"), settings)
    finally:
        runner.clean_up(settings)
    assert result.verdict == "pass", result.reason
    assert result.proof.proven
    assert {"app", "api-write"} <= {target.name for target in result.targets if target.requests}
    assert context.health_problems() == []
    assert desired_replicas(context.workload()) == 4
