"""A node is drained, or a new version is rolled out."""

from __future__ import annotations

import pytest

from evenkeel.result.matrix import Effect, Scenario
from tests.impact.clusters import budget, cell, container, node, pods, web

NODES = [node("a"), node("b")]


def test_a_drain_stops_all_pods_of_a_node_at_once_where_no_budget_keeps_some() -> None:
    found = cell(Scenario.DRAIN, *NODES, *web(2), *pods("a", "a"))
    assert (found.effect, found.seconds, found.worst) == (Effect.OUT, 9, "Node a")
    assert cell(Scenario.DRAIN, *NODES, *web(2), *pods("a", "a"), budget(maxUnavailable=1)).effect is Effect.OK


def test_a_budget_that_lets_no_pod_go_blocks_every_drain() -> None:
    found = cell(Scenario.DRAIN, *NODES, *web(2), *pods("a", "b"), budget(minAvailable=2))
    assert (found.effect, found.causes[0].object) == (Effect.STUCK, "PodDisruptionBudget shop/web")


def test_pods_on_two_nodes_serve_on_while_one_is_drained() -> None:
    assert cell(Scenario.DRAIN, *NODES, *web(2), *pods("a", "b")).effect is Effect.OK


def test_recreate_stops_every_pod_before_the_new_ones_start() -> None:
    found = cell(Scenario.ROLLOUT, *NODES, *web(2, strategy={"type": "Recreate"}), *pods("a", "b"))
    assert (found.effect, found.seconds) == (Effect.OUT, 9)


def test_what_may_not_run_twice_is_told_to_keep_strategy_recreate() -> None:
    recreated = {"strategy": {"type": "Recreate"}}
    [cause] = cell(Scenario.ROLLOUT, *NODES, *web(1, **recreated), *pods("a")).causes
    assert "strategy Recreate" in cause.what
    assert cause.remedy.startswith("Keep strategy Recreate")
    assert (cause.controls, cause.patch) == (["APP-01"], None), "RollingUpdate would run two at once"
    redis = {"containers": [container() | {"image": "redis:8"}]}
    at_once = {"strategy": {"type": "RollingUpdate", "rollingUpdate": {"maxUnavailable": 1}}}
    [cause] = cell(Scenario.ROLLOUT, *NODES, *web(1, spec=redis, **at_once), *pods("a", spec=redis)).causes
    assert cause.remedy.startswith("Use strategy Recreate")
    [cause] = cell(Scenario.ROLLOUT, *NODES, *web(2, **recreated), *pods("a", "b")).causes
    assert cause.patch is not None, "two run at once already"


def test_a_rolling_update_of_one_probed_pod_costs_nothing() -> None:
    assert cell(Scenario.ROLLOUT, *NODES, *web(1), *pods("a")).effect is Effect.OK


def test_a_rolling_update_without_readiness_probes_sends_requests_to_pods_that_still_start() -> None:
    bare = {"containers": [container(probed=False)]}
    assert cell(Scenario.ROLLOUT, *NODES, *web(1, spec=bare), *pods("a", spec=bare)).effect is Effect.OUT


def test_a_budget_that_lets_the_only_pod_go_keeps_nobody_served() -> None:
    found = cell(Scenario.DRAIN, *NODES, *web(1), *pods("a"), budget(maxUnavailable=1))
    assert (found.effect, found.seconds) == (Effect.OUT, 9)


def test_a_drain_is_stuck_when_the_first_pod_to_go_fits_nowhere_else() -> None:
    tied = {"nodeSelector": {"kubernetes.io/hostname": "a"}}
    found = cell(Scenario.DRAIN, *NODES, *web(2, spec=tied), *pods("a", "a", spec=tied), budget(maxUnavailable=1))
    assert found.effect is Effect.STUCK


def test_a_pod_that_serves_on_while_it_ends_is_missed_only_until_the_next_one_is_ready() -> None:
    sleeping = {"containers": [container() | {"lifecycle": {"preStop": {"sleep": {"seconds": 5}}}}]}
    found = cell(Scenario.DRAIN, *NODES, *web(1, spec=sleeping), *pods("a", spec=sleeping))
    assert (found.effect, found.seconds) == (Effect.OUT, 9 - 5)
    # a StatefulSet makes no other pod before the first one is gone
    stateful = [*web(1, "StatefulSet", spec=sleeping), *pods("a", kind="StatefulSet", spec=sleeping)]
    assert cell(Scenario.DRAIN, *NODES, *stateful).seconds == 9


@pytest.mark.parametrize(("prestop_s", "effect", "possible"), [(3, Effect.OUT, True), (20, Effect.OK, False)])
def test_a_prestop_hook_bridges_the_eviction_of_the_only_pod_only_with_a_wide_margin(
    prestop_s: int, effect: Effect, possible: bool
) -> None:
    sleeping = {"containers": [container() | {"lifecycle": {"preStop": {"sleep": {"seconds": prestop_s}}}}]}
    found = cell(Scenario.DRAIN, *NODES, *web(1, spec=sleeping), *pods("a", spec=sleeping, starts_s=2))
    assert (found.effect, found.possible) == (effect, possible)


def test_an_update_never_ends_when_its_first_pod_has_no_room_beside_the_old_ones() -> None:
    term = {"labelSelector": {"matchLabels": {"app": "web"}}, "topologyKey": "kubernetes.io/hostname"}
    apart = {"affinity": {"podAntiAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": [term]}}}
    surge = {"strategy": {"type": "RollingUpdate", "rollingUpdate": {"maxUnavailable": 0, "maxSurge": 1}}}
    full = [*web(2, spec=apart, **surge), *pods("a", "b", spec=apart)]
    assert cell(Scenario.ROLLOUT, *NODES, *full).effect is Effect.STUCK
    assert cell(Scenario.ROLLOUT, *NODES, node("c"), *full).effect is Effect.OK
