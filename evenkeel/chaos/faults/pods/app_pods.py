"""Selects pods of the application as victims, and checks their PodDisruptionBudgets."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from http import HTTPStatus
from typing import Any

from evenkeel.chaos.context.aim import NamedPod, pods_with, why_not_selectable
from evenkeel.chaos.context.application import behind_service
from evenkeel.chaos.context.experiment_context import ExperimentContext, targeted
from evenkeel.chaos.faults.victim import NoVictimError, Victim
from evenkeel.chaos.safety.preflight import Refusal, budget_violations, read_budgets
from evenkeel.kube.objects.cluster import Lease
from evenkeel.kube.objects.pod import Pod
from evenkeel.kube.objects.policy import PodDisruptionBudget
from evenkeel.kube.rest import Rest, RestError, resource_path
from evenkeel.kube.selectors import matches, matches_map
from evenkeel.kube.snapshot.views.leases import holder_hostname
from evenkeel.model.simulation.registry import CUSTOM_WORKLOADS


def ready_pods(context: ExperimentContext, sort_key: Callable[[Pod], Any] = lambda pod: pod.name) -> list[Pod]:
    """Return the application's Ready pods, by default in order of name.

    If the application is a custom resource that was named by its Service, only the pods behind that Service are
    returned. Pods that another fault has hit are left out. If the fault is aimed at a named pod, that pod comes first.

    Raises:
        ClusterError: No pod is Ready, or the named pod is not one of them.
    """
    serving = behind_service(context.rest, context.applications[0], context.app_pods())
    pods = sorted((pod for pod in serving if pod.ready and not context.is_lost_to_others(pod)), key=sort_key)
    if isinstance(context.on, NamedPod):
        uid = context.on.read(context.rest).metadata.uid
        if all(pod.metadata.uid != uid for pod in pods):
            advice = f"name one of {', '.join(pod.name for pod in pods)}" if pods else "wait until it is"
            raise NoVictimError(
                f"{context.on} is not a Ready pod of {context.app}, or another fault has hit it; {advice}"
            )
        pods.sort(key=lambda pod: pod.metadata.uid != uid)
    if not pods:
        raise NoVictimError(f"{context.app} has no Ready pod; deploy it or wait for it")
    return pods


def labelled_pods(context: ExperimentContext, labels: str) -> list[Pod]:
    own = {pod.metadata.uid for app_context in targeted(context) for pod in app_context.app_pods()}
    return [pod for pod in pods_with(context.rest, context.app_namespace, labels) if pod.metadata.uid in own]


def labelled_victim(context: ExperimentContext, labels: str, variant: str) -> Victim:
    pods = labelled_pods(context, labels)
    if not pods or any(map(why_not_selectable, pods)) or any(map(context.is_lost_to_others, pods)):
        raise NoVictimError(f"{context.on} must be Ready, controlled, and spared by other faults; wait until they are")
    return Victim.from_pods(*pods, reason=f"all with {labels}", variant=variant)


def leaders_first(context: ExperimentContext) -> list[Pod]:
    """Put the pods that hold a Lease first, if Leases may be read, because losing a standby would test nothing."""
    try:
        leases = context.rest.items(resource_path("coordination.k8s.io/v1/leases", context.app_namespace), Lease)
    except RestError as error:
        if error.status != HTTPStatus.FORBIDDEN:
            raise
        leases = []
    holders = {holder_hostname(lease.spec.holder_identity or "") for lease in leases}
    return ready_pods(context, sort_key=lambda pod: (pod.name not in holders, pod.name))


def require_allowed_disruption(context: ExperimentContext, victim: Victim) -> list[Refusal]:
    """Return a refusal for each PodDisruptionBudget that does not allow the loss of the victim's pods.

    Pods that another fault has hit count as lost too, even if they still look Ready. An application that loses all of
    its Ready pods is not checked here: that needs the user's consent to an outage, which overrides a budget.
    """
    lost: list[Pod] = []
    for app_context in targeted(context):  # one budget may select the pods of several applications
        pods = app_context.app_pods()
        hit_by_others = [pod for pod in pods if pod.ready and context.is_lost_to_others(pod)]
        if not includes_all_ready_pods(victim, [pod for pod in pods if pod not in hit_by_others]):
            lost += [pod for pod in pods if pod.metadata.uid in victim.uids or pod in hit_by_others]
    return budget_violations(binding_budgets(context.rest, victim.namespace), lost) if lost else []


def binding_budgets(rest: Rest, namespace: str) -> list[PodDisruptionBudget]:
    """Return the PodDisruptionBudgets of a namespace that a fault must respect. Raises `RestError`.

    An operator's budget for its primary is left out if another member can take over. Such a budget never allows a
    disruption. It only delays an eviction until the operator has switched over, and does not keep the Service up.
    """
    return [budget for budget in read_budgets(rest, namespace) if not _awaits_switchover(rest, budget)]


def _awaits_switchover(rest: Rest, budget: PodDisruptionBudget) -> bool:
    """Return whether an operator's budget selects its primary, and another node has a Ready member to take over."""
    owner = budget.controller
    custom = CUSTOM_WORKLOADS.get(owner.kind) if owner is not None else None
    if owner is None or custom is None:
        return False
    pods = rest.items(resource_path("pods", budget.namespace), Pod)
    members = [pod for pod in pods if custom.owner_name(pod) == owner.name]
    selected = [pod for pod in members if matches(budget.spec.selector, pod.labels)]
    if len(selected) != 1 or not matches_map(custom.switchover_labels, selected[0].labels):
        return False
    return any(pod.ready and pod.spec.node_name != selected[0].spec.node_name for pod in members)


def includes_all_ready_pods(victim: Victim, pods: Sequence[Pod]) -> bool:
    """Return whether `victim` includes every Ready pod among `pods`."""
    return all(pod.metadata.uid in victim.uids for pod in pods if pod.ready)


def exhausted_budgets(context: ExperimentContext, pods: Sequence[Pod]) -> list[Refusal]:
    """Return a refusal for each PodDisruptionBudget that selects one of `pods` and allows no disruption now."""
    return [
        Refusal(
            f"PodDisruptionBudget {budget.namespace}/{budget.name}",
            "allows no disruption at the moment",
            "wait until all its pods are Ready; a budget that never allows any blocks all maintenance",
        )
        for namespace in sorted({pod.namespace for pod in pods})
        for budget in binding_budgets(context.rest, namespace)
        if any(pod.namespace == namespace and matches(budget.spec.selector, pod.labels) for pod in pods)
        and is_exhausted(budget)
    ]


def is_exhausted(budget: PodDisruptionBudget) -> bool:
    return not (budget.status and budget.status.disruptions_allowed)
