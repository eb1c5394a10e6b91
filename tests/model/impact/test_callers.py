"""A caller's request is traced as its settings show it: with that port, that kind of name, and that protocol."""

from __future__ import annotations

from pathlib import Path
from typing import Any

import pytest

from evenkeel.base import profile
from evenkeel.kube.snapshot import saved
from evenkeel.model.dependencies.graph import detect_graph
from evenkeel.model.impact.down_now import CurrentState
from evenkeel.model.simulation.builders.model import build_model
from tests.model.impact.clusters import Manifest, container, snapshot
from tests.model.impact.test_request_path import DNS_PORT, PORTS, findings, policy, row, status, web
from tests.model.simulation.builders import app, estimate, nodes, selector, service

CALLER = "Deployment shop/front"
DATABASE = "postgres://db.eu.example.com:5432/shop"
TWO_PORTS = [{"name": "http", **PORTS[0]}, {"name": "metrics", "port": 9090}]


def front(url: str, needs: str = "web", env: dict[str, str] | None = None, **spec: Any) -> list[Manifest]:
    variables = [{"name": name, "value": value} for name, value in {"API_URL": url, **(env or {})}.items()]
    return app("front", 3, {"containers": [container() | {"env": variables}], **spec}, needs=needs)


def egress(*rules: Manifest) -> Manifest:
    return policy("front", policyTypes=["Egress"], egress=list(rules))


def state(*objects: Manifest) -> str:
    return status(row(*objects, name="front"))


@pytest.mark.parametrize(
    ("url", "env", "expected"),
    [
        ("http://web:8080", {}, CALLER),
        ("web:81", {}, CALLER),
        ("https://web/path", {}, "?"),
        ("web", {"API_PORT": "8080"}, "?"),
        ("http://web:80", {"ADMIN_URL": "http://web:81"}, "?"),
        ("http://web:80", {"METRICS_URL": "http://web:81"}, "up"),
        ("http://web", {}, "up"),
        ("https://web", {"API_PORT": "80"}, "up"),
        ("https://web:$(WEB_SERVICE_PORT)", {}, "up"),
    ],
)
def test_a_caller_must_name_a_port_of_the_service(url: str, env: dict[str, str], expected: str) -> None:
    objects = [*web(), *front(url, env=env)]
    assert state(*objects) == expected
    assert [finding.object for finding in findings("ACC-01", *objects)] == [CALLER] * (expected != "up")


def test_a_wrong_port_is_no_certain_outage_if_the_dependency_is_inferred() -> None:
    assert state(*web(), *front("http://web:8080", needs="")) == "?"


@pytest.mark.parametrize(("port", "expected"), [(80, "?"), (81, "?"), (8080, "up")])
def test_a_headless_service_maps_no_port(port: int, expected: str) -> None:
    assert state(*web(clusterIP="None"), *front(f"http://web:{port}")) == expected


@pytest.mark.parametrize(
    ("url", "allowed", "expected"),
    [
        ("http://web:80", 9090, "NetworkPolicy shop/web"),
        ("http://web:9090", 8080, "NetworkPolicy shop/web"),
        ("web", 9090, "?"),
        ("http://web:80", 8080, "up"),
        ("web", 8080, "up"),
    ],
)
def test_a_policy_must_allow_the_port_that_is_called(url: str, allowed: int, expected: str) -> None:
    assert state(*web(ports=TWO_PORTS), *front(url), policy(ingress=[{"ports": [{"port": allowed}]}])) == expected


@pytest.mark.parametrize(
    ("host", "spec", "expected"),
    [
        ("web", {"dnsPolicy": "Default"}, "?"),
        ("web", {"hostNetwork": True}, "?"),
        ("web", {"dnsPolicy": "None", "dnsConfig": {"nameservers": ["8.8.8.8"]}}, "?"),
        ("web", {"dnsPolicy": "None", "dnsConfig": {"nameservers": ["10.96.0.10"]}}, "up"),
        ("web", {"hostNetwork": True, "dnsPolicy": "ClusterFirstWithHostNet"}, "up"),
        ("web", {"dnsPolicy": "Default", "hostAliases": [{"ip": "10.96.0.7", "hostnames": ["web"]}]}, "up"),
        ("$(WEB_SERVICE_HOST)", {"dnsPolicy": "Default"}, "up"),
    ],
)
def test_the_name_of_a_service_needs_cluster_dns(host: str, spec: Manifest, expected: str) -> None:
    assert state(*web(), *front(f"http://{host}:80", **spec)) == expected


@pytest.mark.parametrize(
    ("cidr", "shows_dns", "expected"),
    [
        ("8.8.8.8/32", False, "?"),
        ("10.0.0.2/32", True, "?"),
        ("10.0.0.2/32", False, "up"),
        ("10.96.0.10/32", True, "up"),
        ("10.244.0.0/16", True, "up"),
        ("169.254.20.10/32", True, "up"),
        ("0.0.0.0/0", False, "up"),
    ],
)
def test_an_ip_block_for_dns_must_be_able_to_hold_cluster_dns(cidr: str, shows_dns: bool, expected: str) -> None:
    dns = service("kube-dns", clusterIP="10.96.0.10")
    dns["metadata"]["namespace"] = "kube-system"
    rules = egress({"to": [{"podSelector": selector("web")}]}, {"to": [{"ipBlock": {"cidr": cidr}}], "ports": DNS_PORT})
    assert state(*web(), *front("http://web:80"), rules, *[dns] * shows_dns) == expected


@pytest.mark.parametrize(
    ("command", "admitted", "expected"),
    [("nc -z web 80", "web", "?"), ("nc -z web 80", "front", "up"), ("nslookup web.shop.svc", "web", "up")],
)
def test_an_init_container_must_reach_what_it_waits_for(command: str, admitted: str, expected: str) -> None:
    wait = {"name": "wait", "image": "busybox:1", "command": ["sh", "-c", f"until {command}; do sleep 1; done"]}
    rule = policy(ingress=[{"from": [{"podSelector": selector(admitted)}]}])
    assert state(*web(), *front("", needs="", initContainers=[wait]), rule) == expected


def is_in_doubt(*objects: Manifest, live: bool) -> bool:
    """The cells do not show the doubt if none of them would be `ok`."""
    model = build_model(snapshot(*objects, live=live), profile.load("kubeadm"))
    return any("front" in key for key in CurrentState(model.paths, model.clusters[0]).doubts)


@pytest.mark.parametrize(("callers", "expected"), [("a1 c1", "?"), ("a1 b1", "up")])
def test_each_pod_of_a_caller_needs_a_local_endpoint(callers: str, expected: str) -> None:
    objects = [*nodes("a1 b1 c1"), *web("a1 b1", internalTrafficPolicy="Local"), *app("front", callers, needs="web")]
    assert is_in_doubt(*objects, live=True) == (expected == "?")


@pytest.mark.parametrize(
    ("kind", "pool", "expected"), [("Deployment", {}, "?"), ("DaemonSet", {"pool": "a"}, "?"), ("DaemonSet", {}, "up")]
)
def test_only_a_daemon_set_on_all_its_nodes_is_local_to_a_caller(kind: str, pool: Manifest, expected: str) -> None:
    server = app("web", 3, {"nodeSelector": pool}, kind=kind, exposed={"internalTrafficPolicy": "Local"})
    if kind == "DaemonSet":
        del server[0]["spec"]["replicas"]
    assert is_in_doubt(*server, *front(""), live=False) == (expected == "?")


@pytest.mark.parametrize(
    ("host", "in_cluster", "in_manifests"),
    [("db", True, True), ("bd.data.svc", True, False), ("alias", True, False), ("db.data.svc", False, False)],
)
def test_a_caller_of_a_missing_service_is_in_doubt(host: str, in_cluster: bool, in_manifests: bool) -> None:
    database = service("db")
    database["metadata"]["namespace"] = "data"
    alias = service("alias", type="ExternalName", externalName="gone.data.svc.cluster.local")
    objects = [database, alias, *front(f"http://{host}:80", needs="")]
    assert bool(detect_graph(snapshot(*objects)).unresolved) == in_cluster
    assert bool(detect_graph(snapshot(*objects, live=False)).unresolved) == in_manifests
    assert state(*objects) == "?" or not in_manifests


def outside(port: int, **more: int) -> Manifest:
    return {"to": [{"ipBlock": {"cidr": "10.1.0.0/16"}}], "ports": [{"port": port, **more}]}


@pytest.mark.parametrize(
    ("url", "rules", "expected"),
    [
        (DATABASE, [], "?"),
        (DATABASE, [{"ports": DNS_PORT}], "?"),
        (DATABASE, [outside(5432)], "?"),
        (DATABASE, [{"ports": DNS_PORT}, outside(443)], "?"),
        ("db.eu.example.com", [{"ports": DNS_PORT}], "?"),
        (DATABASE, [{"ports": DNS_PORT}, outside(5432)], "up"),
        (DATABASE, [{"ports": DNS_PORT}, outside(5000, endPort=6000)], "up"),
        ("db.eu.example.com", [{"ports": DNS_PORT}, outside(5432)], "up"),
        ("postgres://10.1.0.4/shop", [outside(5432)], "up"),
        ("postgres://127.0.0.1/shop", [], "up"),
    ],
)
def test_a_host_outside_the_cluster_needs_egress_and_dns(url: str, rules: list[Manifest], expected: str) -> None:
    assert state(*front(url, needs=""), egress(*rules)) == expected


def test_a_blocked_database_is_a_finding_but_an_address_for_browsers_or_telemetry_is_not() -> None:
    assert findings("ACC-13", *front(DATABASE, needs=""), egress())
    unused = {"PUBLIC_URL": "https://shop.example.com", "OTEL_ENDPOINT": "https://otel.example.com"}
    assert state(*front("", needs="", env=unused), egress()) == "up"


def test_a_saved_graph_keeps_the_calls_but_neither_their_hosts_nor_their_ports(tmp_path: Path) -> None:
    cluster = snapshot(*web(), *front("http://web:48151", env={"DB": "mysql://qwzx.example.com:62342"}), egress())
    graph = detect_graph(cluster)
    saved.save(cluster, tmp_path / "file", dependencies=graph)
    loaded = detect_graph(saved.load(tmp_path / "file"))
    assert graph.edges[0].calls
    assert graph.outside_calls
    assert (loaded.edges, loaded.outside_calls) == (graph.edges, graph.outside_calls)
    assert not [value for value in ("48151", "62342", "qwzx") if value in repr(loaded)]


@pytest.mark.parametrize(("scheme", "stays_connected"), [("grpc", True), ("http", False)])
def test_the_scheme_of_an_address_shows_grpc(scheme: str, stays_connected: bool) -> None:
    spec = {"containers": [container() | {"env": [{"name": "API_URL", "value": f"{scheme}://stock:80"}]}]}
    objects = [*nodes("a1 b1 c1 d1"), *app("stock", "a1 b1"), *app("web", "c1 d1", spec, needs="stock")]
    assert (estimate("node", *objects).seconds == 925) is stays_connected
