"""A leader-based system is unavailable from the failure of its leader until another member takes over."""

from __future__ import annotations

import pytest

from evenkeel.base.result.matrix import Cell, Effect, Row, Scenario
from tests.model.impact.clusters import SLEEPS, cell, estimate_matrix, node, pods, shop_object, web

NODES = [node("a", "east"), node("b", "west"), node("c", "north")]
REDIS = "down-after-milliseconds main 5000"
PATRONI = "bootstrap: {dcs: {ttl: 20}}"


def statefulset_cell(scenario: Scenario, image: str, replicas: int = 3, configuration: str = "") -> Cell:
    """Return the cell for `scenario` of a StatefulSet that runs `image`, with its pods on different nodes."""
    containers = [{"name": "db", "image": image, "command": ["sh", "-c", configuration], "readinessProbe": {}}]
    objects = web(replicas, "StatefulSet", {"containers": containers})
    node_names = ["a", "b", "c"][:replicas]
    return cell(
        scenario, *NODES, *objects, *pods(*node_names, kind="StatefulSet", starts_s=12, spec={"containers": containers})
    )


@pytest.mark.parametrize(
    ("image", "configuration", "killed_s", "unreachable_s"),
    [
        ("redis:8", f"redis-sentinel; {REDIS}", 5, 5),
        ("redis:8", "redis-sentinel", 13, 30),  # the killed pod is back before Sentinel marks it down
        ("ghcr.io/zalando/spilo-17:4.0", PATRONI, 13, 20),
        ("shop/postgres-patroni:1", "", 13, 30),
        ("rabbitmq:4", "", None, 10),
        ("zookeeper:3.9", "tickTime=1000 syncLimit=3", None, 3),
        ("apache/kafka:4.1.0", "", 9, 9),
        ("hashicorp/consul:1", "", 10, 10),  # followers ignore closed connections
        ("hashicorp/consul:1", "performance { raft_multiplier = 2 }", 4, 4),
        ("hashicorp/vault:1", 'storage "raft" { performance_multiplier = 1 }', 2, 2),
    ],
)
def test_the_outage_lasts_as_long_as_the_failover_timeout(
    image: str, configuration: str, killed_s: float | None, unreachable_s: float
) -> None:
    killed, unreachable = (
        statefulset_cell(scenario, image, configuration=configuration) for scenario in (Scenario.POD, Scenario.NODE)
    )
    assert killed.seconds == killed_s
    assert (unreachable.effect, unreachable.seconds, unreachable.possible) == (Effect.OUT, unreachable_s, True)


def test_redis_without_sentinel_may_be_unrelated_copies() -> None:
    """Without Sentinel there is no leader election, and each Redis pod serves requests on its own."""
    assert statefulset_cell(Scenario.POD, "redis:8").effect is Effect.UNKNOWN
    assert statefulset_cell(Scenario.NODE, "redis:8").effect is Effect.UNKNOWN


def test_two_members_lose_quorum_when_one_fails() -> None:
    killed = statefulset_cell(Scenario.POD, "rabbitmq:4", 2)
    unreachable = statefulset_cell(Scenario.NODE, "rabbitmq:4", 2)
    assert (killed.effect, killed.seconds, killed.possible) == (Effect.OUT, 13, False)
    assert unreachable.effect is Effect.STUCK
    assert "it loses quorum" in unreachable.causes[0].what


def test_failover_is_also_estimated_from_manifests() -> None:
    rule = {
        "topologyKey": "kubernetes.io/hostname",
        "maxSkew": 1,
        "whenUnsatisfiable": "DoNotSchedule",
        "labelSelector": {"matchLabels": {"app": "web"}},
    }
    containers = [{"name": "db", "image": "shop/postgres-patroni:1", "readinessProbe": {}}]
    objects = web(3, "StatefulSet", {"containers": containers, "topologySpreadConstraints": [rule]})
    estimate = cell(Scenario.NODE, *objects, live=False)
    assert (estimate.effect, estimate.seconds, estimate.possible) == (Effect.OUT, 30, True)


def test_the_zookeeper_in_a_kafka_image_is_no_broker() -> None:
    bundled = statefulset_cell(Scenario.POD, "kafka:3", configuration="bin/zookeeper-server-start.sh")
    assert bundled.seconds == statefulset_cell(Scenario.POD, "zookeeper:3").seconds
    assert bundled.seconds != statefulset_cell(Scenario.POD, "kafka:3").seconds


def test_a_quorum_that_spans_two_stateful_sets_is_unknown() -> None:
    command = ["start", "server.1=web-0.web:2888", "server.3=more-0.more:2888"]
    spec = {"containers": [{"name": "db", "image": "zookeeper:3", "command": command, "readinessProbe": {}}]}
    other, _ = web(3, "StatefulSet", spec, selector={"matchLabels": {"app": "more"}})
    other["metadata"]["name"] = "more"
    other["spec"]["template"]["metadata"]["labels"] = {"app": "more"}
    killed = cell(Scenario.POD, *web(2, "StatefulSet", spec), other, live=False)
    assert killed.effect is Effect.UNKNOWN
    assert "one quorum with StatefulSet shop/more" in killed.reason


def rows_with_service(name: str, selector: dict[str, str] | None, image: str, settings: str = "") -> dict[str, Row]:
    """Return the rows for the manifests of a StatefulSet with the label cluster-name=db, and of one more Service."""
    objects = web(3, "StatefulSet", {"containers": [SLEEPS["containers"][0] | {"image": image, "args": [settings]}]})
    objects[0]["spec"]["template"]["metadata"]["labels"] = {"app": "web", "cluster-name": "db"}
    service = shop_object("Service", name, spec={"selector": selector, "ports": [{"port": 80}]})
    return {row.name: row for row in estimate_matrix(*objects, service, live=False).rows}


IN_KUBERNETES = "kubernetes: {namespace: shop}"
RAFT = 'storage "raft" {} seal "awskms" {}'
REGISTERED = RAFT + ' service_registration "kubernetes" {}'


@pytest.mark.parametrize(
    ("selector", "image", "settings"),
    [
        ({"app": "web", "role": "master"}, "patroni:4", IN_KUBERNETES),
        ({"role": "primary"}, "patroni:4", "kubernetes: {tmp_role_label: next, standby_leader_label_value: standby}"),
        ({"pg": "writer"}, "patroni:4", "kubernetes: {role_label: pg, leader_label_value: writer}"),
        ({"spilo-role": "primary"}, "spilo-17:4", ""),
        ({"role": "primary"}, "spilo-17:4", "KUBERNETES_ROLE_LABEL=role"),
        ({"vault-active": "true"}, "vault:1", REGISTERED),
        ({"openbao-active": "true"}, "openbao:2", REGISTERED),
        (None, "patroni:4", ""),
    ],
)
def test_the_service_of_a_leader_that_is_marked_at_run_time_may_be_down_in_a_rollout(
    selector: dict[str, str] | None, image: str, settings: str
) -> None:
    cells = {
        estimate.scenario: estimate for estimate in rows_with_service("db", selector, image, settings)["shop/db"].cells
    }
    assert (cells[Scenario.ROLLOUT].effect, cells[Scenario.ROLLOUT].possible) == (Effect.OUT, True)
    assert Effect.OK not in {estimate.effect for estimate in cells.values()}
    assert cells[Scenario.DRAIN].possible  # its pods need not share a node


@pytest.mark.parametrize(
    ("key", "value", "image", "settings"),
    [
        ("role", "replica", "patroni:4", IN_KUBERNETES),
        ("is-leader", "true", "patroni:4", IN_KUBERNETES),
        ("spilo-role", "primary", "patroni:4", IN_KUBERNETES),
        ("role", "primary", "patroni:4", "etcd3: {host: etcd}"),
        ("role", "primary", "patroni:4", "kubernetes: {role_label: pg}"),
        ("role", "primary", "patroni:4", "kubernetes: {leader_label_value: writer}"),
        ("role", "primary", "spilo-17:4", IN_KUBERNETES),
        ("vault-active", "true", "vault:1", RAFT),
        ("role", "leader", "zookeeper:3", ""),
        ("role", "master", "shop/web:1", ""),
    ],
)
def test_the_service_for_a_label_that_the_product_does_not_give_its_leader_is_unknown(
    key: str, value: str, image: str, settings: str
) -> None:
    row = rows_with_service("db", {"app": "web", key: value}, image, settings)["shop/db"]
    assert {estimate.effect for estimate in row.cells} == {Effect.UNKNOWN}
    assert f"by the label {key}" in row.cells[0].reason


@pytest.mark.parametrize(
    ("name", "selector", "image"),
    [("db", {"app": "other", "role": "master"}, "patroni:4"), ("other", None, "patroni:4"), ("db", None, "rabbitmq:4")],
)
def test_an_unrelated_service_does_not_lead_to_the_leader(
    name: str, selector: dict[str, str] | None, image: str
) -> None:
    assert list(rows_with_service(name, selector, image)) == ["shop/web"]
