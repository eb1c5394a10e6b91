"""A second pod is never suggested, and never approved, for something that may keep data of its own."""

from __future__ import annotations

import pytest

from evenkeel.audit import catalogue
from evenkeel.base import profile
from evenkeel.base.result.matrix import Effect, Scenario
from evenkeel.kube.objects.rbac import Role
from evenkeel.model.impact import matrix
from tests.audit.controls.arguments import evaluate_alone
from tests.model.impact.clusters import Manifest, case, cell, container, estimate_matrix, shop_object, snapshot, web
from tests.model.simulation.builders import app, budget, cell_of

DATA_MOUNT = {"volumeMounts": [{"name": "data", "mountPath": "/data"}]}


def running(volume: Manifest | None = None, **fields: object) -> Manifest:
    mount = DATA_MOUNT if volume else {}
    return {"containers": [container() | mount | fields], "volumes": [{"name": "data", **volume}] if volume else []}


def variables(**values: str) -> list[Manifest]:
    return [{"name": name, "value": value} for name, value in values.items()]


OWN_DATA = [
    running(image="mirror.example/team/postgresql-16-rhel9:1"),
    running(image="mirror.example/bitnami-redis@sha256:0a"),
    running(image="mirror.example/cp-kafka:7"),
    running(image="mirror.example/orders-db:7"),
    running(ports=[{"containerPort": 27017}]),
    running(env=variables(PGDATA="/pg")),
    running(env=variables(DATABASE_URL="sqlite:///app.db")),
    running(args=["--data-dir=/srv"]),
    running({"hostPath": {"path": "/srv/shop"}}),
]
POSSIBLY_SHARED_DATA = [
    running({"persistentVolumeClaim": {"claimName": "elsewhere"}}),
    running({"nfs": {"server": "files.example"}}),
    running({"emptyDir": {}}),
    running(image="grafana/grafana:11"),
]
CLIENTS = [
    running(image="mirror.example/redis-exporter:1"),
    running(image="mirror.example/kafka-ui:1"),
    running(image="mirror.example/pgbouncer:1", ports=[{"containerPort": 5432}]),
    running(ports=[{"containerPort": 9092, "name": "metrics"}]),
    running(env=variables(POSTGRES_PASSWORD="x", KAFKA_BROKERS="elsewhere.example:9092")),
]


@pytest.mark.parametrize("name", ["orders-db", "ledger", "kafka"])
def test_the_remedy_for_a_single_data_store_is_an_action_without_a_patch(name: str) -> None:
    cause = cell_of(estimate_matrix(*case("second-pod-splits-data"), live=False), "pod", name).causes[0]
    assert cause.remedy.startswith(("Replicate any data", "Set up the replication"))
    assert cause.patch is None


@pytest.mark.parametrize("replicas", [2, 3])
def test_data_stores_that_were_merely_scaled_up_have_no_ok_cell(replicas: int) -> None:
    objects = case("second-pod-splits-data")
    for workload in (manifest for manifest in objects if manifest["kind"] != "Service"):
        workload["spec"]["replicas"] = replicas
    rows = estimate_matrix(*objects, live=False).rows
    assert len(rows) == 3
    assert Effect.OK not in {estimate.effect for row in rows for estimate in row.cells}


@pytest.mark.parametrize("spec", [*OWN_DATA, *POSSIBLY_SHARED_DATA])
def test_no_patch_adds_or_evicts_a_pod_that_may_hold_state(spec: Manifest) -> None:
    for scenario in (Scenario.POD, Scenario.NODE):
        assert not any(cause.patch for cause in cell(scenario, *web(1, spec=spec), live=False).causes)


@pytest.mark.parametrize("spec", OWN_DATA)
def test_two_pods_with_data_of_their_own_are_unknown(spec: Manifest) -> None:
    killed = cell(Scenario.POD, *web(2, spec=spec), live=False)
    assert killed.effect is Effect.UNKNOWN
    assert "no replication is visible" in killed.reason


@pytest.mark.parametrize("spec", CLIENTS)
def test_a_client_of_a_data_store_may_get_a_second_pod(spec: Manifest) -> None:
    assert cell(Scenario.POD, *web(1, spec=spec), live=False).causes[0].patch is not None
    assert cell(Scenario.POD, *web(2, spec=spec), live=False).effect is Effect.OK


@pytest.mark.parametrize(
    ("settings", "effect"),
    [
        (variables(PEERS="web-0.web,web-1.web,web-2.web"), Effect.OK),
        (variables(ENSEMBLE="server.1=a:2888 server.2=b:2888"), Effect.OK),
        (variables(CLUSTER_SEEDS="web"), Effect.OK),
        (variables(CLUSTER_SEEDS=""), Effect.UNKNOWN),
        (variables(VOTERS="1@web-0.web.shop.svc.cluster.local", REPLICATION_FACTOR="1"), Effect.UNKNOWN),
    ],
)
def test_only_settings_that_name_peers_are_evidence_of_replication(settings: list[Manifest], effect: Effect) -> None:
    store = running(env=[*settings, *variables(DATA_DIR="/srv")])
    objects = web(3, "StatefulSet", store)
    rollout = cell(Scenario.ROLLOUT, *objects, budget(maxUnavailable=1), live=False)
    assert (rollout.effect is Effect.UNKNOWN) is (effect is Effect.UNKNOWN)
    assert cell(Scenario.POD, *objects, live=False).effect is Effect.UNKNOWN


@pytest.mark.parametrize(("declared", "has_patch"), [("none", True), ("replicated", False)])
def test_an_annotation_settles_the_doubt(declared: str, has_patch: bool) -> None:
    one = web(1, "StatefulSet")
    two = web(2, "StatefulSet")
    for objects in (one, two):
        objects[0]["metadata"]["annotations"] = {"evenkeel.dev/state": declared}
    assert (cell(Scenario.POD, *one, live=False).causes[0].patch is not None) is has_patch
    assert cell(Scenario.POD, *two, live=False).effect is Effect.OK


def test_a_missing_lease_permission_is_worded_as_a_guess() -> None:
    cause = cell_of(estimate_matrix(*case("lease-guess"), live=False), "pod", "planner").causes[0]
    assert "may be a controller" in cause.remedy
    assert "such as in a database" in cause.remedy
    assert cause.patch is None


@pytest.mark.parametrize(
    ("path", "holds_data"),
    [
        ("/var/lib/kubelet/plugins/disk.example.org", False),
        ("/var/snap/microk8s/common/var/lib/kubelet/plugins", False),
        ("/var/lib/agent/api.sock", False),
        ("/var/log/pods", False),
        ("/opt/cni/bin", False),
        ("/var/lib/shop", True),
        ("/mnt/data", True),
    ],
)
def test_the_files_of_a_node_are_no_state(path: str, holds_data: bool) -> None:
    objects = case("csi-socket-is-no-state")
    pod = objects[0]["spec"]["template"]["spec"]
    pod["volumes"] = [{"name": "host", "hostPath": {"path": path}}]
    pod["containers"][0]["volumeMounts"][0]["name"] = "host"
    outcome = evaluate_alone(
        catalogue.all_controls()["APP-25"], snapshot(*objects, live=False), profile.load("kubeadm")
    )
    assert bool(outcome.findings) is holds_data


@pytest.mark.parametrize(
    ("source", "effect"), [({"nfs": {"server": "nas.example"}}, "out"), ({"local": {"path": "/mnt/disk"}}, "stuck")]
)
def test_a_class_without_a_provisioner_is_as_local_as_its_volumes(source: Manifest, effect: str) -> None:
    storage_class = {"apiVersion": "storage.k8s.io/v1", "kind": "StorageClass", "metadata": {"name": "static"}}
    storage_class["provisioner"] = "kubernetes.io/no-provisioner"
    in_class = {"storageClassName": "static", "accessModes": ["ReadWriteMany"]}
    volume = {"apiVersion": "v1", "kind": "PersistentVolume", "metadata": {"name": "v1"}, "spec": in_class | source}
    claim = shop_object("PersistentVolumeClaim", "data", spec=in_class)
    objects = web(1, spec=running({"persistentVolumeClaim": {"claimName": "data"}}))
    assert cell(Scenario.NODE, *objects, claim, volume, storage_class, live=False).effect == effect


def test_a_database_is_never_told_to_share_its_volume() -> None:
    claim = shop_object("PersistentVolumeClaim", "data", spec={"accessModes": ["ReadWriteOnce"]})
    spec = running({"persistentVolumeClaim": {"claimName": "data"}}, image="mysql:8")
    assert "ReadWriteMany" not in cell(Scenario.POD, *web(1, spec=spec), claim, live=False).causes[0].remedy


@pytest.mark.parametrize(
    "name", ["query-coordinator", "celery-beat", "scheduler-prod", "chat-bot", "db-migrator", "outbox-processor"]
)
def test_no_second_pod_is_offered_for_what_is_named_like_a_singleton(name: str) -> None:
    assert cell_of(estimate_matrix(*app(name, 1), live=False), "pod", name).causes[0].patch is None


@pytest.mark.parametrize(
    "spec",
    [
        running(command=["celery", "-A", "shop", "worker", "-B"]),
        running(command=["sh", "-c", "celery -A shop beat -l info"]),
        running(args=["php", "artisan", "schedule:work"]),
        running(command=["/usr/sbin/crond", "-f"]),
        running(command=["sh", "-c", "python manage.py migrate && sleep infinity"]),
        running(image="locustio/locust:2"),
        running(image="mirror.example/home-assistant:2025"),
        running(image="mirror.example/kube-state-metrics:v2"),
        running(image="jitsi/jicofo:stable"),
        running(env=variables(SESSION_STORE="memory")),
    ],
)
def test_no_second_pod_is_offered_for_a_program_that_must_run_once(spec: Manifest) -> None:
    cause = cell(Scenario.POD, *web(1, spec=spec), live=False).causes[0]
    assert cause.patch is None
    assert "check that the program supports two" in cause.remedy.lower()


@pytest.mark.parametrize("arguments", ["celery -A shop worker", "serve --cron=off", "serve --config /etc/cron.d/shop"])
def test_a_worker_that_schedules_nothing_may_get_a_second_pod(arguments: str) -> None:
    assert cell(Scenario.POD, *web(1, spec=running(args=arguments.split())), live=False).causes[0].patch is not None


@pytest.mark.parametrize("name", ["metrics-compact-0", "manager-master"])
def test_a_warning_about_a_volume_does_not_hide_that_the_program_must_run_once(name: str) -> None:
    objects = web(1, "StatefulSet", volumeClaimTemplates=[{"metadata": {"name": "data"}, "spec": {}}])
    objects[0]["metadata"]["name"] = name
    remedy = cell(Scenario.POD, *objects, live=False).causes[0].remedy
    assert "empty volume" in remedy
    assert "check that the program supports two" in remedy


@pytest.mark.parametrize(
    ("account", "scenario", "remedy"),
    [
        ("default", Scenario.POD, "Run two pods"),
        ("web", Scenario.POD, "Find out whether two pods may run at once"),
        ("web", Scenario.ROLLOUT, "Find out whether two pods may run at once"),
    ],
)
def test_unread_roles_are_a_doubt_only_for_a_service_account_of_its_own_and_never_a_reason_for_recreate(
    account: str, scenario: Scenario, remedy: str
) -> None:
    strategy = {"rollingUpdate": {"maxUnavailable": 1}}
    dump = snapshot(*web(1, spec={"serviceAccountName": account}, strategy=strategy), live=False)
    dump.unreadable[Role] = "they are not in the dump"
    [row] = matrix.estimate_matrix(dump, profile.load("kubeadm")).rows
    [estimate] = [candidate for candidate in row.cells if candidate.scenario is scenario]
    assert estimate.causes[0].remedy.startswith(remedy)


def test_no_second_pod_is_offered_for_a_device_or_a_fixed_address() -> None:
    with_device = web(1, spec=running({"hostPath": {"path": "/dev/ttyUSB0", "type": "CharDevice"}}))
    with_address = web(1)
    with_address[0]["spec"]["template"]["metadata"]["annotations"] = {"cni.projectcalico.org/ipAddrs": '["10.0.0.1"]'}
    for objects in (with_device, with_address):
        assert cell(Scenario.POD, *objects, live=False).causes[0].patch is None


@pytest.mark.parametrize("image", ["weaviate:1", "qdrant:v1"])
@pytest.mark.parametrize(("factor", "effect"), [("", Effect.UNKNOWN), ("1", Effect.UNKNOWN), ("3", Effect.OK)])
def test_a_sharded_store_needs_a_replication_factor_besides_its_peers(image: str, factor: str, effect: Effect) -> None:
    store = running(image=image, env=variables(CLUSTER_JOIN="web", REPLICATION_MINIMUM_FACTOR=factor))
    assert cell(Scenario.POD, *web(3, "StatefulSet", store), live=False).effect is effect


@pytest.mark.parametrize(
    ("script", "is_idle"),
    [
        ("sleep infinity", True),
        ('sleep infinity & PID=$!\ntrap "kill $PID" TERM\nwait', True),
        ("sleep infinity & postgres; wait", False),
    ],
)
def test_an_idle_shell_with_the_image_of_a_database_needs_no_volume(script: str, is_idle: bool) -> None:
    objects = snapshot(web(1, spec=running(image="postgres:17", command=["/bin/sh", "-c", script]))[0], live=False)
    findings = evaluate_alone(catalogue.all_controls()["APP-25"], objects, profile.load("kubeadm")).findings
    assert bool(findings) is not is_idle


@pytest.mark.parametrize(
    ("namespace", "name", "variable", "has_patch"),
    [
        ("bots", "greeter", "LEVEL", False),
        ("shop", "helpbot", "LEVEL", False),
        ("shop", "greeter", "DISCORD_TOKEN", False),
        ("robot-shop", "greeter", "LEVEL", True),
    ],
)
def test_no_second_pod_is_offered_for_a_chat_bot(namespace: str, name: str, variable: str, has_patch: bool) -> None:
    deployment = web(1, spec=running(env=variables(**{variable: "x"})))[0]
    deployment["metadata"] |= {"namespace": namespace, "name": name}
    [row] = estimate_matrix(deployment, live=False).rows
    [killed] = [candidate for candidate in row.cells if candidate.scenario is Scenario.POD]
    assert (killed.causes[0].patch is not None) is has_patch
