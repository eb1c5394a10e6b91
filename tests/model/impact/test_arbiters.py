"""A database arbiter only votes: it serves no clients and cannot replace a member that holds data."""

from __future__ import annotations

from typing import Any

import pytest

from evenkeel.base.result.matrix import Effect, Row, Scenario
from tests.model.impact.clusters import Manifest, estimate_matrix, node, pods, shop_object

CLAIM_TEMPLATE = {"metadata": {"name": "data"}, "spec": {"accessModes": ["ReadWriteOnce"]}}


def member(name: str, replicas: int, *, stores_data: bool) -> Manifest:
    """Return a StatefulSet of a database. All StatefulSets built by this function belong to the same replica set."""
    labels = {"app": "web", "part": name}
    mounts = {"volumeMounts": [{"name": "data", "mountPath": "/data"}]} if stores_data else {}
    container = {"name": "db", "image": "registry.example/db:8", "ports": [{"containerPort": 7000}], **mounts}
    template = {"metadata": {"labels": labels}, "spec": {"containers": [container]}}
    spec: dict[str, Any] = {"replicas": replicas, "selector": {"matchLabels": labels}, "template": template}
    return shop_object(
        "StatefulSet", name, "apps/v1", spec=spec | ({"volumeClaimTemplates": [CLAIM_TEMPLATE]} if stores_data else {})
    )


def service(name: str, *, headless: bool = True, **selector: str) -> Manifest:
    return shop_object("Service", name, spec={"selector": selector} | ({"clusterIP": "None"} if headless else {}))


def rows(*objects: Manifest) -> dict[str, Row]:
    return {row.name: row for row in estimate_matrix(*objects, live=False).rows}


REPLICA_SET = [member("db", 2, stores_data=True), member("arbiter", 1, stores_data=False)]


@pytest.mark.parametrize(
    "services",
    [[service("db", app="web")], [service("db", part="db"), service("arbiter", part="arbiter")]],
    ids=["one-service-selects-both", "each-has-a-service"],
)
def test_an_arbiter_is_not_counted_as_a_replica_and_has_no_row(services: list[Manifest]) -> None:
    rows_by_name = rows(*REPLICA_SET, *services)
    assert {name: row.backend_summary for name, row in rows_by_name.items()} == {
        "shop/db": "2 pods, 1 more without data"
    }


def test_a_member_without_data_has_a_row_if_it_has_a_cluster_ip_service() -> None:
    cluster_ip_service = service("arbiter", headless=False, part="arbiter")
    assert set(rows(*REPLICA_SET, service("db", part="db"), cluster_ip_service)) == {"shop/db", "shop/arbiter"}


def test_an_arbiter_does_not_replace_the_only_member_with_data() -> None:
    running = [*pods("a", kind="StatefulSet"), *pods("b", kind="StatefulSet")]
    for pod, owner in zip(running, ("db", "arbiter"), strict=True):
        pod["metadata"] |= {"name": f"{owner}-0"}
        pod["metadata"]["ownerReferences"][0]["name"] = owner
    members = [member("db", 1, stores_data=True), member("arbiter", 1, stores_data=False)]
    matrix = estimate_matrix(node("a"), node("b"), *members, service("db", app="web"), *running)
    [row] = [row for row in matrix.rows if row.name == "shop/db"]
    assert next(cell for cell in row.cells if cell.scenario is Scenario.POD).effect is Effect.OUT
