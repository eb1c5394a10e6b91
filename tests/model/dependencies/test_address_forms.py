"""Addresses that are not a plain host name in a variable."""

from __future__ import annotations

import pytest

from tests.model.dependencies.objects import Manifest, deployment, edges, manifest, mounting, service

NAMESPACE = {"name": "NS", "valueFrom": {"fieldRef": {"fieldPath": "metadata.namespace"}}}
PHP = manifest("ConfigMap", "php", data={"config.php": "define('DB_HOST', 'db');"})


@pytest.mark.parametrize(
    "client",
    [
        deployment("web", env=[NAMESPACE, {"name": "STORE", "value": "db.$(NS).svc.cluster.local"}]),
        deployment("web", {"STORE": "db.shop.svc.corp.internal"}),
        deployment("web", {"SEEDS": "db-0.db:5432"}),
        deployment("web", {"DB_SERVICE_NAME": "db"}),
        deployment("web", {"METRICS_DB_HOST": "db"}),
        deployment("web", {"PUBLIC_API_BACKEND": "http://db:5432"}),
        deployment("web", readinessProbe={"exec": {"command": ["pg_isready", "-h", "db"]}}),
        deployment("web", **mounting("php")),
        deployment("other/web", {"DB_HOST": "db"}, pod={"dnsConfig": {"searches": ["shop.svc.cluster.local"]}}),
    ],
)
def test_the_address_is_found(client: Manifest) -> None:
    assert edges(client, PHP, service("db", 5432)) == {"web -> db inferred"}


def test_the_upstreams_of_a_consul_proxy_are_dependencies() -> None:
    client = deployment("web")
    upstreams = {"consul.hashicorp.com/connect-service-upstreams": "db:1234,cache:1235"}
    client["spec"]["template"]["metadata"]["annotations"] = upstreams
    assert edges(client, service("db"), service("cache")) == {"web -> db inferred", "web -> cache inferred"}


def test_a_call_to_the_host_of_an_ingress_needs_its_backend_and_its_controller() -> None:
    paths = [{"path": path, "backend": {"service": {"name": name}}} for path, name in (("/ui", "ui"), ("/", "auth"))]
    spec = {"ingressClassName": "traefik", "rules": [{"host": "login.example.com", "http": {"paths": paths}}]}
    route = [manifest("Ingress", "auth", spec=spec), deployment("proxy", image="traefik:3")]
    client = deployment("web", {"ISSUER": "https://login.example.com/realms/shop"})
    found = edges(client, *route, service("auth"), service("ui"))
    assert {edge for edge in found if edge.startswith("web")} == {"web -> auth inferred", "web -> proxy inferred"}
