"""An upgrade follows the strategy of each node pool's provider."""

from __future__ import annotations

from pathlib import Path
from typing import Any

import pytest
from msgspec.structs import replace

from evenkeel.base import profile
from evenkeel.base.profile.node_pools import NodePool
from evenkeel.base.result.cause_codes import CauseCode
from evenkeel.base.result.matrix import Cell, Effect
from evenkeel.kube.objects.operations import KarpenterNodePool
from evenkeel.kube.snapshot import saved
from evenkeel.model.impact import matrix
from evenkeel.model.impact.prediction.targets import RequestError
from evenkeel.model.simulation.timings import NODE_PROVISIONING_S
from evenkeel.model.simulation.upgrades.pools import read_descriptions
from tests.model.impact.clusters import Manifest, snapshot
from tests.model.simulation.builders import apart, app, budget, cell_of, cluster_object, pod_spec, state
from tests.model.simulation.node_pools import (
    AKS,
    AUTO_MODE,
    EKS,
    GKE,
    KARPENTER,
    PAIR,
    PINNED,
    node_pool,
    policy,
    pool,
    prediction,
    upgrade_cell,
)


@pytest.mark.parametrize("size", [4, 90])
@pytest.mark.parametrize(
    ("labels", "settings"),
    [(EKS, {"max_unavailable": 2}), (GKE, {"max_surge": 2}), (GKE, {"max_unavailable": 1}), (AKS, {"max_surge": 2})],
)
def test_parallel_drains_may_take_both_pods_in_a_pool_of_any_size(
    labels: Manifest, settings: dict[str, Any], size: int
) -> None:
    cell = upgrade_cell(*pool(labels, size), *PAIR, **settings)
    assert (state(cell), cell.causes[0].code) == ("out?", CauseCode.NO_DISRUPTION_BUDGET)
    assert state(upgrade_cell(*pool(labels, size), *PAIR, budget(maxUnavailable=1), **settings)) == "ok"


@pytest.mark.parametrize("labels", [EKS, GKE, AKS])
def test_a_pod_that_starts_before_the_next_drain_needs_no_budget(labels: Manifest) -> None:
    assert state(upgrade_cell(*pool(labels), *PAIR)) == "ok"


def test_a_fast_node_start_leaves_the_evicted_pod_no_time() -> None:
    assert state(upgrade_cell(*pool(GKE), *PAIR, node_start_s=1)) == "out"


def test_karpenter_drains_the_next_node_at_once_if_the_pods_fit_elsewhere() -> None:
    one_node = node_pool({"nodes": "1"})
    assert state(upgrade_cell(*pool(KARPENTER), one_node, *PAIR)) == "out?"
    assert state(upgrade_cell(*pool(KARPENTER), one_node, *PAIR, budget(maxUnavailable=1))) == "ok"
    full = app("web", "a1 b1", pod_spec("3"))
    assert state(upgrade_cell(*pool(KARPENTER, 2), one_node, *full)) == "ok"


def test_karpenters_nodes_that_expire_together_ignore_its_budget() -> None:
    objects = [*pool(KARPENTER, 2), *app("web", "a1 b1", pod_spec("3"))]
    cell = upgrade_cell(*objects, node_pool({"nodes": "1"}, expireAfter="720h"))
    assert (state(cell), cell.worst_case_target) == ("out?", "Expiry in NodePool main")


def test_consolidation_counts_where_its_budget_is_larger_than_that_of_drift() -> None:
    frozen = node_pool({"nodes": "0", "reasons": ["Drifted"]})
    assert state(upgrade_cell(*pool(KARPENTER), frozen, *PAIR)) == "ok"
    frozen["spec"]["disruption"]["consolidateAfter"] = "1m"
    assert upgrade_cell(*pool(KARPENTER), frozen, *PAIR).worst_case_target == "Consolidation in NodePool main"


@pytest.mark.parametrize(
    ("budgets", "parallel"),
    [
        ([], 3),
        ([{"nodes": "50%"}, {"nodes": "4"}], 4),
        ([{"nodes": "20%"}, {"nodes": "1", "reasons": ["Empty"]}], 5),
        ([{"nodes": "2"}, {"nodes": "0", "schedule": "0 9 * * *", "duration": "8h"}], 2),
    ],
)
def test_the_strictest_budget_that_always_applies_to_drift_counts(budgets: list[Manifest], parallel: int) -> None:
    summary = prediction(*pool(KARPENTER, 21), node_pool(*budgets)).upgrade
    assert summary is not None
    assert summary.pools[0].parallel == parallel


@pytest.mark.parametrize(
    ("objects", "settings", "forced"),
    [
        ([*pool(KARPENTER), node_pool()], {}, False),
        ([*pool(KARPENTER), node_pool(terminationGracePeriod="1h")], {}, True),
        ([*pool(AUTO_MODE), node_pool()], {}, True),
        (pool(EKS), {}, False),
        (pool(EKS), {"force": True}, True),
        (pool(GKE), {}, True),
        (pool(GKE), {"strategy": "blue-green"}, True),
        (pool(AKS), {}, False),
        (pool({}), {}, False),
    ],
)
def test_the_provider_decides_whether_a_blocked_drain_is_forced(
    objects: list[Manifest], settings: dict[str, Any], forced: bool
) -> None:
    result = prediction(*objects, *PINNED, **settings)
    assert result.upgrade is not None
    assert [(blocker.workload, blocker.forced) for blocker in result.blockers] == [("Deployment shop/web", forced)]
    assert (result.verdict, result.upgrade.longest_s is not None) == ("fail", forced)


def test_a_forced_drain_of_the_only_pod_is_an_outage_that_names_the_deadline() -> None:
    cell = upgrade_cell(*pool(GKE), *app("web", "a1"), budget(minAvailable=1))
    assert state(cell) == "out"
    assert "GKE deletes its pods by force after 60 min" in cell.causes[-1].what


def test_a_blue_green_upgrade_deletes_all_pods_that_stayed_at_once() -> None:
    assert state(upgrade_cell(*pool(GKE), *PINNED, strategy="blue-green")) == "out"
    assert state(upgrade_cell(*pool(GKE), *PINNED)) == "ok"


def test_a_timeout_stops_an_upgrade_whose_budget_only_waits_for_a_slow_pod() -> None:
    objects = [*pool(AKS), *app("web", "a1 a1"), budget(maxUnavailable=1)]
    assert state(upgrade_cell(*objects)) == "ok"
    assert state(upgrade_cell(*objects, drain_timeout_s=1)) == "blocked"


def test_a_pool_that_may_not_drift_or_grow_is_a_no_go() -> None:
    frozen = prediction(*pool(KARPENTER), node_pool({"nodes": "0"}))
    assert frozen.upgrade is not None
    assert (frozen.verdict, len(frozen.upgrade.nodes_left)) == ("fail", 4)
    full = prediction(*pool(KARPENTER, 2), node_pool(limits={"cpu": "1"}), *app("web", "a1 b1", pod_spec("3")))
    assert "at its limits" in full.blockers[0].causes[0].what


@pytest.mark.parametrize(("on", "safe"), [("a1 b1", 1), ("a1 b1 c1 a2", 3)])
def test_the_safe_parallelism_leaves_each_service_a_pod(on: str, safe: int) -> None:
    summary = prediction(*pool(GKE, 9), *app("web", on, apart())).upgrade
    assert summary is not None
    assert (summary.safe_parallelism, summary.failing_anyway) == (safe, 0)


def test_the_duration_follows_the_surge_and_the_start_of_a_node() -> None:
    summaries = (prediction(*pool(GKE, 6), max_surge=surge, node_start_s=100).upgrade for surge in (1, 3))
    assert [summary and summary.longest_s for summary in summaries] == [600, 200]


def test_only_the_defaults_that_were_used_are_listed_with_their_source() -> None:
    [sentence] = [
        assumption for assumption in prediction(*pool(AKS), max_surge="33%").assumptions if "defaults" in assumption
    ]
    assert "drain_timeout_s 1800 (AKS documentation" in sentence
    assert "max_surge" not in sentence


def test_settings_for_a_pool_that_does_not_exist_are_an_error() -> None:
    with pytest.raises(RequestError, match="no node pool 'main'; it has other"):
        prediction(*pool({}), max_surge=2)


@pytest.mark.parametrize(
    ("document", "expected"),
    [
        (
            {"nodegroup": {"nodegroupName": "main", "updateConfig": {"maxUnavailablePercentage": 33}}},
            NodePool(strategy="surge", max_unavailable="33%", labels={}),
        ),
        (
            [{"name": "main", "selfLink": "https://x/nodePools/main", "upgradeSettings": {"maxUnavailable": 2}}],
            NodePool(strategy="surge", max_surge=0, max_unavailable=2, labels={}),
        ),
        (
            {
                "name": "main",
                "selfLink": "https://x/nodePools/main",
                "upgradeSettings": {
                    "strategy": "BLUE_GREEN",
                    "blueGreenSettings": {
                        "nodePoolSoakDuration": "600s",
                        "standardRolloutPolicy": {"batchPercentage": 0.25, "batchSoakDuration": "10s"},
                    },
                },
            },
            NodePool(strategy="blue-green", max_unavailable="25%", soak_s=10, pool_soak_s=600, labels={}),
        ),
        (
            {"name": "main", "vmSize": "x", "upgradeSettings": {"maxSurge": "33%", "drainTimeoutInMinutes": None}},
            NodePool(max_surge="33%", soak_s=0, labels={}),
        ),
    ],
)
def test_the_output_of_each_providers_cli_gives_the_settings(document: Any, expected: NodePool) -> None:
    assert read_descriptions(document) == {"main": expected}


@pytest.mark.parametrize(
    "document", [None, {"kind": "Pod"}, {"name": "a", "vmSize": "x", "upgradeSettings": {"maxSurge": "x"}}]
)
def test_another_document_or_an_invalid_setting_is_an_error(document: Any) -> None:
    with pytest.raises(ValueError, match="node pool"):
        read_descriptions(document)


def test_the_unlucky_order_for_one_service_does_not_restart_its_neighbors() -> None:
    neighbor = [*app("safe", "a1 b1"), budget("safe", {"matchLabels": {"app": "safe"}}, maxUnavailable=1)]
    settings = replace(profile.load("managed"), node_pools={"other": NodePool(max_unavailable=2)})
    estimates = matrix.estimate_matrix(snapshot(*pool({}, 40), *PAIR, *neighbor), settings)
    assert [state(cell_of(estimates, "upgrade", name)) for name in ("web", "safe")] == ["out?", "ok"]


@pytest.mark.parametrize("settings", [{"max_surge": 3}, {"strategy": "blue-green"}])
def test_a_setting_that_the_provider_lacks_is_an_error_and_an_audit_lists_it(settings: dict[str, Any]) -> None:
    with pytest.raises(RequestError, match="does not apply to node pool main"):
        prediction(*pool(EKS), **settings)
    assumed = matrix.estimate_matrix(snapshot(*pool(EKS), *PAIR), policy(settings)).assumed_defaults
    assert any(sentence.startswith("ignored in the policy") for sentence in assumed)


def test_a_node_that_is_not_ready_rules_out_a_go() -> None:
    *healthy, broken = pool(GKE)
    assert prediction(*healthy, broken, *PAIR).verdict == "pass"
    broken["status"]["conditions"][0]["status"] = "Unknown"
    result = prediction(*healthy, broken, *PAIR)
    assert (result.verdict, result.unknowns[0].rpartition(" ")[2]) == ("unknown", "a2")


def test_do_not_disrupt_on_a_single_pod_blocks_karpenter() -> None:
    *others, pod = app("web", "a1 b1")
    pod["metadata"]["annotations"] = {"karpenter.sh/do-not-disrupt": "true"}
    assert upgrade_cell(*pool(KARPENTER), node_pool(), *others, pod).causes[0].code is CauseCode.DO_NOT_DISRUPT


def test_a_saved_snapshot_keeps_the_settings_of_a_node_pool(tmp_path: Path) -> None:
    settings = node_pool({"nodes": "3", "reasons": ["Drifted"]}, terminationGracePeriod="1h30m0s")
    original = snapshot(*pool(KARPENTER), settings, *PINNED)
    saved.save(original, tmp_path / "saved.json", known={"Drifted", "Never"})
    copy = saved.load(tmp_path / "saved.json")
    assert [copied_pool.spec for copied_pool in copy.list_objects(KarpenterNodePool)] == [settings["spec"]]


def test_karpenter_deletes_a_pod_in_time_for_its_grace_period_whatever_its_budget() -> None:
    def cell(grace_s: int) -> Cell:
        web = app("web", "a1 b1", apart() | {"terminationGracePeriodSeconds": grace_s})
        settings = node_pool({"nodes": "2"}, terminationGracePeriod="1h")
        return upgrade_cell(*pool(KARPENTER, 90), settings, *web, budget(maxUnavailable=1))

    assert (state(cell(30)), state(cell(3600))) == ("ok", "out?")


def test_karpenter_is_not_certain_to_drain_the_nodes_that_it_has_chosen_for_evicted_pods() -> None:
    objects = [*pool(KARPENTER, 2), node_pool({"nodes": "100%"}), *app("web", "a1 b1", pod_spec(sleep_s=5))]
    assert state(upgrade_cell(*objects)) == "out?"


def test_karpenter_passes_over_a_node_whose_pods_need_one_that_is_still_starting() -> None:
    objects = [*pool(KARPENTER, 2), node_pool({"nodes": "100%"}), *app("other", "a1 b1"), *PAIR]
    assert state(upgrade_cell(*objects)) == "ok"


def test_two_nodes_may_go_together_although_only_one_has_room_elsewhere_now() -> None:
    apps = [*app("web", "a1 b1", pod_spec("3")), *app("other", "c1", pod_spec("500m"))]
    assert state(upgrade_cell(*pool(KARPENTER, 3), node_pool({"nodes": "2"}), *apps)) == "out?"


def test_a_consolidation_drains_its_nodes_together_where_a_drift_would_wait() -> None:
    settings = node_pool({"nodes": "100%"})
    settings["spec"]["disruption"]["consolidateAfter"] = "1m"
    cell = upgrade_cell(*pool(KARPENTER, 2), settings, *app("other", "a1 b1"), *PAIR)
    assert (state(cell), cell.worst_case_target) == ("out?", "Consolidation in NodePool main")


def test_a_starting_node_may_be_too_small_to_make_another_wait() -> None:
    apps = [*app("web", "a1 b1", apart() | pod_spec("2")), *app("other", "a1 b1", pod_spec("500m"))]
    assert state(upgrade_cell(*pool(KARPENTER, 2), node_pool({"nodes": "100%"}), *apps)) == "out?"


def test_karpenter_launches_no_node_for_a_pod_that_only_the_deadline_removes() -> None:
    def seconds(**limit: int) -> float:
        objects = [*pool(KARPENTER, 1), node_pool(terminationGracePeriod="1h"), *app("web", "a1"), budget(**limit)]
        return upgrade_cell(*objects).seconds or 0

    assert seconds(maxUnavailable=0) > NODE_PROVISIONING_S > seconds(minAvailable=1)


def test_karpenter_may_launch_replacements_for_several_nodes_at_once() -> None:
    assert state(upgrade_cell(*pool(KARPENTER, 2), node_pool({"nodes": "2"}), *PAIR)).startswith("out")


def test_a_deadline_also_ends_the_drain_of_a_consolidation() -> None:
    settings = node_pool({"nodes": "0", "reasons": ["Drifted"]}, terminationGracePeriod="30s")
    settings["spec"]["disruption"]["consolidateAfter"] = "1m"
    cell = upgrade_cell(*pool(KARPENTER, 90), settings, *PAIR, budget(maxUnavailable=1))
    assert (state(cell), cell.worst_case_target) == ("out?", "Consolidation in NodePool main")


def test_no_budget_protects_pods_that_tolerate_karpenters_taint() -> None:
    web = app("web", "a1 a1", {"tolerations": [{"operator": "Exists"}]})
    cell = upgrade_cell(*pool(KARPENTER), node_pool(), *web, budget(maxUnavailable=1))
    assert (cell.effect, cell.causes[0].code) == ("out", CauseCode.NEVER_EVICTED)


def test_a_pod_that_tolerates_the_cordon_rules_out_a_go_on_eks() -> None:
    web = app("web", "a1 b1", apart() | {"tolerations": [{"operator": "Exists"}]})
    assert "returns to its drained node" in prediction(*pool(EKS), *web, budget(maxUnavailable=1)).unknowns[0]
    assert upgrade_cell(*pool(EKS), *web, budget(maxUnavailable=1)).effect is Effect.UNKNOWN
    other = app("other", "a1 b1", {"tolerations": [{"operator": "Exists"}]})
    assert state(upgrade_cell(*pool(EKS), *other, *PAIR, budget(maxUnavailable=1))) == "ok"


def test_a_static_node_pool_makes_no_cell_ok_and_hides_no_outage() -> None:
    static = node_pool()
    static["spec"]["replicas"] = 4
    cell = upgrade_cell(*pool(KARPENTER), static, *PAIR, budget(maxUnavailable=1))
    assert (cell.effect, "is static" in cell.reason) == (Effect.UNKNOWN, True)
    assert state(upgrade_cell(*pool(KARPENTER), static, *app("web", "a1"))) == "out"


@pytest.mark.parametrize(("labels", "blocks"), [(AKS, True), (EKS, True), (GKE, False)])
def test_a_deadline_includes_the_termination_of_the_pods(labels: Manifest, blocks: bool) -> None:
    web = app("web", "a1 b1", pod_spec(sleep_s=7000, terminationGracePeriodSeconds=7200))
    result = prediction(*pool(labels, 2), *web, budget(maxUnavailable=1))
    assert result.upgrade is not None
    assert [blocker.causes[0].code for blocker in result.blockers] == [CauseCode.DRAIN_DEADLINE] * blocks
    assert blocks or (result.upgrade.longest_s or 0) < 3 * 3600


@pytest.mark.parametrize(
    "template",
    [
        {"metadata": {"labels": {"team": "new"}}},
        {"spec": {"taints": [{"key": "dedicated", "effect": "NoSchedule"}]}},
        {"spec": {"requirements": [{"key": "team", "operator": "In", "values": ["new"]}]}},
    ],
)
def test_pods_that_the_new_template_excludes_block_karpenter(template: Manifest) -> None:
    settings = node_pool()
    settings["spec"]["template"]["metadata"] = {"labels": {"team": "old"}}
    objects = [*pool(KARPENTER | {"team": "old"}, 2), *app("web", "a1 b1", apart() | {"nodeSelector": {"team": "old"}})]
    assert prediction(*objects, settings).verdict == "pass"
    settings["spec"]["template"] = template
    assert [blocker.workload for blocker in prediction(*objects, settings).blockers] == ["Deployment shop/web"]


def test_a_node_that_needs_no_replacement_leaves_room_within_the_limits() -> None:
    objects = [*pool(KARPENTER), *app("web", "a1 b1"), budget(maxUnavailable=1)]
    assert prediction(*objects, node_pool({"nodes": "1"}, limits={"cpu": "16"})).verdict == "pass"


@pytest.mark.parametrize(("cpu", "verdict"), [("8", "fail"), ("12", "pass")])
def test_the_nodes_of_a_pool_count_against_its_limits_without_a_status(cpu: str, verdict: str) -> None:
    web = [*app("web", "a1 b1", pod_spec("3")), budget(maxUnavailable=1)]
    assert prediction(*pool(KARPENTER, 2), node_pool(limits={"cpu": cpu}), *web).verdict == verdict


def test_a_drain_that_times_out_names_why_the_replacement_was_unschedulable() -> None:
    web = [*app("web", "a1 a1", {"nodeSelector": {"kubernetes.io/hostname": "a1"}}), budget(maxUnavailable=1)]
    [blocker] = prediction(*pool(EKS), *web).blockers
    assert "a1" in blocker.causes[0].what


def test_a_node_pool_that_is_not_ready_launches_no_replacement() -> None:
    broken = node_pool() | {"status": {"conditions": [{"type": "Ready", "status": "False"}]}}
    summary = prediction(*pool(KARPENTER, 2), broken, *PAIR).upgrade
    assert summary is not None
    assert set(summary.nodes_left.values()) == {"NodePool main is not Ready"}


def test_do_not_disrupt_for_longer_than_the_deadline_may_end_in_a_forced_deletion() -> None:
    web = app("web", "a1 a1")
    web[0]["spec"]["template"]["metadata"]["annotations"] = {"karpenter.sh/do-not-disrupt": "48h"}
    objects = [*pool(KARPENTER), *web, budget(maxUnavailable=1)]
    assert state(upgrade_cell(*objects, node_pool())) == "ok"
    assert state(upgrade_cell(*objects, node_pool(terminationGracePeriod="1h"))) == "out?"


@pytest.mark.parametrize(
    "document",
    [
        {"nodegroup": {"nodegroupName": "main", "health": {"issues": [{"code": "AsgInstanceLaunchFailures"}]}}},
        {"name": "main", "selfLink": "/nodePools/main", "upgradeSettings": {"strategy": "SHORT_LIVED"}},
        {"name": "main", "selfLink": "/nodePools/main", "status": "RUNNING_WITH_ERROR"},
        {"name": "main", "vmSize": "Standard_DS2_v2", "upgradeStrategy": "BlueGreen"},
        {"name": "main", "vmSize": "Standard_DS2_v2", "provisioningState": "Failed"},
    ],
)
def test_a_pool_that_is_broken_or_upgraded_in_an_unknown_way_is_an_error(document: Manifest) -> None:
    with pytest.raises(ValueError, match=r"repair it|not modelled"):
        read_descriptions(document)


@pytest.mark.parametrize(("of_pool", "of_claims", "forced"), [("", "1h", True), ("1h", "", False)])
def test_the_grace_period_of_existing_nodes_is_that_of_their_claims(of_pool: str, of_claims: str, forced: bool) -> None:
    claims = [
        cluster_object(
            "NodeClaim", name, "karpenter.sh/v1", spec={"terminationGracePeriod": of_claims}, status={"nodeName": name}
        )
        for name in ("a1", "b1", "c1")
    ]
    result = prediction(*pool(KARPENTER, 3), node_pool(terminationGracePeriod=of_pool), *claims, *PINNED)
    assert [blocker.forced for blocker in result.blockers] == [forced]


def test_do_not_disrupt_on_a_daemonset_blocks_karpenter() -> None:
    agent = app("agent", "a1 b1", kind="DaemonSet")
    del agent[0]["spec"]["replicas"]
    agent[0]["spec"]["template"]["metadata"]["annotations"] = {"karpenter.sh/do-not-disrupt": "true"}
    result = prediction(*pool(KARPENTER, 2), node_pool(), *agent)
    assert [blocker.workload for blocker in result.blockers] == ["DaemonSet shop/agent"]
