"""PodDisruptionBudgets: they keep enough pods running during a drain, without blocking it."""

from __future__ import annotations

from collections.abc import Sequence

import msgspec

from evenkeel.audit import redundancy
from evenkeel.audit.fixtures import Budgets, Expect, Profile, Snapshot, Workloads, control
from evenkeel.kube.objects.policy import PodDisruptionBudget
from evenkeel.kube.quantities import InvalidValueError
from evenkeel.kube.snapshot.unread import POD_SOURCES
from evenkeel.kube.snapshot.views.operators import possible_owner
from evenkeel.kube.snapshot.views.workloads import Workload
from evenkeel.model.scheduling.spread import is_kept_on_one_node
from evenkeel.model.simulation.elections import find_election


@control(
    "APP-12",
    "Workloads with several replicas have a disruption budget",
    severity="medium",
    needs_nodes=True,
    advice=True,
    reason="Without a budget, a drain or an upgrade may evict all replicas at once.",
    remedy="Add a PodDisruptionBudget (policy/v1) that selects the pods, with maxUnavailable 1.",
    source="Kubernetes: Disruptions",
)
def test_replicated_workloads_have_a_pdb(workloads: Workloads, expect: Expect) -> None:
    """For every workload with at least two pods, a PodDisruptionBudget in its namespace must select the labels of its
    pod template. An absent selector selects nothing, and an empty one selects the whole namespace. Pods that a required
    pod affinity keeps on one node are skipped, because a budget would block the drain; APP-19 reports them.
    """
    for workload in workloads.replicated_nonzero():
        if workload.effective_replicas >= 2 and not is_kept_on_one_node(workload):
            redundancy.check_disruption_budget(workload, expect)


@control(
    "APP-14",
    "Every disruption budget keeps at least one pod, or a quorum",
    severity="medium",
    reason="A budget that allows the eviction of all pods protects nothing: one drain may stop the whole service.",
    remedy="Use maxUnavailable 1 (or minAvailable of at least 1) instead of 100 %, 0, or more than there are pods.",
    source="Kubernetes: Specifying a Disruption Budget",
)
def test_pdb_keeps_at_least_one_pod(budgets: Budgets, expect: Expect) -> None:
    """The budget must keep at least one of the minimum replicas of all selected workloads, with percentages rounded up.
    For pods without a known owner, status.desiredHealthy of a live cluster is used. A budget without minAvailable and
    maxUnavailable keeps all pods (APP-13 reports it). Single pods are skipped, because a budget could only keep them by
    blocking the drain (APP-01 reports them). A budget for the members of a known quorum must keep that quorum,
    because several nodes may be drained at once.
    """
    for budget in budgets.list_objects(PodDisruptionBudget):
        try:
            required_and_total = budgets.required_and_total(budget)
        except InvalidValueError:
            continue  # APP-13 reports it
        if required_and_total is not None:
            path = "spec.minAvailable"
            value = budget.spec.min_available
            if budget.spec.max_unavailable is not None:
                path = "spec.maxUnavailable"
                value = budget.spec.max_unavailable
            required, total = required_and_total
            quorum = _quorum(budgets.workloads(budget))
            effect = f"their quorum is {quorum}" if required else "a drain may stop all of them at once"
            message = f"requires only {required} of {total} pods to stay available: {effect}"
            expect(budget, required >= quorum, message, path=path, value=value)


def _quorum(workloads: Sequence[Workload]) -> int:
    """Return how many pods a budget must keep: the quorum if it selects one workload that has one, and otherwise 1.

    A quorum that needs all members is ignored, because a budget that kept them all would block every drain.
    """
    election = find_election(workloads[0]) if len(workloads) == 1 else None
    return election.quorum if election is not None and election.quorum < election.members else 1


@control(
    "APP-15",
    "At most one disruption budget selects each pod, and every budget selects pods",
    severity="medium",
    reason="The eviction API refuses to evict a pod that two budgets select, so its node can't be drained. A budget "
    "that selects no pod protects nothing; usually a label was changed.",
    remedy="Let each budget select the pods of one workload; delete budgets whose workload is gone.",
    source="Kubernetes: Disruptions",
)
def test_pdbs_select_pods_and_do_not_overlap(
    budgets: Budgets, snapshot: Snapshot, profile: Profile, expect: Expect
) -> None:
    """Selectors are compared with the labels of pod templates, of a live StatefulSet's pods, and of live pods without a
    known owner. At most one budget may select each of them, and every budget must select at least one pod or template,
    even if that is scaled to zero. In manifests, a budget that selects nothing is unknown if custom resources or the
    cluster itself (`scope.system`) may create matching pods. The finding is only advice if an operator owns the budget,
    because the operator may create the pods later.
    """
    for budget in budgets.list_objects(PodDisruptionBudget):
        if budgets.selects_any_pod(budget):
            expect(budget, True)
            continue
        has_selector = budget.spec.selector is not None  # without one, it can't select the cluster's own pods either
        is_system_namespace = has_selector and not snapshot.live and profile.scope.is_system(budget.namespace)
        owner = "the cluster itself" if is_system_namespace else possible_owner(snapshot, budget.namespace)
        if owner:
            expect.uncertain(budget, f"selects no pod in these manifests, but {owner} may create such pods")
            continue
        value = msgspec.to_builtins(budget.spec.selector)
        if value is not None and budget.metadata.owner_references:
            expect(budget, False, "selects no pod now", path="spec.selector", value=value, minor=True)
            continue
        message = "selects no pod" if value is not None else "has no selector, so it selects no pod"
        expect.present(
            budget, False, message, path="spec.selector", value=value, kinds=POD_SOURCES, namespaces=[budget.namespace]
        )
    for subject, matching in budgets.covered_workloads():
        names = sorted(budget.name for budget in matching)
        message = (
            f"its pods can't be evicted, because {len(matching)} disruption budgets select them: {', '.join(names)}"
        )
        expect(subject, len(matching) == 1, message, path="metadata.labels", value=names)


@control(
    "APP-16",
    "Disruption budgets allow the eviction of pods that are not Ready",
    severity="low",
    advice=True,
    reason="By default pods that are not Ready can only be evicted while enough others are healthy: a broken rollout "
    "then blocks every drain.",
    remedy="Set spec.unhealthyPodEvictionPolicy: AlwaysAllow.",
    source="Kubernetes: Specifying a Disruption Budget",
)
def test_pdb_allows_evicting_unhealthy_pods(budgets: Budgets, snapshot: Snapshot, expect: Expect) -> None:
    """The field spec.unhealthyPodEvictionPolicy must be AlwaysAllow; the default is IfHealthyBudget. Budgets that an
    operator owns are skipped, because the operator would reset the value. So are budgets that select nothing, which
    APP-15 reports. A member of a StatefulSet that is not Ready may still be catching up, so decide case by case.
    """
    for budget in budgets.list_objects(PodDisruptionBudget):
        if budget.controller is None and (
            budgets.selects_any_pod(budget) or possible_owner(snapshot, budget.namespace)
        ):
            policy = budget.spec.unhealthy_pod_eviction_policy
            path = "spec.unhealthyPodEvictionPolicy"
            message = (
                f"unhealthyPodEvictionPolicy is {policy or 'IfHealthyBudget'}: "
                "pods that are not Ready can block a drain"
            )
            expect(budget, policy == "AlwaysAllow", message, path=path, value=policy)
