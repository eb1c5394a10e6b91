"""A service that no request reaches is down, for one cause that names the object at fault."""

from __future__ import annotations

from datetime import timedelta
from typing import Any

import msgspec
import pytest

from evenkeel.audit import catalogue
from evenkeel.audit.expect import Finding
from evenkeel.base import profile
from evenkeel.base.result.matrix import Effect, Row
from evenkeel.kube.objects.policy import NetworkPolicy
from evenkeel.kube.snapshot.redaction import Redaction
from tests.audit.controls.arguments import evaluate_alone
from tests.model.impact.clusters import NOON, Manifest, container, estimate_matrix, shop_object, snapshot
from tests.model.simulation.builders import app, cell_of, cluster_object, nodes, pod_spec, row_of, selector, service

SERVER = container() | {
    "ports": [{"name": "http", "containerPort": 8080}],
    "readinessProbe": {"tcpSocket": {"port": 8080}},
}
PORTS = [{"port": 80, "targetPort": 8080}]
NAME_LABEL = "kubernetes.io/metadata.name"
DNS_PORT = [{"port": 53, "protocol": "UDP"}]


def web(on: str | int = 3, **exposed: Any) -> list[Manifest]:
    return app("web", on, {"containers": [SERVER]}, exposed={"ports": PORTS, **exposed})


def ingress(*ports: int, host: str = "shop.example", **spec: Any) -> Manifest:
    paths = [
        {"path": f"/{n}", "pathType": "Prefix", "backend": {"service": {"name": "web", "port": {"number": port}}}}
        for n, port in enumerate(ports or [80])
    ]
    rules = [{"host": host, "http": {"paths": paths}}]
    return shop_object("Ingress", "web", "networking.k8s.io/v1", spec={"rules": rules, **spec})


def policy(selects: str = "web", **spec: Any) -> Manifest:
    return shop_object(
        "NetworkPolicy", selects, "networking.k8s.io/v1", spec={"podSelector": selector(selects), **spec}
    )


def row(*objects: Manifest, name: str = "web", live: bool = False) -> Row:
    return row_of(estimate_matrix(*objects, live=live), name)


def status(row: Row) -> str:
    """Return the object at fault for a row that is down, "?" for one in doubt, and otherwise "up"."""
    if row.down_cause is not None:
        assert row.down_reason
        assert row.down_cause.remedy
        return row.down_cause.object
    return "?" if row.cells[0].effect is Effect.UNKNOWN else "up"


def findings(control: str, *objects: Manifest, live: bool = False) -> list[Finding]:
    settings = profile.load("kubeadm")
    return list(
        evaluate_alone(catalogue.all_controls()[control], snapshot(*objects, live=live), settings).open_findings
    )


def test_a_service_whose_selector_matches_nothing_takes_over_the_row_of_its_namesake() -> None:
    assert status(row(web()[0], service("web", {"app": "wbe"}))) == "Service shop/web"


def test_a_service_of_a_cluster_whose_selector_matches_nothing_has_a_row() -> None:
    assert status(row(*nodes("a1 b1"), *web("a1 b1"), service("old"), name="old", live=True)) == "Service shop/old"


@pytest.mark.parametrize(
    ("target", "expected"), [("htp", "Service shop/web"), (80, "Service shop/web"), ("http", "up")]
)
def test_a_target_port_must_agree_with_the_declared_ports_and_the_probes(target: int | str, expected: str) -> None:
    assert status(row(*web(ports=[{"port": 80, "targetPort": target}]))) == expected


def test_an_undeclared_port_that_a_flag_names_is_not_broken() -> None:
    assert status(row(*app("web", 3, {"containers": [SERVER | {"args": ["--listen=:80"]}]}))) == "up"


def test_a_service_is_down_only_if_all_its_routes_are_broken() -> None:
    assert status(row(*web(), ingress(8081))) == "Ingress shop/web"
    partly = row(*web(), ingress(80, 8081))
    assert (status(partly), partly.impaired) == ("up", "requests from Ingress shop/web (shop.example) fail")


def test_a_route_of_traefik_must_name_a_port_of_the_service() -> None:
    routes = [{"match": "Host(`shop.example`)", "services": [{"name": "web", "port": 8080}]}]
    route = shop_object("IngressRoute", "web", "traefik.io/v1alpha1", spec={"routes": routes})
    assert status(row(*web(), route)) == "IngressRoute shop/web"
    assert [finding.object for finding in findings("ACC-06", *web(), route)] == ["IngressRoute shop/web"]


def test_broken_routes_in_the_same_position_differ_by_host_and_path() -> None:
    routes = [ingress(81, host=host) for host in ("a.example", "b.example", "b.example")]
    routes[2]["spec"]["rules"][0]["http"]["paths"][0]["path"] = "/hook/secret-word"
    targets = {findings("ACC-06", *web(), route)[0].target for route in routes}
    assert len(targets) == 3
    assert "secret-word" not in "".join(targets)


BLOCKED = "NetworkPolicy shop/web"
FROM_EDGE = [{"namespaceSelector": {"matchLabels": {"name": "edge"}}}]


@pytest.mark.parametrize(
    ("spec", "expected"),
    [
        pytest.param({}, BLOCKED, id="no rule"),
        pytest.param({"policyTypes": ["Egress"]}, "up", id="only egress"),
        pytest.param({"ingress": [{}]}, "up", id="everything"),
        pytest.param({"ingress": [{"ports": [{"port": 80}]}]}, BLOCKED, id="the Service's port"),
        pytest.param({"ingress": [{"ports": [{"port": "http"}]}]}, "up", id="named port"),
        pytest.param({"ingress": [{"ports": [{"port": 8000, "endPort": 9000}]}]}, "up", id="range"),
        pytest.param({"ingress": [{"ports": [{"port": 8080, "protocol": "UDP"}]}]}, BLOCKED, id="protocol"),
        pytest.param({"ingress": [{"from": FROM_EDGE}]}, "?", id="some namespace"),
        pytest.param({"ingress": [{"from": [{"podSelector": {}}]}]}, "?", id="own namespace"),
    ],
)
def test_an_unseen_controller_is_certainly_shut_out_only_if_no_peer_is_allowed(spec: Manifest, expected: str) -> None:
    assert status(row(*web(), ingress(), policy(**spec))) == expected


@pytest.mark.parametrize(
    ("peer", "expected"), [({"podSelector": {}}, BLOCKED), ({"ipBlock": {"cidr": "0.0.0.0/0"}}, "up")]
)
def test_the_clients_of_a_load_balancer_are_no_pods(peer: Manifest, expected: str) -> None:
    assert status(row(*web(type="LoadBalancer"), policy(ingress=[{"from": [peer]}]))) == expected


def test_a_policy_that_blocks_every_client_is_one_finding() -> None:
    assert len(findings("ACC-13", *web(), ingress(80, 80), *app("front", 3, needs="web"), policy())) == 1


@pytest.mark.parametrize(("selects", "expected"), [("web", "?"), ("other", BLOCKED)])
def test_a_policy_of_cilium_for_the_same_pods_leaves_the_answer_open(selects: str, expected: str) -> None:
    spec = {"endpointSelector": selector(selects), "ingress": [{"fromEntities": ["world"]}]}
    assert status(row(*web(), policy(), shop_object("CiliumNetworkPolicy", "c", "cilium.io/v2", spec=spec))) == expected


def test_a_caller_is_down_if_it_certainly_needs_what_it_cannot_reach() -> None:
    only_admin = policy(ingress=[{"from": [{"podSelector": selector("admin")}]}])
    callers = [*app("front", 3, needs="web"), *app("edge", 3, needs="front"), *app("cron", 3, pod_spec(calls="web"))]
    matrix = estimate_matrix(*web(), *callers, only_admin, live=False)
    states = [status(row_of(matrix, name)) for name in ("web", "front", "edge", "cron")]
    assert states == ["up", BLOCKED, BLOCKED, "?"]


@pytest.mark.parametrize(
    ("rule", "expected"),
    [
        ({"to": [{"namespaceSelector": {"matchLabels": {NAME_LABEL: "kube-system"}}}], "ports": DNS_PORT}, "up"),
        ({"ports": DNS_PORT}, "up"),
        ({"ports": [{"port": 53}]}, "NetworkPolicy shop/front"),
        ({"to": [{"podSelector": {"matchLabels": {"k8s-app": "kube-dns"}}}]}, "NetworkPolicy shop/front"),
    ],
)
def test_a_caller_needs_dns(rule: Manifest, expected: str) -> None:
    egress = policy("front", policyTypes=["Egress"], egress=[{"to": [{"podSelector": selector("web")}]}, rule])
    assert status(row(*web(), *app("front", 3, needs="web"), egress, name="front")) == expected


@pytest.mark.parametrize(
    ("excepted", "expected"),
    [([], "up"), (["10.0.0.0/8", "172.16.0.0/12", "192.168.0.0/16"], "NetworkPolicy shop/front")],
)
def test_an_ip_block_without_the_private_ranges_covers_no_pod(excepted: list[str], expected: str) -> None:
    rules = [{"to": [{"ipBlock": {"cidr": "0.0.0.0/0", "except": excepted}}]}, {"ports": DNS_PORT}]
    egress = policy("front", policyTypes=["Egress"], egress=rules)
    assert status(row(*web(), *app("front", 3, needs="web"), egress, name="front")) == expected


def test_a_namespace_that_is_not_in_the_manifests_may_have_any_label() -> None:
    allowed = [*web(), *app("front", 3, needs="web"), policy(ingress=[{"from": FROM_EDGE}])]
    assert status(row(*allowed, name="front")) == "up"
    assert status(row(*allowed, cluster_object("Namespace", "shop"), name="front")) == BLOCKED


def test_a_saved_snapshot_keeps_the_selectors_of_a_policy() -> None:
    [original] = snapshot(policy("qwzxvbnm")).list_objects(NetworkPolicy)
    assert msgspec.convert(Redaction([]).redact_object(original), NetworkPolicy).spec == original.spec


@pytest.mark.parametrize(("command", "expected"), [(["worker"], "1 in 4 requests go to Deployment shop/b"), ([], "")])
def test_another_program_takes_its_share_but_a_canary_serves(command: list[str], expected: str) -> None:
    other, _ = app("web", 1, {"containers": [container(probed=False) | {"command": command}]})
    other["metadata"]["name"] = "b"
    assert row(*web(), other).impaired == expected


@pytest.mark.parametrize(
    ("expires_d", "renews_d", "expected", "count"),
    [(-1, -31, "Certificate shop/web", 1), (2, -28, "up", 1), (60, 30, "up", 0)],
)
def test_a_certificate_is_judged_when_the_snapshot_was_taken(
    expires_d: int, renews_d: int, expected: str, count: int
) -> None:
    dates = {"notAfter": expires_d, "renewalTime": renews_d}
    certificate = shop_object("Certificate", "web", "cert-manager.io/v1", spec={"secretName": "tls"})
    certificate["status"] = {key: (NOON + timedelta(days=days)).isoformat() for key, days in dates.items()}
    route = ingress(ingressClassName="gce", tls=[{"hosts": ["*.example"], "secretName": "tls"}])
    objects = [*nodes("a1 b1"), *web("a1 b1"), route, certificate]
    assert status(row(*objects, live=True)) == expected
    assert len(findings("ACC-14", *objects, live=True)) == count


@pytest.mark.parametrize(
    ("secret", "host", "annotations", "others", "is_wrong"),
    [
        ("web-tsl", "*.example", {}, [], True),
        ("web-tls", "*.example", {}, [], False),
        ("web-tsl", "other.example", {}, [], False),
        ("web-tsl", "*.example", {"cert-manager.io/issuer": "acme"}, [], False),
        ("bought", "*.example", {}, [shop_object("Secret", "bought")], False),
    ],
)
def test_a_route_that_misses_the_secret_of_its_certificate_is_in_doubt(
    secret: str, host: str, annotations: Manifest, others: list[Manifest], is_wrong: bool
) -> None:
    certificate = shop_object(
        "Certificate", "web", "cert-manager.io/v1", spec={"secretName": "web-tls", "dnsNames": [host]}
    )
    route = ingress(80, 80, ingressClassName="gce", tls=[{"secretName": secret}])
    route["metadata"]["annotations"] = annotations
    objects = [*web(), route, certificate, *others]
    cells = row(*objects).cells
    assert any("web-tls" in cell.reason for cell in cells) == is_wrong
    assert len(findings("ACC-06", *objects)) == is_wrong


def test_a_caller_on_a_node_without_a_local_endpoint_is_down() -> None:
    objects = [*nodes("a1 b1 c1"), *web("a1 b1", internalTrafficPolicy="Local"), *app("front", "c1", needs="web")]
    assert status(row(*objects, name="front", live=True)) == "Service shop/web"


@pytest.mark.parametrize(
    ("distribution", "callers", "expected"),
    [
        ("PreferSameZone", "a2 a3", 1),
        ("PreferClose", "a2 b2", 1 / 2),
        ("PreferSameZone", "d1", 1 / 3),
        (None, "a2 a3", 1 / 3),
    ],
)
def test_callers_lose_the_share_of_their_own_zone(distribution: str | None, callers: str, expected: float) -> None:
    objects = [*nodes("a1 a2 a3 b1 b2 c1 d1"), *web("a1 b1 c1", trafficDistribution=distribution)]
    cell = cell_of(estimate_matrix(*objects, *app("front", callers, needs="web")), "node")
    assert (1 if cell.effect is Effect.OUT else cell.share) == pytest.approx(expected, abs=0.01)


@pytest.mark.parametrize("live", [True, False])
def test_a_service_that_only_a_route_names_is_down_in_a_cluster_but_not_in_manifests(live: bool) -> None:
    rows = estimate_matrix(*nodes("a1 b1"), *app("site", "a1 b1" if live else 2), ingress(), live=live).rows
    down = [
        (service_row.name, status(service_row), service_row.entry_point)
        for service_row in rows
        if service_row.down_reason
    ]
    assert down == ([("shop/web", "Ingress shop/web", True)] if live else [])
