"""The pod failure scenario: a pod is killed, is deleted or runs out of memory."""

from __future__ import annotations

from evenkeel.impact import causes, leaders
from evenkeel.impact.backend import ASSUMED_LISTEN_DELAY_S, Backend, BackendPod
from evenkeel.impact.cluster_model import ClusterModel
from evenkeel.impact.estimate import (
    NO_IMPACT,
    Estimate,
    full_outage,
    needs_intervention,
    partial_outage,
    worst_estimate,
)
from evenkeel.impact.replacement import deadlocking_webhook


def estimate(backend: Backend, cluster: ClusterModel) -> Estimate:
    """Return the impact of the most harmful pod failure.

    The pod is removed from the endpoints of its Services at once, and its controller creates a replacement.

    Source: Kubernetes documentation, "Pod Lifecycle".
    """
    if len(backend.pods) > 1 and backend.interchangeable:
        return NO_IMPACT
    return worst_estimate(_estimate_pod_failure(backend_pod, backend, cluster) for backend_pod in backend.pods)


def _estimate_pod_failure(backend_pod: BackendPod, backend: Backend, cluster: ClusterModel) -> Estimate:
    failed_unit = f"Pod {backend_pod.name}" if backend_pod.pod is not None else ""
    pod_count = len(backend.pods)
    if pod_count == 1:
        if backend_pod.workload is None:
            return needs_intervention(failed_unit, causes.unmanaged_pod(backend_pod))
        if webhook := deadlocking_webhook(backend_pod, cluster.snapshot):
            return needs_intervention(failed_unit, causes.webhook_deadlock(webhook))
        return full_outage(backend_pod.startup_s, failed_unit, causes.single_replica(backend_pod))
    if (election := leaders.find_election(backend_pod, cluster.snapshot)) is not None:
        return election.outage_if_killed(backend_pod, pod_count, failed_unit)
    if (
        backend.local_traffic_policy
        and not backend.nodes_health_checked
        and len(backend.by_node.get(backend_pod.node, ())) == 1
    ):
        return partial_outage(
            backend_pod.startup_s, 1 / len(backend.by_node), failed_unit, causes.no_node_health_check(backend_pod)
        )
    if backend_pod.workload is not None and not backend_pod.has_probe:
        return partial_outage(
            ASSUMED_LISTEN_DELAY_S, 1 / pod_count, failed_unit, causes.no_readiness_probe(backend_pod)
        )
    return NO_IMPACT
