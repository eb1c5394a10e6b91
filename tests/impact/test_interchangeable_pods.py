"""For interchangeable pods the matrix skips most nodes and zones. The result must be the same as without skipping."""

from __future__ import annotations

from itertools import product

import pytest

from evenkeel import profile
from evenkeel.impact import world
from evenkeel.impact.backend import behind
from evenkeel.impact.losses import ESTIMATES
from evenkeel.result.matrix import Scenario
from evenkeel.snapshot.views.services import Services
from tests.impact.clusters import Made, budget, named, node, pods, snapshot, web

NODES = [node("a", "east"), node("b", "east"), node("c", "west"), node("d")]
PLACEMENTS = [nodes for count in (1, 2, 3) for nodes in product("abcd", repeat=count)]


def lease(holder: str) -> Made:
    made = named("Lease", "kube-controller-manager", "coordination.k8s.io/v1", spec={"holderIdentity": f"{holder}_1"})
    made["metadata"]["namespace"] = "kube-system"
    return made


@pytest.mark.parametrize("leading", ["a", "c", "d"])
@pytest.mark.parametrize("unavailable", [0, 1])
def test_the_estimate_is_the_same_as_when_every_place_is_tried(leading: str, unavailable: int) -> None:
    kubeadm = profile.load("kubeadm")
    for nodes in PLACEMENTS:
        read = snapshot(*NODES, *web(len(nodes)), *pods(*nodes), lease(leading), budget(maxUnavailable=unavailable))
        services, here = Services(read, kubeadm), world.of(read, kubeadm)
        [service] = services.selecting()
        quick, thorough = behind(service, services), behind(service, services)
        assert quick.interchangeable
        thorough.interchangeable = False
        for loss in (Scenario.POD, Scenario.NODE, Scenario.ZONE, Scenario.DRAIN):
            assert ESTIMATES[loss](quick, here) == ESTIMATES[loss](thorough, here), f"{loss}, pods on {nodes}"
