"""An Ingress is read as its controller reads it. Where the controller is only a guess, the cells are `?`."""

from __future__ import annotations

from typing import Any

import pytest

from tests.model.impact.clusters import Manifest, estimate_matrix, shop_object
from tests.model.impact.test_request_path import PORTS, SERVER, findings, ingress, row, status, web
from tests.model.simulation.builders import app, cluster_object, nodes

BROKEN = "Ingress shop/web"
NGINX = "k8s.io/ingress-nginx"
ALB = "ingress.k8s.aws/alb"
PROTOCOL = "nginx.ingress.kubernetes.io/backend-protocol"
TARGET_TYPE = "alb.ingress.kubernetes.io/target-type"
HTTP_PROBE = {"httpGet": {"port": "http"}}
HTTPS_PROBE = {"httpGet": {"port": "http", "scheme": "HTTPS"}}


def served_by(controller: str, annotations: Manifest | None = None, port: int = 80, **spec: Any) -> list[Manifest]:
    route = ingress(port, ingressClassName="public")
    route["metadata"]["annotations"] = annotations
    of_class = cluster_object("IngressClass", "public") | {"apiVersion": "networking.k8s.io/v1"}
    return [route, of_class | {"spec": {"controller": controller, **spec}}]


def probed(probe: Manifest, **fields: Any) -> list[Manifest]:
    return app("web", 3, {"containers": [SERVER | {"readinessProbe": probe} | fields]}, exposed={"ports": PORTS})


@pytest.mark.parametrize(
    ("route", "expected", "count"),
    [
        (served_by(NGINX, port=8080), "up", 0),
        (served_by(NGINX, port=8081), BROKEN, 1),
        (served_by(NGINX, {"nginx.ingress.kubernetes.io/service-upstream": "true"}, 8080), BROKEN, 1),
        (served_by("nginx.org/ingress-controller", port=8080), BROKEN, 1),
        (served_by("traefik.io/ingress-controller", port=8080), BROKEN, 1),
        ([ingress(8080, ingressClassName="nginx")], "?", 0),
        ([ingress(8080)], "?", 1),
    ],
)
def test_only_some_controllers_accept_a_target_port(route: list[Manifest], expected: str, count: int) -> None:
    assert status(row(*web(), *route)) == expected
    assert len(findings("ACC-06", *web(), *route)) == count


@pytest.mark.parametrize(
    ("controller", "annotation", "is_broken"),
    [
        (NGINX, "permanent-redirect", False),
        (NGINX, "temporal-redirect", False),
        (NGINX, "app-root", True),
        ("traefik.io/ingress-controller", "permanent-redirect", True),
    ],
)
def test_a_redirect_needs_no_backend(controller: str, annotation: str, is_broken: bool) -> None:
    annotations = {f"nginx.ingress.kubernetes.io/{annotation}": "https://new.example"}
    route, of_class = served_by(controller, annotations)
    route["spec"]["rules"][0]["http"]["paths"][0]["backend"]["service"]["name"] = "placeholder"
    assert len(findings("ACC-06", *web(), route, of_class)) == is_broken
    rows = estimate_matrix(*nodes("a1 b1"), *web("a1 b1"), route, of_class, live=True).rows
    assert any(service_row.down_reason for service_row in rows) == is_broken
    assert status(row(*web(), *served_by(controller, annotations, 1))) == (BROKEN if is_broken else "up")


@pytest.mark.parametrize(
    ("probe", "annotations", "expected"),
    [
        (HTTPS_PROBE, {}, BROKEN),
        (HTTPS_PROBE, {PROTOCOL: "GRPC"}, BROKEN),
        (HTTPS_PROBE, {PROTOCOL: "https"}, "up"),
        (HTTPS_PROBE, {"nginx.ingress.kubernetes.io/ssl-passthrough": "true"}, "up"),
        ({"httpGet": {"port": 8443, "scheme": "HTTPS"}}, {}, "up"),
        (HTTP_PROBE, {PROTOCOL: "HTTPS"}, "?"),
        (HTTP_PROBE, {PROTOCOL: "GRPC"}, "up"),
        (HTTP_PROBE, {}, "up"),
        ({"grpc": {"port": 8080}}, {}, "?"),
        ({"grpc": {"port": 8080}}, {PROTOCOL: "GRPC"}, "up"),
    ],
)
def test_the_backend_protocol_must_agree_with_the_probes(probe: Manifest, annotations: Manifest, expected: str) -> None:
    assert status(row(*probed(probe), *served_by(NGINX, annotations))) == expected


@pytest.mark.parametrize(("image", "count"), [("shop/web:1", 1), ("quay.io/argoproj/argocd:v3.0.0", 0)])
def test_only_a_server_that_detects_tls_accepts_it_on_a_plain_port(image: str, count: int) -> None:
    assert len(findings("ACC-06", *probed(HTTP_PROBE, image=image), *served_by(NGINX, {PROTOCOL: "HTTPS"}))) == count


def aws_controller(*args: str) -> list[Manifest]:
    return app(
        "aws", 2, {"containers": [SERVER | {"image": "eks/aws-load-balancer-controller:v2", "args": list(args)}]}
    )


@pytest.mark.parametrize(
    ("objects", "expected"),
    [
        (served_by(ALB, {TARGET_TYPE: "instance"}), BROKEN),
        (served_by(ALB, {TARGET_TYPE: "ip"}), "up"),
        (served_by(ALB), "?"),
        ([ingress(ingressClassName="alb")], "?"),
        ([*served_by(ALB), *aws_controller()], BROKEN),
        ([*served_by(ALB, parameters={"kind": "IngressClassParams", "name": "alb"}), *aws_controller()], "?"),
        ([*served_by(ALB), *aws_controller("--default-target-type=ip")], "up"),
        (served_by("eks.amazonaws.com/alb"), "up"),
    ],
)
def test_instance_targets_need_a_node_port(objects: list[Manifest], expected: str) -> None:
    assert status(row(*web(), *objects)) == expected
    assert len(findings("ACC-06", *web(), *objects)) == (expected == BROKEN)
    assert status(row(*web(type="NodePort"), *objects)) == "up"


def test_a_cluster_shows_the_target_type_in_its_binding() -> None:
    spec = {"targetType": "ip", "serviceRef": {"name": "web", "port": 80}}
    binding = shop_object("TargetGroupBinding", "web", "elbv2.k8s.aws/v1beta1", spec=spec)
    assert status(row(*nodes("a1 b1"), *web("a1 b1"), *served_by(ALB), binding, live=True)) == "up"
