"""Admission: the webhooks and quotas that can reject a new pod or an eviction.

Source: Kubernetes documentation, "Dynamic Admission Control" and "Resource Quotas".
"""

from __future__ import annotations

from collections.abc import Callable

from evenkeel.kube import selectors
from evenkeel.model.scheduling.pods import PodInfo
from evenkeel.model.simulation.endpoints import Endpoints
from evenkeel.model.simulation.model import Backend, Cluster, SimulatedPod
from evenkeel.model.simulation.quotas import REPLICA_SET_COUNT, Quota
from evenkeel.model.simulation.timeline import Obstacle, ObstacleKind


class Admission:
    """The state of admission in one simulation.

    `assume_worst()` decides what may go either way, such as whether a webhook's CEL conditions match. It is true only
    in the pessimistic runs of a simulation.
    """

    def __init__(self, cluster: Cluster, endpoints: Endpoints, assume_worst: Callable[[], bool]) -> None:
        self._cluster = cluster
        self._endpoints = endpoints
        self._assume_worst = assume_worst
        self._charged: dict[tuple[Quota, str], int] = {}
        self._released: set[SimulatedPod] = set()

    def admit(self, pod: SimulatedPod) -> Obstacle | None:
        """Charge a new pod to its quotas and return None, or return why it is rejected."""
        refusal = self.refusal(pod, pod.info)
        if refusal is None:
            self._charge(pod.info, 1)
        return refusal

    def refusal(self, pod: SimulatedPod, info: PodInfo, count: int = 1) -> Obstacle | None:
        """Return why `count` more pods of the owner of `pod` that look like `info` would be rejected, or None."""
        if pod.owner.defect:
            return Obstacle(ObstacleKind.DEFECT, pod, detail=pod.owner.defect)
        for quota in self._cluster.quotas.get(info.namespace, ()):
            if resource := quota.unspecified(info):
                return Obstacle(ObstacleKind.QUOTA_UNSPECIFIED, pod, quota.reference, resource)
            for resource, amount in quota.usage(info).items():
                if count * amount > quota.free[resource] - self._charged.get((quota, resource), 0):
                    return Obstacle(ObstacleKind.QUOTA, pod, quota.reference, resource)
        return self.webhook_refusal(pod, "pods")

    def replica_set_refusal(self, pod: SimulatedPod) -> Obstacle | None:
        """Return why the Deployment of the pod could not start a rollout with a new ReplicaSet, or None."""
        for quota in self._cluster.quotas.get(pod.info.namespace, ()):
            if quota.free.get(REPLICA_SET_COUNT, 1) < 1:
                return Obstacle(ObstacleKind.QUOTA, pod, quota.reference, REPLICA_SET_COUNT)
        return self.webhook_refusal(pod, "rollout")

    def webhook_refusal(self, pod: SimulatedPod, resource: str) -> Obstacle | None:
        """Return the webhook that is down and rejects the creation of `resource` for the pod, or None."""
        labels = {} if resource == "pods/eviction" else pod.info.labels  # an Eviction has no labels
        for hook in self._cluster.webhooks:
            if (
                resource in hook.resources
                and self._is_down(hook.backend)
                and selectors.matches_or_absent(hook.webhook.namespace_selector, pod.info.namespace_labels)
                and selectors.matches_or_absent(hook.webhook.object_selector, labels)
                and (not hook.webhook.match_conditions or self._assume_worst())
            ):
                return Obstacle(ObstacleKind.WEBHOOK, pod, hook.configuration, hook.backend.key)
        return None

    def _is_down(self, backend: Backend) -> bool:
        """Return whether calls to a webhook fail.

        If it has only terminating pods, that depends on how the API server reaches it, so it fails only in the worst
        case.
        """
        if not self._endpoints.can_answer(backend, self._assume_worst):
            return True
        return not self._endpoints.has_ready_pod(backend) and self._assume_worst()

    def release(self, pod: SimulatedPod) -> None:
        """Stop charging an admitted pod to its quotas. Only the first call has an effect."""
        if pod not in self._released:
            self._released.add(pod)
            self._charge(pod.info, -1)

    def _charge(self, pod: PodInfo, sign: int) -> None:
        for quota in self._cluster.quotas.get(pod.namespace, ()):
            for resource, amount in quota.usage(pod).items():
                self._charged[quota, resource] = self._charged.get((quota, resource), 0) + sign * amount
