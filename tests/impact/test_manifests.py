"""On manifests nobody knows yet where pods will run: the cell says what the scheduler may do."""

from __future__ import annotations

from evenkeel.result.matrix import Effect, Scenario
from tests.impact.clusters import cell, estimated, named, web

APART = {
    "topologySpreadConstraints": [
        {
            "maxSkew": 1,
            "topologyKey": "kubernetes.io/hostname",
            "whenUnsatisfiable": "ScheduleAnyway",
            "labelSelector": {"matchLabels": {"app": "web"}},
        }
    ]
}


def test_pods_that_nothing_keeps_apart_may_all_be_on_the_node_that_dies() -> None:
    found = cell(Scenario.NODE, *web(2), live=False)
    assert (found.effect, found.possible) == (Effect.OUT, True)


def test_a_rule_that_spreads_pods_over_nodes_rules_that_out() -> None:
    found = cell(Scenario.NODE, *web(2, spec=APART), live=False)
    assert (found.effect, found.share, found.possible) == (Effect.PART, 0.5, False)
    assert not found.over, "no manifest can mend it"
    assert cell(Scenario.ZONE, *web(2, spec=APART), live=False).possible


def test_one_pod_is_surely_out() -> None:
    found = cell(Scenario.NODE, *web(1), live=False)
    assert (found.effect, found.possible) == (Effect.OUT, False)


def test_services_that_lead_to_the_same_pods_are_one_row() -> None:
    headless = named("Service", "a-web", spec={"selector": {"app": "web"}, "clusterIP": "None"})
    assert [row.name for row in estimated(*web(2), headless, live=False).rows] == ["shop/web"]


def test_figures_that_no_manifest_shows_are_said_to_be_assumed() -> None:
    assert "--node-monitor-grace-period of kube-controller-manager: 50 s" in estimated(*web(1), live=False).assumed


def test_nobody_is_told_to_double_what_another_pod_would_harm() -> None:
    redis = {"containers": [{"name": "redis", "image": "redis:8"}]}
    [cause, *_] = cell(Scenario.POD, *web(1, spec=redis), live=False).causes
    assert cause.remedy.startswith("Don't just add a pod")
    assert "set spec.replicas to 2" in cell(Scenario.POD, *web(1), live=False).causes[0].remedy


def test_who_offers_only_metrics_works_and_is_not_asked() -> None:
    workload, service = web(1)
    service["spec"]["ports"] = [{"name": "http-metrics", "port": 9100}]
    [row] = estimated(workload, service, live=False).rows
    assert (row.about, row.probed_as) == ("1 pod, asked only for metrics", "")
    beside = named("Service", "api", spec={"selector": {"app": "web"}, "ports": [{"name": "http", "port": 80}]})
    assert [row.name for row in estimated(workload, service, beside, live=False).rows] == ["shop/api"]
    ingress = named("Ingress", "web", "networking.k8s.io/v1", spec={"defaultBackend": {"service": {"name": "web"}}})
    assert estimated(workload, service, ingress, live=False).rows[0].about == "1 pod", "somebody leads clients there"
