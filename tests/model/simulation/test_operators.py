"""Pods that operators manage, in a cluster and as custom resources in manifests."""

from __future__ import annotations

import pytest

from tests.model.impact.clusters import Manifest, estimate_matrix, shop_object
from tests.model.simulation.builders import (
    NO_SURGE,
    ZONE,
    apart,
    app,
    budget,
    cause_objects,
    cell_of,
    controller_reference,
    estimate,
    nodes,
    outcome,
    owned_pods,
    pod_spec,
    row_of,
    selector,
    service,
    state,
)

NODES = nodes("a1 b1 c1")
ROLE = "cnpg.io/instanceRole"


def owned_by(resource: Manifest, objects: list[Manifest]) -> list[Manifest]:
    objects[0]["metadata"]["ownerReferences"] = [controller_reference(resource)]
    return [resource, *objects]


def rollout(**spec: object) -> Manifest:
    return shop_object("Rollout", "web", "argoproj.io/v1alpha1", spec={"selector": selector("web"), **spec})


def template(spec: Manifest | None = None) -> Manifest:
    return {"metadata": {"labels": {"app": "web"}}, "spec": pod_spec() | (spec or {})}


@pytest.mark.parametrize(
    ("strategy", "expected"),
    [
        ({"canary": {}}, "blocked"),
        ({"canary": NO_SURGE["rollingUpdate"]}, "ok"),
        ({"blueGreen": {"activeService": "web"}}, "blocked"),
    ],
)
def test_an_argo_rollout_follows_its_strategy(strategy: Manifest, expected: str) -> None:
    resource = rollout(replicas=3, strategy=strategy, template=template(apart()))
    replica_set = owned_by(resource, app("web", "a1 b1 c1", apart(), kind="ReplicaSet"))
    assert outcome("rollout", *NODES, *replica_set) == expected


def running_rollout(on: str, **spec: object) -> list[Manifest]:
    resource = rollout(replicas=len(on.split()), template=template(), **spec)
    return [*NODES, *owned_by(resource, app("web", on, kind="ReplicaSet"))]


def test_a_running_argo_rollout_is_the_workload_of_its_row_with_or_without_a_service() -> None:
    objects = running_rollout("a1")
    for shown in (objects, [manifest for manifest in objects if manifest["kind"] != "Service"]):
        matrix = estimate_matrix(*shown)
        assert (row_of(matrix).workloads, state(cell_of(matrix, "pod"))) == (["Rollout shop/web"], "out")


def test_a_paused_argo_rollout_never_ends() -> None:
    assert outcome("rollout", *running_rollout("a1 b1", paused=True)) == "blocked"


def postgres(instances: int = 3, **spec: object) -> Manifest:
    return shop_object("Cluster", "db", "postgresql.cnpg.io/v1", spec={"instances": instances, **spec})


def running_postgres(on: str, primary: int = 0, **spec: object) -> list[Manifest]:
    resource = postgres(len(on.split()), **spec)
    pods = owned_pods("db", on, resource)
    for ordinal, pod in enumerate(pods):
        pod["metadata"]["labels"][ROLE] = "primary" if ordinal == primary else "replica"
    services = [service("db-rw", {ROLE: "primary"}), service("db-ro", {ROLE: "replica"})]
    budgets = [budget(role, {"matchLabels": {ROLE: role}}, minAvailable=1) for role in ("primary", "replica")]
    return [*NODES, resource, *pods, *services, *budgets[: 2 if len(pods) > 2 else 1]]


@pytest.mark.parametrize(("scenario", "at_most_s"), [("pod", 30), ("node", 90), ("drain", 30), ("rollout", 30)])
def test_cloudnative_pg_promotes_a_replica(scenario: str, at_most_s: float) -> None:
    cell = estimate(scenario, *running_postgres("a1 b1 c1"), name="db-rw")
    assert cell.effect == "out"
    assert cell.seconds <= at_most_s


@pytest.mark.parametrize(
    ("scenario", "on", "remedy"), [("node", "a1 a1", "Spread its instances"), ("rollout", "a1 b1", "switch over first")]
)
def test_cloudnative_pg_is_not_told_to_add_the_failover_that_it_has(scenario: str, on: str, remedy: str) -> None:
    cell = estimate(scenario, *running_postgres(on), name="db-rw")
    assert remedy in cell.causes[0].remedy


@pytest.mark.parametrize(("scenario", "longer_s"), [("pod", 45), ("node", 45), ("drain", 0)])
def test_cloudnative_pg_waits_for_the_lease_unless_the_primary_releases_it(scenario: str, longer_s: int) -> None:
    default = estimate(scenario, *running_postgres("a1 b1"), name="db-rw")
    patient = estimate(scenario, *running_postgres("a1 b1", primaryLease={"leaseDurationSeconds": 60}), name="db-rw")
    assert patient.seconds == default.seconds + longer_s


def test_the_failover_delay_of_cloudnative_pg_lengthens_the_outage() -> None:
    default, delayed = (estimate("node", *running_postgres("a1 b1", failoverDelay=s), name="db-rw") for s in (0, 60))
    assert delayed.seconds == default.seconds + 60


@pytest.mark.parametrize(("scenario", "expected"), [("pod", "out"), ("node", "stuck"), ("drain", "blocked")])
def test_a_single_instance_of_cloudnative_pg_has_nothing_to_promote(scenario: str, expected: str) -> None:
    assert outcome(scenario, *running_postgres("a1"), name="db-rw") == expected
    assert outcome(scenario, postgres(1), name="db-rw", live=False) == expected


@pytest.mark.parametrize("on", ["a1 b1 c1", "a1 a1 b1"])
def test_no_cell_changes_when_the_primary_of_cloudnative_pg_moves(on: str) -> None:
    def cells(primary: int) -> object:
        rows = estimate_matrix(*running_postgres(on, primary)).rows
        return {
            (row.name, cell.scenario): (cell.effect, cell.seconds, cell.share) for row in rows for cell in row.cells
        }

    assert cells(0) == cells(1) == cells(2)


def quorum_system(kind: str, on: str) -> list[Manifest]:
    if kind == "StrimziPodSet":
        return [*owned_pods("web", on, shop_object(kind, "web", "core.strimzi.io/v1beta2")), service("web")]
    version = {"Elasticsearch": "elasticsearch.k8s.elastic.co/v1", "RabbitmqCluster": "rabbitmq.com/v1beta1"}[kind]
    stateful_set = app("web", on, kind="StatefulSet", updateStrategy={"type": "OnDelete"})
    return owned_by(shop_object(kind, "web", version), stateful_set)


@pytest.mark.parametrize("kind", ["StrimziPodSet", "Elasticsearch", "RabbitmqCluster"])
def test_the_members_of_a_replicated_system_are_restarted_in_turn_and_need_a_majority(kind: str) -> None:
    spread = estimate_matrix(*NODES, *quorum_system(kind, "a1 b1 c1"))
    assert [state(cell_of(spread, scenario)) for scenario in ("drain", "rollout")] == ["ok", "ok"]
    assert cell_of(spread, "node").seconds <= 60
    assert outcome("node", *NODES, *quorum_system(kind, "a1 a1 b1")) == "stuck"


def test_the_replicas_of_prometheus_need_no_majority() -> None:
    resource = shop_object("Prometheus", "web", "monitoring.coreos.com/v1")
    matrix = estimate_matrix(*NODES, *owned_by(resource, app("web", "a1 b1", kind="StatefulSet")))
    assert [state(cell_of(matrix, scenario)) for scenario in ("pod", "node", "rollout")] == ["ok", "part", "ok"]


def test_knative_starts_the_next_revision_before_it_stops_the_old_one() -> None:
    revision = shop_object("Revision", "web", "serving.knative.dev/v1")
    assert outcome("rollout", *NODES, *owned_by(revision, app("web", "a1", strategy=NO_SURGE))) == "ok"


UNKNOWN = shop_object("Widget", "web", "example.com/v1")


@pytest.mark.parametrize("scenario", ["pod", "drain", "rollout", "upgrade"])
def test_the_pods_of_an_unknown_operator_are_unknown(scenario: str) -> None:
    cell = estimate(scenario, *NODES, *owned_pods("web", "a1 b1", UNKNOWN), service("web"))
    assert state(cell) == "unknown"
    assert "Widget web" in cell.reason


@pytest.mark.parametrize(("strategy", "expected"), [("RollingUpdate", "ok"), ("OnDelete", "unknown")])
def test_a_statefulset_of_an_unknown_operator_is_known_unless_the_operator_updates_it(
    strategy: str, expected: str
) -> None:
    objects = owned_by(UNKNOWN, app("web", "a1 b1", kind="StatefulSet", updateStrategy={"type": strategy}))
    assert [outcome(scenario, *NODES, *objects) for scenario in ("pod", "rollout")] == ["ok", expected]


def by_reference(replicas: int, **reference: str) -> list[Manifest]:
    target = {"apiVersion": "apps/v1", "kind": "Deployment", "name": "web", **reference}
    return [rollout(replicas=replicas, workloadRef=target), *app("web", 0)]


def autoscaler(minimum: int) -> Manifest:
    target = {"apiVersion": "argoproj.io/v1alpha1", "kind": "Rollout", "name": "web"}
    spec = {"scaleTargetRef": target, "minReplicas": minimum, "maxReplicas": 9}
    return shop_object("HorizontalPodAutoscaler", "web", "autoscaling/v2", spec=spec)


@pytest.mark.parametrize(
    ("scenario", "objects", "expected"),
    [
        pytest.param("pod", [rollout(template=template()), service("web")], "out", id="one replica by default"),
        pytest.param("pod", [rollout(template=template())], "out", id="no Service"),
        pytest.param("pod", [rollout(replicas=2, template=template()), service("web")], "ok", id="two replicas"),
        pytest.param("pod", [rollout(template=template()), service("web"), autoscaler(2)], "ok", id="autoscaler"),
        pytest.param("pod", by_reference(1), "out", id="workloadRef with one replica"),
        pytest.param("pod", by_reference(2), "ok", id="workloadRef with two"),
        pytest.param("pod", by_reference(2, name="absent"), "unknown", id="workloadRef to nothing"),
        pytest.param("pod", [rollout(template={"spec": 1}), service("web")], "unknown", id="malformed"),
        pytest.param("drain", [*by_reference(2), budget(minAvailable=2)], "blocked", id="budget"),
        pytest.param("rollout", [rollout(replicas=3, template=template(apart(ZONE)))], "blocked?", id="no surge"),
    ],
)
def test_an_argo_rollout_in_manifests_is_simulated(scenario: str, objects: list[Manifest], expected: str) -> None:
    assert outcome(scenario, *objects, live=False) == expected


def test_a_cause_names_the_custom_resource_and_offers_no_patch_for_what_stands_for_it() -> None:
    cell = estimate("pod", *by_reference(1), live=False)
    assert cause_objects(cell) == ["Rollout shop/web"]
    assert cell.causes[0].patch is None


@pytest.mark.parametrize(
    ("scenario", "spec", "expected"),
    [
        ("node", {}, "out"),
        ("node", {"affinity": {"enablePodAntiAffinity": False}}, "stuck?"),
        ("zone", {}, "stuck?"),
        ("zone", {"affinity": {"topologyKey": ZONE}}, "out"),
        ("drain", {}, "out"),
    ],
)
def test_cloudnative_pg_in_manifests_is_placed_by_its_affinity(scenario: str, spec: Manifest, expected: str) -> None:
    assert outcome(scenario, postgres(**spec), name="db-rw", live=False) == expected


def test_a_custom_resource_that_is_defined_twice_has_its_pods_once() -> None:
    assert outcome("pod", postgres(), postgres(), name="db-rw", live=False) == "out"


def test_a_workload_in_manifests_depends_on_a_service_that_an_operator_creates() -> None:
    cell = estimate("pod", postgres(), *app("web", 2, pod_spec(calls="db-rw")), live=False)
    assert (state(cell), cell.chain) == ("out?", ["shop/web", "shop/db-rw"])


@pytest.mark.parametrize(
    ("kind", "version", "host"),
    [
        ("Kafka", "kafka.strimzi.io/v1beta2", "db-kafka-bootstrap"),
        ("Elasticsearch", "elasticsearch.k8s.elastic.co/v1", "db-es-http"),
        ("Service", "serving.knative.dev/v1", "db"),
        ("Pooler", "postgresql.cnpg.io/v1", "db"),
    ],
)
def test_other_custom_resources_in_manifests_are_unknown_and_so_are_their_callers(
    kind: str, version: str, host: str
) -> None:
    own_service = service("direct", {"example.com/cluster": "db"})
    web = app("web", 2, pod_spec(calls=host))
    matrix = estimate_matrix(shop_object(kind, "db", version), own_service, *web, live=False)
    for name in (host, "direct"):
        cells = row_of(matrix, name).cells
        assert {state(cell) for cell in cells} == {"unknown"}
        assert all(f"{kind} db" in cell.reason for cell in cells)
    assert "ok" not in [state(cell) for cell in row_of(matrix).cells]


def test_a_delivery_resource_has_no_row() -> None:
    assert not estimate_matrix(shop_object("Application", "web", "argoproj.io/v1alpha1"), live=False).rows


@pytest.mark.parametrize(("spec", "is_named"), [({}, True), ({"smartShutdownTimeout": 5}, False)])
def test_the_matrix_says_that_open_connections_delay_the_shutdown_of_a_primary(spec: Manifest, is_named: bool) -> None:
    matrix = estimate_matrix(*running_postgres("a1 b1", **spec))
    assert ("180 s more (smartShutdownTimeout): Cluster shop/db" in str(matrix.assumed_defaults)) == is_named


@pytest.mark.parametrize(("routing", "expected"), [({}, "unknown"), ({"trafficRouting": {"istio": {}}}, "ok")])
def test_the_stable_service_of_a_canary_without_traffic_routing_is_not_ok(routing: Manifest, expected: str) -> None:
    strategy = {"canary": {"stableService": "web", **routing}}
    assert outcome("rollout", *running_rollout("a1 b1", strategy=strategy)) == expected
