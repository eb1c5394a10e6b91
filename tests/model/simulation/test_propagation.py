"""Outages propagate along dependencies."""

from __future__ import annotations

import pytest

from tests.model.impact.clusters import Manifest, container, estimate_matrix, shop_object
from tests.model.simulation.builders import (
    app,
    budget,
    cause_objects,
    cell_of,
    cluster_object,
    estimate,
    nodes,
    outcome,
    pod_spec,
    selector,
    state,
)

NODES = nodes("a1 b1 c1")
DB = app("db", "c1")


@pytest.mark.parametrize(
    ("calls", "needs", "expected"),
    [
        ("", "", "ok"),
        ("db", "", "out?"),
        ("", "db", "out"),
        ("db", "db=hard", "out"),
        ("db", "db=soft", "ok"),
        ("db", "db=none", "ok"),
    ],
)
@pytest.mark.parametrize("live", [True, False])
def test_the_strength_of_a_dependency_decides_the_outage(calls: str, needs: str, expected: str, live: bool) -> None:
    web = app("web", "a1 b1" if live else 2, pod_spec(calls=calls), needs=needs)
    assert outcome("pod", *web, *(NODES + DB if live else app("db", 1)), live=live) == expected


@pytest.mark.parametrize(
    ("web_needs", "orders_needs", "expected"),
    [("orders", "db", "out"), ("", "db", "out?"), ("orders", "", "out?"), ("orders", "db=soft", "ok")],
)
def test_a_chain_is_as_certain_as_its_weakest_edge(web_needs: str, orders_needs: str, expected: str) -> None:
    web = app("web", "a1 b1", pod_spec(calls="orders"), needs=web_needs)
    orders = app("orders", "a1 b1", pod_spec(calls="db"), needs=orders_needs)
    matrix = estimate_matrix(*NODES, *web, *orders, *DB)
    cell = cell_of(matrix, "pod")
    assert state(cell) == expected
    if expected != "ok":
        assert cell.chain == ["shop/web", "shop/orders", "shop/db"]
        assert cell.seconds == cell_of(matrix, "pod", "db").seconds


@pytest.mark.parametrize(("cart_on", "expected"), [("c1", "out"), ("b1 c1", "ok")])
def test_a_cycle_passes_on_an_outage_but_does_not_cause_one(cart_on: str, expected: str) -> None:
    matrix = estimate_matrix(*NODES, *app("web", "a1 b1", needs="cart"), *app("cart", cart_on, needs="web"))
    assert state(cell_of(matrix, "pod")) == expected
    assert cell_of(matrix, "pod", "cart").chain == []


def test_a_caller_is_hit_by_the_node_of_its_dependency() -> None:
    by_target = estimate("node", *NODES, *app("web", "a1 b1", needs="db"), *DB).by_target
    effects = {target: impact.effect for target, impact in by_target.items()}
    assert effects == {"Node a1": "part", "Node b1": "part", "Node c1": "out"}


def test_a_dependency_that_blocks_a_drain_keeps_serving_its_callers() -> None:
    db = [*DB, budget("db", selector("db"), minAvailable=1)]
    assert outcome("drain", *NODES, *app("web", "a1 b1", needs="db"), *db) == "ok"


def test_requests_that_fail_at_some_pods_of_a_dependency_fail_at_its_caller() -> None:
    cell = estimate("node", *nodes("a1 b1 c1 d1"), *app("web", "a1 b1", needs="db"), *app("db", "c1 d1"))
    assert "Node c1" in cell.by_target


def test_a_worse_dependency_does_not_hide_the_causes_of_its_caller() -> None:
    cell = estimate("node", *NODES, *app("web", "a1", needs="db"), *app("db", "c1", kind="StatefulSet"))
    assert cell.seconds is None
    assert {"Deployment shop/web", "StatefulSet shop/db"} <= set(cause_objects(cell))


@pytest.mark.parametrize(
    "db", [app("db", "b1 c1", {"schedulerName": "other"}), app("db", "c1!")], ids=["not modelled", "down now"]
)
def test_a_caller_is_unknown_if_its_dependency_is(db: list[Manifest]) -> None:
    cell = estimate("rollout", *NODES, *app("web", "a1 b1", needs="db"), *db)
    assert (state(cell), cell.chain) == ("unknown", ["shop/web", "shop/db"])
    assert "shop/db" in cell.reason


def test_an_ingress_controller_affects_routed_services_but_not_their_callers() -> None:
    image = {"image": "registry.example/ingress-nginx/controller:v1", "args": ["/nginx-ingress-controller"]}
    controller = app("ingress-nginx-controller", "c1", {"containers": [container() | image]})
    version = "networking.k8s.io/v1"
    ingress_class = cluster_object("IngressClass", "nginx", version, spec={"controller": "k8s.io/ingress-nginx"})
    spec = {"ingressClassName": "nginx", "defaultBackend": {"service": {"name": "web", "port": {"number": 80}}}}
    services = app("web", "a1 b1") + app("caller", "a1 b1", needs="web")
    route = shop_object("Ingress", "web", version, spec=spec)
    matrix = estimate_matrix(*NODES, *controller, ingress_class, route, *services)
    assert cell_of(matrix, "pod").chain == ["shop/web", "shop/ingress-nginx-controller"]
    assert state(cell_of(matrix, "pod", "caller")) == "ok"


@pytest.mark.parametrize(
    ("web_nodes", "needs", "share"),
    [
        ("a1 b1", "orders", 3 / 4),
        ("a1 b1", "orders,stock", 7 / 8),
        ("a1 b1", "orders=soft", 1 / 2),
        ("c1 c2 c3", "orders,stock", 3 / 4),
    ],
)
def test_the_failed_shares_of_a_service_and_its_hard_dependencies_compound(
    web_nodes: str, needs: str, share: float
) -> None:
    objects = [*nodes("a1 b1 c1 c2 c3"), *app("orders", "a1 b1"), *app("stock", "a1 b1")]
    cell = estimate("node", *objects, *app("web", web_nodes, needs=needs))
    assert cell.by_target is not None
    assert cell.by_target["Node a1"].share == pytest.approx(share)
