"""Lets the real Karpenter replace all nodes of the NodePools, as it does after a change of their machine image.

Karpenter does not wait for the replacements of evicted pods, so timing matters in this scenario. Pods and nodes
therefore start with a delay. Only the wait for the end of a `terminationGracePeriod` is skipped.
"""

from __future__ import annotations

import random
import time
from collections.abc import Callable, Collection, Sequence
from contextlib import suppress
from dataclasses import dataclass
from datetime import UTC, datetime, timedelta

from evenkeel.audit.rehearsal import karpenter, kubelets, node_pools
from evenkeel.audit.rehearsal.api import ApiError, RehearsalError, path
from evenkeel.audit.rehearsal.control_plane import ControlPlane
from evenkeel.audit.rehearsal.node_pools import NodePool
from evenkeel.audit.rehearsal.observer import Observer
from evenkeel.audit.rehearsal.scenarios.drain import is_drained
from evenkeel.audit.rehearsal.scenarios.targets import delete_pods, pods_on
from evenkeel.kube.objects.cluster import Node
from evenkeel.kube.objects.pod import Pod

NODE_TIMEOUT_S = 1800.0  # without the removal of any node, while the copy keeps changing
_EVICTION_RETRY_S = 15.0  # Karpenter repeats a refused eviction after at most 10 s
_DEADLINE_ANNOTATION = "karpenter.sh/nodeclaim-termination-timestamp"
_LAST_SECONDS = timedelta(seconds=10)


@dataclass(frozen=True)
class Rotation:
    """The drift of these pools. No pod takes longer than `slowest_pod_s` to start or to stop."""

    pools: Sequence[NodePool]
    slowest_pod_s: float
    progress: Callable[[str], None]

    def __call__(self, plane: ControlPlane, observer: Observer, names: Sequence[str]) -> None:
        """Replace the named nodes in a random order, and record the pods that keep Karpenter from removing one."""
        old_nodes = _node_names(plane)
        node_start_s = min(pool.node_start_s for pool in self.pools)
        karpenter.install(plane, karpenter.definitions(plane))
        for pool in self.pools:
            plane.api.create(pool.manifest())
            for node in pool.nodes:
                karpenter.adopt(plane, node.node, pool.claim(node.node))
        plane.restart_kubelets(kubelets.TIMED_STAGES)
        karpenter.start(plane, node_start_s, node_pools.instance_types(self.pools))
        karpenter.drift(plane, random.sample(names, len(names)))
        karpenter.set_budgets(plane, {pool.name: pool.budgets for pool in self.pools})
        self._follow(plane, set(names), max(node_start_s, self.slowest_pod_s))
        plane.processes.kill(karpenter.NAME)
        plane.settle(confirm=True)
        observer.spared_nodes = old_nodes & _node_names(plane)
        staying = filter(is_drained, pods_on(plane.state, observer.spared_nodes.intersection(names)))
        observer.record_refused_evictions([(pod, why) for pod in staying if (why := karpenter.refusal(plane, pod))])

    def _follow(self, plane: ControlPlane, names: set[str], longest_wait_s: float) -> None:
        """Wait until Karpenter has removed the named nodes and all pods are scheduled, or has nothing left to do.

        `longest_wait_s` is the longest time that a node or a pod takes to start or to stop. If nothing changes for
        longer than that and a retry of the evictions, the drains are blocked, and their deadlines are brought forward.
        """
        remaining, removed_at = names, time.monotonic()
        for idle_s in karpenter.while_active(plane, longest_wait_s):
            nodes, pods = _node_names(plane), plane.state.list(Pod)
            # The pod garbage collector does not run in the copy.
            delete_pods(plane, [pod for pod in pods if pod.spec.node_name not in ("", *nodes)], grace_s=0)
            if remaining != names & nodes:
                remaining, removed_at = names & nodes, time.monotonic()
                self.progress(f"Karpenter has removed {len(names - remaining)} of {len(names)} nodes")
            if not remaining and all(pod.spec.node_name for pod in pods):
                return
            if time.monotonic() - removed_at > NODE_TIMEOUT_S:
                raise RehearsalError(f"Karpenter removed no node in {NODE_TIMEOUT_S / 60:.0f} minutes, but kept trying")
            if idle_s > longest_wait_s + _EVICTION_RETRY_S:
                _skip_to_deadlines(plane, remaining)


def _node_names(plane: ControlPlane) -> set[str]:
    return {node.name for node in plane.state.list(Node)}


def _skip_to_deadlines(plane: ControlPlane, nodes: Collection[str]) -> None:
    """Bring forward the deadline of each of these nodes' drains that has one."""
    soon = (datetime.now(UTC) + _LAST_SECONDS).replace(microsecond=0)
    for claim in karpenter.node_claims(plane):
        name, deadline = claim["metadata"]["name"], claim["metadata"].get("annotations", {}).get(_DEADLINE_ANNOTATION)
        if name in nodes and deadline and datetime.fromisoformat(deadline) > soon:
            changes = {"metadata": {"annotations": {_DEADLINE_ANNOTATION: soon.isoformat()}}}
            with suppress(ApiError):  # it is gone already
                plane.api.request("PATCH", path("NodeClaim", name=name), changes)
