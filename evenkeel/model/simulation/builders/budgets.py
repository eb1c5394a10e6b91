"""Computes PodDisruptionBudgets as the disruption controller does.

Source: Kubernetes documentation, "Specifying a Disruption Budget for your Application".
"""

from __future__ import annotations

from collections.abc import Sequence

from evenkeel.kube.matching import LabelIndex
from evenkeel.kube.objects.policy import PodDisruptionBudget
from evenkeel.kube.quantities import InvalidValueError
from evenkeel.kube.snapshot.snapshot import Snapshot
from evenkeel.kube.snapshot.views import indexes
from evenkeel.kube.snapshot.views.budgets import NO_LIMIT, desired_healthy, has_limit
from evenkeel.model.simulation.builders.reading import list_if_readable
from evenkeel.model.simulation.builders.synthetic import desired_replicas
from evenkeel.model.simulation.model import Budget, Owner, SimulatedPod
from evenkeel.model.simulation.registry import controller_for


def attach_budgets(snapshot: Snapshot, pods: LabelIndex[SimulatedPod]) -> None:
    """Add each PodDisruptionBudget to the pods that it selects."""
    for resource in list_if_readable(snapshot, PodDisruptionBudget):
        candidates = indexes.budget_candidates(resource, pods)
        selected = [pod for pod in candidates if indexes.budget_selects(resource, pod.info.labels)]
        if selected:
            budget = _compute(resource, selected, snapshot.live)
            for pod in selected:
                pod.budgets += (budget,)


def _compute(resource: PodDisruptionBudget, pods: Sequence[SimulatedPod], live: bool) -> Budget:
    """Return how many of the budget's pods are healthy, how many must stay, and why it blocks all evictions, if so.

    A budget may also block evictions only after an autoscaler has scaled its workloads down to their minimum. That is
    recorded separately, in `Budget.problem_at_minimum`.
    """
    owners = [owner for owner in dict.fromkeys(pod.owner for pod in pods) if owner.kind != "Pod"]
    minimum = sum(map(_minimum_replicas, owners))
    # For manifests, only a limited number of replicas is simulated. The others count as healthy.
    not_simulated = 0 if live else minimum - sum(owner.replicas for owner in owners)
    healthy = sum(pod.ready for pod in pods) + not_simulated
    spec = resource.spec
    if not has_limit(resource):
        return Budget(resource, healthy, 0, NO_LIMIT)
    # With maxUnavailable or a percentage, Kubernetes counts the owners' desired replicas instead of the existing pods.
    uses_scale = spec.max_unavailable is not None or isinstance(spec.min_available, str)
    if uses_scale and (problem := _scale_problem(resource, owners)):
        return Budget(resource, healthy, 0, problem)
    expected = (sum(owner.replicas for owner in owners) if uses_scale else len(pods)) + not_simulated
    try:
        desired = desired_healthy(resource, expected)
        desired_at_minimum = desired_healthy(resource, minimum)
    except InvalidValueError as error:
        return Budget(resource, healthy, 0, str(error))
    if desired >= expected:
        return Budget(resource, healthy, desired, _all_must_stay(desired, expected))
    blocks_at_minimum = 0 < minimum < expected and desired_at_minimum >= minimum
    return Budget(
        resource, healthy, desired, "", _all_must_stay(desired_at_minimum, minimum) if blocks_at_minimum else ""
    )


def _minimum_replicas(owner: Owner) -> int:
    workload = owner.workload
    return desired_replicas(workload) if workload is not None and workload.replicated else owner.replicas


def _scale_problem(resource: PodDisruptionBudget, owners: Sequence[Owner]) -> str:
    """Return why the disruption controller cannot tell how many pods there should be, or an empty string."""
    condition = resource.status.condition("DisruptionAllowed") if resource.status is not None else None
    if condition is not None and condition.reason == "SyncFailed":
        return f"the controller can't compute it: {condition.message or condition.reason}"
    for owner in owners:
        if not controller_for(owner).has_scale:
            return f"{owner.reference} has no scale subresource, so only an integer minAvailable works"
    return ""


def _all_must_stay(desired: int, expected: int) -> str:
    return f"{desired} of {expected} pods must stay: no drain can ever proceed"
