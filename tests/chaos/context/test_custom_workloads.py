"""Faults target an Argo Rollout or a Cluster of CloudNativePG as they target a Deployment or a StatefulSet."""

from __future__ import annotations

from pathlib import Path
from typing import Any

import pytest

from evenkeel.base.result.matrix import FAULT_KINDS
from evenkeel.chaos.clients.probes import routes
from evenkeel.chaos.context import application
from evenkeel.chaos.context.application import Application, parse, resolve
from evenkeel.chaos.context.experiment_context import ExperimentContext, is_rolling_out
from evenkeel.chaos.experiment import role
from evenkeel.chaos.faults.catalogue import fault
from evenkeel.chaos.faults.pods import app_pods, revisions, rolling_update
from evenkeel.kube.clusters.kubeconfig import KubeconfigCluster
from evenkeel.kube.rest import Rest
from evenkeel.model.simulation.registry import CUSTOM_WORKLOADS
from tests.chaos.fake_api import PODS, FakeApi

ROLLOUT = "/apis/argoproj.io/v1alpha1/namespaces/reference/rollouts/cart"
CLUSTER = "/apis/postgresql.cnpg.io/v1/namespaces/reference/clusters/db"
SERVICES = "/api/v1/namespaces/reference/services"
BUDGETS = "/apis/policy/v1/namespaces/reference/poddisruptionbudgets"
CART = Application("Rollout", "reference", "cart")
PRIMARY = {"cnpg.io/cluster": "db", "cnpg.io/instanceRole": "primary"}
REPLICAS = PRIMARY | {"cnpg.io/instanceRole": "replica"}


@pytest.fixture
def context(api: FakeApi, tmp_path: Path) -> ExperimentContext:
    cluster = KubeconfigCluster.open(api.kubeconfig(tmp_path), "fake")
    return ExperimentContext(cluster, Rest.for_cluster(cluster), [CART])


def named_by(context: ExperimentContext, service: str) -> ExperimentContext:
    return context.about(resolve(context.rest, *parse(f"service/reference/{service}")))


def metadata(name: str, owner: str = "", labels: dict[str, str] | None = None) -> dict[str, Any]:
    kind, _, owner_name = owner.partition(" ")
    owners = [{"kind": kind, "name": owner_name, "controller": True}] if owner else []
    return {"name": name, "namespace": "reference", "uid": name, "labels": labels, "ownerReferences": owners}


def add_pod(api: FakeApi, name: str, owner: str, labels: dict[str, str], node: str = "a") -> None:
    status = {"phase": "Running", "conditions": [{"type": "Ready", "status": "True"}]}
    pod = {"metadata": metadata(name, owner, labels), "spec": {"nodeName": node}, "status": status}
    api.objects[f"{PODS}/{name}"] = pod


def add_service(api: FakeApi, name: str, selector: dict[str, str]) -> None:
    spec = {"selector": selector, "clusterIP": "10.0.0.1", "clusterIPs": ["10.0.0.1"], "ports": [{"port": 80}]}
    api.objects[f"{SERVICES}/{name}"] = {"metadata": metadata(name), "spec": spec}


def add_rollout(api: FakeApi, strategy: dict[str, Any], promoted: str = "v1") -> None:
    labels = {"app": "cart"}
    spec = {"replicas": 4, "selector": {"matchLabels": labels}, "template": {"metadata": {"labels": labels}}}
    status = dict.fromkeys(("replicas", "availableReplicas", "updatedReplicas"), 4)
    api.objects[ROLLOUT] = {
        "metadata": metadata("cart") | {"generation": 3},
        "spec": spec | {"strategy": strategy},
        "status": status | {"observedGeneration": "3", "currentPodHash": "v1", "stableRS": promoted},
    }
    add_pod(api, "cart-v1-a", "ReplicaSet cart-v1", labels | {"rollouts-pod-template-hash": "v1"})


def add_database(api: FakeApi, nodes: str = "a b") -> None:
    """The last instance is the primary."""
    hosts = nodes.split()
    api.objects[CLUSTER] = {"metadata": metadata("db"), "spec": {"instances": len(hosts)}}
    for number, node in enumerate(hosts, 1):
        labels = PRIMARY if number == len(hosts) else REPLICAS
        add_pod(api, f"db-{number}", "Cluster db", labels | {"cnpg.io/podRole": "instance"}, node)
    for name, selector in {"db-rw": PRIMARY, "db-ro": REPLICAS}.items():
        add_service(api, name, selector)
        spec = {"selector": {"matchLabels": selector}, "minAvailable": 1}
        api.objects[f"{BUDGETS}/{name}"] = {"metadata": metadata(name, "Cluster db"), "spec": spec}


def test_the_planner_knows_every_kind_that_faults_can_target() -> None:
    assert set(FAULT_KINDS) == {"Deployment", "StatefulSet", *CUSTOM_WORKLOADS}


@pytest.mark.parametrize("pinned", [{}, {"rollouts-pod-template-hash": "v1"}])
def test_service_resolves_to_its_rollout(api: FakeApi, context: ExperimentContext, pinned: dict[str, str]) -> None:
    add_rollout(api, {})
    add_service(api, "cart", {"app": "cart"} | pinned)
    assert named_by(context, "cart").app == "Rollout reference/cart"


@pytest.mark.parametrize(("service", "pod"), [("db-rw", "db-2"), ("db-ro", "db-1")])
def test_the_service_of_a_role_is_probed_and_loses_a_pod_of_that_role(
    api: FakeApi, context: ExperimentContext, service: str, pod: str
) -> None:
    add_database(api)
    database = named_by(context, service)
    assert fault("F-01").select(database, "kill").name == pod
    [probe] = routes.default_probes(context.rest, database.applications, [routes.SERVICE])
    assert (probe.application, probe.service) == ("Cluster reference/db", f"reference/{service}")


@pytest.mark.parametrize(("nodes", "binding"), [("a b", ["db-ro"]), ("a a", ["db-ro", "db-rw"])])
def test_budget_of_the_primary_binds_only_if_no_other_node_can_take_over(
    api: FakeApi, context: ExperimentContext, nodes: str, binding: list[str]
) -> None:
    add_database(api, nodes)
    assert sorted(budget.name for budget in app_pods.binding_budgets(context.rest, "reference")) == binding


@pytest.mark.parametrize(("promoted", "expected"), [("v1", False), ("v0", True)])
def test_rollout_is_unfinished_until_its_revision_is_promoted(
    api: FakeApi, context: ExperimentContext, promoted: str, expected: bool
) -> None:
    add_rollout(api, {}, promoted)
    assert is_rolling_out(context.workload()) is expected


@pytest.mark.parametrize(
    ("strategy", "expected"),
    [({"canary": {}}, (1, 1)), ({"canary": {"maxUnavailable": 0, "maxSurge": 2}}, (0, 2)), ({"blueGreen": {}}, (0, 4))],
)
def test_bounds_follow_the_strategy(
    api: FakeApi, context: ExperimentContext, strategy: dict[str, Any], expected: tuple[int, int]
) -> None:
    add_rollout(api, strategy)
    bounds = revisions.rollout_bounds(context.workload())
    assert (bounds.unavailable, bounds.surge) == expected


@pytest.mark.parametrize(
    ("strategy", "refused"),
    [
        (
            {"canary": {"steps": [{"setWeight": 20}, {"pause": {"duration": 30}}, {"pause": {"duration": "30s"}}]}},
            False,
        ),
        ({"canary": {"steps": [{"pause": {}}]}}, True),
        ({"canary": {"steps": [{"pause": {"duration": "2m"}}]}}, True),
        ({"canary": {"steps": [{"analysis": {}}]}}, True),
        ({"canary": {"trafficRouting": {}}}, True),
        ({"blueGreen": {}}, False),
        ({"blueGreen": {"autoPromotionEnabled": False}}, True),
        ({"blueGreen": {"prePromotionAnalysis": {}}}, True),
    ],
)
def test_a_revision_that_might_not_be_promoted_soon_is_refused(
    api: FakeApi, context: ExperimentContext, strategy: dict[str, Any], refused: bool
) -> None:
    add_rollout(api, strategy)
    victim = fault("F-26").select(context, "good")
    assert bool(rolling_update.require_working_strategy(context, victim)) is refused


def test_role_for_a_rollout_may_patch_it_only_for_a_rolling_update() -> None:
    assert application.api_path(CART) == ROLLOUT
    assert "resources: [rollouts]\n    verbs: [get, patch]" in role.manifests([fault("F-26")], [CART])
    assert "resources: [rollouts]\n    verbs: [get]" in role.manifests([fault("F-01")], [CART])
