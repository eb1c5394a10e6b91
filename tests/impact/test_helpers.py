"""An arbiter votes: it answers nobody, and is no pod that could serve for another."""

from __future__ import annotations

from typing import Any

import pytest

from evenkeel.result.matrix import Effect, Row, Scenario
from tests.impact.clusters import Made, estimated, named, node, pods

CLAIM = {"metadata": {"name": "data"}, "spec": {"accessModes": ["ReadWriteOnce"]}}


def member(name: str, replicas: int, *, keeps: bool) -> Made:
    """A StatefulSet of a database, in the same set as the others."""
    labels = {"app": "web", "part": name}
    mounts = {"volumeMounts": [{"name": "data", "mountPath": "/data"}]} if keeps else {}
    container = {"name": "db", "image": "registry.example/db:8", "ports": [{"containerPort": 7000}], **mounts}
    template = {"metadata": {"labels": labels}, "spec": {"containers": [container]}}
    spec: dict[str, Any] = {"replicas": replicas, "selector": {"matchLabels": labels}, "template": template}
    return named("StatefulSet", name, "apps/v1", spec=spec | ({"volumeClaimTemplates": [CLAIM]} if keeps else {}))


def service(name: str, *, headless: bool = True, **selector: str) -> Made:
    return named("Service", name, spec={"selector": selector} | ({"clusterIP": "None"} if headless else {}))


def rows(*objects: Made) -> dict[str, Row]:
    return {row.name: row for row in estimated(*objects, live=False).rows}


SET = [member("db", 2, keeps=True), member("arbiter", 1, keeps=False)]


@pytest.mark.parametrize(
    "services",
    [[service("db", app="web")], [service("db", part="db"), service("arbiter", part="arbiter")]],
    ids=["one-service-selects-both", "each-has-a-service"],
)
def test_an_arbiter_is_neither_counted_nor_a_row(services: list[Made]) -> None:
    found = rows(*SET, *services)
    assert {name: row.about for name, row in found.items()} == {"shop/db": "2 pods, 1 more without data"}


def test_members_without_data_that_have_clients_of_their_own_serve() -> None:
    own = service("arbiter", headless=False, part="arbiter")
    assert set(rows(*SET, service("db", part="db"), own)) == {"shop/db", "shop/arbiter"}


def test_an_arbiter_does_not_serve_for_the_only_member_with_data() -> None:
    running = [*pods("a", kind="StatefulSet"), *pods("b", kind="StatefulSet")]
    for pod, owner in zip(running, ("db", "arbiter"), strict=True):
        pod["metadata"] |= {"name": f"{owner}-0"}
        pod["metadata"]["ownerReferences"][0]["name"] = owner
    alone = [member("db", 1, keeps=True), member("arbiter", 1, keeps=False)]
    found = estimated(node("a"), node("b"), *alone, service("db", app="web"), *running)
    [row] = [row for row in found.rows if row.name == "shop/db"]
    assert next(cell for cell in row.cells if cell.loss is Scenario.POD).effect is Effect.OUT
