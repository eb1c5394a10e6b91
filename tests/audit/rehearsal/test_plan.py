"""Which disruptions a rehearsal chooses, and what it leaves out."""

from __future__ import annotations

import pytest

from evenkeel.audit.rehearsal.api import RehearsalError
from evenkeel.audit.rehearsal.copying import check_complete
from evenkeel.audit.rehearsal.exclusions import find_exclusions
from evenkeel.audit.rehearsal.plan import Selection, make_plan
from evenkeel.audit.rehearsal.scenarios.node_failure import nodes_that_get_tainted
from evenkeel.base.result.matrix import Cell, Effect, Matrix, Row, Scenario
from evenkeel.kube.objects.cluster import Node
from evenkeel.kube.objects.pod import Pod
from tests.audit.rehearsal.objects import Manifest, node, running_pod, service, snapshot, workload

WEB = (workload("web", 2, "StatefulSet"), service("web"), running_pod("web", "a1"), running_pod("web", "b1"))
CLUSTER = snapshot(node("a1"), node("b1"), node("b2", **{"karpenter.sh/capacity-type": "spot"}), *WEB)
WORST_CASE = Cell(scenario=Scenario.DRAIN, effect=Effect.STUCK, worst_case_target="Node b1")
MATRIX = Matrix(rows=[Row(name="shop/web", workloads=["StatefulSet shop/web"], cells=[WORST_CASE])])


def titles(selection: Selection) -> list[str]:
    return [disruption.title for disruption in make_plan(CLUSTER, MATRIX, selection).disruptions]


def test_the_scenarios_take_turns_and_begin_with_the_worst_case() -> None:
    assert titles(Selection(limit=8)) == [
        "drain of Node b1",
        "failure of Node a1",
        "failure of Zone a",
        "rollout of StatefulSet shop/web",
        "reclamation of all spot nodes",
        "loss of a pod of StatefulSet shop/web",
        "upgrade of all nodes",
        "drain of Node a1",
    ]


def test_the_limit_counts_what_it_leaves_out() -> None:
    plan = make_plan(CLUSTER, MATRIX, Selection(scenarios=[Scenario.DRAIN], limit=1))
    assert (len(plan.disruptions), plan.omitted) == (1, 2)


def test_only_the_named_disruptions_run() -> None:
    assert titles(Selection(drains=["a1,b1"], zones=["b"])) == ["drain of Node a1, b1", "failure of Zone b"]


@pytest.mark.parametrize("selection", [Selection(drains=["x"]), Selection(zones=["x"]), Selection(rollouts=["x"])])
def test_an_unknown_target_is_refused(selection: Selection) -> None:
    with pytest.raises(RehearsalError, match=r"has no .* 'x'"):
        titles(selection)


def test_a_single_namespace_cannot_be_rehearsed() -> None:
    with pytest.raises(RehearsalError, match="whole cluster"):
        check_complete(CLUSTER.restrict_to_namespace("shop"))


@pytest.mark.parametrize(
    ("manifests", "reason"),
    [
        ((service("web"), running_pod("web", "a1", "Cluster")), "controller of Cluster objects"),
        ((*WEB, running_pod("web", "b2", schedulerName="volcano")), "scheduler volcano"),
        ((*WEB, running_pod("web", "b2", volumes=[{"persistentVolumeClaim": {"claimName": "data"}}])), "claim data"),
    ],
)
def test_a_service_that_needs_what_the_copy_lacks_is_excluded(manifests: tuple[Manifest, ...], reason: str) -> None:
    source = snapshot(*manifests)
    assert reason in find_exclusions(source, {}, source.list_objects(Pod))["Service shop/web"]


def test_a_service_that_selects_the_leader_is_excluded() -> None:
    leader = running_pod("web", "a1")
    leader["metadata"]["labels"]["role"] = "leader"
    source = snapshot(WEB[0], service("web", role="leader"), leader)
    assert "label role" in find_exclusions(source, {}, source.list_objects(Pod))["Service shop/web"]


def test_a_refused_object_or_a_missing_pod_excludes_the_services_that_it_affects() -> None:
    pods = CLUSTER.list_objects(Pod)
    assert not find_exclusions(CLUSTER, {("ResourceQuota", "other", "limits"): "invalid"}, pods)
    assert "Service shop/web" in find_exclusions(CLUSTER, {("ResourceQuota", "shop", "limits"): "invalid"}, pods)
    assert "Service shop/web" in find_exclusions(CLUSTER, {("Node", "", "b2"): "invalid"}, pods)
    assert "Service shop/web" in find_exclusions(CLUSTER, {}, pods[:1])


def test_no_eviction_is_awaited_where_kubernetes_stops_evicting() -> None:
    zone_a = {"a1", "a2", "a3", "a4"}
    nodes = snapshot(*map(node, [*zone_a, "b1"])).list_objects(Node)
    assert nodes_that_get_tainted(nodes, zone_a) == zone_a
    assert not nodes_that_get_tainted(nodes, zone_a - {"a4"})
    assert not nodes_that_get_tainted(nodes, zone_a | {"b1"})


def test_draining_in_turn_does_not_stand_for_the_upgrade_of_a_provider() -> None:
    cluster = snapshot(node("a1"), node("b1", **{"karpenter.sh/nodepool": "main"}), *WEB)
    assert not make_plan(cluster, MATRIX, Selection(scenarios=[Scenario.UPGRADE])).disruptions
