"""Manifests do not say where pods will run, so a cell shows the worst placement that the scheduler may choose."""

from __future__ import annotations

import pytest
from msgspec.structs import replace

from evenkeel.base.result.matrix import Effect, Matrix, Scenario
from evenkeel.report.matrix import headline
from tests.model.impact.clusters import Manifest, cell, estimate_matrix, shop_object, web

SPREAD_OVER_NODES = {
    "topologySpreadConstraints": [
        {
            "maxSkew": 1,
            "topologyKey": "kubernetes.io/hostname",
            "whenUnsatisfiable": "ScheduleAnyway",
            "labelSelector": {"matchLabels": {"app": "web"}},
        }
    ]
}


def test_pods_without_spreading_may_all_be_on_the_failed_node() -> None:
    estimate = cell(Scenario.NODE, *web(2), live=False)
    assert (estimate.effect, estimate.possible) == (Effect.OUT, True)


def test_a_topology_spread_constraint_prevents_a_total_outage_on_node_failure() -> None:
    estimate = cell(Scenario.NODE, *web(2, spec=SPREAD_OVER_NODES), live=False)
    assert (estimate.effect, estimate.share, estimate.possible) == (Effect.PART, 0.5, False)
    assert not estimate.exceeds_limit, "no change to the manifests can fix it"
    assert cell(Scenario.ZONE, *web(2, spec=SPREAD_OVER_NODES), live=False).possible


def test_a_pod_that_is_pinned_to_a_node_is_not_told_to_add_a_node() -> None:
    estimate = cell(Scenario.DRAIN, *web(1, spec={"nodeSelector": {"kubernetes.io/hostname": "nas"}}), live=False)
    assert estimate.causes[0].what == "may run only on node nas"


def test_a_single_replica_is_certainly_out_on_node_failure() -> None:
    estimate = cell(Scenario.NODE, *web(1), live=False)
    assert (estimate.effect, estimate.possible) == (Effect.OUT, False)


def test_services_that_select_the_same_pods_share_one_row() -> None:
    headless = shop_object("Service", "a-web", spec={"selector": {"app": "web"}, "clusterIP": "None"})
    assert [row.name for row in estimate_matrix(*web(2), headless, live=False).rows] == ["shop/web"]


def test_control_plane_settings_missing_from_manifests_are_listed_as_assumed() -> None:
    assert (
        "--node-monitor-grace-period of kube-controller-manager: 50 s"
        in estimate_matrix(*web(1), live=False).assumed_defaults
    )


def test_a_second_replica_is_not_recommended_for_a_single_instance_database() -> None:
    redis = {"containers": [{"name": "redis", "image": "redis:8"}]}
    [cause, *_] = cell(Scenario.POD, *web(1, spec=redis), live=False).causes
    assert cause.remedy.startswith("Replicate any data that it stores")
    assert "set spec.replicas to 2" in cell(Scenario.POD, *web(1), live=False).causes[0].remedy


def test_a_port_named_metrics_hides_no_row_but_a_shared_row_is_named_after_the_other_service() -> None:
    workload, service = web(1, "DaemonSet")
    del workload["spec"]["replicas"]
    service["spec"]["ports"] = [{"name": "http-metrics", "port": 9100}]
    assert [row.name for row in estimate_matrix(workload, service, live=False).rows] == ["shop/web"]
    other = shop_object("Service", "www", spec={"selector": {"app": "web"}, "ports": [{"name": "http", "port": 80}]})
    assert [row.name for row in estimate_matrix(workload, service, other, live=False).rows] == ["shop/www"]


def shards(*specs: Manifest) -> list[Manifest]:
    """Return the Service shop/web, and behind it one Deployment with one pod for each pod spec."""
    objects = web(1)[1:]
    for number, spec in enumerate(specs):
        deployment = web(1, spec=spec)[0]
        labels = {"app": "web", "shard": str(number)}
        deployment["metadata"]["name"] = f"web-{number}"
        deployment["spec"]["selector"] = {"matchLabels": labels}
        deployment["spec"]["template"]["metadata"] = {"labels": labels}
        objects.append(deployment)
    return objects


def in_zone(zone: str) -> Manifest:
    return {"nodeSelector": {"topology.kubernetes.io/zone": zone}}


def on_host(host: str) -> Manifest:
    return {"nodeSelector": {"kubernetes.io/hostname": host}}


@pytest.mark.parametrize("scenario", [Scenario.NODE, Scenario.ZONE])
def test_pods_that_are_pinned_to_different_zones_never_fail_together(scenario: Scenario) -> None:
    assert cell(scenario, *shards(in_zone("east"), in_zone("west")), live=False).effect is Effect.PART


def test_pods_that_are_pinned_to_different_nodes_share_no_node_but_perhaps_a_zone() -> None:
    objects = shards(on_host("one"), on_host("two"))
    assert cell(Scenario.NODE, *objects, live=False).effect is Effect.PART
    assert cell(Scenario.ZONE, *objects, live=False).is_outage


@pytest.mark.parametrize(("scenario", "spec"), [(Scenario.NODE, on_host("one")), (Scenario.ZONE, in_zone("east"))])
def test_pods_that_are_pinned_to_the_same_place_fail_together(scenario: Scenario, spec: Manifest) -> None:
    assert cell(scenario, *shards(spec, spec), live=False).is_outage


@pytest.mark.parametrize("spec", [in_zone("west"), on_host("two")])
def test_a_pod_without_rules_may_join_the_pinned_pod_of_its_service(spec: Manifest) -> None:
    other = web(1, spec={"nodeSelector": in_zone("east")["nodeSelector"] | on_host("one")["nodeSelector"]})[0]
    other["metadata"]["namespace"] = "other"
    assert cell(Scenario.NODE, other, *shards({}, spec), live=False).is_outage


def test_two_workloads_of_one_service_may_share_a_node_and_need_a_rule_between_them() -> None:
    estimate = cell(Scenario.NODE, *shards({}, {}), live=False)
    assert (estimate.effect, estimate.possible) == (Effect.OUT, True)
    assert "podAntiAffinity with the Service's selector" in estimate.causes[0].remedy


def test_unspread_prometheus_pods_are_left_to_the_control_for_monitoring() -> None:
    prometheus = shop_object("Prometheus", "main", "monitoring.coreos.com/v1", spec={"replicas": 2})
    [row] = estimate_matrix(prometheus, live=False).rows
    [estimate] = [candidate for candidate in row.cells if candidate.scenario is Scenario.NODE]
    assert "LCM-12" in estimate.causes[0].controls


def test_pods_that_must_share_a_node_get_neither_a_spreading_rule_nor_a_budget() -> None:
    term = {"topologyKey": "kubernetes.io/hostname", "labelSelector": {"matchLabels": {"app": "web"}}}
    together = {"affinity": {"podAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": [term]}}}
    for scenario in (Scenario.NODE, Scenario.DRAIN):
        [cause, *_] = cell(scenario, *web(2, spec=together), live=False).causes
        assert cause.remedy.startswith("Remove the required podAffinity")
        assert cause.patch is None


@pytest.mark.parametrize(("pods", "effect"), [(1, Effect.UNKNOWN), (2, Effect.OK)])
def test_replicas_beyond_a_quota_earn_no_ok(pods: int, effect: Effect) -> None:
    metadata = {"name": "pods", "namespace": "shop"}
    quota = {"apiVersion": "v1", "kind": "ResourceQuota", "metadata": metadata, "spec": {"hard": {"pods": pods}}}
    assert cell(Scenario.POD, *web(2), quota, live=False).effect is effect


def test_the_headline_mentions_the_outages_that_are_allowed() -> None:
    [row] = estimate_matrix(*web(1), live=False).rows
    allowed = replace(
        row, name="shop/cart", workloads=[], cells=[replace(row_cell, allowed_s=None) for row_cell in row.cells]
    )
    text = headline(Matrix(rows=[row, allowed]))
    assert text == "If a node dies, 1 of 2 services goes down. The outage of 1 other service is within the limit."


def test_recreate_is_no_remedy_for_a_claim_that_another_workload_holds() -> None:
    claim = shop_object("PersistentVolumeClaim", "data", spec={"accessModes": ["ReadWriteOnce"]})
    volumes = {"volumes": [{"name": "data", "persistentVolumeClaim": {"claimName": "data"}}]}
    other, _ = web(1, spec=volumes, selector={"matchLabels": {"app": "other"}})
    other["metadata"]["name"] = "other"
    other["spec"]["template"]["metadata"]["labels"] = {"app": "other"}
    update = cell(Scenario.ROLLOUT, *web(1, spec=volumes, strategy={"type": "Recreate"}), other, claim, live=False)
    assert "ReadWriteMany" in update.causes[0].remedy
