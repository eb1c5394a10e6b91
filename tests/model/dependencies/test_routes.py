"""A routed Service needs the proxies that serve its route, but only for requests from outside."""

from __future__ import annotations

import pytest

from evenkeel.model.dependencies.controllers import OPENSHIFT_ROUTER_LABEL
from tests.model.dependencies.objects import (
    Manifest,
    deployment,
    edges,
    graph,
    graph_of,
    ingress,
    manifest,
    mounting,
    service,
    snapshot,
)

WEB = service("web")
NGINX_IMAGE = "registry.example/ingress-nginx/controller:v1.12.0"
NGINX = deployment("edge/nginx", image=NGINX_IMAGE)
TRAEFIK = deployment("edge/traefik", image="traefik:v3")


def ingress_class(name: str, controller: str, **metadata: object) -> Manifest:
    return manifest("IngressClass", name, metadata, spec={"controller": controller})


def http_route(parent: Manifest, *backends: Manifest) -> Manifest:
    return manifest("HTTPRoute", "web", spec={"parentRefs": [parent], "rules": [{"backendRefs": list(backends)}]})


def test_the_class_identifies_the_controller() -> None:
    objects = [WEB, NGINX, TRAEFIK, ingress_class("public", "k8s.io/ingress-nginx"), ingress("web", "public")]
    assert edges(*objects) == {"web -> nginx hard external"}


def test_a_controller_that_is_guessed_is_inferred() -> None:
    assert edges(WEB, NGINX, TRAEFIK, ingress("web", "nginx")) == {"web -> nginx inferred external"}
    assert edges(WEB, TRAEFIK, ingress("web", None)) == {"web -> traefik inferred external"}


def test_an_ingress_without_a_class_has_the_default_class() -> None:
    annotations = {"ingressclass.kubernetes.io/is-default-class": "true"}
    default = ingress_class("public", "traefik.io/ingress-controller", annotations=annotations)
    assert edges(WEB, NGINX, TRAEFIK, default, ingress("web", None)) == {"web -> traefik hard external"}


def test_flags_tell_two_installations_of_one_controller_apart() -> None:
    controllers = [
        deployment(f"edge/{n}", image=NGINX_IMAGE, args=[f"--ingress-class={n}"]) for n in ("inner", "outer")
    ]
    route = ingress("web", None, {"kubernetes.io/ingress.class": "inner"})
    assert edges(WEB, *controllers, route) == {"web -> inner hard external"}


def test_a_controller_with_another_image_is_found_by_its_label_or_its_flag() -> None:
    labelled = deployment("edge/proxy", labels={"app.kubernetes.io/name": "ingress-nginx"})
    assert edges(WEB, labelled, ingress("web", "nginx")) == {"web -> proxy inferred external"}
    flagged = [deployment(f"edge/{name}", args=["--ingress-class=own"]) for name in ("proxy", "external-dns")]
    balancer = service("edge/proxy", type="LoadBalancer")
    assert edges(WEB, *flagged, balancer, ingress("web", "own")) == {"web -> proxy hard external"}


def test_controllers_behind_one_load_balancer_are_one_target() -> None:
    controllers = [deployment(f"edge/{n}", image=NGINX_IMAGE, labels={"app": "balancer"}) for n in ("blue", "green")]
    balancer = service("edge/balancer", type="LoadBalancer")
    objects = [WEB, balancer, *controllers, ingress_class("nginx", "k8s.io/ingress-nginx"), ingress("web", "nginx")]
    assert edges(*objects) == {"web -> balancer hard external"}


@pytest.mark.parametrize("class_name", ["cloud", "gce-internal"])
def test_a_cloud_load_balancer_is_no_dependency_and_no_gap(class_name: str) -> None:
    result = graph(WEB, NGINX, ingress_class("cloud", "ingress.k8s.aws/alb"), ingress("web", class_name))
    assert (result.edges, result.gaps, result.entry_points) == ([], [], {"Service shop/web"})


def test_an_unknown_controller_is_a_gap_on_a_cluster_but_not_in_manifests() -> None:
    objects = [WEB, NGINX, ingress("web", "other")]
    assert graph(*objects).gaps[0].endswith("Ingress shop/web")
    assert graph_of(snapshot(*objects, source="manifests")).gaps == []


def test_exposed_services_are_entry_points() -> None:
    exposed = [
        service("a", type="NodePort"),
        service("b", type="LoadBalancer"),
        service("c", externalIPs=["192.0.2.1"]),
    ]
    assert graph(WEB, *exposed).entry_points == {"Service shop/a", "Service shop/b", "Service shop/c"}


def test_a_gateway_has_its_own_pods_or_those_of_its_class() -> None:
    route = http_route({"name": "public", "namespace": "edge"}, {"name": "web"}, {"name": "old", "weight": 0})
    gateway = manifest("Gateway", "edge/public", spec={"gatewayClassName": "shared"})
    gateway_class = manifest("GatewayClass", "shared", spec={"controllerName": "traefik.io/gateway-controller"})
    objects = [WEB, service("old"), route, gateway, gateway_class, TRAEFIK]
    dedicated = deployment("edge/proxy", labels={"gateway.networking.k8s.io/gateway-name": "public"})
    assert edges(*objects) == {"web -> traefik hard external"}
    assert edges(*objects, dedicated) == {"web -> proxy hard external"}


def test_an_istio_gateway_selects_its_pods_in_any_namespace() -> None:
    gateway = manifest("Gateway", "public", spec={"selector": {"app": "proxy"}}, apiVersion="networking.istio.io/v1")
    spec = {"gateways": ["public"], "http": [{"route": [{"destination": {"host": "web"}}]}]}
    objects = [WEB, gateway, manifest("VirtualService", "web", spec=spec), deployment("edge/proxy")]
    assert edges(*objects) == {"web -> proxy hard external"}


def test_an_ingress_route_needs_traefik() -> None:
    route = manifest("IngressRoute", "web", spec={"routes": [{"services": [{"name": "web"}]}]})
    assert edges(WEB, NGINX, TRAEFIK, route) == {"web -> traefik hard external"}


def test_an_ingress_needs_its_external_authorization() -> None:
    route = ingress("web", "nginx", {"nginx.ingress.kubernetes.io/auth-url": "http://login.auth.svc/check"})
    assert edges(WEB, service("auth/login"), route) == {"web -> login hard external"}


def test_a_controller_needs_its_database_but_not_its_backends() -> None:
    files = manifest("ConfigMap", "edge/routes", data={"routes.yaml": "url: http://cart.shop"})
    variables = {"DB_HOST": "db", "FALLBACK_URL": "http://web.shop"}
    controller = deployment("edge/traefik", variables, image="traefik:v3", **mounting("routes"))
    assert edges(WEB, service("cart"), service("edge/db"), files, controller, ingress("web", "traefik")) == {
        "web -> traefik inferred external",
        "traefik -> db inferred",
        "traefik -> web soft",
        "traefik -> cart soft",
    }


def test_a_backend_that_calls_its_proxy_does_not_inherit_the_other_backends() -> None:
    files = manifest("ConfigMap", "proxy", data={"nginx.conf": "proxy_pass http://web;\nproxy_pass http://cart;"})
    objects = [WEB, service("cart"), service("proxy"), files, deployment("proxy", **mounting("proxy"))]
    assert edges(*objects) == {"proxy -> web inferred", "proxy -> cart inferred"}
    assert edges(*objects, deployment("web", {"API_URL": "http://proxy"})) == {
        "web -> proxy inferred",
        "proxy -> web inferred external",
        "proxy -> cart inferred external",
    }


@pytest.mark.parametrize(("status", "router"), [({}, "default"), ({"ingress": [{"routerName": "shard"}]}, "shard")])
def test_an_openshift_route_needs_the_router_that_serves_it(status: Manifest, router: str) -> None:
    routers = [deployment(f"edge/{name}", labels={OPENSHIFT_ROUTER_LABEL: name}) for name in ("default", "shard")]
    spec = {"to": {"name": "web"}, "alternateBackends": [{"name": "next", "weight": 1}, {"name": "old", "weight": 0}]}
    route = manifest("Route", "web", spec=spec, status=status)
    found = edges(WEB, service("next"), service("old"), *routers, route)
    assert found == {f"web -> {router} hard external", f"next -> {router} hard external"}
