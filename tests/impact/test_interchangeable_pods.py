"""For interchangeable pods the matrix skips most nodes and zones. The result must be the same as without skipping."""

from __future__ import annotations

from itertools import product

import pytest

from evenkeel import profile
from evenkeel.impact import cluster_model
from evenkeel.impact.backend import service_backend
from evenkeel.impact.scenarios import ESTIMATORS
from evenkeel.result.matrix import Scenario
from evenkeel.snapshot.views.services import Services
from tests.impact.clusters import Manifest, node, pdb, pods, shop_object, snapshot, web

NODES = [node("a", "east"), node("b", "east"), node("c", "west"), node("d")]
PLACEMENTS = [nodes for count in (1, 2, 3) for nodes in product("abcd", repeat=count)]


def lease(holder: str) -> Manifest:
    manifest = shop_object(
        "Lease", "kube-controller-manager", "coordination.k8s.io/v1", spec={"holderIdentity": f"{holder}_1"}
    )
    manifest["metadata"]["namespace"] = "kube-system"
    return manifest


@pytest.mark.parametrize("leading", ["a", "c", "d"])
@pytest.mark.parametrize("unavailable", [0, 1])
def test_the_estimate_is_the_same_as_when_every_node_and_zone_is_tried(leading: str, unavailable: int) -> None:
    kubeadm = profile.load("kubeadm")
    for nodes in PLACEMENTS:
        cluster = snapshot(*NODES, *web(len(nodes)), *pods(*nodes), lease(leading), pdb(maxUnavailable=unavailable))
        services = Services(cluster, kubeadm)
        model = cluster_model.build_model(cluster, kubeadm)
        [service] = services.with_selector()
        optimized = service_backend(service, services)
        exhaustive = service_backend(service, services)
        assert optimized.interchangeable
        exhaustive.interchangeable = False
        for scenario in (Scenario.POD, Scenario.NODE, Scenario.ZONE, Scenario.DRAIN):
            assert ESTIMATORS[scenario](optimized, model) == ESTIMATORS[scenario](exhaustive, model), (
                f"{scenario}, pods on {nodes}"
            )
