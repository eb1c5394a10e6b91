"""Disruption budgets: they keep enough pods running during a drain, without blocking it."""

from __future__ import annotations

import msgspec

from evenkeel.audit import redundancy
from evenkeel.audit.nouns import Budgets, Expect, Profile, Snapshot, Workloads, control
from evenkeel.kube.objects.policy import PodDisruptionBudget
from evenkeel.kube.quantities import Malformed
from evenkeel.snapshot.views.operators import maker


@control(
    "APP-12",
    "Workloads with several replicas have a disruption budget",
    severity="medium",
    advice=True,
    reason="Without a budget, a drain or an upgrade may evict all replicas at once.",
    remedy="Add a PodDisruptionBudget (policy/v1) that selects the pods, with maxUnavailable 1.",
    source="S0-31; Kubernetes: Disruptions",
)
def test_budget_present(workloads: Workloads, expect: Expect) -> None:
    """For every workload that runs with at least two pods, some PodDisruptionBudget of its namespace selects its pod
    template's labels. An absent selector selects nothing, an empty one the whole namespace.
    """
    for workload in workloads.serving():
        if workload.effective_replicas >= 2:
            redundancy.budgeted(workload, expect)


@control(
    "APP-13",
    "Disruption budgets leave room for a drain",
    severity="high",
    advice=True,
    reason="A budget that allows no disruption blocks every drain, so nodes can't be repaired or upgraded.",
    remedy="Use maxUnavailable 1, or keep minAvailable below the fewest replicas; then repair pods that aren't Ready.",
    source="Kubernetes: Specifying a Disruption Budget",
)
def test_budget_allows_a_drain(budgets: Budgets, expect: Expect) -> None:
    """With all pods healthy, the budget lets at least one go: counted as the disruption controller counts, with
    percentages rounded up, against the sum of the fewest replicas of all workloads that the budget selects. On a
    cluster its status is checked too: disruptionsAllowed is at least 1 while all expected pods are healthy, and the
    controller could compute it. Of budgets that select nothing that runs (APP-15), manifests show those that would keep
    every pod, whatever their number.
    """
    for budget in budgets.of(PodDisruptionBudget):
        room = budgets.room(budget)
        if room is not None:
            expect(budget, not room.wrong, room.wrong, path=room.path, value=room.value)


@control(
    "APP-14",
    "Every disruption budget keeps at least one pod",
    severity="medium",
    reason="A budget that allows the eviction of all pods protects nothing: one drain may stop the whole service.",
    remedy="Use maxUnavailable 1 (or minAvailable of at least 1) instead of 100 %, 0, or more than there are pods.",
    source="S0-31; Kubernetes: Specifying a Disruption Budget",
)
def test_budget_protects(budgets: Budgets, expect: Expect) -> None:
    """Of the fewest replicas of all workloads that it selects, the budget keeps at least one, with percentages rounded
    up. For pods that no known workload makes, status.desiredHealthy of a live cluster counts. A budget without
    minAvailable and maxUnavailable keeps none. Single pods are left out: a budget could only keep them by blocking the
    drain (APP-01 reports them).
    """
    for budget in budgets.of(PodDisruptionBudget):
        try:
            kept = budgets.kept(budget)
        except Malformed:
            continue  # APP-13 names it
        if kept is not None:
            path, value = "spec.minAvailable", budget.spec.min_available
            if budget.spec.max_unavailable is not None:
                path, value = "spec.maxUnavailable", budget.spec.max_unavailable
            message = f"keeps {kept[0]} of {kept[1]} pods: a drain may stop all of them at once"
            expect(budget, kept[0] >= 1, message, path=path, value=value)


@control(
    "APP-15",
    "At most one disruption budget selects each pod, and every budget selects pods",
    severity="medium",
    reason="The eviction API refuses to evict a pod that two budgets select, so its node can't be drained. A budget "
    "that selects no pod protects nothing; usually a label was changed.",
    remedy="Let each budget select the pods of one workload; delete budgets whose workload is gone.",
    source="Kubernetes: Disruptions",
)
def test_one_budget_a_pod(budgets: Budgets, snapshot: Snapshot, profile: Profile, expect: Expect) -> None:
    """Selectors are compared with the labels of pod templates, of a live StatefulSet's own pods, and of live pods that
    no known workload makes. A budget selects at least one template (scaled to zero or not) or pod; on manifests, one
    that selects nothing is unknown where custom objects or the cluster itself (`scope.system`) may make such pods.
    """
    for budget in budgets.of(PodDisruptionBudget):
        if budgets.selected(budget):
            expect(budget, True)
            continue
        brought = not snapshot.live and profile.scope.brought(budget.namespace)
        if other := "the cluster itself" if brought else maker(snapshot, budget.namespace):
            expect.uncertain(budget, f"selects nothing in these manifests, but {other} may make such pods")
            continue
        value = msgspec.to_builtins(budget.spec.selector)
        message = "selects no pod" if value is not None else "has no selector, so it selects no pod"
        expect(budget, False, message, path="spec.selector", value=value)
    for subject, found in budgets.over():
        names = sorted(budget.name for budget in found)
        message = f"its pods can't be evicted, because {len(found)} disruption budgets select them: {', '.join(names)}"
        expect(subject, len(found) == 1, message, path="metadata.labels", value=names)


@control(
    "APP-16",
    "Disruption budgets allow the eviction of pods that are not Ready",
    severity="low",
    reason="By default pods that are not Ready can only be evicted while enough others are healthy: a broken rollout "
    "then blocks every drain.",
    remedy="Set spec.unhealthyPodEvictionPolicy: AlwaysAllow.",
    source="Kubernetes: Specifying a Disruption Budget",
)
def test_unhealthy_pods_may_go(budgets: Budgets, snapshot: Snapshot, expect: Expect) -> None:
    """spec.unhealthyPodEvictionPolicy is AlwaysAllow; absent means IfHealthyBudget. Budgets that an operator owns are
    left out: the operator would reset the value; so are those that select nothing, which APP-15 reports.
    """
    for budget in budgets.of(PodDisruptionBudget):
        if budget.controller is None and (budgets.selected(budget) or maker(snapshot, budget.namespace)):
            policy, path = budget.spec.unhealthy_pod_eviction_policy, "spec.unhealthyPodEvictionPolicy"
            message = f"is {policy or 'IfHealthyBudget'}: pods that are not Ready can block a drain"
            expect(budget, policy == "AlwaysAllow", message, path=path, value=policy)
