"""What the model of an upgrade does not cover rules out a go: labels, schedules, stuck pods and DaemonSets."""

from __future__ import annotations

from datetime import timedelta

import pytest

from evenkeel.base.result.matrix import Effect, Scenario
from evenkeel.model.impact.prediction.predict import predict
from evenkeel.model.impact.prediction.targets import PredictionRequest
from evenkeel.model.simulation.upgrades.pools import read_descriptions
from tests.model.impact.clusters import NOON, Manifest, snapshot
from tests.model.simulation.builders import app, budget, nodes, state
from tests.model.simulation.node_pools import (
    AKS,
    EKS,
    GKE,
    KARPENTER,
    node_pool,
    policy,
    pool,
    prediction,
    upgrade_cell,
)


@pytest.mark.parametrize("labels", [KARPENTER, EKS, GKE, AKS])
def test_a_label_that_only_some_nodes_of_a_pool_have_may_be_lost(labels: Manifest) -> None:
    web = [*app("web", "a1 b1", {"nodeSelector": {"disk": "ssd"}}), budget(maxUnavailable=1)]
    labelled = nodes("a1 b1", labels=labels | {"disk": "ssd"})
    assert state(upgrade_cell(*labelled, *web)) == "ok"
    assert "the label disk" in upgrade_cell(*labelled, *nodes("c1", labels=labels), *web).reason


@pytest.mark.parametrize(("key", "verdict"), [("disk", "unknown"), ("karpenter.k8s.aws/instance-family", "pass")])
def test_a_label_that_the_node_pool_does_not_state_rules_out_a_go(key: str, verdict: str) -> None:
    web = [*app("web", "a1 b1", {"nodeSelector": {key: "x"}}), budget(maxUnavailable=1)]
    assert prediction(*pool(KARPENTER | {key: "x"}), node_pool(), *web).verdict == verdict


def needing(key: str) -> list[Manifest]:
    return [*app("web", "a1 b1", {"nodeSelector": {key: "x"}}), budget(maxUnavailable=1)]


@pytest.mark.parametrize(
    "key",
    [
        "eks.amazonaws.com/nodegroup-image",
        "kubernetes.azure.com/node-image-version",
        "feature.node.kubernetes.io/kernel-version.full",
        "node-role.kubernetes.io/worker",
    ],
)
def test_a_label_that_an_upgrade_changes_or_no_kubelet_may_set_rules_out_a_go(key: str) -> None:
    result = prediction(*pool(EKS | {key: "x"}), *needing(key))
    assert (result.verdict, [key in unknown for unknown in result.unknowns]) == ("unknown", [True])


@pytest.mark.parametrize(("labels", "verdict"), [(AKS, "pass"), (EKS, "unknown")])
def test_only_aks_sets_its_labels_without_a_prefix(labels: Manifest, verdict: str) -> None:
    assert prediction(*pool(labels | {"agentpool": "x"}), *needing("agentpool"), labels={}).verdict == verdict


def test_a_label_of_all_nodes_is_assumed_to_be_the_pools() -> None:
    result = prediction(*pool(EKS | {"disk": "x"}), *needing("disk"))
    assert result.verdict == "pass"
    assert "node pool main gives new nodes the label disk" in result.assumptions


@pytest.mark.parametrize(("key", "verdict"), [("team", "pass"), ("disk", "unknown"), ("tier", "unknown")])
@pytest.mark.parametrize(
    ("labels", "document"),
    [
        (EKS, {"nodegroup": {"nodegroupName": "main", "labels": {"team": "x", "tier": "y"}}}),
        (GKE, {"name": "main", "selfLink": "/nodePools/main", "config": {"labels": {"team": "x", "tier": "y"}}}),
        (AKS, {"name": "main", "vmSize": "x", "nodeLabels": {"team": "x", "tier": "y"}}),
    ],
)
def test_the_description_of_a_pool_shows_which_labels_were_set_by_hand(
    labels: Manifest, document: Manifest, key: str, verdict: str
) -> None:
    stated = read_descriptions(document)["main"].labels
    result = prediction(*pool(labels | {key: "x"}), *needing(key), labels=stated)
    assert result.verdict == verdict
    assert not any("gives new nodes" in assumption for assumption in result.assumptions)


@pytest.mark.parametrize(
    ("windows", "verdict"),
    [
        ([("0 9 * * mon-fri", "8h")], "pass"),
        ([("0 18 * * fri", "63h")], "pass"),
        ([("@daily", "23h30m")], "pass"),
        ([("@daily", "24h")], "unknown"),
        ([("* * * * *", "1m")], "unknown"),
        ([("0 8 * * *", "12h"), ("0 20 * * *", "12h")], "unknown"),
        ([("0 0 30 2 *", "8h")], "unknown"),
        ([("@daily", "99999999999999h")], "unknown"),
    ],
)
def test_scheduled_budgets_of_zero_must_leave_a_pause(windows: list[tuple[str, str]], verdict: str) -> None:
    freezes = ({"nodes": "0", "schedule": schedule, "duration": duration} for schedule, duration in windows)
    assert prediction(*pool(KARPENTER), node_pool({"nodes": "1"}, *freezes)).verdict == verdict


@pytest.mark.parametrize("schedule", ["every night", "0 25 * * *", "0 9 * * 7", "0 22-6 * * *", "0 0 * * SAT-SUN"])
def test_a_schedule_that_karpenter_rejects_rules_out_a_go(schedule: str) -> None:
    result = prediction(*pool(KARPENTER), node_pool({"nodes": "2", "schedule": schedule, "duration": "1h"}))
    assert (result.verdict, ["invalid schedule" in unknown for unknown in result.unknowns]) == ("unknown", [True])


@pytest.mark.parametrize(
    "request_", [PredictionRequest(Scenario.UPGRADE, ["all"]), PredictionRequest(Scenario.DRAIN, ["a1"])]
)
@pytest.mark.parametrize(
    ("overdue_s", "finalizers", "verdict"), [(-10, [], "pass"), (600, [], "unknown"), (0, ["a.io/b"], "unknown")]
)
def test_a_pod_that_is_stuck_in_terminating_rules_out_a_go(
    request_: PredictionRequest, overdue_s: int, finalizers: list[str], verdict: str
) -> None:
    pod = app("old", "a1")[-1]
    deleted = (NOON - timedelta(seconds=overdue_s)).strftime("%Y-%m-%dT%H:%M:%SZ")
    pod["metadata"] |= {"deletionTimestamp": deleted, "finalizers": finalizers}
    assert predict(snapshot(*pool(EKS), pod), policy({}), request_).verdict == verdict


@pytest.mark.parametrize(
    ("exposed", "expected"),
    [({"type": "LoadBalancer"}, Effect.UNKNOWN), ({"externalIPs": ["192.0.2.1"]}, Effect.UNKNOWN), ({}, Effect.OK)],
)
def test_requests_from_outside_to_a_daemonset_are_not_known_to_survive(exposed: Manifest, expected: Effect) -> None:
    web = app("web", "a1 b1", kind="DaemonSet", exposed=exposed)
    del web[0]["spec"]["replicas"]
    assert upgrade_cell(*pool(GKE, 2), *web).effect is expected


def test_requests_from_a_network_endpoint_group_to_a_daemonset_are_not_known_to_survive() -> None:
    web = app("web", "a1 b1", kind="DaemonSet")
    del web[0]["spec"]["replicas"]
    web[1]["metadata"]["annotations"] = {"cloud.google.com/neg-status": "{}"}
    assert upgrade_cell(*pool(GKE, 2), *web).effect is Effect.UNKNOWN


@pytest.mark.parametrize(("priority", "is_go"), [("regular", True), ("spot", False)])
def test_a_spot_pool_of_aks_is_never_a_go(priority: str, is_go: bool) -> None:
    labels = AKS | {"disk": "x", "kubernetes.azure.com/scalesetpriority": priority}
    assert (prediction(*pool(labels), *needing("disk")).verdict == "pass") is is_go


def test_a_pool_without_nodes_is_left_out_of_a_list() -> None:
    pools = [{"name": name, "vmSize": "x", "count": count} for name, count in (("main", 3), ("gpu", 0))]
    assert list(read_descriptions(pools)) == list(read_descriptions({"agentPoolProfiles": pools})) == ["main"]


TAINT = {"key": "team", "value": "x", "effect": "NO_SCHEDULE"}


@pytest.mark.parametrize(("tolerated", "verdict"), [("team", "pass"), ("other", "unknown")])
@pytest.mark.parametrize(
    ("labels", "document"),
    [
        (EKS, {"nodegroup": {"nodegroupName": "main", "taints": [TAINT]}}),
        (GKE, {"name": "main", "selfLink": "/nodePools/main", "config": {"taints": [TAINT]}}),
        (AKS, {"name": "main", "vmSize": "x", "nodeTaints": ["team=x:NoSchedule"]}),
    ],
)
def test_a_taint_of_new_nodes_that_pods_do_not_tolerate_rules_out_a_go(
    labels: Manifest, document: Manifest, tolerated: str, verdict: str
) -> None:
    toleration = {"key": tolerated, "value": "x", "effect": "NoSchedule"}
    web = [*app("web", "a1 b1", {"tolerations": [toleration]}), budget(maxUnavailable=1)]
    assert prediction(*pool(labels), *web, taints=read_descriptions(document)["main"].taints).verdict == verdict
