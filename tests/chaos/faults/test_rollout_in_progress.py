"""Detection of a rollout in progress, which would overlap with a fault."""

from __future__ import annotations

import pytest

from evenkeel.chaos.context.experiment_context import is_rolling_out
from evenkeel.kube.objects.base import Metadata
from evenkeel.kube.objects.workload import Deployment, DeploymentSpec, WorkloadStatus


def deployment(generation: int = 3, **status: int) -> Deployment:
    settled = {"replicas": 4, "updated_replicas": 4, "available_replicas": 4, "observed_generation": 3}
    return Deployment(
        metadata=Metadata(generation=generation),
        spec=DeploymentSpec(replicas=4),
        status=WorkloadStatus(**(settled | status)),
    )


def test_deployment_with_all_pods_updated_and_available_is_not_rolling_out() -> None:
    assert not is_rolling_out(deployment())


@pytest.mark.parametrize("status", [{"replicas": 5}, {"updated_replicas": 3}, {"available_replicas": 3}])
def test_surplus_old_or_unavailable_pods_mean_a_rollout_in_progress(status: dict[str, int]) -> None:
    assert is_rolling_out(deployment(**status))


def test_unobserved_generation_means_a_rollout_in_progress() -> None:
    assert is_rolling_out(deployment(generation=4))


def test_deployment_without_a_status_is_not_rolling_out() -> None:
    assert not is_rolling_out(deployment(observed_generation=0, replicas=0))
