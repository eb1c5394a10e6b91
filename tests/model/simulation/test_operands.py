"""Custom resources in manifests get rows: simulated ones if an adapter knows them, and otherwise unknown ones."""

from __future__ import annotations

import pytest

from evenkeel.base.result.matrix import Matrix
from tests.model.impact.clusters import Manifest, case, container, estimate_matrix, shop_object
from tests.model.simulation.builders import ZONE, app, cell_of, row_of, service, state

STRIMZI = "kafka.strimzi.io/v1beta2"
REPLICATED = {"default.replication.factor": 3, "min.insync.replicas": 2}


def matrix_of(*objects: Manifest) -> Matrix:
    return estimate_matrix(*objects, live=False)


def states(matrix: Matrix, name: str, scenarios: str = "pod drain rollout") -> str:
    return " ".join(state(cell_of(matrix, scenario, name)) for scenario in scenarios.split())


def kafka(config: Manifest, **spec: object) -> Manifest:
    return shop_object("Kafka", "bus", STRIMZI, spec={"kafka": {"config": config}, **spec})


def of_kafka(kind: str, name: str, **spec: object) -> Manifest:
    resource = shop_object(kind, name, STRIMZI, spec=spec)
    resource["metadata"]["labels"] = {"strimzi.io/cluster": "bus"}
    return resource


def pool(name: str, replicas: object, roles: str = "broker controller") -> Manifest:
    return of_kafka("KafkaNodePool", name, replicas=replicas, roles=roles.split(), storage={"type": "persistent-claim"})


def elasticsearch(*node_sets: tuple[int, str], **spec: object) -> Manifest:
    sets = [
        {"name": f"set{index}", "count": count, "config": {"node.roles": roles.split()} if roles else {}}
        for index, (count, roles) in enumerate(node_sets)
    ]
    return shop_object("Elasticsearch", "logs", "elasticsearch.k8s.elastic.co/v1", spec={"nodeSets": sets, **spec})


@pytest.mark.parametrize(
    ("name", "rows"), [("operator-has-no-row", ["db-rw", "queue", "search-es-http"]), ("rollout-has-no-row", ["pay"])]
)
def test_a_resource_with_one_member_is_out_with_its_pod(name: str, rows: list[str]) -> None:
    matrix = matrix_of(*case(name))
    assert [states(matrix, row, "pod") for row in rows] == ["out"] * len(rows)


@pytest.mark.parametrize(
    ("objects", "expected"),
    [
        pytest.param([kafka(REPLICATED), pool("all", 3)], "ok", id="three nodes"),
        pytest.param([kafka(REPLICATED), pool("a", 1), pool("b", 1), pool("c", 1)], "ok", id="three pools"),
        pytest.param(
            [kafka(REPLICATED), pool("b", 3, "broker"), pool("c", 3, "controller")], "ok", id="separate roles"
        ),
        pytest.param(
            [kafka(REPLICATED), pool("b", 3, "broker"), pool("c", 1, "controller")], "out", id="one controller"
        ),
        pytest.param([kafka({}), pool("all", 3)], "unknown", id="no replicas by default"),
        pytest.param([kafka(REPLICATED | {"min.insync.replicas": 3}), pool("all", 3)], "out", id="all must be in sync"),
        pytest.param([kafka(REPLICATED), pool("all", 3), of_kafka("KafkaTopic", "t", replicas=2)], "out", id="a topic"),
        pytest.param([kafka(REPLICATED), pool("all", "${NODES}")], "unknown", id="a variable"),
        pytest.param([kafka(REPLICATED), pool("b", 3, "broker")], "unknown", id="no controllers"),
    ],
)
def test_kafka_needs_in_sync_replicas_and_a_majority_of_controllers(objects: list[Manifest], expected: str) -> None:
    assert states(matrix_of(*objects), "bus-kafka-bootstrap", "rollout") == expected


@pytest.mark.parametrize(("members", "expected"), [(1, "out"), (3, "ok")])
def test_kafka_needs_a_majority_of_zookeeper(members: int, expected: str) -> None:
    resource = kafka(REPLICATED, zookeeper={"replicas": members})
    resource["spec"]["kafka"]["replicas"] = 3
    assert states(matrix_of(resource), "bus-kafka-bootstrap", "rollout") == expected


def test_strimzi_adds_a_disruption_budget_but_does_not_spread_its_pods() -> None:
    matrix = matrix_of(kafka(REPLICATED), pool("all", 3), shop_object("KafkaConnect", "sink", STRIMZI))
    assert states(matrix, "bus-kafka-bootstrap", "drain node") == "ok stuck?"
    assert states(matrix, "sink-connect-api") == "ok ok ok"


@pytest.mark.parametrize(
    ("cluster", "expected"),
    [
        (elasticsearch((1, "")), "out out"),
        (elasticsearch((2, "")), "out out"),
        (elasticsearch((3, "")), "ok ok"),
        (elasticsearch((3, "master"), (2, "data_hot ingest")), "ok ok"),
        (elasticsearch((3, "master"), (1, "data")), "blocked out"),
        (elasticsearch((1, "master"), (3, "data")), "blocked out"),
    ],
)
def test_elasticsearch_needs_a_majority_of_masters_and_its_data_nodes(cluster: Manifest, expected: str) -> None:
    assert states(matrix_of(cluster), "logs-es-http", "drain rollout") == expected


def test_kibana_is_out_with_its_elasticsearch() -> None:
    spec = {"count": 2, "elasticsearchRef": {"name": "logs"}}
    matrix = matrix_of(elasticsearch((1, "")), shop_object("Kibana", "logs", "kibana.k8s.elastic.co/v1", spec=spec))
    assert cell_of(matrix, "pod", "logs-kb-http").chain == ["shop/logs-kb-http", "shop/logs-es-http"]


def test_rabbitmq_is_spread_over_zones_by_default() -> None:
    matrix = matrix_of(shop_object("RabbitmqCluster", "mq", "rabbitmq.com/v1beta1", spec={"replicas": 3}))
    assert states(matrix, "mq", "drain rollout") == "ok ok"
    assert "stuck" not in states(matrix, "mq", "zone")


@pytest.mark.parametrize("kind", ["Prometheus", "Alertmanager"])
def test_two_single_instances_of_prometheus_are_no_replicas(kind: str) -> None:
    first, second = (shop_object(kind, name, "monitoring.coreos.com/v1") for name in ("a", "b"))
    assert [states(matrix_of(first, second), row.name, "pod") for row in matrix_of(first, second).rows] == [
        "out",
        "out",
    ]
    spread = {"topologyKey": ZONE, "labelSelector": {"matchLabels": {kind.lower(): "a"}}}
    replicated = first | {"spec": {"replicas": 2, "topologySpreadConstraints": [spread]}}
    assert states(matrix_of(replicated, service("ui", {kind.lower(): "a"})), "ui", "pod zone") == "ok part"


@pytest.mark.parametrize(("min_scale", "expected"), [("0", "out ok"), ("2", "ok ok")])
def test_a_knative_service_has_its_minimum_scale(min_scale: str, expected: str) -> None:
    metadata = {"annotations": {"autoscaling.knative.dev/min-scale": min_scale}}
    spec = {"template": {"metadata": metadata, "spec": {"containers": [container(probed=False)]}}}
    assert (
        states(matrix_of(shop_object("Service", "fn", "serving.knative.dev/v1", spec=spec)), "fn", "pod rollout")
        == expected
    )


@pytest.mark.parametrize(
    ("kind", "group", "spec"),
    [
        ("postgresql", "acid.zalan.do", {"numberOfInstances": 2}),
        ("Tenant", "minio.min.io", {"pools": [{"servers": 4}]}),
        ("Grafana", "grafana.integreatly.org", {}),
        ("DeploymentConfig", "apps.openshift.io", {"replicas": 1}),
        ("VirtualMachine", "kubevirt.io", {"running": True}),
        ("FlinkDeployment", "flink.apache.org", {}),
        ("LeaderWorkerSet", "leaderworkerset.x-k8s.io", {"replicas": 1}),
        ("Application", "core.oam.dev", {}),
        ("KafkaNodePool", "kafka.strimzi.io", {"replicas": 3}),
        ("Ledger", "example.com", {"size": 3}),
        ("Ledger", "example.com", {"server": {"resources": {"requests": {"cpu": 1}}}}),
    ],
)
def test_a_custom_resource_that_may_run_pods_has_an_unknown_row(kind: str, group: str, spec: Manifest) -> None:
    [row] = matrix_of(shop_object(kind, "thing", f"{group}/v1", spec=spec)).rows
    assert {state(cell) for cell in row.cells} == {"unknown"}


@pytest.mark.parametrize(
    ("kind", "group", "spec"),
    [
        ("ServiceMonitor", "monitoring.coreos.com", {}),
        ("KafkaTopic", "kafka.strimzi.io", {"replicas": 3}),
        ("ClusterPolicy", "kyverno.io", {"rules": [{"pattern": {"containers": []}}]}),
        ("ImageRepository", "image.toolkit.fluxcd.io", {"image": "web"}),
        ("HelmChart", "source.toolkit.fluxcd.io", {}),
        ("WorkflowTemplate", "argoproj.io", {"templates": [{"container": {"image": "web"}}]}),
        ("MachineDeployment", "cluster.x-k8s.io", {"replicas": 3}),
        ("Ledger", "example.com", {"currency": "EUR"}),
    ],
)
def test_a_custom_resource_that_only_configures_has_no_row(kind: str, group: str, spec: Manifest) -> None:
    assert not matrix_of(shop_object(kind, "thing", f"{group}/v1", spec=spec)).rows


@pytest.mark.parametrize("has_service", [True, False])
def test_a_workload_that_keda_scales_from_zero_has_an_unknown_row(has_service: bool) -> None:
    scaled = shop_object("ScaledObject", "web", "keda.sh/v1alpha1", spec={"scaleTargetRef": {"name": "web"}})
    row = row_of(matrix_of(*app("web", 0)[: 1 + has_service], scaled))
    assert (row.down_reason, {state(cell) for cell in row.cells}) == ("", {"unknown"})


@pytest.mark.parametrize("annotations", [{"helm.sh/hook": "test"}, {"argocd.argoproj.io/hook": "PostSync"}])
def test_a_hook_pod_serves_nobody(annotations: Manifest) -> None:
    *objects, hook = case("helm-test-pod")
    hook["metadata"]["annotations"] = annotations
    assert states(matrix_of(*objects, hook), "web", "pod drain") == states(matrix_of(*objects), "web", "pod drain")
    assert states(matrix_of(*objects, hook), "web", "pod") == "out"


def test_an_election_of_the_default_length_is_shown_but_exceeds_no_default_limit() -> None:
    failed_node = cell_of(matrix_of(elasticsearch((3, ""))), "node", "logs-es-http")
    assert (state(failed_node), failed_node.seconds, failed_node.exceeds_limit) == ("out?", 30, False)
    assert cell_of(matrix_of(elasticsearch((2, ""))), "node", "logs-es-http").exceeds_limit


@pytest.mark.parametrize(
    ("objects", "row", "remedy"),
    [
        ([kafka({}), pool("all", 1)], "bus-kafka-bootstrap", "KRaft quorum is static"),
        ([kafka({}), pool("b", 3, "broker"), pool("c", 2, "controller")], "bus-kafka-controllers", "is static"),
        ([kafka({}), pool("b", 1, "broker"), pool("c", 3, "controller")], "bus-kafka-bootstrap", "three brokers"),
        ([elasticsearch((1, ""))], "logs-es-http", "supports scaling a running cluster"),
    ],
)
def test_the_remedy_for_too_few_members_is_one_that_the_operator_supports(
    objects: list[Manifest], row: str, remedy: str
) -> None:
    assert remedy in cell_of(matrix_of(*objects), "pod", row).causes[0].remedy
