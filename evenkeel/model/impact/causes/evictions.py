"""Causes for drains that evict too many pods or none."""

from __future__ import annotations

from evenkeel.base.result.cause_codes import CauseCode
from evenkeel.base.result.matrix import Cause, Patch
from evenkeel.model.impact import cluster_version, patches
from evenkeel.model.impact.causes.common import SCALING_CHECK, cluster_cause, workload_cause
from evenkeel.model.simulation.model import Budget, Owner
from evenkeel.model.simulation.timeline import AtDeadline, Deadline


def do_not_disrupt(owner: Owner) -> Cause:
    """Return the cause for a pod whose annotation keeps Karpenter from replacing its node."""
    remedy = "Use a disruption budget instead of the annotation"
    return workload_cause(
        CauseCode.DO_NOT_DISRUPT, owner, "keeps Karpenter from replacing its node: karpenter.sh/do-not-disrupt", remedy
    )


def never_evicted(owner: Owner) -> Cause:
    """Return the cause for pods that end with their node, because they tolerate the taint of Karpenter's drains."""
    problem = "tolerates the taint karpenter.sh/disrupted, so its pods are not evicted, and no budget protects them"
    return workload_cause(CauseCode.NEVER_EVICTED, owner, problem, "Tolerate only the taints that the pods need")


def no_new_node(owner: Owner, reason: str) -> Cause:
    """Return the cause for a pod that needs a new node, which its NodePool can't launch for this `reason`."""
    problem = f"needs a new node, but {reason}"
    return workload_cause(CauseCode.NO_NEW_NODE, owner, problem, "Let the NodePool launch a node for its pods")


def slow_termination(owner: Owner) -> Cause:
    """Return the cause for an evicted pod that is still terminating when its drain runs out of time."""
    remedy = "Shorten the preStop hook, or raise the drain timeout if the provider has one"
    return workload_cause(CauseCode.DRAIN_DEADLINE, owner, "takes longer to terminate than a drain may take", remedy)


def slow_replacement(owner: Owner) -> Cause:
    """Return the cause for a disruption budget that is still waiting for a new pod when a drain runs out of time."""
    problem = "has a disruption budget that waits for a new pod for longer than a drain may take"
    remedy = "Let the pods start sooner, or raise the drain timeout if the provider has one"
    return workload_cause(CauseCode.DRAIN_DEADLINE, owner, problem, remedy)


def drain_deadline(owner: Owner, deadline: Deadline) -> Cause:
    """Return the cause for a pod that is still not evicted when its drain runs out of time."""
    minutes, seconds = divmod(deadline.seconds, 60)
    if seconds:
        when = f"after {deadline.seconds:g} s"
    elif minutes:
        when = f"after {minutes:g} min"
    else:
        when = "in the end"
    if deadline.action is AtDeadline.GIVE_UP:
        problem = f"holds up a drain, so that {deadline.provider} stops the upgrade {when}"
    else:
        problem = f"holds up a drain, so that {deadline.provider} deletes its pods by force {when}"
        if deadline.includes_grace:
            problem += ", less their grace period"
    return workload_cause(CauseCode.DRAIN_DEADLINE, owner, problem)


def budget_blocks_evictions(owner: Owner, budget: Budget, reason: str) -> Cause:
    """Return the cause for a PodDisruptionBudget that allows no eviction.

    The cause has a patch only if the budget's own settings are at fault. It has none if an operator manages the budget,
    or if the budget only waits for pods that are not Ready.
    """
    resource = budget.object
    problem = f"allows no eviction: {reason}"
    if operator := resource.controller:
        remedy = (
            "Add an instance in the operator's resource, or restore its health, so that its budget allows an eviction; "
            f"{SCALING_CHECK}"
        )
        return cluster_cause(
            CauseCode.BUDGET_BLOCKS_EVICTIONS,
            resource.reference,
            f"of {operator.kind} {operator.name} {problem}",
            remedy,
            "APP-13",
        )
    # The budget's settings allow an eviction once all pods are healthy, even at an autoscaler's minimum.
    if not budget.problem and not budget.problem_at_minimum:
        return cluster_cause(
            CauseCode.BUDGET_BLOCKS_EVICTIONS, resource.reference, problem, "Fix the pods that are not Ready"
        )
    return Cause(
        code=CauseCode.BUDGET_BLOCKS_EVICTIONS,
        object=resource.reference,
        what=problem,
        remedy="Let the disruption budget allow one eviction",
        controls=["APP-13"],
        patch=_allow_one_eviction(owner, budget),
    )


def lax_disruption_budget(owner: Owner, budget: Budget) -> Cause:
    """Return the cause for a PodDisruptionBudget that lets a drain evict all pods of a service at once."""
    return Cause(
        code=CauseCode.LAX_DISRUPTION_BUDGET,
        object=budget.object.reference,
        what="lets a drain evict all pods of the service at once",
        remedy="Let the disruption budget allow only one eviction at a time",
        controls=["APP-14"],
        patch=_allow_one_eviction(owner, budget),
    )


def _allow_one_eviction(owner: Owner, budget: Budget) -> Patch | None:
    patch = patches.allow_one_eviction(budget.object)
    return patch if owner.workload is None else cluster_version.for_cluster(patch, owner.workload.snapshot)


def overlapping_budgets(owner: Owner, names: str) -> Cause:
    """Return the cause for a pod that several PodDisruptionBudgets select, which the API server refuses to evict.

    Source: Kubernetes documentation, "API-initiated Eviction".
    """
    problem = f"can't be evicted: the disruption budgets {names} select the same pods"
    return workload_cause(
        CauseCode.OVERLAPPING_BUDGETS, owner, problem, "Let only one disruption budget select each pod", "APP-15"
    )


def no_disruption_budget(owner: Owner) -> Cause:
    """Return the cause for a workload whose pods a drain may all evict at once.

    Source: Kubernetes documentation, "Disruptions".
    """
    problem = "has no disruption budget, so that drains may stop all its pods at once"
    remedy = "Add a disruption budget with maxUnavailable 1"
    return workload_cause(
        CauseCode.NO_DISRUPTION_BUDGET, owner, problem, remedy, "APP-12", patch=patches.disruption_budget
    )
