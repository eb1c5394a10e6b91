"""Follows the Ready pods of every Service and workload during one disruption, independently of the estimates.

It watches pods instead of EndpointSlices, because the EndpointSlice controller merges changes when it is busy, which
would hide a short outage.
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Collection, Iterator, Mapping, Sequence
from dataclasses import dataclass, field

from evenkeel.audit.rehearsal.explanations import Explanation, explain_missing_pods
from evenkeel.audit.rehearsal.outcome import RehearsedImpact
from evenkeel.audit.rehearsal.state import ClusterState
from evenkeel.base.result.matrix import Effect
from evenkeel.kube.objects.networking import Service
from evenkeel.kube.objects.pod import Pod
from evenkeel.kube.snapshot.snapshot import by_namespace
from evenkeel.kube.snapshot.views.indexes import selects

_SERVICE_PREFIX = "Service "


@dataclass
class _Backends:
    """The pods of one Service or workload."""

    ready: dict[str, str] = field(default_factory=dict)  # the node of each Ready pod, by uid
    workloads: set[str] = field(default_factory=set)
    ready_before: int = 0
    lost: int = 0  # Ready pods on the nodes that failed
    interrupted: bool = False
    blocked_by: Explanation | None = None


class Observer:
    """Records what happens from its creation until `finish` is called."""

    def __init__(self, state: ClusterState) -> None:
        self._state = state
        self._services = by_namespace(state.api.list(Service).items)
        self._backends: dict[str, _Backends] = defaultdict(_Backends)
        self.failed_nodes: set[str] = set()
        self.spared_nodes: set[str] = set()  # those that an upgrade has not replaced
        with state.lock:
            for pod in state.list(Pod):
                self._record(pod, gone=False)
            for backends in self._backends.values():
                backends.ready_before = len(backends.ready)
            state.pod_listener = self._record

    def record_failure(self, nodes: Collection[str]) -> None:
        """Record that these nodes fail now. Their pods serve no more requests, although they are still Ready."""
        with self._state.lock:
            self.failed_nodes.update(nodes)
            for backends in self._backends.values():
                for uid in [uid for uid, node in backends.ready.items() if node in self.failed_nodes]:
                    backends.lost += 1
                    _remove(backends, uid)

    def record_refused_evictions(self, refusals: Sequence[tuple[Pod, str]]) -> None:
        """Record that a drain can't finish because of these pods, each given with the reason."""
        explanations = explain_missing_pods(self._state, self.failed_nodes)
        with self._state.lock:
            for pod, reason in refusals:
                for backends in self._backends_of(pod):
                    backends.blocked_by = _explain(backends, explanations, reason)

    def record_unfinished_rollout(self, workload: str, reason: str) -> None:
        """Record that the rollout of a workload, given by its reference, can't finish."""
        explanations = explain_missing_pods(self._state, self.failed_nodes)
        with self._state.lock:
            self._backends[workload].workloads.add(workload)
            for backends in self._backends.values():
                if workload in backends.workloads:
                    backends.blocked_by = _explain(backends, explanations, reason)

    def finish(self) -> tuple[dict[str, RehearsedImpact], dict[str, RehearsedImpact]]:
        """Stop observing, and return the outcomes by Service and by workload."""
        with self._state.lock:
            self._state.pod_listener = None
        explanations = explain_missing_pods(self._state, self.failed_nodes)
        services, workloads = {}, {}
        for reference, backends in sorted(self._backends.items()):
            if not backends.ready_before and backends.blocked_by is None:
                continue
            outcome = _outcome(backends, backends.blocked_by or _explain(backends, explanations))
            if outcome.effect is Effect.OK and not self.spared_nodes.isdisjoint(backends.ready.values()):
                continue  # a pod is on a node that the upgrade did not replace, so `ok` would prove nothing
            if reference.startswith(_SERVICE_PREFIX):
                services[reference.removeprefix(_SERVICE_PREFIX)] = outcome
            else:
                workloads[reference] = outcome
        return services, workloads

    def _record(self, pod: Pod, gone: bool) -> None:
        serves = not gone and pod.ready and pod.spec.node_name not in self.failed_nodes
        for backends in self._backends_of(pod):
            if serves:
                backends.ready[pod.metadata.uid] = pod.spec.node_name
            else:
                _remove(backends, pod.metadata.uid)

    def _backends_of(self, pod: Pod) -> Iterator[_Backends]:
        """Yield the records of the pod's workload and of each Service that selects it, and add the workload to them."""
        workload = self._state.workload_reference(pod)
        services = [service for service in self._services.get(pod.namespace, ()) if selects(service, pod.labels)]
        for reference in (workload, *(f"{_SERVICE_PREFIX}{pod.namespace}/{service.name}" for service in services)):
            backends = self._backends[reference]
            backends.workloads.add(workload)
            yield backends


def _remove(backends: _Backends, uid: str) -> None:
    if backends.ready.pop(uid, None) is not None and not backends.ready:
        backends.interrupted = True


def _explain(backends: _Backends, explanations: Mapping[str, Explanation], reason: str = "") -> Explanation:
    """Return `reason`, followed by the explanation for the first of the workloads that lacks a pod."""
    found = (explanations[workload] for workload in sorted(backends.workloads) if workload in explanations)
    explanation = next(found, Explanation(""))
    return explanation._replace(text="; ".join(filter(None, (reason.rstrip("."), explanation.text))))


def _outcome(backends: _Backends, explanation: Explanation) -> RehearsedImpact:
    """Return the impact: stuck if no pod is Ready in the end, or if a drain or rollout is blocked.

    Otherwise it is an outage if no pod was Ready at some moment, and partial if only some were on failed nodes.
    """
    down = bool(backends.ready_before) and not backends.ready
    if down or backends.blocked_by is not None:
        effect = Effect.STUCK
    elif backends.interrupted:
        effect = Effect.OUT
    else:
        effect = Effect.PART if backends.lost else Effect.OK
    return RehearsedImpact(
        effect=effect,
        blocked=effect is Effect.STUCK and not down,
        interrupted=backends.interrupted,
        share=round(backends.lost / backends.ready_before, 3) if effect is Effect.PART else None,
        reason=explanation.text,
        need=explanation.need,
        ready_before=backends.ready_before,
        ready_after=len(backends.ready),
    )
