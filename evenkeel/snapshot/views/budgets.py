"""Disruption budgets, counted as the disruption controller counts (pkg/controller/disruption)."""

from __future__ import annotations

from collections.abc import Iterator
from typing import Any

from msgspec import Struct

from evenkeel.kube.objects.pod import Pod
from evenkeel.kube.objects.policy import PodDisruptionBudget
from evenkeel.kube.quantities import Malformed, scaled
from evenkeel.snapshot.snapshot import Snapshot, View
from evenkeel.snapshot.views import indexes
from evenkeel.snapshot.views.indexes import guards
from evenkeel.snapshot.views.workloads import Workload, all_workloads, guarded


class Room(Struct, frozen=True):
    """What a budget lets go. `wrong` says why that is nothing; "" when a drain can move on."""

    wrong: str = ""
    path: str = ""
    value: Any = None


def desired_healthy(budget: PodDisruptionBudget, replicas: int) -> int:
    """How many of `replicas` pods must stay. Raises `Malformed`. A budget that names no number keeps none."""
    spec = budget.spec
    if spec.max_unavailable is not None:
        return max(0, replicas - scaled(spec.max_unavailable, replicas, up=True))
    if spec.min_available is not None:
        return scaled(spec.min_available, replicas, up=True)
    return 0


def _keeps_all(budget: PodDisruptionBudget) -> bool:
    """Whether it keeps every pod, however many there are."""
    many = 2**31  # more than minAvailable can be
    try:
        return desired_healthy(budget, many) >= many
    except Malformed:
        return False


class Budgets(View):
    """The disruption budgets of a snapshot."""

    def replicas(self, budget: PodDisruptionBudget) -> int:
        """The sum of the minimum replicas of all workloads that the budget selects."""
        return self.snapshot.derive(replicas, budget)

    def kept(self, budget: PodDisruptionBudget) -> tuple[int, int] | None:
        """How many pods it keeps, of how many: of the fewest replicas of what it selects, or of what a live cluster
        expects. None where fewer than two run, so that there is nothing to protect. Raises `Malformed`.
        """
        replicas = self.replicas(budget)
        if replicas >= 2:
            return desired_healthy(budget, replicas), replicas
        status = budget.status
        if self.snapshot.live and not replicas and status is not None and status.expected_pods >= 2:
            return status.desired_healthy, status.expected_pods
        return None

    def selected(self, budget: PodDisruptionBudget) -> bool:
        """Whether it selects any pod: one that is there, or one that some workload would make."""
        return _selects_any(self.snapshot, budget)

    def over(self) -> Iterator[tuple[Workload | Pod, list[PodDisruptionBudget]]]:
        """Workloads in scope that budgets select, with these; and a pod of each unknown maker. The members of a
        StatefulSet have labels of their own, so that they are looked at one by one.
        """
        spaces = {budget.namespace for budget in self.of(PodDisruptionBudget)}
        known: set[indexes.Key] = set()

        def over(namespace: str, labels: dict[str, str]) -> list[PodDisruptionBudget]:
            near = self.snapshot.derive(indexes.budgets_by_selector).candidates(namespace, labels)
            return [budget for budget in near if guards(budget, labels)]

        for workload in self.snapshot.derive(all_workloads):
            known.add((workload.namespace, workload.kind, workload.name))
            if workload.namespace not in spaces:
                continue
            if found := workload.budgets:
                yield workload, found
            for member in workload.pods if workload.kind == "StatefulSet" and len(found) < 2 else ():
                found = over(workload.namespace, member.labels)
                if found:
                    yield workload, found
                if len(found) > 1:
                    break
        owned = self.snapshot.derive(indexes.owners)
        for pod in self.snapshot.of(Pod):
            key = owned.get(id(pod)) or (pod.namespace, "Pod", pod.name)
            if key in known or pod.namespace not in spaces or pod.finished:
                continue
            known.add(key)
            if found := over(pod.namespace, pod.labels):
                yield pod, found

    def room(self, budget: PodDisruptionBudget) -> Room | None:
        """None for a budget that selects nothing that runs, unless it keeps every pod, however many there are: what it
        selects may be in other manifests.
        """
        return self.snapshot.derive(room, budget)


def replicas(snapshot: Snapshot, budget: PodDisruptionBudget) -> int:
    """`Budgets.replicas`, for `Snapshot.derive`."""
    return sum(each.effective_replicas for each in snapshot.derive(guarded)[id(budget)] if each.replicated)


def room(snapshot: Snapshot, budget: PodDisruptionBudget) -> Room | None:
    """`Budgets.room`, for `Snapshot.derive`."""
    pods = snapshot.derive(replicas, budget)
    path = "spec.maxUnavailable" if budget.spec.max_unavailable is not None else "spec.minAvailable"
    value = budget.spec.min_available if budget.spec.max_unavailable is None else budget.spec.max_unavailable
    if pods:
        try:
            stay = desired_healthy(budget, pods)
        except Malformed as error:
            return Room(str(error), path, value)
        if stay >= pods:
            return Room(f"{stay} of {pods} pods must stay: no drain can ever go on", path, value)
    elif not snapshot.live and not _selects_any(snapshot, budget) and _keeps_all(budget):
        return Room("it never lets a pod go: no drain can go on where one runs", path, value)
    observed = _observed(budget) if snapshot.live else None
    return observed or (Room() if pods else None)


def _observed(budget: PodDisruptionBudget) -> Room | None:
    status = budget.status
    if status is None or not status.expected_pods:
        return None
    for condition in status.conditions or ():
        if condition.type == "DisruptionAllowed" and condition.reason == "SyncFailed":
            message = f"the controller can't compute it: {condition.message or condition.reason}"
            return Room(message, "status.conditions[DisruptionAllowed]", condition.reason)
    if status.disruptions_allowed >= 1 or status.current_healthy < status.expected_pods:
        return Room()  # unhealthy pods use the room up: APP-02 has their reason
    message = f"{status.current_healthy} healthy, {status.desired_healthy} must stay: no pod may be evicted now"
    return Room(message, "status.disruptionsAllowed", status.disruptions_allowed)


def _selects_any(snapshot: Snapshot, budget: PodDisruptionBudget) -> bool:
    pods = snapshot.derive(indexes.pods_by_labels)
    if snapshot.derive(guarded)[id(budget)]:
        return True
    return any(guards(budget, pod.labels) for pod in indexes.near(budget, pods) if not pod.finished)
