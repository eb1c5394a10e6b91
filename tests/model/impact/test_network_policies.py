"""NetworkPolicies are judged for controllers that the input lacks, for tunnels, and for addresses in settings."""

from __future__ import annotations

from pathlib import Path

import pytest

from evenkeel.base import profile
from evenkeel.kube.snapshot import saved
from evenkeel.model.dependencies.graph import detect_graph
from evenkeel.model.simulation.builders.model import request_paths
from tests.model.impact.clusters import Manifest, container, shop_object, snapshot
from tests.model.impact.test_callers import DATABASE, egress, front, state
from tests.model.impact.test_request_path import BLOCKED, NAME_LABEL, findings, ingress, policy, row, status, web
from tests.model.simulation.builders import app, cluster_object, selector

GATEWAY_API = "gateway.networking.k8s.io/v1"
MODE = "istio.io/dataplane-mode"


def namespace(name: str, key: str = NAME_LABEL) -> Manifest:
    return {"namespaceSelector": {"matchLabels": {key: name}}}


def admits(*peers: Manifest) -> Manifest:
    return policy(ingress=[{"from": list(peers)}])


@pytest.mark.parametrize(
    ("peers", "expected", "is_finding"),
    [
        ([namespace("shop")], "?", True),
        ([{"podSelector": selector("ingress-nginx")}], "?", True),
        ([namespace("shop"), namespace("monitoring")], "?", False),
        ([namespace("shop"), namespace("ingress-nginx")], "?", False),
        ([namespace("ingress-nginx", "name")], "?", False),
        ([namespace("${INGRESS_NAMESPACE}")], "?", False),
        ([{"namespaceSelector": {}, "podSelector": selector("ingress-nginx")}], "?", False),
        ([{"ipBlock": {"cidr": "10.1.0.0/16"}}], "?", False),
        ([{"ipBlock": {"cidr": "0.0.0.0/0", "except": ["10.0.0.0/8"]}}], "?", False),
        ([{"ipBlock": {"cidr": "0.0.0.0/0"}}], "up", False),
        ([{"namespaceSelector": {}}], "up", False),
    ],
)
def test_an_unseen_controller_is_admitted_only_by_a_rule_for_everyone(
    peers: list[Manifest], expected: str, is_finding: bool
) -> None:
    objects = [*web(), ingress(ingressClassName="nginx"), admits(*peers)]
    assert status(row(*objects)) == expected
    assert bool(findings("ACC-13", *objects)) == is_finding


@pytest.mark.parametrize(("runs_in", "is_admitted"), [("ingress-nginx", True), ("edge", False)])
def test_the_manifests_of_the_controller_settle_whether_it_is_admitted(runs_in: str, is_admitted: bool) -> None:
    proxy = container() | {"image": "ingress-nginx/controller:v1", "args": ["--ingress-class=nginx"]}
    controller = app("proxy", 2, {"containers": [proxy]})[0]
    controller["metadata"]["namespace"] = runs_in
    objects = [*web(), ingress(ingressClassName="nginx"), admits(namespace("ingress-nginx")), controller]
    assert status(row(*objects)) == ("up" if is_admitted else BLOCKED)


def routed(gateway_class: str, gateway_namespace: str) -> list[Manifest]:
    listener = {"name": "http", "port": 80, "protocol": "HTTP", "allowedRoutes": {"namespaces": {"from": "All"}}}
    gateway = shop_object(
        "Gateway", "g", GATEWAY_API, spec={"gatewayClassName": gateway_class, "listeners": [listener]}
    )
    gateway["metadata"]["namespace"] = gateway_namespace
    parents, rules = [{"name": "g", "namespace": gateway_namespace}], [{"backendRefs": [{"name": "web", "port": 80}]}]
    return [gateway, shop_object("HTTPRoute", "web", GATEWAY_API, spec={"parentRefs": parents, "rules": rules})]


@pytest.mark.parametrize(("gateway_namespace", "admitted"), [("infra", "shop"), ("infra", "infra"), ("shop", "shop")])
def test_the_unseen_proxies_of_a_gateway_are_a_doubt_and_no_finding(gateway_namespace: str, admitted: str) -> None:
    objects = [*web(), *routed("istio", gateway_namespace), admits(namespace(admitted))]
    assert status(row(*objects)) == "?"
    assert not findings("ACC-13", *objects)


def ambient() -> Manifest:
    return cluster_object("Namespace", "shop") | {"metadata": {"name": "shop", "labels": {MODE: "ambient"}}}


def opens(*ports: int) -> Manifest:
    return policy(ingress=[{"ports": [{"port": port} for port in ports]}])


@pytest.mark.parametrize(
    ("ports", "mode", "expected"),
    [([8080], "ambient", BLOCKED), ([8080, 15008], "ambient", "up"), ([8080], "none", "up")],
)
def test_a_caller_in_ambient_mode_needs_the_port_of_the_tunnel(ports: list[int], mode: str, expected: str) -> None:
    caller = front("http://web")
    caller[0]["spec"]["template"]["metadata"]["labels"][MODE] = mode
    assert state(ambient(), *web(), *caller, opens(*ports)) == expected


@pytest.mark.parametrize(
    ("entry", "expected"), [(routed("istio", "infra"), BLOCKED), ([], "?"), ([ingress(ingressClassName="nginx")], "up")]
)
def test_only_a_proxy_outside_the_mesh_does_without_the_tunnel(entry: list[Manifest], expected: str) -> None:
    assert status(row(ambient(), *web(), *entry, opens(8080))) == expected
    assert status(row(ambient(), *web(), *entry, opens(8080, 15008))) == "up"


@pytest.mark.parametrize(
    ("block", "expected"),
    [
        ({"cidr": "10.1.0.0/16"}, "?"),
        ({"cidr": "0.0.0.0/0", "except": ["10.0.0.0/8"]}, "?"),
        ({"cidr": "10.0.0.0/8", "except": ["10.1.0.0/16"]}, "up"),
        ({"cidr": "${DATABASE_RANGE}"}, "up"),
    ],
)
def test_an_ip_block_must_hold_a_literal_address(block: Manifest, expected: str) -> None:
    assert state(*front("postgres://10.2.0.4/shop", needs=""), egress({"to": [{"ipBlock": block}]})) == expected


@pytest.mark.parametrize(("cidr", "is_blocked"), [("10.1.0.0/16", True), ("10.2.0.0/16", False)])
def test_a_saved_snapshot_judges_a_literal_address_without_holding_it(
    tmp_path: Path, cidr: str, is_blocked: bool
) -> None:
    cluster = snapshot(*front("postgres://10.2.0.4/shop", needs=""), egress({"to": [{"ipBlock": {"cidr": cidr}}]}))
    saved.save(cluster, tmp_path / "file", dependencies=detect_graph(cluster))
    loaded = saved.load(tmp_path / "file")
    assert "10.2.0.4" not in repr(detect_graph(loaded))
    assert bool(request_paths(loaded, profile.load("kubeadm")).workloads) == is_blocked


@pytest.mark.parametrize(
    ("url", "rule"), [("http://web", admits({"podSelector": selector("worker")})), (DATABASE, egress())]
)
@pytest.mark.parametrize(("users", "is_finding"), [(["front"], True), (["front", "worker"], False)])
def test_a_blocked_call_that_only_a_shared_config_map_suggests_is_no_finding(
    url: str, rule: Manifest, users: list[str], is_finding: bool
) -> None:
    spec = {"containers": [container() | {"envFrom": [{"configMapRef": {"name": "urls"}}]}]}
    objects = [*web(), rule, shop_object("ConfigMap", "urls", data={"API_URL": url})]
    objects += (manifest for name in users for manifest in app(name, 3, spec))
    assert bool(findings("ACC-13", *objects)) == is_finding
    assert state(*objects) == "?"
