"""A user's own database is found by the label on its leader, against a real API server."""

from __future__ import annotations

import json
import secrets
from collections.abc import Iterator
from typing import Any

import pytest

from evenkeel.chaos.context.application import Application
from evenkeel.chaos.context.experiment_context import ExperimentContext
from evenkeel.chaos.context.labelled_system import VARIANT
from evenkeel.chaos.faults.systems import leader_node_failure, stateful
from evenkeel.chaos.faults.systems.members_kill import MembersKill
from evenkeel.kube.clusters.kubeconfig import KubeconfigCluster
from evenkeel.kube.rest import Rest, resource_path
from tests import apiserver

pytestmark = pytest.mark.integration

CRUNCHY = "postgres-operator.crunchydata.com"
CNPG = {"cnpg.io/cluster": "db", "cnpg.io/podRole": "instance"}
CNPG_PRIMARY = {"cnpg.io/instanceRole": "primary"}
SPEC = {"containers": [{"name": "main", "image": "db:1"}]}


@pytest.fixture(scope="module")
def cluster() -> Iterator[KubeconfigCluster]:
    with apiserver.running() as server:
        yield KubeconfigCluster.open(server.kubeconfig, None)


@pytest.fixture
def context(cluster: KubeconfigCluster) -> ExperimentContext:
    rest = Rest.for_cluster(cluster)
    namespace = f"shop-{secrets.token_hex(3)}"
    rest.post("/api/v1/namespaces", {"metadata": {"name": namespace}})
    return ExperimentContext(cluster, rest, [Application("Deployment", namespace, "web")], variant=VARIANT)


def add_pod(
    context: ExperimentContext, name: str, labels: dict[str, str], *, ready: bool = True, kind: str = "StatefulSet"
) -> None:
    owner = {"apiVersion": "apps/v1", "kind": kind, "name": "db", "uid": "1", "controller": True}
    metadata = {"name": name, "labels": labels, "ownerReferences": [owner]}
    context.rest.post(resource_path("pods", context.app_namespace), {"metadata": metadata, "spec": SPEC})
    status = {"phase": "Running", "conditions": [{"type": "Ready", "status": str(ready)}]}
    context.rest.merge(resource_path("pods", context.app_namespace, name, "status"), {"status": status})


def add_database(context: ExperimentContext, members: dict[str, str], leader: dict[str, str]) -> None:
    """Create db-0 and its leader db-1."""
    spec = {"selector": {"matchLabels": members}, "template": {"metadata": {"labels": members}, "spec": SPEC}}
    path = resource_path("apps/v1/statefulsets", context.app_namespace)
    context.rest.post(path, {"metadata": {"name": "db"}, "spec": spec})
    add_pod(context, "db-0", members)
    add_pod(context, "db-1", members | leader)


def relabel(context: ExperimentContext, name: str, labels: dict[str, Any]) -> None:
    context.rest.merge(resource_path("pods", context.app_namespace, name), {"metadata": {"labels": labels}})


@pytest.mark.parametrize(
    ("members", "leader", "selector"),
    [
        (CNPG, CNPG_PRIMARY, ""),
        ({"application": "spilo", "cluster-name": "db"}, {"spilo-role": "master"}, ""),
        ({f"{CRUNCHY}/cluster": "db", f"{CRUNCHY}/data": "postgres"}, {f"{CRUNCHY}/role": "master"}, ""),
        ({"cluster-name": "db"}, {"role": "primary"}, ""),
        ({"app": "db"}, {"moco.cybozu.com/role": "primary"}, ""),
        ({"app": "db"}, {"redisfailovers-role": "master"}, ""),
        ({"app": "db"}, {"active": "true"}, "app=db,active=true"),
    ],
    ids=json.dumps,
)
def test_leader_and_members_are_found_and_a_successor_is_seen(
    context: ExperimentContext, members: dict[str, str], leader: dict[str, str], selector: str
) -> None:
    add_database(context, members, leader)
    add_pod(context, "pooler", {"cnpg.io/cluster": "db", "cnpg.io/podRole": "pooler"})
    add_pod(context, "backup", members, kind="Job")
    context.leader_selector = selector
    assert stateful.why_not_applicable(context) == ""
    assert stateful.select_leader(context, VARIANT).name == "db-1"
    assert MembersKill().select(context, VARIANT).names == ("db-0", "db-1")
    relabel(context, "db-1", dict.fromkeys(leader))
    assert stateful.victim_system(context).leader() == ""
    relabel(context, "db-0", leader)
    assert stateful.victim_system(context).leader() == "db-0"


def test_without_a_known_label_the_reason_names_the_option(context: ExperimentContext) -> None:
    add_database(context, {"app": "db"}, {"role": "master"})
    assert "give its label with --leader" in stateful.why_not_applicable(context)


def test_one_of_two_databases_is_never_guessed(context: ExperimentContext) -> None:
    add_database(context, CNPG, CNPG_PRIMARY)
    add_pod(context, "other-1", CNPG | CNPG_PRIMARY | {"cnpg.io/cluster": "other"})
    assert "are leaders (db-1, other-1)" in stateful.why_not_applicable(context)
    context.leader_selector = "cnpg.io/cluster=other,cnpg.io/instanceRole=primary"
    assert stateful.select_leader(context, VARIANT).name == "other-1"


def test_a_member_whose_pod_is_gone_has_not_returned(context: ExperimentContext) -> None:
    add_database(context, CNPG, CNPG_PRIMARY)
    victim = stateful.select_leader(context, VARIANT)
    [whole] = leader_node_failure.check_members_rejoin(context, victim, limit_s=0.01)
    context.rest.delete(resource_path("pods", context.app_namespace, victim.name))
    [incomplete] = leader_node_failure.check_members_rejoin(context, victim, limit_s=0.01)
    assert (whole.verdict, incomplete.verdict) == ("pass", "fail")


def test_stale_label_does_not_hide_a_takeover_but_fails_if_it_stays(context: ExperimentContext) -> None:
    add_database(context, CNPG, CNPG_PRIMARY)
    victim = stateful.select_leader(context, VARIANT)

    def verdicts() -> list[str]:
        return [check.verdict for check in stateful.check_one_labelled_leader(context, victim, limit_s=0.01)]

    relabel(context, "db-0", CNPG_PRIMARY)
    assert (stateful.victim_system(context).leader(), verdicts()) == ("db-0", ["fail"])
    relabel(context, "db-1", dict.fromkeys(CNPG_PRIMARY))
    assert verdicts() == ["pass"]
    context.rest.delete(resource_path("pods", context.app_namespace, "db-1"))
    assert verdicts() == ["fail"], "a member is missing"


@pytest.mark.parametrize(("selected", "refused"), [(CNPG | CNPG_PRIMARY, False), (CNPG, True)])
def test_budget_of_the_leader_alone_does_not_refuse_its_failure(
    context: ExperimentContext, selected: dict[str, str], refused: bool
) -> None:
    add_database(context, CNPG, CNPG_PRIMARY)
    budget = {"metadata": {"name": "db"}, "spec": {"maxUnavailable": 0, "selector": {"matchLabels": selected}}}
    context.rest.post(resource_path("policy/v1/poddisruptionbudgets", context.app_namespace), budget)
    assert bool(stateful.require_majority(context, stateful.select_leader(context, VARIANT))) is refused


def test_leader_is_not_hit_while_another_member_is_down(context: ExperimentContext) -> None:
    add_database(context, CNPG, CNPG_PRIMARY)
    add_pod(context, "db-2", CNPG, ready=False)
    [refusal] = stateful.require_majority(context, stateful.select_leader(context, VARIANT))
    assert "only 1 of 3 members" in refusal.observed
