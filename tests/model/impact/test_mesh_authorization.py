"""A service whose requests the mesh may reject is `?`, and one whose requests it admits for certain is not."""

from __future__ import annotations

import gzip
import json

import pytest

from evenkeel.base import profile
from evenkeel.kube import raw
from evenkeel.kube.client import Client, Response
from evenkeel.kube.kinds import ALL_KINDS, by_api
from evenkeel.kube.snapshot import live, saved
from evenkeel.model.impact.matrix import estimate_matrix
from tests.model.impact.clusters import shop_object
from tests.model.impact.test_entry_points import HTTP, gateway, route
from tests.model.impact.test_request_path import SERVER, row, status, web
from tests.model.simulation.builders import app, cluster_object, nodes

ISTIO = "security.istio.io/v1"


def namespace(name="shop", **metadata):
    found = cluster_object("Namespace", name)
    found["metadata"] |= metadata
    return found


def within(name, manifest):
    manifest["metadata"]["namespace"] = name
    return manifest


def authorization(action="ALLOW", *rules, **spec):
    return shop_object("AuthorizationPolicy", action.lower(), ISTIO, spec={"action": action, "rules": [*rules], **spec})


def networking(kind, **spec):
    return shop_object(kind, "web", "networking.istio.io/v1alpha3", spec=spec)


def by_locality(**setting):
    return {"loadBalancer": {"localityLbSetting": setting}}


def source(**fields):
    return {"from": [{"source": fields}]}


def operation(**fields):
    return {"to": [{"operation": fields}]}


def caller(**pod):
    manifests = app("front", 3, {"serviceAccountName": "front"})
    manifests[0]["metadata"]["annotations"] = {"evenkeel.dev/depends-on": "web"}
    manifests[0]["spec"]["template"]["metadata"] |= pod
    return manifests


MESHED = namespace(labels={"istio-injection": "enabled"})
STRICT = shop_object("PeerAuthentication", "all", ISTIO, spec={"mtls": {"mode": "STRICT"}})
OF_WEB = {"selector": {"matchLabels": {"app": "web"}}}


@pytest.mark.parametrize("known", [[MESHED], []], ids=["injected", "no Namespace in the input"])
@pytest.mark.parametrize(
    ("policy", "expected"),
    [
        (authorization("DENY", {}), "?"),
        (authorization("DENY"), "up"),
        (authorization("DENY", {}, selector={"matchLabels": {"app": "other"}}), "up"),
        (authorization("DENY", {}, targetRefs=[{"kind": "Service", "name": "web"}]), "?"),
        (authorization("DENY", operation(methods=["GET"])), "?"),
        (authorization("DENY", operation(ports=["8080"])), "?"),
        (authorization("DENY", operation(ports=["9090"])), "up"),
        (authorization("DENY", source(notRequestPrincipals=["*"])), "up"),
        (within("istio-system", authorization("DENY", {})), "?"),
        (within("other", authorization("DENY", {})), "up"),
        (authorization("AUDIT", {}), "up"),
        (authorization("CUSTOM", {}, provider={"name": "unknown"}), "?"),
        (networking("EnvoyFilter", configPatches=[{"match": {"context": "SIDECAR_INBOUND"}}]), "?"),
        (networking("EnvoyFilter", configPatches=[{"match": {"context": "GATEWAY"}}]), "up"),
        (networking("EnvoyFilter", configPatches=[{}], workloadSelector={"labels": {"app": "other"}}), "up"),
        (networking("VirtualService", hosts=["web"], http=[{"directResponse": {"status": 503}}]), "?"),
        (networking("DestinationRule", host="web", trafficPolicy=by_locality(distribute=[{"to": {"a": 100}}])), "?"),
        (networking("DestinationRule", host="web", trafficPolicy=by_locality(enabled=True)), "up"),
        (authorization("ALLOW"), "?"),
        (within("istio-system", authorization("ALLOW")), "?"),
        (authorization("ALLOW", {}), "up"),
        (authorization("ALLOW", source(namespaces=["shop"])), "up"),
        (authorization("ALLOW", source(namespaces=["shpo"])), "?"),
        (authorization("ALLOW", operation(paths=["/healthz"])), "?"),
        (authorization("ALLOW", {"when": [{"key": "request.headers[x]", "values": ["y"]}]}), "?"),
    ],
)
def test_a_policy_that_may_reject_every_client_makes_the_service_unknown(known, policy, expected):
    assert status(row(*web(), *known, policy)) == expected


def test_a_policy_does_not_apply_to_pods_outside_the_mesh():
    assert status(row(*web(), namespace(), within("istio-system", authorization("DENY", {})))) == "up"


@pytest.mark.parametrize(
    ("policy", "expected"),
    [
        (authorization("ALLOW", source(principals=["cluster.local/ns/shop/sa/front"]), **OF_WEB), "up"),
        (authorization("ALLOW", source(serviceAccounts=["shop/front"]), **OF_WEB), "up"),
        (authorization("ALLOW", source(principals=["cluster.local/ns/shop/sa/default"]), **OF_WEB), "?"),
        (authorization("DENY", source(principals=["corp.example/ns/shop/sa/front"]), **OF_WEB), "?"),
        (authorization("DENY", source(notNamespaces=["shop"]), **OF_WEB), "up"),
    ],
)
def test_a_caller_that_may_be_rejected_is_unknown(policy, expected):
    assert status(row(*web(), *caller(), MESHED, policy, name="front")) == expected


@pytest.mark.parametrize(("inject", "expected"), [("true", "up"), ("false", "?")])
def test_a_caller_outside_the_mesh_may_not_reach_pods_that_demand_mutual_tls(inject, expected):
    front = caller(annotations={"sidecar.istio.io/inject": inject})
    assert status(row(*web(), *front, MESHED, STRICT, name="front")) == expected


PLAIN = {"tls": {"mode": "DISABLE"}}


def destination(host="web", **spec):
    return shop_object("DestinationRule", "web", "networking.istio.io/v1", spec={"host": host, **spec})


def egress(host, mode="REGISTRY_ONLY", of="", **listener):
    spec = {"outboundTrafficPolicy": {"mode": mode}, "egress": [{"hosts": [host], **listener}]}
    spec |= {"workloadSelector": {"labels": {"app": of}}} if of else {}
    return shop_object("Sidecar", of or "default", "networking.istio.io/v1", spec=spec)


@pytest.mark.parametrize(
    ("settings", "expected"),
    [
        ([STRICT, destination(trafficPolicy=PLAIN)], "?"),
        ([STRICT, destination("*.local", trafficPolicy={"portLevelSettings": [PLAIN]})], "?"),
        ([STRICT, destination(subsets=[{"name": "v1", "trafficPolicy": {"tls": {"mode": "SIMPLE"}}}])], "?"),
        ([STRICT, destination(trafficPolicy={"tls": {"mode": "ISTIO_MUTUAL"}})], "up"),
        ([STRICT, destination("*.example.com", trafficPolicy=PLAIN)], "up"),
        ([destination(trafficPolicy=PLAIN)], "up"),
        ([egress("istio-system/*")], "?"),
        ([within("istio-system", egress("istio-system/*"))], "?"),
        ([egress("./*", port={"number": 1})], "?"),
        ([STRICT, egress("istio-system/*", "ALLOW_ANY")], "?"),
        ([egress("istio-system/*", "ALLOW_ANY")], "up"),
        ([egress("./*")], "up"),
        ([egress("~/*"), egress("*/web.shop.svc.cluster.local", of="front")], "up"),
        ([egress("~/*", of="other")], "up"),
    ],
)
def test_a_caller_whose_own_proxy_may_not_reach_its_dependency_is_unknown(settings, expected):
    assert status(row(*web(), *caller(), MESHED, *settings, name="front")) == expected


@pytest.mark.parametrize(("target", "expected"), [("edge", "?"), ("other", "up")])
def test_a_policy_of_a_gateway_applies_to_its_routes(target, expected):
    edge = gateway(HTTP | {"allowedRoutes": {"namespaces": {"from": "All"}}}, namespace="edge", of_class="istio")
    policy = within("edge", authorization("DENY", {}, targetRefs=[{"kind": "Gateway", "name": target}]))
    assert status(row(*web(), edge, route(namespace="edge"), policy)) == expected


@pytest.mark.parametrize(
    ("policy", "expected"),
    [
        (shop_object("Server", "web", "policy.linkerd.io/v1beta3"), "?"),
        (within("other", shop_object("Server", "web", "policy.linkerd.io/v1beta3")), "up"),
        (namespace(annotations={"config.linkerd.io/default-inbound-policy": "deny"}), "?"),
        (within("kuma-system", shop_object("MeshTrafficPermission", "all", "kuma.io/v1alpha1")), "?"),
        (shop_object("ServiceIntentions", "web", "consul.hashicorp.com/v1alpha1"), "?"),
    ],
)
def test_a_policy_of_another_mesh_makes_the_services_in_its_reach_unknown(policy, expected):
    assert status(row(*web(), policy)) == expected


@pytest.mark.parametrize(("fault", "expected"), [({"abort": {"httpStatus": 503}}, "?"), ({}, "up")])
def test_a_route_that_injects_errors_makes_its_service_unknown(fault, expected):
    spec = {"hosts": ["web"], "http": [{"fault": fault, "route": [{"destination": {"host": "web"}}]}]}
    assert status(row(*web(), shop_object("VirtualService", "web", "networking.istio.io/v1", spec=spec))) == expected


MESHES = [
    ("linkerd-proxy", "servers", shop_object("Server", "web", "policy.linkerd.io/v1beta1")),
    ("kuma-sidecar", "meshtrafficpermissions", shop_object("MeshTrafficPermission", "all", "kuma.io/v1alpha1")),
    ("kuma-sidecar", "trafficpermissions", shop_object("TrafficPermission", "all", "kuma.io/v1alpha1")),
    ("consul-dataplane", "serviceintentions", shop_object("ServiceIntentions", "web", "consul.hashicorp.com/v1alpha1")),
]


@pytest.fixture
def read_cluster(monkeypatch):
    """Return a function that reads a cluster in which the pods of shop/web, but not its template, have a sidecar."""

    def read(sidecar, *extra, forbidden="", **facts):
        objects = [*nodes("a1 b1 c1"), namespace(), *web("a1 b1 c1"), *extra]
        for pod in (obj for obj in objects if obj["kind"] == "Pod"):
            pod["spec"] = pod["spec"] | {"containers": [SERVER, {"name": sidecar, "image": "proxy:1"}]}

        def get(client, path, *_, **__):
            plural = path.rpartition("/")[2]
            if plural in ("apis", forbidden):
                return Response(403, b"{}")
            kind = next(kind for kind in ALL_KINDS if kind.plural == plural and f"/{kind.group}" in path)
            items = [obj for obj in objects if by_api(obj["apiVersion"], obj["kind"]) is kind]
            return Response(200, json.dumps({"items": items}).encode())

        monkeypatch.setattr(raw, "get", get)
        return live.read(Client({"server": "http://127.0.0.1"}, {}), facts)

    return read


def status_in(snapshot):
    [of_web] = [row for row in estimate_matrix(snapshot, profile.load("kubeadm")).rows if row.name == "shop/web"]
    return status(of_web)


@pytest.mark.parametrize(("sidecar", "plural", "policy"), MESHES)
def test_a_policy_is_doubted_in_a_cluster_and_in_its_snapshot(read_cluster, tmp_path, sidecar, plural, policy):
    for number, (cluster, expected) in enumerate(
        [
            (read_cluster(sidecar), "up"),
            (read_cluster(sidecar, policy), "?"),
            (read_cluster(sidecar, forbidden=plural), "?"),
            (read_cluster("logger", forbidden=plural), "up"),
        ]
    ):
        saved.save(cluster, path := tmp_path / f"{number}.json.gz")
        assert (status_in(cluster), status_in(saved.load(path))) == (expected, expected)


@pytest.mark.parametrize(
    ("sidecar", "limits", "expected"),
    [
        ("istio-proxy", {}, "up"),
        ("istio-proxy", {"forbidden": "authorizationpolicies"}, "?"),
        ("istio-proxy", {"namespace": "shop"}, "?"),
        ("linkerd-proxy", {"forbidden": "namespaces"}, "?"),
        ("linkerd-proxy", {"forbidden": "serviceintentions"}, "up"),
        ("linkerd-proxy", {"namespace": "shop"}, "up"),
        ("kuma-sidecar", {"namespace": "shop"}, "?"),
        ("consul-dataplane-web", {"namespace": "shop"}, "?"),
    ],
)
def test_pods_are_doubted_if_policies_that_may_reach_them_were_not_read(read_cluster, sidecar, limits, expected):
    assert status_in(read_cluster(sidecar, **limits)) == expected


@pytest.mark.parametrize(("definition", "expected"), [("servers.policy.linkerd.io", "?"), ("cats.example.com", "up")])
def test_an_earlier_snapshot_opens_and_is_doubted_if_it_may_lack_policies(read_cluster, tmp_path, definition, expected):
    defined = cluster_object("CustomResourceDefinition", definition) | {"apiVersion": "apiextensions.k8s.io/v1"}
    saved.save(read_cluster("linkerd-proxy", defined), path := tmp_path / "snapshot.json.gz")
    content = json.loads(gzip.decompress(path.read_bytes()))
    del content["has_mesh_policies"]
    path.write_text(json.dumps(content))
    assert status_in(saved.load(path)) == expected
