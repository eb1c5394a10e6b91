"""Estimates for voluntary disruptions: node drains and rollouts."""

from __future__ import annotations

import pytest

from evenkeel.base.result.matrix import Effect, Scenario
from tests.model.impact.clusters import SLEEPS, cell, container, node, pdb, pods, web

NODES = [node("a"), node("b")]


def test_a_drain_without_a_pdb_evicts_all_pods_of_the_node_at_once() -> None:
    estimate = cell(Scenario.DRAIN, *NODES, *web(2), *pods("a", "a"))
    assert (estimate.effect, estimate.seconds, estimate.worst_case_target) == (Effect.OUT, 9, "Node a")
    assert cell(Scenario.DRAIN, *NODES, *web(2), *pods("a", "a"), pdb(maxUnavailable=1)).is_termination_race


def test_a_pdb_that_allows_no_eviction_blocks_every_drain() -> None:
    estimate = cell(Scenario.DRAIN, *NODES, *web(2), *pods("a", "b"), pdb(minAvailable=2))
    assert (estimate.effect, estimate.causes[0].object) == (Effect.STUCK, "PodDisruptionBudget shop/web")


def test_pods_on_two_nodes_keep_serving_during_a_drain() -> None:
    assert cell(Scenario.DRAIN, *NODES, *web(2, spec=SLEEPS), *pods("a", "b", spec=SLEEPS)).effect is Effect.OK


def test_recreate_stops_every_pod_before_the_new_ones_start() -> None:
    estimate = cell(Scenario.ROLLOUT, *NODES, *web(2, strategy={"type": "Recreate"}), *pods("a", "b"))
    assert (estimate.effect, estimate.seconds) == (Effect.OUT, 9)


def test_the_remedy_for_one_recreated_pod_is_a_rolling_update_only_if_two_may_run() -> None:
    recreated = {"strategy": {"type": "Recreate"}}
    [cause] = cell(Scenario.ROLLOUT, *NODES, *web(1, **recreated), *pods("a")).causes
    assert "strategy Recreate" in cause.what
    assert "RollingUpdate, unless two pods must not run at once" in cause.remedy
    assert (cause.controls[0], cause.patch) == ("APP-01", None), "RollingUpdate would run two at once"
    redis = {"containers": [container() | {"image": "redis:8"}]}
    at_once = {"strategy": {"type": "RollingUpdate", "rollingUpdate": {"maxUnavailable": 1}}}
    [cause] = cell(Scenario.ROLLOUT, *NODES, *web(1, spec=redis, **at_once), *pods("a", spec=redis)).causes
    assert "use strategy Recreate" in cause.remedy
    [cause] = cell(Scenario.ROLLOUT, *NODES, *web(2, **recreated), *pods("a", "b")).causes
    assert cause.patch is not None, "two run at once already"


def test_a_rolling_update_of_one_pod_with_a_readiness_probe_has_no_impact() -> None:
    assert cell(Scenario.ROLLOUT, *NODES, *web(1, spec=SLEEPS), *pods("a", spec=SLEEPS)).effect is Effect.OK


def test_a_rolling_update_without_readiness_probes_sends_requests_to_starting_pods() -> None:
    no_probe = {"containers": [container(probed=False)]}
    assert cell(Scenario.ROLLOUT, *NODES, *web(1, spec=no_probe), *pods("a", spec=no_probe)).effect is Effect.OUT


def test_a_pdb_that_allows_evicting_the_only_pod_does_not_prevent_an_outage() -> None:
    estimate = cell(Scenario.DRAIN, *NODES, *web(1), *pods("a"), pdb(maxUnavailable=1))
    assert (estimate.effect, estimate.seconds) == (Effect.OUT, 9)


def test_a_drain_is_stuck_when_the_first_replacement_pod_is_unschedulable() -> None:
    pinned = {"nodeSelector": {"kubernetes.io/hostname": "a"}}
    estimate = cell(Scenario.DRAIN, *NODES, *web(2, spec=pinned), *pods("a", "a", spec=pinned), pdb(maxUnavailable=1))
    assert estimate.effect is Effect.STUCK


def test_a_prestop_sleep_shortens_the_outage_of_a_deployment_but_not_of_a_statefulset() -> None:
    with_prestop = {"containers": [container() | {"lifecycle": {"preStop": {"sleep": {"seconds": 5}}}}]}
    estimate = cell(Scenario.DRAIN, *NODES, *web(1, spec=with_prestop), *pods("a", spec=with_prestop))
    assert (estimate.effect, estimate.seconds) == (Effect.OUT, 9 - 5)
    # A StatefulSet creates the replacement only after the old pod is gone.
    stateful = [*web(1, "StatefulSet", spec=with_prestop), *pods("a", kind="StatefulSet", spec=with_prestop)]
    assert cell(Scenario.DRAIN, *NODES, *stateful).seconds == 9


@pytest.mark.parametrize(("prestop_s", "effect", "possible"), [(3, Effect.OUT, True), (20, Effect.OK, False)])
def test_a_prestop_hook_bridges_the_eviction_of_the_only_pod_only_with_a_wide_margin(
    prestop_s: int, effect: Effect, possible: bool
) -> None:
    with_prestop = {"containers": [container() | {"lifecycle": {"preStop": {"sleep": {"seconds": prestop_s}}}}]}
    estimate = cell(Scenario.DRAIN, *NODES, *web(1, spec=with_prestop), *pods("a", spec=with_prestop, starts_s=2))
    assert (estimate.effect, estimate.possible) == (effect, possible)


def test_a_rollout_is_stuck_when_the_surge_pod_is_unschedulable() -> None:
    term = {"labelSelector": {"matchLabels": {"app": "web"}}, "topologyKey": "kubernetes.io/hostname"}
    anti_affinity = {"affinity": {"podAntiAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": [term]}}}
    surge = {"strategy": {"type": "RollingUpdate", "rollingUpdate": {"maxUnavailable": 0, "maxSurge": 1}}}
    full = [*web(2, spec=anti_affinity, **surge), *pods("a", "b", spec=anti_affinity)]
    assert cell(Scenario.ROLLOUT, *NODES, *full).effect is Effect.STUCK
    assert cell(Scenario.ROLLOUT, *NODES, node("c"), *full).is_termination_race
