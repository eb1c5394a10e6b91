"""Computes how many pods an update of a workload may stop and add at once."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from typing import Any

from msgspec import Struct

from evenkeel.kube.objects.policy import PodDisruptionBudget
from evenkeel.kube.objects.workload import DaemonSet, Deployment, RollingUpdate, StatefulSet
from evenkeel.kube.quantities import InvalidValueError, resolve_int_or_percent
from evenkeel.kube.snapshot.views.budgets import desired_healthy
from evenkeel.kube.snapshot.views.template_owners import ROLLING_UPDATE_PATHS
from evenkeel.kube.snapshot.views.workloads import Workload

MAX_REPLICA_COUNTS_TRIED = 100  # replica counts that are tried one by one
REVISION_LABEL = "pod-template-hash"  # the label by which a Deployment tells its ReplicaSets, and their pods, apart
DEFAULT_ROLLING_UPDATE_BOUND = "25%"
"""The default of both maxUnavailable and maxSurge for a Deployment.

Source: Kubernetes documentation, "Deployments".
"""


class RolloutBounds(Struct, frozen=True):
    """The numbers of `unavailable` and `surge` pods that an update of `replicas` pods allows.

    `problem` says why the update would cause an outage or never finish, and is empty otherwise. `path` and `value` are
    the field that decides this.
    """

    replicas: int
    unavailable: int
    surge: int
    problem: str = ""
    path: str = ""
    value: Any = None


def rollout_bounds(workload: Workload, replicas: int | None = None) -> RolloutBounds | None:
    """Return the bounds of an update with `replicas` pods (default: the minimum), or None for other workload kinds.

    Only Deployments and StatefulSets are supported.

    Raises:
        InvalidValueError: A percentage is malformed.
    """
    count = workload.effective_replicas if replicas is None else replicas
    if isinstance(workload.object, Deployment):
        return deployment_bounds(workload.object, count)
    if isinstance(workload.object, StatefulSet):
        return statefulset_bounds(workload.object, count)
    return None


def find_budget_violation(
    workload: Workload, budget: PodDisruptionBudget, other_pods: int
) -> tuple[int, int, int] | None:
    """Return (total, remaining, required) pods for an update that stops more pods than the budget allows, or None.

    `other_pods` counts the pods of other workloads under the same budget. The replica counts that the autoscaler may
    choose are checked too.

    Raises:
        InvalidValueError: A percentage is malformed.
    """
    if _never_exceeds(workload, budget):
        return None
    for count in _possible_replica_counts(workload):
        bounds = rollout_bounds(workload, count)
        if bounds is None or bounds.problem:
            return None  # the kind is not supported, or the control APP-09 already reports the update's problem
        required = desired_healthy(budget, other_pods + count)
        remaining = other_pods + count - bounds.unavailable
        if remaining < required < other_pods + count:  # APP-13 reports a budget that allows no eviction
            return other_pods + count, remaining, required
    return None


def _never_exceeds(workload: Workload, budget: PodDisruptionBudget) -> bool:
    """Return whether two integer maxUnavailable values prove that the budget holds for any replica count.

    A rollout with 0 still stops one pod if it cannot surge. A budget with 0 is reported by APP-13 instead.

    Source: ResolveFenceposts in the Kubernetes Deployment controller.
    """
    rolling_update = workload.object.spec.strategy.rolling_update if isinstance(workload.object, Deployment) else None
    max_unavailable_setting = rolling_update.max_unavailable if rolling_update is not None else None
    allowed = budget.spec.max_unavailable
    return (
        isinstance(max_unavailable_setting, int)
        and isinstance(allowed, int)
        and max(1, max_unavailable_setting) <= max(1, allowed)
    )


def _possible_replica_counts(workload: Workload) -> Iterator[int]:
    """Yield the replica counts from the minimum to the maximum. Of a long range, yield only the start and the end."""
    fewest = workload.effective_replicas
    scaler = workload.autoscaler
    most = max(fewest, workload.replicas, scaler.max_replicas if scaler is not None else 0)
    yield from range(fewest, min(most, fewest + MAX_REPLICA_COUNTS_TRIED) + 1)
    if most > fewest + MAX_REPLICA_COUNTS_TRIED:
        yield most


def pods_counted_for_surge(pods: Mapping[str, int], desired: Mapping[str, int]) -> int:
    """Return the total of `pods`, counting each ReplicaSet at most with its `desired` size. Both are by revision.

    A Deployment applies maxSurge to the desired sizes of its ReplicaSets. They scale independently, so a new pod may
    exist before the old one is deleted.

    Source: Kubernetes documentation, "Deployments".
    """
    return sum(min(count, desired.get(revision, count)) for revision, count in pods.items())


def rolling_update_path(workload: Deployment | StatefulSet) -> str:
    """Return the path of the field that has the workload's maxUnavailable."""
    if isinstance(workload, StatefulSet):
        return "spec.updateStrategy.rollingUpdate"
    return ROLLING_UPDATE_PATHS.get(workload.kind, "spec.strategy.rollingUpdate")


def deployment_bounds(deployment: Deployment, replicas: int) -> RolloutBounds:
    """Return the bounds of an update of a Deployment. maxUnavailable is rounded down and maxSurge up.

    Raises:
        InvalidValueError: A percentage is malformed.

    Source: Kubernetes documentation, "Deployments".
    """
    strategy = deployment.spec.strategy
    path = rolling_update_path(deployment)
    if strategy.type != "RollingUpdate":
        problem = f"strategy {strategy.type} stops every pod before the first new one starts"
        return RolloutBounds(replicas, replicas, 0, problem, "spec.strategy.type", strategy.type)
    rolling_update = strategy.rolling_update or RollingUpdate()
    max_unavailable_setting = (
        DEFAULT_ROLLING_UPDATE_BOUND if rolling_update.max_unavailable is None else rolling_update.max_unavailable
    )
    max_surge_setting = DEFAULT_ROLLING_UPDATE_BOUND if rolling_update.max_surge is None else rolling_update.max_surge
    unavailable = _resolve_bound(max_unavailable_setting, replicas, f"{path}.maxUnavailable", up=False)
    surge = _resolve_bound(max_surge_setting, replicas, f"{path}.maxSurge", up=True)
    problem = ""
    if max_unavailable_setting in (0, "0%") and max_surge_setting in (0, "0%"):
        problem = "maxUnavailable and maxSurge are both 0: no pod can ever be replaced"
    elif unavailable == 0 and surge == 0:
        unavailable = 1  # deployment controller, ResolveFenceposts: otherwise nothing could move
    unavailable = min(unavailable, replicas)
    if unavailable == replicas:
        problem = f"maxUnavailable {max_unavailable_setting} is {unavailable} of {replicas} pods: none is left to serve"
    return RolloutBounds(
        replicas, unavailable, surge, problem, f"{path}.maxUnavailable", rolling_update.max_unavailable
    )


def statefulset_bounds(stateful_set: StatefulSet, replicas: int) -> RolloutBounds:
    """Return the bounds of an update of a StatefulSet, which by default replaces one pod at a time.

    Source: Kubernetes documentation, "StatefulSets".
    """
    strategy = stateful_set.spec.update_strategy
    path = "spec.updateStrategy.rollingUpdate"
    if strategy.type != "RollingUpdate":
        manual_update = f"update strategy {strategy.type} replaces no pod by itself"
        problem = f"{manual_update}: pods keep the old version until someone deletes them; keep it if the order matters"
        # This is no problem if an operator owns the StatefulSet, because it deletes the pods in its own order.
        return RolloutBounds(
            replicas, 0, 0, "" if stateful_set.controller else problem, "spec.updateStrategy.type", strategy.type
        )
    rolling_update = strategy.rolling_update or RollingUpdate()
    allowed = 1 if rolling_update.max_unavailable is None else rolling_update.max_unavailable
    # rounded down, but never to nothing: stateful_set_utils.go, getStatefulSetMaxUnavailable
    unavailable = max(1, _resolve_bound(allowed, replicas, f"{path}.maxUnavailable", up=False))
    if (rolling_update.partition or 0) >= replicas:
        problem = (
            f"partition {rolling_update.partition} excludes all {replicas} pods from updates: they keep the old version"
        )
        return RolloutBounds(replicas, 0, 0, problem, f"{path}.partition", rolling_update.partition)
    stops_all = f"maxUnavailable {allowed} is {unavailable} of {replicas} pods: none is left to serve"
    problem = stops_all if replicas > 1 and unavailable >= replicas else ""
    return RolloutBounds(replicas, unavailable, 0, problem, f"{path}.maxUnavailable", rolling_update.max_unavailable)


def daemonset_bounds(daemon_set: DaemonSet, replicas: int) -> RolloutBounds:
    """Return the bounds of an update of a DaemonSet on `replicas` nodes. Both percentages are rounded up.

    Source: Kubernetes API reference, "RollingUpdateDaemonSet".
    """
    strategy = daemon_set.spec.update_strategy
    if strategy.type != "RollingUpdate":
        return RolloutBounds(replicas, 0, 0, f"update strategy {strategy.type} replaces no pod by itself")
    path = "spec.updateStrategy.rollingUpdate"
    rolling_update = strategy.rolling_update or RollingUpdate()
    surge = _resolve_bound(rolling_update.max_surge or 0, replicas, f"{path}.maxSurge", up=True)
    unavailable = _resolve_bound(rolling_update.max_unavailable or 0, replicas, f"{path}.maxUnavailable", up=True)
    return RolloutBounds(replicas, min(replicas, unavailable if surge else max(1, unavailable)), surge)


def _resolve_bound(value: int | str, total: int, path: str, *, up: bool) -> int:
    try:
        return resolve_int_or_percent(value, total, up=up)
    except InvalidValueError as error:
        raise InvalidValueError(f"{path}: {error}") from error
