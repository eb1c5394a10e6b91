"""Every workload and every call is a target, also if no Service leads to it."""

from __future__ import annotations

from dataclasses import replace

import pytest

from evenkeel.base import profile
from evenkeel.base.result.dependencies import Edge, Observations
from evenkeel.base.result.matrix import Scenario, Strength
from evenkeel.base.result.plan import Omission, Stage
from evenkeel.chaos.prove.plan import durations
from evenkeel.chaos.prove.plan.dependency_observation import unknown_calls
from evenkeel.chaos.prove.plan.model import Service
from evenkeel.chaos.prove.plan.survey import find_calls, survey
from evenkeel.model.impact.matrix import estimate_matrix
from tests.chaos.prove import applications
from tests.chaos.prove.applications import application, plan, service, worker
from tests.model.impact.clusters import node, pods, snapshot, web


@pytest.mark.parametrize(("namespace", "kinds"), [("shop", [Scenario.ROLLOUT, Scenario.POD]), ("other", [])])
def test_a_daemon_set_without_a_service_is_rolled_out_and_loses_a_pod(namespace: str, kinds: list[Scenario]) -> None:
    daemon_set, _ = web(2, "DaemonSet")
    cluster = snapshot(node("a"), node("b"), daemon_set, *pods("a", "b", kind="DaemonSet"))
    assert [fault.kind for fault in plan(survey(cluster, profile.load("kubeadm"), [], namespace)).faults] == kinds


@pytest.mark.parametrize(
    ("dependency", "stages"),
    [
        (service("shop/db"), {Stage.BLACKHOLE, Stage.SLOW, Stage.LOST_RESPONSES, Stage.GONE}),
        (worker("shop/db"), {Stage.GONE}),
    ],
    ids=["with a Service", "without"],
)
def test_a_call_to_single_pods_is_tested_as_far_as_it_can_be(dependency: Service, stages: set[Stage]) -> None:
    shop = application(service("shop/web"), dependency)
    edges = [Edge("Deployment shop/web", "Deployment shop/db", Strength.HARD, "manifest")]
    made = plan(replace(shop, calls=find_calls(shop.services, written=edges, known=edges, measured=[])), *Stage)
    assert {fault.kind for fault in made.faults} == stages
    assert {untested.test.stage for untested in made.untested} == set(Stage) - stages - {
        Stage.RESTARTED,
        Stage.CRASH,
        Stage.PROCESS,
        Stage.DNS,
    }


@pytest.mark.parametrize(("probes_s", "hold_s"), [({4}, 14), ({31, 95}, 98), ({31, 300}, 34)])
def test_a_blackhole_outlasts_the_probes_that_can_fail_in_it(probes_s: set[float], hold_s: float) -> None:
    assert durations.hold_s(service("shop/web", probes_s=frozenset(probes_s)), Stage.BLACKHOLE) == hold_s


def test_a_measurement_does_not_hide_that_a_call_goes_to_single_pods() -> None:
    shop = application(service("shop/web"), service("shop/db"))
    kinds = ("Deployment", "Service")
    written, measured = (Edge("Deployment shop/web", f"{kind} shop/db", Strength.HARD, "") for kind in kinds)
    [call] = find_calls(shop.services, written=[written], known=[written, measured], measured=[measured])
    assert call.to_pods


@pytest.mark.parametrize(("called", "seconds"), [("shop/db", 5), ("shop/db-pods", 34)])
def test_only_the_name_of_a_headless_service_may_stay_in_a_cache(called: str, seconds: float) -> None:
    shop = application(service("shop/db", headless=frozenset(["shop/db-pods"])))
    assert durations.withdrawal_s(shop, [called]) == seconds


def test_a_service_that_was_observed_in_vain_is_not_tested_unless_its_calls_are_declared() -> None:
    shop = applications.application(*map(applications.service, ("shop/web", "shop/db", "shop/seen")))
    observations = Observations([], [], unobserved=("Deployment shop/web", "Deployment shop/db"))
    [left_out] = unknown_calls(shop, observations, declared=["shop/db"])
    assert (left_out.test.service, left_out.omission) == ("shop/web", Omission.NOT_MEASURED)


@pytest.mark.parametrize("kind", ["Job", ""], ids=["of a Job", "without a controller"])
def test_a_pod_that_only_has_the_labels_is_no_replica(kind: str) -> None:
    [stranger] = pods("b", kind=kind)
    stranger["metadata"]["name"] = "backup"
    cluster, policy = snapshot(node("a"), node("b"), *web(1), *pods("a"), stranger), profile.load("kubeadm")
    rows = [row for row in estimate_matrix(cluster, policy).rows if not row.shared]
    surveyed = survey(cluster, policy, rows).services["shop/web"]
    assert (surveyed.replicas, surveyed.nodes, surveyed.unsupported_reason) == (1, {"a"}, "")
