"""Builds causes. Each names an object, its problem, the remedy, and the controls that check for it.

An owner is the object that manages a group of pods, such as a Deployment or an operator's custom resource.
"""

from __future__ import annotations

from collections.abc import Callable

from evenkeel.base.result.cause_codes import CauseCode
from evenkeel.base.result.matrix import Cause, Patch
from evenkeel.kube.snapshot.views.workloads import Workload
from evenkeel.model.impact import cluster_version
from evenkeel.model.simulation.model import Owner
from evenkeel.model.simulation.registry import adapter_for

MEMBER_CONTROLS = ("APP-01", "LCM-12", "LCM-16", "LCM-17", "LCM-18")
"""The controls that report a workload with too few pods. Which of them does so depends on the product."""
SCALING_CHECK = "first check that the operator supports scaling a running cluster"


def cluster_cause(code: CauseCode, name: str, problem: str, remedy: str = "", *controls: str) -> Cause:
    """Return a cause that lies in the cluster component `name` and cannot be fixed in a workload."""
    return Cause(code=code, object=name, what=problem, remedy=remedy, controls=list(controls))


def workload_cause(
    code: CauseCode,
    owner: Owner,
    problem: str,
    remedy: str = "",
    *controls: str,
    patch: Callable[[Workload], Patch | None] = lambda _: None,
) -> Cause:
    """Return a cause that lies in the owner. `controls` are the ids of the controls that check for it.

    `patch` builds the fix from the owner's workload. The cause has no patch if an operator manages the workload, or if
    the cluster is too old for the patch. In the second case, the remedy names the version that is needed.
    """
    offered = None
    if owner.workload is not None and owner.operator is None and (wanted := patch(owner.workload)):
        offered = cluster_version.for_cluster(wanted, owner.workload.snapshot)
        if offered is None:
            remedy += f" (its patch needs Kubernetes 1.{cluster_version.needed_minor(wanted)})"
    return Cause(
        code=code,
        object=owner.reference,
        what=problem,
        remedy=remedy,
        controls=list(controls),
        patch=offered,
    )


def scaling_remedy(owner: Owner, general_remedy: str) -> str:
    """Return the remedy for an owner with too few pods.

    If an operator manages the pods, this is the advice of the operator's adapter. Without such advice it is
    `general_remedy`, with a warning that the operator may not support scaling.
    """
    if owner.operator is None:
        return general_remedy
    adapter = adapter_for(owner)
    return (adapter.scaling_remedy(owner) if adapter else "") or f"{general_remedy}; {SCALING_CHECK}"


def with_reason(problem: str, reason: str) -> str:
    """Return the problem, followed by the scheduler's reason if there is one."""
    return f"{problem} ({reason})" if reason else problem
