"""The drain scenario: the pods of a node are evicted, as far as PodDisruptionBudgets allow.

Source: Kubernetes documentation, "Safely Drain a Node".
"""

from __future__ import annotations

from collections.abc import Sequence

from msgspec.structs import replace

from evenkeel.impact import causes
from evenkeel.impact.backend import ASSUMED_LISTEN_DELAY_S, Backend, BackendPod
from evenkeel.impact.cluster_model import ClusterModel
from evenkeel.impact.estimate import NO_IMPACT, Estimate, needs_intervention, partial_outage, worst_estimate
from evenkeel.impact.replacement import outage_after_eviction, single_node_volume, unschedulable_pod_ids
from evenkeel.kube.objects.policy import PodDisruptionBudget
from evenkeel.kube.quantities import InvalidValueError
from evenkeel.result.matrix import Cause, Effect
from evenkeel.snapshot.snapshot import Snapshot, cached_per_snapshot
from evenkeel.snapshot.views import budgets
from evenkeel.snapshot.views.workloads import Workload


def estimate(backend: Backend, cluster: ClusterModel) -> Estimate:
    """Return the impact of the most harmful node drain. For manifests, assume that all pods may share one node.

    Raises:
        Unreadable: An object that decides the outcome could not be read.
    """
    pod_count = len(backend.pods)
    snapshot = cluster.snapshot
    if (
        len(backend.by_node) > 1
        and backend.interchangeable
        and not any(map(_blocking_budget_cause, backend.by_workload))
    ):
        return NO_IMPACT
    if snapshot.live:
        return worst_estimate(
            _estimate_drain(node, pods, pod_count, snapshot) for node, pods in backend.by_node.items()
        )
    impact = _estimate_drain("", backend.pods, pod_count, snapshot)
    return replace(impact, worst_case_only=impact.worst_case_only or (pod_count > 1 and impact.effect is Effect.OUT))


def _estimate_drain(node: str, pods: Sequence[BackendPod], pod_count: int, snapshot: Snapshot) -> Estimate:
    """Estimate the eviction of `members` from `node`, out of the service's `pod_count` pods.

    Source: Kubernetes documentation, "Safely Drain a Node".
    """
    pods = [
        backend_pod for backend_pod in pods if backend_pod.kind != "DaemonSet"
    ]  # `kubectl drain` does not evict them
    if not pods:
        return NO_IMPACT
    failed_unit = f"Node {node}" if node else ""
    first_pod = pods[0]
    for backend_pod in pods:
        if backend_pod.workload is not None and (blocking := _blocking_budget_cause(backend_pod.workload)):
            return needs_intervention(failed_unit, blocking)
    if len(pods) < pod_count:
        for backend_pod in pods:
            if not backend_pod.has_probe:
                return partial_outage(
                    ASSUMED_LISTEN_DELAY_S,
                    len(pods) / pod_count,
                    failed_unit,
                    causes.no_readiness_probe(backend_pod),
                )
        return NO_IMPACT
    if any(backend_pod.workload is None for backend_pod in pods):
        return needs_intervention(failed_unit, causes.unmanaged_pod(first_pod))
    for backend_pod in pods:
        volume, node_local = single_node_volume(backend_pod, snapshot)
        if node_local:
            return needs_intervention(failed_unit, causes.node_local_volume(backend_pod, volume))
    if (
        node
        and not snapshot.namespace
        and all(id(backend_pod.pod) in unschedulable_pod_ids(snapshot, [node]) for backend_pod in pods)
    ):
        return needs_intervention(failed_unit, causes.unschedulable_replacement(first_pod))
    if any(
        _requires_healthy_pods(budget, snapshot)
        for m in pods
        if m.workload is not None
        for budget in m.workload.budgets
    ):
        snapshot.require_cluster()  # harmless only if the replacements fit
        return NO_IMPACT
    cause = causes.single_replica(first_pod) if pod_count == 1 else causes.no_disruption_budget(first_pod)
    return outage_after_eviction(pods, failed_unit, cause)


@cached_per_snapshot
def _blocking_budget_cause(workload: Workload) -> Cause | None:
    """Return a cause that names the PodDisruptionBudget that blocks every eviction of the workload's pods, or None."""
    for budget in workload.budgets:
        disruptions = workload.snapshot.derive(budgets.check_eviction, budget)
        if disruptions is not None and disruptions.problem:
            return causes.budget_blocks_evictions(budget, disruptions.problem)
    return None


def _requires_healthy_pods(budget: PodDisruptionBudget, snapshot: Snapshot) -> bool:
    """Return whether the budget requires at least one Ready pod. With one replica and maxUnavailable 1 it does not.

    Source: Kubernetes documentation, "Specifying a Disruption Budget for your Application".
    """
    try:
        return budgets.desired_healthy(budget, snapshot.derive(budgets.selected_replicas, budget)) > 0
    except InvalidValueError:
        return True
