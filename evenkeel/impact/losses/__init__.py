"""What each loss costs what serves behind a Service."""

from __future__ import annotations

from collections.abc import Callable, Mapping

from evenkeel.impact.backend import Backend
from evenkeel.impact.estimate import Estimate
from evenkeel.impact.losses import drain, node, pod, rollout
from evenkeel.impact.world import World
from evenkeel.result.matrix import Scenario
from evenkeel.snapshot.snapshot import NotApplicable


def _balancer(backend: Backend, world: World) -> Estimate:
    """Services do not depend on it. Those in front of a Service belong to its provider and can't be seen."""
    raise NotApplicable("only clients of the API go through its load balancers")


def _upgrade(backend: Backend, world: World) -> Estimate:
    """Every node is drained and restarted, one after the other: the worst drain, at least once."""
    if not world.snapshot.live:
        raise NotApplicable("manifests don't show the cluster's nodes")
    return drain.estimate(backend, world)


ESTIMATES: Mapping[Scenario, Callable[[Backend, World], Estimate]] = {
    Scenario.POD: pod.estimate,
    Scenario.NODE: node.estimate,
    Scenario.ZONE: node.of_zone,
    Scenario.MASTER: node.of_master,
    Scenario.BALANCER: _balancer,
    Scenario.DRAIN: drain.estimate,
    Scenario.ROLLOUT: rollout.estimate,
    Scenario.UPGRADE: _upgrade,
}
"""They raise `NotApplicable` for what can't happen to a service."""

FAULTS = {
    Scenario.POD: "F-01",
    Scenario.NODE: "F-04",
    Scenario.ZONE: "F-09",
    Scenario.MASTER: "F-10",
    Scenario.BALANCER: "F-20",
    Scenario.DRAIN: "F-08",
    Scenario.ROLLOUT: "F-26",
    Scenario.UPGRADE: "",  # no single fault does it
}
"""The fault that tests a loss, whose budget says how long it may last."""
