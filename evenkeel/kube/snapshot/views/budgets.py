"""Evaluates PodDisruptionBudgets as the disruption controller does.

Source: Kubernetes, pkg/controller/disruption.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from typing import Any

from msgspec import Struct

from evenkeel.kube.objects.pod import Pod
from evenkeel.kube.objects.policy import PodDisruptionBudget
from evenkeel.kube.quantities import InvalidValueError, resolve_int_or_percent
from evenkeel.kube.snapshot.snapshot import Snapshot, View
from evenkeel.kube.snapshot.views import indexes
from evenkeel.kube.snapshot.views.indexes import budget_selects
from evenkeel.kube.snapshot.views.workloads import Workload, all_workloads, workloads_by_budget

NO_LIMIT = "it sets neither minAvailable nor maxUnavailable"


class EvictionCheck(Struct, frozen=True):
    """Whether a budget lets a drain proceed.

    `problem` says why no pod can be evicted, and is empty if one can. `path` and `value` name the responsible field.
    """

    problem: str = ""
    path: str = ""
    value: Any = None


def desired_healthy(budget: PodDisruptionBudget, replicas: int) -> int:
    """Return how many of `replicas` pods must stay healthy.

    That is all of them if the budget sets neither field: the controller then expects no pod, and allows no disruption.

    Raises:
        InvalidValueError: minAvailable or maxUnavailable is malformed.

    Source: Kubernetes documentation, "Specifying a Disruption Budget for your Application".
    """
    spec = budget.spec
    if spec.max_unavailable is not None:
        return max(0, replicas - resolve_int_or_percent(spec.max_unavailable, replicas, up=True))
    if spec.min_available is not None:
        return resolve_int_or_percent(spec.min_available, replicas, up=True)
    return replicas


def has_limit(budget: PodDisruptionBudget) -> bool:
    """Return whether the budget sets minAvailable or maxUnavailable."""
    return budget.spec.min_available is not None or budget.spec.max_unavailable is not None


def _requires_all_pods(budget: PodDisruptionBudget) -> bool:
    """Return whether the budget forbids every eviction at any number of replicas."""
    max_replicas = 2**31  # more than minAvailable can be
    try:
        return desired_healthy(budget, max_replicas) >= max_replicas
    except InvalidValueError:
        return False


class Budgets(View):
    """A view of the PodDisruptionBudgets of a snapshot."""

    def all(self) -> Sequence[PodDisruptionBudget]:
        """Return the budgets in the policy's scope."""
        return self.list_objects(PodDisruptionBudget)

    def replicas(self, budget: PodDisruptionBudget) -> int:
        """Return the sum of the minimum replicas of all workloads that the budget selects."""
        return self.snapshot.derive(selected_replicas, budget)

    def workloads(self, budget: PodDisruptionBudget) -> Sequence[Workload]:
        """Return the workloads whose pods the budget selects."""
        return self.snapshot.derive(workloads_by_budget)[id(budget)]

    def required_and_total(self, budget: PodDisruptionBudget) -> tuple[int, int] | None:
        """Return how many pods must stay healthy and how many there are, or None if there are fewer than two.

        The total is the minimum replicas of the selected workloads, or else a live budget's `status.expectedPods`.

        Raises:
            InvalidValueError: minAvailable or maxUnavailable is malformed.
        """
        replicas = self.replicas(budget)
        if replicas >= 2:
            return desired_healthy(budget, replicas), replicas
        status = budget.status
        if self.snapshot.live and not replicas and status is not None and status.expected_pods >= 2:
            return status.desired_healthy, status.expected_pods
        return None

    def selects_any_pod(self, budget: PodDisruptionBudget) -> bool:
        """Return whether the budget selects an existing pod or the pod template of a workload."""
        return _selects_any(self.snapshot, budget)

    def covered_workloads(self) -> Iterator[tuple[Workload | Pod, list[PodDisruptionBudget]]]:
        """Yield each workload in scope that budgets select, with those budgets.

        If a pod's owner is not a known workload, one pod stands for that owner. The pods of a StatefulSet are also
        checked individually, because each has its own labels. A StatefulSet can therefore be yielded several times,
        until a pod with more than one budget is found.
        """
        namespaces = {budget.namespace for budget in self.list_objects(PodDisruptionBudget)}
        seen_owners: set[indexes.OwnerKey] = set()

        def matching_budgets(namespace: str, labels: dict[str, str]) -> list[PodDisruptionBudget]:
            candidates = self.snapshot.derive(indexes.budgets_by_selector).candidates(namespace, labels)
            return [budget for budget in candidates if budget_selects(budget, labels)]

        for workload in self.snapshot.derive(all_workloads):
            seen_owners.add((workload.namespace, workload.kind, workload.name))
            if workload.namespace not in namespaces:
                continue
            if budgets := workload.budgets:
                yield workload, budgets
            if workload.kind != "StatefulSet" or len(budgets) > 1:
                continue
            for member in workload.pods:
                budgets = matching_budgets(workload.namespace, member.labels)
                if budgets:
                    yield workload, budgets
                if len(budgets) > 1:
                    break
        owners = self.snapshot.derive(indexes.owners)
        for pod in self.snapshot.list_objects(Pod):
            key = owners.get(id(pod)) or (pod.namespace, "Pod", pod.name)
            if key in seen_owners or pod.namespace not in namespaces or pod.finished:
                continue
            seen_owners.add(key)
            if budgets := matching_budgets(pod.namespace, pod.labels):
                yield pod, budgets

    def check_eviction(self, budget: PodDisruptionBudget) -> EvictionCheck | None:
        """Return whether the budget lets a drain proceed, or None if it selects nothing that runs.

        In manifests, a budget that forbids every eviction is reported even then, because its pods may be defined
        elsewhere.
        """
        return self.snapshot.derive(check_eviction, budget)


def selected_replicas(snapshot: Snapshot, budget: PodDisruptionBudget) -> int:
    """Compute `Budgets.replicas`. Call it through `Snapshot.derive`."""
    return sum(
        workload.effective_replicas
        for workload in snapshot.derive(workloads_by_budget)[id(budget)]
        if workload.replicated
    )


def check_eviction(snapshot: Snapshot, budget: PodDisruptionBudget) -> EvictionCheck | None:
    """Return whether the budget lets a drain proceed, or None if it selects nothing that runs.

    An `EvictionCheck` without a problem means that it does. The budget blocks a drain if it is malformed, if it
    has no limit or requires all of its pods, or if its status in a live cluster shows that. In manifests, a budget that
    forbids every eviction is reported even if it selects nothing, because its pods may be defined elsewhere.

    Call this function through `Snapshot.derive`.
    """
    pods = snapshot.derive(selected_replicas, budget)
    path = "spec.maxUnavailable" if budget.spec.max_unavailable is not None else "spec.minAvailable"
    value = budget.spec.min_available if budget.spec.max_unavailable is None else budget.spec.max_unavailable
    if pods and not has_limit(budget):
        return EvictionCheck(f"{NO_LIMIT}: no drain can ever proceed", "spec.maxUnavailable")
    if pods:
        try:
            required = desired_healthy(budget, pods)
        except InvalidValueError as error:
            return EvictionCheck(str(error), path, value)
        if required >= pods:
            return EvictionCheck(f"{required} of {pods} pods must stay: no drain can ever proceed", path, value)
    elif not snapshot.live and not _selects_any(snapshot, budget) and _requires_all_pods(budget):
        return EvictionCheck(
            "it never allows an eviction: a node that runs one of its pods can't be drained", path, value
        )
    observed = _check_status(budget) if snapshot.live else None
    return observed or (EvictionCheck() if pods else None)


def _check_status(budget: PodDisruptionBudget) -> EvictionCheck | None:
    """Return whether the budget's live status lets a drain proceed, or None if the status counts no pods."""
    status = budget.status
    if status is None or not status.expected_pods:
        return None
    for condition in status.conditions or ():
        if condition.type == "DisruptionAllowed" and condition.reason == "SyncFailed":
            message = f"the controller can't compute it: {condition.message or condition.reason}"
            return EvictionCheck(message, "status.conditions[DisruptionAllowed]", condition.reason)
    # If pods are unhealthy, they are why no eviction is allowed, and the budget is not blamed. The control APP-02
    # reports such pods.
    if status.disruptions_allowed >= 1 or status.current_healthy < status.expected_pods:
        return EvictionCheck()
    message = f"{status.current_healthy} healthy, {status.desired_healthy} must stay: no pod may be evicted now"
    return EvictionCheck(message, "status.disruptionsAllowed", status.disruptions_allowed)


def _selects_any(snapshot: Snapshot, budget: PodDisruptionBudget) -> bool:
    pods = snapshot.derive(indexes.pods_by_labels)
    if snapshot.derive(workloads_by_budget)[id(budget)]:
        return True
    return any(
        budget_selects(budget, pod.labels) for pod in indexes.budget_candidates(budget, pods) if not pod.finished
    )
