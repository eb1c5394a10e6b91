"""Shortens a node failure by evicting the node's pods early, if all requests succeed while the pods wait.

The cluster keeps Kubernetes' default tolerations. So the estimates, the user's own tests, and any fault that causes an
outage still have the real eviction delay.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable
from contextlib import suppress
from dataclasses import dataclass
from math import inf

from evenkeel.base import progress
from evenkeel.base.timing import clock
from evenkeel.chaos.experiment.experiment_run import ExperimentRun
from evenkeel.chaos.prove.plan.durations import STEADY_BEFORE_EVICTION_S
from evenkeel.chaos.safety import overlap
from evenkeel.kube.objects.pod import Pod
from evenkeel.kube.rest import RestError
from evenkeel.kube.snapshot.views.eviction import DEFAULT_TOLERATION_S, NODE_FAILURE_TAINTS, eviction_delay_s

POLL_S = 2.0
UNREACHABLE = NODE_FAILURE_TAINTS[1]


@dataclass
class EvictionWait:
    """Deletes the pods of the run's failed nodes, as the taint-eviction controller would later."""

    run: ExperimentRun
    is_steady: Callable[[], bool]  # whether the latest calls of all clients have succeeded
    _polled: float = -inf
    _tainted: float = inf
    _steady_since: float = inf
    _is_over: bool = False

    def poll(self) -> None:
        """Evict the pods once the nodes are tainted and the clients have been steady for long enough.

        The skipped seconds are recorded in the run's times. An eviction that an API error has interrupted is resumed.
        """
        now = clock.now()
        if self._is_over or now < self._polled + POLL_S:
            return
        self._polled = now
        with suppress(RestError):  # an API server may have failed with the zone; the next poll tries again
            if self._tainted == inf and self._are_nodes_tainted():
                self._tainted = now
            # Steady time counts only once the nodes are tainted, and starts again after any failure. `inf` means "not
            # yet".
            self._steady_since = min(self._steady_since, now) if self._tainted < inf and self.is_steady() else inf
            if self._steady_since + STEADY_BEFORE_EVICTION_S <= now or self.run.times.skipped_s:
                self._evict(now)

    def _are_nodes_tainted(self) -> bool:
        return all(
            any((taint.key, taint.effect) == (UNREACHABLE, "NoExecute") for taint in node.spec.taints or ())
            for node in self.run.context.nodes()
            if node.name in self.run.victim.nodes
        )

    def _evict(self, now: float) -> None:
        rest, times = self.run.context.rest, self.run.times
        selectors = ({"fieldSelector": f"spec.nodeName={node}"} for node in self.run.victim.nodes)
        pods = _evictable(pod for selector in selectors for pod in rest.items("/api/v1/pods", Pod, selector))
        remaining_s = self._tainted + DEFAULT_TOLERATION_S - now
        if not pods or remaining_s <= 0:
            return
        # Record the skipped time before deleting, because a request that fails may still have deleted its pod.
        if not times.skipped_s:
            times.evicted_early, times.skipped_s = now, remaining_s
            progress.report(f"all requests succeed, so the pods are evicted {remaining_s:.0f} s early")
        for pod in pods:
            overlap.delete_pod(rest, pod)
        self._is_over = True


def _evictable(pods: Iterable[Pod]) -> list[Pod]:
    """Return the pods that are waiting for their eviction.

    The list is empty while any of them has a toleration other than the default. An early eviction would then change the
    order in which the pods are evicted.
    """
    waiting = [pod for pod in pods if not pod.metadata.deletion_timestamp and _delay_s(pod) < inf]
    return waiting if all(_delay_s(pod) == DEFAULT_TOLERATION_S for pod in waiting) else []


def _delay_s(pod: Pod) -> float:
    return eviction_delay_s(pod.spec.tolerations, UNREACHABLE, admitted=True)
