"""What stops a request between the outside and its Service shows in the row: down if certain, and otherwise `?`."""

from __future__ import annotations

from typing import Any

import pytest

from tests.model.impact.clusters import Manifest, estimate_matrix, shop_object
from tests.model.impact.test_request_path import PORTS, SERVER, findings, ingress, row, status, web
from tests.model.simulation.builders import app, cluster_object, nodes

API = "gateway.networking.k8s.io/v1"
HTTP = {"name": "http", "port": 80, "protocol": "HTTP"}
HTTPS = {"name": "https", "port": 443, "protocol": "HTTPS"}
WEB = {"name": "web", "port": 80}
REFUSED = "HTTPRoute shop/web"
CLOSED = {"ResolvedRefs": "InvalidCertificateRef", "Programmed": "Invalid"}


def gateway(*listeners: Manifest, namespace: str = "shop", of_class: str = "gke-l7-gxlb") -> Manifest:
    found = shop_object("Gateway", "edge", API, spec={"gatewayClassName": of_class, "listeners": list(listeners)})
    found["metadata"]["namespace"] = namespace
    return found


def route(*backends: Manifest, host: str = "shop.example", **parent: Any) -> Manifest:
    rules = [{"backendRefs": list(backends or [WEB])}]
    spec = {"parentRefs": [{"name": "edge", **parent}], "hostnames": [host], "rules": rules}
    return shop_object("HTTPRoute", "web", API, spec=spec)


def false(reasons: dict[str, str]) -> Manifest:
    return {"conditions": [{"type": kind, "status": "False", "reason": reason} for kind, reason in reasons.items()]}


def in_cluster(*objects: Manifest) -> str:
    return status(row(*nodes("a1 b1"), *web("a1 b1"), *objects, live=True))


@pytest.mark.parametrize(
    ("listener", "attached", "expected"),
    [
        ({"hostname": "*.other"}, {}, REFUSED),
        ({"hostname": "*.example"}, {"host": "a.b.example"}, "up"),
        ({"hostname": "shop.example"}, {"host": "*.example"}, "up"),
        ({"hostname": "*.shop.example"}, {}, REFUSED),
        ({}, {"sectionName": "https"}, REFUSED),
        ({}, {"port": 443}, REFUSED),
        ({}, {"sectionName": "http", "port": 80}, "up"),
        ({"protocol": "TCP"}, {}, REFUSED),
        ({"allowedRoutes": {"kinds": [{"kind": "GRPCRoute"}]}}, {}, REFUSED),
        ({}, {"name": "installed-elsewhere"}, "up"),
    ],
)
def test_a_route_needs_a_listener_that_takes_it(listener: Manifest, attached: Manifest, expected: str) -> None:
    objects = [*web(), gateway(HTTP | listener), route(**attached)]
    assert status(row(*objects)) == expected
    assert len(findings("ACC-06", *objects)) == (expected == REFUSED)


@pytest.mark.parametrize(
    ("allowed", "expected"),
    [
        ({}, REFUSED),
        ({"from": "All"}, "up"),
        ({"from": "Selector", "selector": {"matchLabels": {"kubernetes.io/metadata.name": "shop"}}}, "up"),
        ({"from": "Selector", "selector": {"matchLabels": {"public": "yes"}}}, REFUSED),
    ],
)
def test_a_listener_takes_only_its_own_namespace_by_default(allowed: Manifest, expected: str) -> None:
    shared = gateway(HTTP | {"allowedRoutes": {"namespaces": allowed}}, namespace="edge")
    assert status(row(*web(), cluster_object("Namespace", "shop"), shared, route(namespace="edge"))) == expected


def test_a_route_that_its_controller_accepts_is_not_refused() -> None:
    accepted = {"parentRef": {"name": "edge"}, "conditions": [{"type": "Accepted", "status": "True"}]}
    assert in_cluster(gateway(HTTP | {"hostname": "other"}), route() | {"status": {"parents": [accepted]}}) == "up"


@pytest.mark.parametrize(
    ("listeners", "reported", "expected"),
    [
        ([HTTPS], {"listeners": [{"name": "https", **false(CLOSED)}]}, "Gateway shop/edge"),
        ([HTTPS, HTTP], {"listeners": [{"name": "https", **false(CLOSED)}]}, "?"),
        ([HTTPS | {"hostname": "other"}, HTTP], {"listeners": [{"name": "https", **false(CLOSED)}]}, "up"),
        ([HTTPS], {"listeners": [{"name": "https", **false({"ResolvedRefs": "InvalidRouteKinds"})}]}, "up"),
        ([HTTPS], false({"Programmed": "Invalid"}), "?"),
        ([HTTPS], {"conditions": [{"type": "Programmed", "status": "True"}]}, "up"),
    ],
)
def test_the_listeners_of_a_route_must_work(listeners: list[Manifest], reported: Manifest, expected: str) -> None:
    assert in_cluster(gateway(*listeners) | {"status": reported}, route()) == expected


def test_a_rule_whose_weights_are_all_zero_forwards_nothing() -> None:
    assert status(row(*web(), route(WEB | {"weight": 0}))) == REFUSED


@pytest.mark.parametrize(("weight", "is_advice"), [(0, True), (1, False)])
def test_a_missing_backend_without_weight_is_advice(weight: int, is_advice: bool) -> None:
    objects = [*web(), route(WEB, {"name": "canary", "port": 80, "weight": weight})]
    assert [finding.minor for finding in findings("ACC-06", *objects)] == [is_advice]


def traefik(service: str = "web", *middlewares: str) -> Manifest:
    rule = {"services": [{"name": service, "port": 80}], "middlewares": [{"name": name} for name in middlewares]}
    return shop_object("IngressRoute", "web", "traefik.io/v1alpha1", spec={"routes": [rule]})


@pytest.mark.parametrize("broken", [traefik("wbe"), route({"name": "wbe", "port": 80})])
def test_a_route_to_a_missing_service_puts_the_one_it_may_mean_in_doubt(broken: Manifest) -> None:
    assert status(row(*web(), broken)) == "?"
    assert len(findings("ACC-06", *web(), broken)) == 1
    assert status(row(*web(), broken, ingress())) == "up"
    rows = estimate_matrix(*nodes("a1 b1"), *web("a1 b1"), broken, live=True).rows
    assert [service_row.name for service_row in rows if service_row.down_reason] == ["shop/wbe"]


def test_a_route_of_traefik_needs_its_middlewares() -> None:
    auth = shop_object("Middleware", "auth", "traefik.io/v1alpha1", spec={})
    assert status(row(*web(), traefik("web", "auth"))) == "?"
    assert status(row(*web(), traefik("web", "auth", "limit@file"), auth)) == "up"
    assert in_cluster(traefik("web", "gone"), auth) == "IngressRoute shop/web"


@pytest.mark.parametrize(("protocols", "expected"), [(["UDP"], "?"), (["UDP", "TCP"], "up")])
def test_an_ingress_needs_a_tcp_port(protocols: list[str], expected: str) -> None:
    ports = [{"name": protocol.lower(), "port": 80, "targetPort": 8080, "protocol": protocol} for protocol in protocols]
    assert status(row(*web(ports=ports), ingress())) == expected


def test_strict_mutual_tls_is_a_doubt_unless_the_proxy_is_in_the_mesh() -> None:
    def authentication(name: str, **spec: Any) -> Manifest:
        return shop_object("PeerAuthentication", name, "security.istio.io/v1", spec=spec)

    injected = cluster_object("Namespace", "shop")
    injected["metadata"]["labels"] = {"istio-injection": "enabled"}
    strict = [*web(), authentication("default", mtls={"mode": "STRICT"})]
    opened = authentication(
        "web", selector={"matchLabels": {"app": "web"}}, portLevelMtls={"8080": {"mode": "DISABLE"}}
    )
    assert status(row(*strict, injected, ingress())) == "?"
    assert status(row(*strict, ingress())) == "up"
    assert status(row(*strict, injected, ingress(), opened)) == "up"
    assert status(row(*strict, injected, gateway(HTTP, of_class="istio"), route())) == "up"


@pytest.mark.parametrize(
    ("name", "host", "is_issued", "expected"),
    [
        ("shop.example", "shop.example", False, "?"),
        ("other.example", "shop.example", True, "?"),
        ("*.example", "eu.shop.example", True, "?"),
        ("*.example", "shop.example", True, "up"),
    ],
)
def test_a_certificate_must_be_issued_for_the_host(name: str, host: str, is_issued: bool, expected: str) -> None:
    certificate = shop_object(
        "Certificate", "web", "cert-manager.io/v1", spec={"secretName": "tls", "dnsNames": [name]}
    )
    certificate["status"] = {"notAfter": "2099-01-01T00:00:00Z"} if is_issued else false({"Ready": "DoesNotExist"})
    secured = gateway(HTTPS | {"tls": {"certificateRefs": [{"name": "tls"}]}})
    assert in_cluster(secured, route(host=host), certificate) == expected


EDGE = "Gateway shop/edge"


def grant(kind: str = "Secret", source: str = "shop") -> Manifest:
    spec = {
        "from": [{"group": "gateway.networking.k8s.io", "kind": "Gateway", "namespace": source}],
        "to": [{"group": "", "kind": kind}],
    }
    found = shop_object("ReferenceGrant", "edge", "gateway.networking.k8s.io/v1beta1", spec=spec)
    found["metadata"]["namespace"] = "certs"
    return found


@pytest.mark.parametrize(
    ("namespace", "others", "expected"),
    [
        ("certs", [grant()], "up"),
        ("certs", [grant(kind="Service")], EDGE),
        ("certs", [grant(source="other")], EDGE),
        ("certs", [], "?"),
        ("shop", [], "up"),
    ],
)
def test_a_certificate_in_another_namespace_needs_a_grant(
    namespace: str, others: list[Manifest], expected: str
) -> None:
    secured = gateway(HTTPS | {"tls": {"certificateRefs": [{"name": "tls", "namespace": namespace}]}})
    assert status(row(*web(), secured, route(), *others)) == expected
    assert len(findings("ACC-06", *web(), secured, route(), *others)) == (expected == EDGE)


@pytest.mark.parametrize(
    ("parent", "expected", "count"),
    [({}, "?", 1), ({"namespace": "elsewhere"}, "?", 0), ({"namespace": "edge"}, "up", 0)],
)
def test_a_parent_is_looked_up_in_the_namespace_of_the_route(parent: Manifest, expected: str, count: int) -> None:
    shared = gateway(HTTP | {"allowedRoutes": {"namespaces": {"from": "All"}}}, namespace="edge")
    assert status(row(*web(), shared, route(**parent))) == expected
    assert len(findings("ACC-06", *web(), shared, route(**parent))) == count


@pytest.mark.parametrize(
    ("other", "expected"),
    [
        ({"protocol": "HTTPS"}, EDGE),
        ({"protocol": "TCP"}, EDGE),
        ({"protocol": "HTTP"}, "?"),
        ({"protocol": "TLS"}, "?"),
        ({"protocol": "TLS", "hostname": "db.example"}, "up"),
        ({"protocol": "HTTPS", "hostname": "other.example"}, "up"),
        ({"protocol": "UDP"}, "up"),
        ({"protocol": "TCP", "port": 5432}, "up"),
    ],
)
def test_listeners_on_one_port_must_be_distinct(other: Manifest, expected: str) -> None:
    objects = [*web(), gateway(HTTPS, {"name": "other", "port": 443} | other), route()]
    assert status(row(*objects)) == expected
    assert len(findings("ACC-06", *objects)) == (expected != "up")


def test_a_listener_that_its_controller_has_programmed_has_no_conflict() -> None:
    reported = {"listeners": [{"name": "https", "conditions": [{"type": "Programmed", "status": "True"}]}]}
    shared = gateway(HTTPS, {"name": "other", "port": 443, "protocol": "TCP"})
    assert in_cluster(shared, route()) == EDGE
    assert in_cluster(shared | {"status": reported}, route()) == "up"


@pytest.mark.parametrize(
    ("expires", "secret", "expected"), [(2001, "tls", "?"), (2099, "tls", "up"), (2001, "other", "up")]
)
def test_a_pod_that_mounts_an_expired_certificate_is_in_doubt(expires: int, secret: str, expected: str) -> None:
    certificate = shop_object("Certificate", "web", "cert-manager.io/v1", spec={"secretName": "tls"})
    certificate["status"] = {"notAfter": f"{expires}-01-01T00:00:00Z"}
    spec = {
        "containers": [SERVER | {"volumeMounts": [{"name": "tls", "mountPath": "/tls"}]}],
        "volumes": [{"name": "tls", "secret": {"secretName": secret}}],
    }
    pods = app("web", "a1 b1", spec, exposed={"ports": PORTS})
    assert status(row(*nodes("a1 b1"), *pods, certificate, live=True)) == expected
