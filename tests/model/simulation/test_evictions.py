"""Drains and upgrades: the rules of the eviction API, competition for capacity, and preemption."""

from __future__ import annotations

import pytest

from tests.model.impact.clusters import Manifest, estimate_matrix, shop_object
from tests.model.simulation.builders import (
    MOUNT,
    apart,
    app,
    budget,
    cell_of,
    cluster_object,
    estimate,
    nodes,
    outcome,
    owned_pods,
    pod_spec,
    service,
    state,
    volume,
)

NODES = nodes("a1 b1 c1 d1")
ALWAYS_ALLOW = {"unhealthyPodEvictionPolicy": "AlwaysAllow"}


@pytest.mark.parametrize(
    ("on", "spec", "expected"),
    [
        ("a1 b1 c1", {"minAvailable": 2}, "ok"),
        ("a1 b1 c1", {"minAvailable": 3}, "blocked"),
        ("a1 b1 c1", {"maxUnavailable": 0}, "blocked"),
        ("a1 b1 c1", {"maxUnavailable": "0%"}, "blocked"),
        ("a1 b1 c1", {"minAvailable": "66%"}, "ok"),  # both percentages are rounded up
        ("a1 b1 c1", {"minAvailable": "67%"}, "blocked"),
        ("a1 b1 c1", {"maxUnavailable": "1%"}, "ok"),
        ("a1", {"maxUnavailable": "1%"}, "out"),
        ("a1 a1", {"maxUnavailable": 1}, "ok"),  # the second eviction waits for the first replacement
        ("a1 a1", {"maxUnavailable": 2}, "out"),
        ("a1 b1 c1!", {"maxUnavailable": 1}, "blocked"),  # the unready pod has used up the budget
        ("a1 b1 c1!", {"maxUnavailable": 1, **ALWAYS_ALLOW}, "blocked"),
        ("a1 b1 c1!", {"minAvailable": 1}, "ok"),
    ],
)
def test_a_budget_decides_whether_a_drain_ends(on: str, spec: Manifest, expected: str) -> None:
    assert outcome("drain", *NODES, *app("web", on), budget(**spec)) == expected


@pytest.mark.parametrize(
    ("spec", "blocked"),
    [({"minAvailable": 1}, False), ({"minAvailable": 2}, True), ({"minAvailable": 2, **ALWAYS_ALLOW}, False)],
)
def test_an_unready_pod_is_evicted_if_the_budget_is_met_or_always_allows_it(spec: Manifest, blocked: bool) -> None:
    cell = estimate("drain", *NODES, *app("web", "a1 b1! c1!"), budget(**spec))
    assert ("Node b1" in (cell.by_target or {})) is blocked


@pytest.mark.parametrize("live", [True, False])
def test_a_pod_that_two_budgets_select_cannot_be_evicted(live: bool) -> None:
    web = NODES + app("web", "a1 b1 c1") if live else app("web", 3)
    assert outcome("drain", *web, budget(maxUnavailable=1), budget("all", {}, minAvailable=0), live=live) == "blocked"


@pytest.mark.parametrize(
    ("spec", "blocked"), [({"maxUnavailable": 1}, True), ({"minAvailable": "10%"}, True), ({"minAvailable": 1}, False)]
)
def test_without_a_scale_subresource_only_an_integer_min_available_works(spec: Manifest, blocked: bool) -> None:
    pods = owned_pods("web", "a1 b1 c1", shop_object("StrimziPodSet", "web", "core.strimzi.io/v1beta2"))
    assert estimate("drain", *NODES, *pods, service("web"), budget(**spec)).blocked is blocked


@pytest.mark.parametrize(
    ("minimum", "live", "expected"), [(2, True, "blocked?"), (3, True, "ok"), (2, False, "blocked"), (3, False, "ok")]
)
def test_a_budget_blocks_at_the_minimum_of_an_autoscaler(minimum: int, live: bool, expected: str) -> None:
    target = {"apiVersion": "apps/v1", "kind": "Deployment", "name": "web"}
    spec = {"scaleTargetRef": target, "minReplicas": minimum, "maxReplicas": 9}
    autoscaler = shop_object("HorizontalPodAutoscaler", "web", "autoscaling/v2", spec=spec)
    web = NODES + app("web", "a1 b1 c1") if live else app("web", 3)
    assert outcome("drain", *web, autoscaler, budget(minAvailable=2), live=live) == expected


def test_a_budget_of_several_workloads_counts_the_unready_pods_of_all() -> None:
    shared = budget("all", {}, maxUnavailable=1)
    assert outcome("drain", *NODES, *app("web", "a1 b1"), *app("db", "c1 d1!"), shared) == "blocked"


def test_a_drain_leaves_daemonset_pods_alone_and_an_upgrade_restarts_them() -> None:
    matrix = estimate_matrix(*nodes("a1"), *app("web", "a1", kind="DaemonSet"), budget(minAvailable=1))
    assert [state(cell_of(matrix, scenario)) for scenario in ("drain", "upgrade")] == ["ok", "out"]


@pytest.mark.parametrize(("free_cpu", "expected"), [("3", "stuck?"), ("4", "out")])
def test_evicted_pods_compete_for_the_same_capacity(free_cpu: str, expected: str) -> None:
    both = app("web", "a1", pod_spec("2")) + app("db", "a1", pod_spec("2"))
    matrix = estimate_matrix(*nodes("a1"), *nodes("b1", cpu=free_cpu), *both)
    assert [state(cell_of(matrix, "drain", name)) for name in ("web", "db")] == [expected, expected]


@pytest.mark.parametrize("scenario", ["drain", "node"])
@pytest.mark.parametrize(
    ("value", "policy", "preempts"),
    [(10, "PreemptLowerPriority", True), (10, "Never", False), (0, "PreemptLowerPriority", False)],
)
def test_the_victim_of_a_preemption_has_an_outage(scenario: str, value: int, policy: str, preempts: bool) -> None:
    high = cluster_object("PriorityClass", "high", "scheduling.k8s.io/v1", value=value, preemptionPolicy=policy)
    db = app("db", "a1", pod_spec("3", priorityClassName="high", priority=value, preemptionPolicy=policy))
    matrix = estimate_matrix(*nodes("a1 b1"), high, *db, *app("web", "b1", pod_spec("3")))
    assert ("Node a1" in cell_of(matrix, scenario).by_target) is preempts
    assert state(cell_of(matrix, scenario, "db")) == ("out" if preempts else "stuck")


def test_preemption_prefers_the_lowest_priority_and_spares_what_it_can() -> None:
    low = app("low", "b1", pod_spec("3", priority=1)) + app("small", "b1", pod_spec("500m", priority=0))
    others = app("web", "a1", pod_spec("3", priority=9)) + app("medium", "c1", pod_spec("3", priority=5))
    matrix = estimate_matrix(*nodes("a1 b1 c1"), *low, *others)
    hit = [name for name in ("low", "small", "medium") if "Node a1" in cell_of(matrix, "drain", name).by_target]
    assert hit == ["low"]


@pytest.mark.parametrize(("other_node", "victim"), [("", "db"), ("c1", "cache")])
def test_preemption_violates_a_budget_only_if_it_must(other_node: str, victim: str) -> None:
    guarded = [*app("db", "b1", pod_spec("3")), budget("db", {"matchLabels": {"app": "db"}}, minAvailable=1)]
    cache = app("cache", other_node, pod_spec("3", priority=5, preemptionPolicy="Never")) if other_node else []
    matrix = estimate_matrix(
        *nodes(f"a1 b1 {other_node}"), *app("web", "a1", pod_spec("3", priority=9)), *guarded, *cache
    )
    assert [
        row.name for row in matrix.rows if not row.shared and "Node a1" in cell_of(matrix, "drain", row.name).by_target
    ] == [f"shop/{victim}", "shop/web"]


def test_the_surge_pod_of_one_rollout_preempts_another_service() -> None:
    both = app("db", "a1", pod_spec("3", priority=9)) + app("web", "b1", pod_spec("3"), strategy={"type": "Recreate"})
    cell = estimate("rollout", *nodes("a1 b1"), *both)
    assert (state(cell), cell.worst_case_target) == ("out", "Deployment shop/db")


@pytest.mark.parametrize(
    ("objects", "expected"),
    [
        pytest.param([*NODES, *app("web", "a1 b1"), budget(maxUnavailable=1)], "ok", id="spread, with a budget"),
        pytest.param([*nodes("a1 b1"), *app("web", "a1 b1")], "out", id="without a budget, the pods meet on a node"),
        pytest.param([*NODES, *app("web", "a1 b1"), budget(minAvailable=2)], "blocked", id="a strict budget"),
        pytest.param(
            [*nodes("a1 b1 c1"), *app("web", "a1 b1 c1", apart()), budget(maxUnavailable=1)],
            "ok",
            id="a replacement waits for its node",
        ),
        pytest.param([*NODES, *app("web", "a1", MOUNT), *volume("a")], "out", id="the node of a volume comes back"),
    ],
)
def test_an_upgrade_drains_and_restarts_the_nodes_in_turn(objects: list[Manifest], expected: str) -> None:
    assert outcome("upgrade", *objects) == expected
