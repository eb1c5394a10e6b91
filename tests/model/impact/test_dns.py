"""Where a scenario takes cluster DNS down, a service that uses it is not plainly `ok`."""

from __future__ import annotations

import pytest

from evenkeel.base.result.matrix import Scenario
from evenkeel.report import matrix
from tests.model.impact.clusters import Manifest, cell, estimate_matrix, node, pods, shop_object, web


def cluster(*dns_nodes: str, spec: Manifest | None = None, dns_ready: bool = True) -> list[Manifest]:
    """Return a control-plane node `m`, shop/web on the workers `a` and `b`, and DNS pods on these nodes."""
    control_plane = node("m")
    labels = {"k8s-app": "kube-dns"}
    control_plane["metadata"]["labels"]["node-role.kubernetes.io/control-plane"] = ""
    dns_pods = pods(*dns_nodes, kind="")
    for pod in dns_pods:
        pod["status"]["conditions"][0]["status"] = str(dns_ready)
    dns = [shop_object("Service", "kube-dns", spec={"selector": labels}), *dns_pods]
    for manifest in dns:
        manifest["metadata"] |= {"namespace": "kube-system", "labels": labels}
    return [control_plane, node("a"), node("b"), *web(2, spec=spec), *pods("a", "b", spec=spec), *dns]


@pytest.mark.parametrize(
    ("spec", "expected"),
    [
        ({}, "ok*"),
        ({"dnsPolicy": "Default"}, "ok"),
        ({"hostNetwork": True}, "ok"),
        ({"hostNetwork": True, "dnsPolicy": "ClusterFirstWithHostNet"}, "ok*"),
    ],
)
def test_an_ok_is_qualified_if_the_pods_use_cluster_dns(spec: Manifest, expected: str) -> None:
    assert matrix.format_cell(cell(Scenario.CONTROL_PLANE, *cluster("m", "m", spec=spec))) == expected


def test_the_headline_says_that_dns_goes_down_with_a_service() -> None:
    objects = [
        manifest
        for manifest in cluster("a")
        if (manifest["kind"], manifest["metadata"].get("namespace")) != ("Pod", "shop")
    ]
    headline = matrix.headline(estimate_matrix(*objects, *pods("a", "a")))
    assert headline.startswith("If a node dies, the only service goes down. Cluster DNS goes down too.")


def test_an_ok_is_not_qualified_if_dns_survives() -> None:
    assert matrix.format_cell(cell(Scenario.CONTROL_PLANE, *cluster("a", "b"))) == "ok"


@pytest.mark.parametrize("scenario", [Scenario.POD, Scenario.ROLLOUT, Scenario.NODE])
def test_dns_placement_does_not_change_unrelated_scenarios(scenario: Scenario) -> None:
    assert cell(scenario, *cluster("m")) == cell(scenario, *cluster("a", "b"))


def test_dns_that_is_down_now_qualifies_every_ok() -> None:
    assert matrix.format_cell(cell(Scenario.POD, *cluster("a", "b", dns_ready=False))) == "ok*"
