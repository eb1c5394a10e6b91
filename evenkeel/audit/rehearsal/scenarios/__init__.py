"""Causes one disruption on a local control plane and observes it.

`rehearse` takes a `RehearsedDisruption`, starts an observer, and calls the function that `ACTIONS` lists for the
scenario. That function disrupts the local cluster and waits until it has settled. The returned `Result` has the outcome
for every Service and workload. Read `rehearse` below first, and then `pod_kill.py`, the simplest scenario.
"""

from __future__ import annotations

import time
from collections.abc import Callable, Mapping, Sequence

from evenkeel.audit.rehearsal.api import RehearsalError
from evenkeel.audit.rehearsal.control_plane import ControlPlane
from evenkeel.audit.rehearsal.observer import Observer
from evenkeel.audit.rehearsal.outcome import RehearsedDisruption, Result
from evenkeel.audit.rehearsal.scenarios import drain, node_failure, pod_kill, rollout
from evenkeel.base.result.matrix import Scenario
from evenkeel.kube.objects.cluster import Node

Action = Callable[[ControlPlane, Observer, Sequence[str]], None]
ACTIONS: Mapping[Scenario, Action] = {
    Scenario.DRAIN: drain.drain,
    Scenario.NODE: node_failure.fail,
    Scenario.ZONE: node_failure.fail,
    Scenario.CONTROL_PLANE: node_failure.fail,
    Scenario.SPOT: node_failure.reclaim,
    Scenario.ROLLOUT: rollout.restart,
    Scenario.POD: pod_kill.kill,
    Scenario.UPGRADE: drain.upgrade,
}
"""The function that causes each scenario. It returns when the cluster has settled."""


def rehearse(plane: ControlPlane, disruption: RehearsedDisruption, action: Action | None = None) -> Result:
    """Cause a disruption and return its outcomes. After an earlier one, the cluster is first reset to its checkpoint.

    `action` replaces the scenario's usual one.

    Raises:
        RehearsalError: A target does not exist, the cluster does not settle, or a node failed that should not have.
    """
    if plane.disrupted:
        plane.reset()
    plane.disrupted = True
    started = time.monotonic()
    ready_nodes = {node.name for node in plane.state.list(Node) if node.ready}
    observer = Observer(plane.state)
    (action or ACTIONS[disruption.scenario])(plane, observer, disruption.targets)
    services, workloads = observer.finish()
    not_ready = {node.name for node in plane.state.list(Node) if not node.ready}
    if unexpected := sorted(ready_nodes & not_ready - observer.failed_nodes):
        raise RehearsalError(f"node {unexpected[0]} of the copy failed by itself, so the result is void; try again")
    seconds = round(time.monotonic() - started, 1)
    left = sorted(observer.spared_nodes.intersection(disruption.targets))
    return Result(disruption=disruption, services=services, workloads=workloads, nodes_left=left, seconds=seconds)
