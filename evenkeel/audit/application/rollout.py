"""How many pods an update of a workload may stop at once."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from typing import Any

from msgspec import Struct

from evenkeel.kube.objects.policy import PodDisruptionBudget
from evenkeel.kube.objects.workload import Deployment, RollingUpdate, StatefulSet
from evenkeel.kube.quantities import Malformed, scaled
from evenkeel.snapshot.views.budgets import desired_healthy
from evenkeel.snapshot.views.workloads import Workload

MOST = 100  # replica counts that are tried one by one
REVISION = "pod-template-hash"  # the label by which a Deployment tells its ReplicaSets, and their pods, apart
DEFAULT_SHARE = "25%"  # of both, for a Deployment; from the API server's defaults


class Rollout(Struct, frozen=True):
    """An update's bounds with `replicas` pods wanted. `wrong` says why it would be an outage or never end; "" if not.

    `unavailable` and `surge` are pods; `path` and `value` the field that decides.
    """

    replicas: int
    unavailable: int
    surge: int
    wrong: str = ""
    path: str = ""
    value: Any = None


def rollout(workload: Workload, replicas: int | None = None) -> Rollout | None:
    """How an update goes with so many replicas, the fewest unless given; None for a kind that has no updates. Raises
    `Malformed` for a bad percentage.
    """
    count = workload.effective_replicas if replicas is None else replicas
    if isinstance(workload.object, Deployment):
        return of_deployment(workload.object, count)
    if isinstance(workload.object, StatefulSet):
        return _stateful(workload.object, count)
    return None


def exceeds(workload: Workload, budget: PodDisruptionBudget, others: int) -> tuple[int, int, int] | None:
    """Where an update stops more pods than a budget allows: the number of replicas, of pods left, and of pods that must
    stay; None where it never does. `others` are pods of other workloads under the same budget. Checked with every
    number of replicas that the autoscaler may choose. Raises `Malformed`.
    """
    if _never_exceeds(workload, budget):
        return None
    for count in _counts(workload):
        plan = rollout(workload, count)
        if plan is None or plan.wrong:
            return None  # APP-09's
        stay = desired_healthy(budget, others + count)
        left = others + count - plan.unavailable
        if left < stay < others + count:  # a budget that keeps all is APP-13's
            return others + count, left, stay
    return None


def _never_exceeds(workload: Workload, budget: PodDisruptionBudget) -> bool:
    """Whether two plain numbers, no percentages, already settle it: a budget that allows as many disruptions as the
    rollout has unavailable pods is kept with any number of replicas. A rollout with 0 still stops 1 pod where it can't
    surge; a budget of 0 keeps all.
    """
    given = workload.object.spec.strategy.rolling_update if isinstance(workload.object, Deployment) else None
    takes, allowed = given.max_unavailable if given is not None else None, budget.spec.max_unavailable
    return isinstance(takes, int) and isinstance(allowed, int) and max(1, takes) <= max(1, allowed)


def _counts(workload: Workload) -> Iterator[int]:
    fewest, scaler = workload.effective_replicas, workload.autoscaler
    most = max(fewest, workload.replicas, scaler.ceiling if scaler is not None else 0)
    yield from range(fewest, min(most, fewest + MOST) + 1)
    if most > fewest + MOST:
        yield most


def standing(pods: Mapping[str, int], asked: Mapping[str, int]) -> int:
    """How many pods there are in all, as an update's bounds count them: by ReplicaSet, no more than it is asked for, if
    that is known.

    A Deployment keeps to `maxSurge` in the sizes that it asks its ReplicaSets for. Each follows by itself, so a new pod
    may be there before the old one is deleted.
    """
    return sum(min(count, asked.get(revision, count)) for revision, count in pods.items())


def of_deployment(deployment: Deployment, replicas: int) -> Rollout:
    """How an update of a Deployment goes with so many replicas. Raises `Malformed` for a bad percentage."""
    strategy, path = deployment.spec.strategy, "spec.strategy.rollingUpdate"
    if strategy.type != "RollingUpdate":
        wrong = f"strategy {strategy.type} stops every pod before the first new one starts"
        return Rollout(replicas, replicas, 0, wrong, "spec.strategy.type", strategy.type)
    given = strategy.rolling_update or RollingUpdate()
    takes = DEFAULT_SHARE if given.max_unavailable is None else given.max_unavailable
    adds = DEFAULT_SHARE if given.max_surge is None else given.max_surge
    unavailable = _scaled(takes, replicas, f"{path}.maxUnavailable", up=False)
    surge = _scaled(adds, replicas, f"{path}.maxSurge", up=True)
    wrong = ""
    if takes in (0, "0%") and adds in (0, "0%"):
        wrong = "maxUnavailable and maxSurge are both 0: no pod can ever be replaced"
    elif unavailable == 0 and surge == 0:
        unavailable = 1  # deployment controller, ResolveFenceposts: otherwise nothing could move
    unavailable = min(unavailable, replicas)
    if unavailable == replicas:
        wrong = f"maxUnavailable {takes} is {unavailable} of {replicas} pods: none is left to serve"
    return Rollout(replicas, unavailable, surge, wrong, f"{path}.maxUnavailable", given.max_unavailable)


def _stateful(stateful: StatefulSet, replicas: int) -> Rollout:
    strategy, path = stateful.spec.update_strategy, "spec.updateStrategy.rollingUpdate"
    if strategy.type != "RollingUpdate":
        by_hand = f"update strategy {strategy.type} replaces no pod by itself"
        wrong = f"{by_hand}: pods keep the old version until someone deletes them"
        # an operator deletes them in its own order
        return Rollout(replicas, 0, 0, "" if stateful.controller else wrong, "spec.updateStrategy.type", strategy.type)
    given = strategy.rolling_update or RollingUpdate()
    allowed = 1 if given.max_unavailable is None else given.max_unavailable
    # rounded down, but never to nothing: stateful_set_utils.go, getStatefulSetMaxUnavailable
    unavailable = max(1, _scaled(allowed, replicas, f"{path}.maxUnavailable", up=False))
    if (given.partition or 0) >= replicas:
        wrong = f"partition {given.partition} excludes all {replicas} pods from updates: they keep the old version"
        return Rollout(replicas, 0, 0, wrong, f"{path}.partition", given.partition)
    stops_all = f"maxUnavailable {allowed} is {unavailable} of {replicas} pods: none is left to serve"
    wrong = stops_all if replicas > 1 and unavailable >= replicas else ""
    return Rollout(replicas, unavailable, 0, wrong, f"{path}.maxUnavailable", given.max_unavailable)


def _scaled(value: int | str, total: int, path: str, *, up: bool) -> int:
    try:
        return scaled(value, total, up=up)
    except Malformed as error:
        raise Malformed(f"{path}: {error}") from error
