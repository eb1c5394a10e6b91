"""Calls between the clients of a service registry show in no setting, and the graph says so."""

from __future__ import annotations

import pytest

from evenkeel.model.dependencies.detectors.registry_clients import CALLS_THROUGH_REGISTRY
from tests.model.dependencies.objects import deployment, graph, manifest, mounting

GAP = f"{CALLS_THROUGH_REGISTRY}: Deployment shop/web"


@pytest.mark.parametrize(
    ("name", "value", "is_client"),
    [
        ("DUBBO_REGISTRY_ADDRESS", "zookeeper://zk:2181", True),
        ("JAVA_OPTS", "-Ddubbo.registries.main.address=nacos://nacos:8848", True),
        ("EUREKA_CLIENT_SERVICEURL_DEFAULTZONE", "http://eureka:8761/eureka", True),
        ("SPRING_CLOUD_NACOS_DISCOVERY_SERVER_ADDR", "nacos:8848", True),
        ("SPRING_CLOUD_CONSUL_DISCOVERY_ENABLED", "true", True),
        ("SPRING_CLOUD_ZOOKEEPER_CONNECT_STRING", "zk:2181", True),
        ("SPRING_CLOUD_NACOS_CONFIG_SERVER_ADDR", "nacos:8848", False),
        ("KAFKA_ZOOKEEPER_CONNECT", "zk:2181", False),
    ],
)
def test_a_client_of_a_registry_is_a_gap(name: str, value: str, is_client: bool) -> None:
    assert (GAP in graph(deployment("web", {name: value})).gaps) == is_client


def test_the_setting_may_be_nested_in_a_mounted_file() -> None:
    config = manifest(
        "ConfigMap", "web", data={"application.yaml": "dubbo:\n  registry:\n    address: nacos://nacos\n"}
    )
    assert GAP in graph(config, deployment("web", **mounting("web"))).gaps
