"""Where a scenario takes cluster DNS down, a service that uses it is not plainly `ok`."""

from __future__ import annotations

import pytest

from evenkeel.report import matrix
from evenkeel.result.matrix import Scenario
from tests.impact.clusters import Made, cell, estimated, named, node, pods, web


def cluster(*dns_nodes: str, spec: Made | None = None, dns_ready: bool = True) -> list[Made]:
    """Return a control-plane node `m`, shop/web on the workers `a` and `b`, and DNS pods on these nodes."""
    control_plane, labels = node("m"), {"k8s-app": "kube-dns"}
    control_plane["metadata"]["labels"]["node-role.kubernetes.io/control-plane"] = ""
    dns_pods = pods(*dns_nodes, kind="")
    for pod in dns_pods:
        pod["status"]["conditions"][0]["status"] = str(dns_ready)
    dns = [named("Service", "kube-dns", spec={"selector": labels}), *dns_pods]
    for each in dns:
        each["metadata"] |= {"namespace": "kube-system", "labels": labels}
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
def test_an_ok_is_qualified_if_the_pods_use_cluster_dns(spec: Made, expected: str) -> None:
    assert matrix.cell(cell(Scenario.MASTER, *cluster("m", "m", spec=spec))) == expected


def test_the_headline_says_that_dns_goes_down_with_a_service() -> None:
    objects = [one for one in cluster("a") if (one["kind"], one["metadata"].get("namespace")) != ("Pod", "shop")]
    headline = matrix.headline(estimated(*objects, *pods("a", "a")))
    assert headline == "If a node dies, the only service goes down. Cluster DNS goes down too."


def test_dns_that_survives_qualifies_nothing() -> None:
    assert matrix.cell(cell(Scenario.MASTER, *cluster("a", "b"))) == "ok"


@pytest.mark.parametrize("loss", [Scenario.POD, Scenario.ROLLOUT, Scenario.NODE])
def test_a_services_own_scenarios_and_causes_stay_as_they_are(loss: Scenario) -> None:
    assert cell(loss, *cluster("m")) == cell(loss, *cluster("a", "b"))


def test_dns_that_is_down_now_qualifies_every_ok() -> None:
    assert matrix.cell(cell(Scenario.POD, *cluster("a", "b", dns_ready=False))) == "ok*"
