"""A system whose leader goes serves nobody until another member leads."""

from __future__ import annotations

import pytest

from evenkeel.result.matrix import Cell, Effect, Scenario
from tests.impact.clusters import cell, node, pods, web

NODES = [node("a", "east"), node("b", "west"), node("c", "north")]
REDIS = "down-after-milliseconds main 5000"
PATRONI = "bootstrap: {dcs: {ttl: 20}}"


def led(loss: Scenario, image: str, replicas: int = 3, configuration: str = "") -> Cell:
    """A StatefulSet of this image, its pods on different nodes."""
    containers = [{"name": "db", "image": image, "command": ["sh", "-c", configuration], "readinessProbe": {}}]
    made = web(replicas, "StatefulSet", {"containers": containers})
    places = ["a", "b", "c"][:replicas]
    return cell(loss, *NODES, *made, *pods(*places, kind="StatefulSet", starts_s=12, spec={"containers": containers}))


@pytest.mark.parametrize(
    ("image", "configuration", "killed_s", "silent_s"),
    [
        ("redis:8", f"redis-sentinel; {REDIS}", 5, 5),
        ("redis:8", "redis-sentinel", 13, 30),  # the killed pod is back before Sentinel gives it up
        ("ghcr.io/zalando/spilo-17:4.0", PATRONI, 13, 20),
        ("shop/postgres-patroni:1", "", 13, 30),
        ("rabbitmq:4", "", None, 10),
        ("zookeeper:3.9", "tickTime=1000 syncLimit=3", None, 3),
        ("apache/kafka:4.1.0", "", 9, 9),
    ],
)
def test_it_is_out_for_as_long_as_its_members_wait(
    image: str, configuration: str, killed_s: float | None, silent_s: float
) -> None:
    killed, silent = (led(loss, image, configuration=configuration) for loss in (Scenario.POD, Scenario.NODE))
    assert killed.seconds == killed_s
    assert (silent.effect, silent.seconds, silent.possible) == (Effect.OUT, silent_s, True)


def test_nobody_takes_over_where_no_failover_is_configured() -> None:
    """Several Redis without Sentinel are no system: each answers for itself."""
    assert led(Scenario.POD, "redis:8").effect is Effect.OK
    assert led(Scenario.NODE, "redis:8").effect is Effect.PART


def test_two_members_have_no_majority_without_each_other() -> None:
    killed, silent = led(Scenario.POD, "rabbitmq:4", 2), led(Scenario.NODE, "rabbitmq:4", 2)
    assert (killed.effect, killed.seconds, killed.possible) == (Effect.OUT, 13, False)
    assert silent.effect is Effect.STUCK
    assert "most of them must agree" in silent.causes[0].what


def test_manifests_say_the_same() -> None:
    rule = {
        "topologyKey": "kubernetes.io/hostname",
        "maxSkew": 1,
        "whenUnsatisfiable": "DoNotSchedule",
        "labelSelector": {"matchLabels": {"app": "web"}},
    }
    containers = [{"name": "db", "image": "shop/postgres-patroni:1", "readinessProbe": {}}]
    made = web(3, "StatefulSet", {"containers": containers, "topologySpreadConstraints": [rule]})
    found = cell(Scenario.NODE, *made, live=False)
    assert (found.effect, found.seconds, found.possible) == (Effect.OUT, 30, True)
