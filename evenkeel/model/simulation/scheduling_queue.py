"""Models the scheduler's queue: the pods to try next, and the events after which an unschedulable pod is retried.

Source: Kubernetes documentation, "Scheduling Framework", section "QueueingHint".
"""

from __future__ import annotations

from collections.abc import Iterable

from evenkeel.kube.objects.pod import LabelSelector
from evenkeel.model.scheduling.pods import PodInfo
from evenkeel.model.simulation.model import SimulatedPod

_ANY_NAMESPACE = ""
FLUSH_S = 300.0
"""After this long, an unschedulable pod is tried again even if the scheduler noticed no change that could help it."""


class SchedulingQueue:
    """Pods wait in `active` for the next scheduling cycle, or in `unschedulable` for a change in the cluster."""

    def __init__(self) -> None:
        self.active: dict[SimulatedPod, None] = {}
        self.unschedulable: dict[SimulatedPod, None] = {}
        self._watching: dict[str, dict[SimulatedPod, None]] = {}  # by the namespace of the pods that they watch

    def add(self, pods: Iterable[SimulatedPod]) -> None:
        """Queue the pods for the next cycle."""
        self.active.update(dict.fromkeys(pods))

    def remove(self, pod: SimulatedPod) -> None:
        """Forget a pod that was bound or deleted."""
        self.active.pop(pod, None)
        self.unschedulable.pop(pod, None)

    def mark_unschedulable(self, pod: SimulatedPod) -> None:
        """Set the pod aside until something changes."""
        self.unschedulable[pod] = None
        info = pod.info
        # If the pod's rules refer to other pods, register it for `retry_related` under the namespace of those pods.
        if terms := [*info.affinity, *info.anti_affinity, *(term for _, term in info.required_spread)]:
            local = all(term.namespaces == (info.namespace,) and term.namespace_selector is None for term in terms)
            self._watching.setdefault(info.namespace if local else _ANY_NAMESPACE, {})[pod] = None

    def retry_all(self) -> None:
        """Queue all unschedulable pods, because a node has more to offer."""
        self.add(self.unschedulable)

    def retry_related(self, changed: PodInfo, *, bound: bool = False) -> None:
        """Queue the unschedulable pods that may be helped by a pod that was `bound`, or else deleted or removed."""
        for namespace in (_ANY_NAMESPACE, changed.namespace) if self.unschedulable else ():
            for pod in self._watching.get(namespace, ()):
                if pod in self.unschedulable and _is_hinted(pod.info, changed, bound):
                    self.active[pod] = None


def _is_hinted(waiting: PodInfo, changed: PodInfo, bound: bool) -> bool:
    """Return whether the scheduler notices that a change concerns the waiting pod.

    For affinity, it overlooks pods that a namespaceSelector selects, and the end of the last pod of the same group.

    Source: observed with kube-scheduler 1.36.
    """
    terms = [*waiting.anti_affinity, *(term for _, term in waiting.required_spread)]
    if bound:
        terms += [
            term
            for term in waiting.affinity
            if changed.namespace in term.namespaces or term.namespace_selector == LabelSelector()
        ]
    return any(term.matches(changed) for term in terms)
