"""The targets that in-cluster clients probe, and the nodes that they run on. No client is started."""

from __future__ import annotations

from pathlib import Path
from typing import Any

import pytest

from evenkeel.chaos.clients.probes import placements, routes
from evenkeel.chaos.context.application import parse
from evenkeel.chaos.experiment.experiment_run import affected_nodes
from evenkeel.chaos.faults.catalogue import fault
from evenkeel.chaos.faults.victim import Victim
from evenkeel.chaos.history.probe import Probe
from evenkeel.kube.clusters.kubeconfig import KubeconfigCluster
from evenkeel.kube.rest import Rest
from tests.chaos.fake_api import FakeApi
from tests.chaos.fake_kubelet import CONTAINER, create_service

ALL_ROUTES = ("service", "headless", "node-port", "dns")
HTTP = [{"port": 80, "targetPort": "http", "nodePort": 30080}]


@pytest.fixture
def rest(api: FakeApi, tmp_path: Path) -> Rest:
    api.template = {"metadata": {"labels": {"app": "web"}}, "spec": {"containers": [CONTAINER]}}
    return Rest.for_cluster(KubeconfigCluster.open(api.kubeconfig(tmp_path), "fake"))


def default_probes(rest: Rest, *wanted: str, app: str = "reference/web", text: str = "") -> dict[str, Probe]:
    return {probe.name: probe for probe in routes.default_probes(rest, parse(app), wanted or ALL_ROUTES, text)}


def test_each_route_to_the_application_is_probed_once(api: FakeApi, rest: Rest) -> None:
    create_service(api, "members", clusterIP="None")
    create_service(api, "other", selector={"app": "other"})
    create_service(api, "web", clusterIP="10.96.0.9", ports=HTTP)
    create_service(api, "web-again", clusterIP="10.96.0.10", ports=HTTP)
    probes = default_probes(rest)
    assert {name: probe.url for name, probe in probes.items() if name != "dns"} == {
        "headless reference/members": "http://members.reference.svc:8080/healthz",
        "service reference/web": "http://10.96.0.9:80/healthz",
        "node-port reference/web": f"http://{routes.NODE_PLACEHOLDER}:30080/healthz",
    }
    assert probes["dns"].expect == "$(KUBERNETES_SERVICE_HOST)"
    assert list(default_probes(rest, "dns")) == ["dns"]


def test_node_port_with_local_traffic_policy_is_not_probed(api: FakeApi, rest: Rest) -> None:
    create_service(api, "web", ports=HTTP, externalTrafficPolicy="Local")
    assert list(default_probes(rest, "service", "node-port")) == ["service reference/web"]


def test_service_without_a_known_http_path_is_probed_by_tcp_connect(api: FakeApi, rest: Rest) -> None:
    create_service(api, "web", clusterIP="10.96.0.1", ports=[{"port": 5432}])
    assert default_probes(rest, "service")["service reference/web"].url == "tcp://10.96.0.1:5432"
    probe = default_probes(rest, "service", text="ready")["service reference/web"]
    assert (probe.url, probe.expect) == ("http://10.96.0.1:5432/", "ready")


def test_liveness_path_is_preferred_to_the_readiness_path(api: FakeApi, rest: Rest) -> None:
    """The liveness path is probed, because a terminating pod already fails at its readiness path."""
    readiness = {"httpGet": {"path": "/readyz", "port": "http"}}
    container = CONTAINER | {"readinessProbe": readiness, "livenessProbe": CONTAINER["readinessProbe"]}
    api.template["spec"]["containers"] = [container]
    create_service(api, "web", ports=HTTP)
    assert default_probes(rest, "service")["service reference/web"].url.endswith("/healthz")


def node(api: FakeApi, name: str, zone: str = "", **info: Any) -> None:
    manifest = api.objects[f"/api/v1/nodes/{name}"]
    manifest["metadata"]["labels"] |= {"topology.kubernetes.io/zone": zone, **info.pop("labels", {})}
    images = [{"names": ["registry.k8s.io/pause:3.10"]}]
    manifest["status"] |= {"nodeInfo": {"architecture": "amd64", **info}, "images": images}


def test_clients_prefer_workers_in_different_zones_and_avoid_the_victims(api: FakeApi, rest: Rest) -> None:
    for name, zone in (("master-1", "c"), ("worker-1", "a"), ("worker-2", "a"), ("worker-3", "b")):
        node(api, name, zone)
    assert [placement.name for placement in placements.find(rest, [])] == [
        "worker-1",
        "worker-3",
        "worker-2",
        "master-1",
    ]
    assert [placement.name for placement in placements.find(rest, ["worker-1", "worker-3"])] == ["worker-2", "master-1"]
    assert placements.find(rest, [], near="worker-2")[0].name == "worker-2"


def test_node_with_an_unsupported_platform_gets_no_client(api: FakeApi, rest: Rest) -> None:
    node(api, "worker-1", architecture="s390x")
    node(api, "worker-2", labels={"kubernetes.io/os": "windows"})
    assert placements.find(rest, []) == []


@pytest.mark.parametrize(
    ("id_", "kind", "expected"),
    [("F-01", "Pod", set()), ("F-02", "Pod", set()), ("F-04", "Node", {"w1", "w2"}), ("F-08", "Node", {"w1", "w2"})],
)
def test_only_node_faults_affect_the_nodes_of_the_victim(id_: str, kind: str, expected: set[str]) -> None:
    assert affected_nodes(fault(id_), Victim(kind=kind, name="x", nodes=("w1", "w2"))) == expected
