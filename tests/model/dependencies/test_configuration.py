"""Addresses in variables, arguments and ConfigMaps give edges, and other uses of a Service's name don't."""

from __future__ import annotations

import pytest

from evenkeel.base.result.dependencies import Call
from evenkeel.base.result.matrix import Strength
from evenkeel.model.dependencies.graph import Edge
from tests.model.dependencies.objects import deployment, edges, graph, graph_of, manifest, mounting, service, snapshot

DB = service("db", 5432, clusterIP="10.96.0.7")
NEEDS_DB = {"web -> db inferred"}


@pytest.mark.parametrize(
    ("name", "value"),
    [
        ("DB_HOST", "db"),
        ("PGHOST", "db"),
        ("databaseHostName", "DB"),
        ("DB_HOSTS", "elsewhere, db"),
        ("STORE", "db:5432"),
        ("STORE", "elsewhere:5432,db:5432"),
        ("STORE", "db.shop.svc"),
        ("STORE", "db.shop.svc.cluster.local."),
        ("STORE", "10.96.0.7:5432"),
        ("STORE", "db-0.db.shop.svc.example.internal:5432"),
        ("DB_HOST", "db.shop"),
        ("STORE", "postgres://admin:s3cret@db/shop"),
        ("STORE", "mongodb://elsewhere:1,db/shop"),
        ("STORE", "jdbc:postgresql://db/shop?ssl=true"),
        ("STORE", "admin:s3cret@tcp(db)/shop"),
        ("STORE", "dns:///db"),
        ("STORE", "host=db port=5432 dbname=shop"),
        ("STORE", "Server=db;Database=shop"),
        ("STORE", '{"host": "db", "name": "shop"}'),
        ("JAVA_OPTS", "-Xmx1g -Ddb.host=db -Dmode=fast"),
        ("STORE", "$(DB_SERVICE_HOST):5432"),
    ],
)
def test_an_address_in_a_variable_is_an_inferred_edge(name: str, value: str) -> None:
    assert edges(DB, deployment("web", {name: value})) == NEEDS_DB


@pytest.mark.parametrize(
    ("name", "value"),
    [
        ("DB_NAME", "db"),
        ("APP", "db"),
        ("ENTRY_POINTS", "db"),
        ("SERVICE_NAME", "db"),
        ("CACHE_BACKEND", "db"),
        ("HELPER", "db:17"),
        ("HELPER", "library/db:5432"),
        ("DB_URL", "db://elsewhere"),
        ("DB_URL", "postgres://db:5432@elsewhere/db"),
        ("DB_URL", "postgres://admin:db@elsewhere?name=db"),
        ("DB_URL", "https://db.example.com"),
        ("DB_URL", "https://www.db.shop"),
        ("DB_HOST", "db.other"),
        ("DB_HOST", "my-db"),
        ("STORE", "Server=elsewhere;Database=db"),
        ("NO_PROXY", "localhost,db.shop.svc"),
        ("ALLOWED_HOSTS", "db"),
        ("CORS_ORIGINS", "http://db"),
    ],
)
def test_a_name_that_is_not_called_is_no_edge(name: str, value: str) -> None:
    assert edges(DB, deployment("web", {name: value})) == set()


@pytest.mark.parametrize(
    "arguments", [["--db-host=db"], ["--db-host", "db"], ["sh", "-c", "run -h db -v"], ["db:5432"]]
)
def test_an_address_in_the_arguments_is_an_edge(arguments: list[str]) -> None:
    assert edges(DB, deployment("web", args=arguments)) == NEEDS_DB


@pytest.mark.parametrize(
    ("text", "expected"),
    [
        ("store:\n  host: db\n  name: shop", NEEDS_DB),
        ("hosts:\n- elsewhere\n- db", NEEDS_DB),
        ("store:\n  host: ${STORE_HOST:db}", NEEDS_DB),
        ("[store]\nhost = db", NEEDS_DB),
        ("upstream store {\n  server db;\n}", NEEDS_DB),
        ("location / {\n  proxy_pass http://db;\n}", NEEDS_DB),
        ("tracing:\n  agent:\n    host: db", {"web -> db soft"}),
        ("tracing:\n  enabled: false\nstore:\n  host: db", NEEDS_DB),
        ("# host: db\nname: db\ndb:\n  size: 1", set()),
        ("server:\n  db: 1", set()),
        ("The server db is fast.", set()),
    ],
)
def test_a_mounted_file_is_read_with_the_keys_above_each_line(text: str, expected: set[str]) -> None:
    config_map = manifest("ConfigMap", "web", data={"app.conf": text})
    assert edges(DB, config_map, deployment("web", **mounting("web"))) == expected


def test_the_evidence_names_the_field_and_no_credential() -> None:
    web = deployment("web", {"DB_URL": "postgres://admin:s3cret@db:5432/shop?password=s3cret"})
    evidence = "Deployment shop/web: env DB_URL names db:5432"
    calls = (Call(port=5432, certain=True, cluster_name=True),)
    expected = Edge("Deployment shop/web", "Service shop/db", Strength.INFERRED, evidence, calls=calls)
    assert graph(DB, web).edges == [expected]


def test_variables_are_expanded() -> None:
    namespace = {"name": "POD_NAMESPACE", "valueFrom": {"fieldRef": {"fieldPath": "metadata.namespace"}}}
    env = [namespace, {"name": "STORE", "value": "db"}]
    assert edges(DB, deployment("web", env=env, args=["$(STORE).$(POD_NAMESPACE).svc"])) == NEEDS_DB


def test_a_short_name_does_not_reach_another_namespace() -> None:
    assert edges(DB, deployment("other/web", {"DB_HOST": "db"})) == set()
    assert edges(DB, deployment("other/web", {"DB_HOST": "db.shop"})) == NEEDS_DB


def test_a_pod_of_a_headless_service_stands_for_the_service() -> None:
    assert edges(service("db", 5432, clusterIP="None"), deployment("web", {"STORE": "db-0.db:5432"})) == NEEDS_DB


@pytest.mark.parametrize(
    ("external_name", "expected"),
    [("db.shop.svc.cluster.local", NEEDS_DB), ("db.example.com", set()), ("store.shop.svc", set())],
)
def test_an_external_name_is_followed_within_the_cluster(external_name: str, expected: set[str]) -> None:
    alias = service("store", type="ExternalName", externalName=external_name)
    assert edges(DB, alias, deployment("web", {"DB_HOST": "store"})) == expected


def test_a_workload_does_not_depend_on_its_own_service() -> None:
    assert edges(DB, deployment("db", {"PEERS": "db:5432"})) == set()


def test_a_pod_without_a_built_in_workload_is_a_source() -> None:
    pod = manifest("Pod", "web", spec=deployment("web", {"DB_HOST": "db"})["spec"]["template"]["spec"])
    assert [edge.source for edge in graph(DB, pod).edges] == ["Pod shop/web"]


@pytest.mark.parametrize("name", ["OTEL_EXPORTER_OTLP_ENDPOINT", "METRICS_HOST", "PUBLIC_URL", "REDIRECT_URI"])
def test_telemetry_and_browser_urls_are_soft(name: str) -> None:
    assert edges(DB, deployment("web", {name: "http://db"})) == {"web -> db soft"}


def test_a_word_of_the_services_own_name_does_not_weaken_its_key() -> None:
    web = deployment("web", {"PUBLIC_API_URL": "http://public-api"})
    assert edges(service("public-api"), web) == {"web -> public-api inferred"}


def test_a_data_store_without_a_known_client_is_a_gap() -> None:
    objects = [DB, deployment("db", image="postgres:17")]
    assert graph(*objects).gaps[0].endswith("Deployment shop/db")
    assert graph(*objects, deployment("web", {"DB_HOST": "db"})).gaps == []


def test_no_name_of_an_image_or_a_service_makes_a_dependency_soft() -> None:
    assert edges(DB, deployment("web", {"DB_HOST": "db"}, image="grafana/grafana:12")) == {"web -> db inferred"}
    assert edges(service("jaeger"), deployment("web", {"URL": "http://jaeger"})) == {"web -> jaeger inferred"}


def test_only_a_part_of_a_telemetry_system_needs_that_system() -> None:
    clients = [deployment(name, {"PROMETHEUS_URL": "http://prometheus"}) for name in ("web", "prometheus-adapter")]
    assert edges(service("prometheus"), *clients) == {
        "web -> prometheus soft",
        "prometheus-adapter -> prometheus inferred",
    }


@pytest.mark.parametrize(("restart_policy", "strength"), [(None, "soft"), ("Always", "inferred")])
def test_an_init_container_gives_a_soft_edge_unless_it_is_a_sidecar(restart_policy: str | None, strength: str) -> None:
    container = {"name": "wait", "command": ["sh", "-c", "nc -z db 5432"], "restartPolicy": restart_policy}
    assert edges(DB, deployment("web", pod={"initContainers": [container]})) == {f"web -> db {strength}"}


def test_a_template_that_an_init_container_renders_for_the_application_is_not_soft() -> None:
    rendered = {"name": "rendered", "mountPath": "/etc/app"}
    render = {"name": "render", "volumeMounts": [{"name": "template", "mountPath": "/template"}, rendered]}
    volumes = [{"name": "template", "configMap": {"name": "web"}}, {"name": "rendered", "emptyDir": {}}]
    web = deployment("web", pod={"initContainers": [render], "volumes": volumes}, volumeMounts=[rendered])
    assert edges(DB, manifest("ConfigMap", "web", data={"app.conf": "host: db"}), web) == NEEDS_DB


@pytest.mark.parametrize(
    ("label", "value"), [("statefulset.kubernetes.io/pod-name", "db-{}"), ("apps.kubernetes.io/pod-index", "{}")]
)
def test_a_list_of_a_stateful_sets_members_needs_the_set_and_not_each_member(label: str, value: str) -> None:
    members = [service(f"db-{index}", selector={"app": "db", label: value.format(index)}) for index in range(2)]
    stateful_set = deployment("db") | {"kind": "StatefulSet"}
    assert edges(stateful_set, *members, deployment("web", {"DB_HOSTS": "db-0,db-1"})) == NEEDS_DB
    assert edges(stateful_set, *members, deployment("web", {"DB_HOST": "db-0"})) == {"web -> db-0 inferred"}


def test_only_the_keys_that_a_pod_gets_count() -> None:
    config_map = manifest("ConfigMap", "shared", data={"a": "db:5432", "b": "cache:80"})
    variable = {"name": "STORE", "valueFrom": {"configMapKeyRef": {"name": "shared", "key": "a"}}}
    for web in (
        deployment("web", env=[variable]),
        deployment("web", **mounting("shared", "a")),
        deployment("web", **mounting("shared", items=[{"key": "a", "path": "app.conf"}])),
        deployment("web", {"b": "off"}, envFrom=[{"configMapRef": {"name": "shared"}}]),
    ):
        assert edges(DB, service("cache"), config_map, web) == NEEDS_DB


def test_a_file_that_is_named_after_another_workload_is_not_read() -> None:
    config_map = manifest("ConfigMap", "shared", data={"web.yaml": "host: db", "cart.yaml": "host: cache"})
    users = [deployment(name, **mounting("shared")) for name in ("web", "cart")]
    assert edges(DB, service("cache"), config_map, *users) == {*NEEDS_DB, "cart -> cache inferred"}


def test_a_shared_list_of_services_does_not_make_each_need_all_others() -> None:
    names = ("web", "cart", "orders")
    config_map = manifest("ConfigMap", "shared", data={f"{name}_HOST": name for name in (*names, "db")})
    env_from = [{"configMapRef": {"name": "shared"}}]
    users = [deployment(name, envFrom=env_from) for name in names]
    objects = [DB, config_map, *users, *map(service, names), deployment("db", envFrom=env_from, image="postgres:17")]
    assert {edge for edge in edges(*objects) if "soft" not in edge} == {f"{name} -> db inferred" for name in names}
    assert "shop/shared" in graph(*objects).gaps[0]


def test_addresses_that_cannot_be_read_or_resolved_are_gaps() -> None:
    env = [
        {"name": "DB_URL", "valueFrom": {"secretKeyRef": {"name": "db", "key": "url"}}},
        {"name": "DB_PASSWORD", "valueFrom": {"secretKeyRef": {"name": "db", "key": "password"}}},
        {"name": "QUEUE", "value": "queue.other.svc"},
    ]
    gaps = graph(deployment("web", env=env, envFrom=[{"configMapRef": {"name": "absent"}}])).gaps
    subjects = {gap.partition(": ")[2] for gap in gaps}
    assert subjects == {"shop/absent", "Deployment shop/web env DB_URL", "Deployment shop/web env QUEUE"}


def test_a_manifest_without_a_namespace_may_be_in_the_one_that_a_host_names() -> None:
    objects = [service("db"), deployment("web", {"STORE": "db.shop.svc"})]
    for obj in objects:
        del obj["metadata"]["namespace"]
    assert [edge.target for edge in graph_of(snapshot(*objects, source="manifests")).edges] == ["Service default/db"]


def test_a_huge_config_map_is_searched_in_part_and_says_so() -> None:
    config_map = manifest("ConfigMap", "web", data={"app.conf": "db:5432," * 130_000})
    result = graph(DB, config_map, deployment("web", **mounting("web")))
    assert len(result.edges) == 1
    assert "too large" in result.gaps[0]


def test_variables_that_double_each_other_stay_small() -> None:
    variables = {"V0": "db:5432 "} | {f"V{n + 1}": f"$(V{n})$(V{n})" for n in range(60)}
    assert edges(DB, deployment("web", variables)) == NEEDS_DB


def test_a_data_store_with_a_custom_image_is_recognized_by_its_port() -> None:
    [gap] = graph(deployment("catalogue", image="shop/catalogue-data:1"), service("catalogue", 27017)).gaps
    assert gap.endswith("Deployment shop/catalogue")
