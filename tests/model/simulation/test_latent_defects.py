"""Pods that run today are no proof that their replacements would, or that a Service would reach them."""

from __future__ import annotations

from typing import Any

import pytest

from evenkeel.base import profile
from evenkeel.kube.objects.pod import PodSpec
from evenkeel.model.impact import matrix
from evenkeel.model.scheduling.pods import PodInfo
from tests.model.impact.clusters import Manifest, container, estimate_matrix, shop_object, snapshot
from tests.model.simulation.builders import (
    CLOUD,
    MOUNT,
    STARTUP_S,
    affinity,
    app,
    budget,
    cluster_object,
    estimate,
    nodes,
    outcome,
    owned_pods,
    pod_spec,
    service,
    spread,
    term,
    volume,
    webhook,
)

NODES = nodes("a1 b1 c1")
SPREAD_OUT = "a1 b1 c1"
FROM_SETTINGS = {"containers": [container() | {"envFrom": [{"configMapRef": {"name": "settings"}}]}]}


def limit_range(**item: Any) -> Manifest:
    return shop_object("LimitRange", "limits", spec={"limits": [{"type": "Container", **item}]})


def deleted(manifest: Manifest) -> Manifest:
    return manifest | {"metadata": manifest["metadata"] | {"deletionTimestamp": "2026-01-01T00:00:00Z"}}


@pytest.mark.parametrize(
    ("spec", "broken", "fixed"),
    [
        (FROM_SETTINGS, shop_object("ConfigMap", "other"), shop_object("ConfigMap", "settings")),
        (
            {"serviceAccountName": "web"},
            shop_object("ServiceAccount", "default"),
            shop_object("ServiceAccount", "web"),
        ),
        (
            {"priorityClassName": "vital"},
            cluster_object("PriorityClass", "other", "scheduling.k8s.io/v1"),
            cluster_object("PriorityClass", "vital", "scheduling.k8s.io/v1"),
        ),
        (
            {"volumes": [{"name": "data", "persistentVolumeClaim": {"claimName": "data"}}]},
            deleted(shop_object("PersistentVolumeClaim", "data")),
            shop_object("PersistentVolumeClaim", "data"),
        ),
        ({}, limit_range(default={"cpu": "50m"}), limit_range(default={"cpu": "500m"})),
        ({}, limit_range(min={"cpu": "200m"}), limit_range(min={"cpu": "10m"})),
    ],
    ids=["ConfigMap", "ServiceAccount", "PriorityClass", "claim", "default limit", "minimum"],
)
def test_a_rollout_is_blocked_when_no_new_pod_can_start(spec: Manifest, broken: Manifest, fixed: Manifest) -> None:
    objects = [*NODES, *app("web", SPREAD_OUT, spec)]
    assert outcome("rollout", *objects, broken) == "blocked"
    assert outcome("rollout", *objects, fixed) == "ok"


def test_a_rollout_is_blocked_when_the_quota_allows_no_more_replica_sets() -> None:
    quota = shop_object("ResourceQuota", "objects", spec={"hard": {"count/replicasets.apps": "0"}})
    assert outcome("rollout", *NODES, *app("web", SPREAD_OUT), quota) == "blocked"


def test_a_paused_deployment_is_not_rolled_out() -> None:
    assert outcome("rollout", *NODES, *app("web", SPREAD_OUT, paused=True)) == "blocked"


def test_a_rollout_creates_pods_from_the_template_and_not_from_the_running_pods() -> None:
    deployment, *others = app("web", SPREAD_OUT)
    deployment["spec"]["template"]["spec"] = pod_spec("500")
    assert outcome("rollout", *NODES, deployment, *others) == "blocked"


@pytest.mark.parametrize("resource", ["pods", "pods/binding"])
def test_a_webhook_whose_service_was_deleted_blocks_new_pods(resource: str) -> None:
    assert outcome("rollout", *NODES, *app("web", SPREAD_OUT), webhook(resource)) == "blocked"
    assert outcome("rollout", *app("web", 3), webhook(resource), live=False) == "ok", "it may be installed elsewhere"


@pytest.mark.parametrize("live", [True, False], ids=["cluster", "manifests"])
@pytest.mark.parametrize(
    ("label", "value"), [("statefulset.kubernetes.io/pod-name", "web-{}"), ("apps.kubernetes.io/pod-index", "{}")]
)
def test_a_service_for_one_member_is_down_with_that_member(label: str, value: str, live: bool) -> None:
    stateful_set, _, *pods = app("web", SPREAD_OUT, kind="StatefulSet")
    for index, pod in enumerate(pods):
        pod["metadata"]["labels"][label] = value.format(index)
    first = service("web", {"app": "web", label: value.format(0)})
    cell = estimate("drain", stateful_set, first, *([*NODES, *pods] if live else []), live=live)
    assert (cell.effect, cell.causes[0].object) == ("out", "Service shop/web")


@pytest.mark.parametrize(
    ("label", "value"), [("statefulset.kubernetes.io/pod-name", "web-{}"), ("apps.kubernetes.io/pod-index", "{}")]
)
def test_the_members_of_a_stateful_set_are_numbered_from_its_first_ordinal(label: str, value: str) -> None:
    stateful_set, *_ = app("web", 3, kind="StatefulSet")
    stateful_set["spec"]["ordinals"] = {"start": 1}
    last = service("web", {"app": "web", label: value.format(3)})
    cell = estimate("drain", stateful_set, last, live=False)
    assert (cell.effect, cell.causes[0].object) == ("out", "Service shop/web")


@pytest.mark.parametrize(
    ("field", "key"), [("matchExpressions", "kubernetes.io/hostname"), ("matchFields", "metadata.name")]
)
def test_manifests_whose_affinity_names_one_node_do_not_survive_that_node(field: str, key: str) -> None:
    terms = {"nodeSelectorTerms": [{field: [{"key": key, "operator": "In", "values": ["a1"]}]}]}
    pinned = {"affinity": {"nodeAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": terms}}}
    cell = estimate("node", *app("web", 3, pinned), live=False)
    assert cell.effect == "stuck"
    assert "pinned-to-node" in [cause.code for cause in cell.causes]


def test_a_service_that_selects_a_revision_has_no_endpoints_after_a_rollout() -> None:
    deployment, _, *pods = app("web", SPREAD_OUT)
    for pod in pods:
        pod["metadata"]["labels"]["pod-template-hash"] = "1"
    pinned = service("web", {"app": "web", "pod-template-hash": "1"})
    assert outcome("rollout", *NODES, deployment, pinned, *pods) == "stuck"


def test_pods_without_the_named_target_port_are_not_endpoints() -> None:
    with_port = {"containers": [container() | {"ports": [{"name": "http", "containerPort": 80}]}]}
    web, exposed, server = app("web", "a1", with_port, exposed={"ports": [{"port": 80, "targetPort": "http"}]})
    worker, _, *workers = app("worker", "b1 c1")
    for pod in workers:
        pod["metadata"]["labels"] = {"app": "web"}
    assert outcome("pod", *NODES, web, exposed, server, worker, *workers) == "out"


@pytest.mark.parametrize(
    "condition",
    [
        {"type": "ReplicaFailure", "status": "True", "reason": "FailedCreate"},
        {"type": "Progressing", "status": "False", "reason": "ProgressDeadlineExceeded"},
    ],
)
def test_a_rollout_that_kubernetes_reports_as_failing_is_blocked(condition: Manifest) -> None:
    deployment, *others = app("web", SPREAD_OUT)
    deployment["status"] = {"conditions": [condition]}
    assert outcome("rollout", *NODES, deployment, *others) == "blocked"


def test_a_service_that_follows_the_leader_may_be_out_while_the_role_moves() -> None:
    spec = {"containers": [container() | {"image": "zalando/spilo-17:4", "args": ["patroni"]}]}
    stateful_set, _, *pods = app("web", SPREAD_OUT, spec, kind="StatefulSet")
    pods[0]["metadata"]["labels"]["role"] = "master"
    leader = service("web", {"app": "web", "role": "master"})
    assert outcome("drain", *NODES, stateful_set, leader, *pods) == "out?"


@pytest.mark.parametrize(("used", "effect"), [("4", "stuck"), ("2", "out")])
def test_karpenter_adds_no_node_beyond_the_limits_of_its_pool(used: str, effect: str) -> None:
    limits = {"spec": {"limits": {"cpu": "4"}}, "status": {"resources": {"cpu": used}}}
    pool = cluster_object("NodePool", "default", "karpenter.sh/v1", **limits)
    node = nodes("a1", cpu="2", labels={"karpenter.sh/nodepool": "default"})
    assert outcome("drain", *node, pool, *app("web", "a1")) == effect


def test_a_pod_that_karpenter_must_not_disrupt_blocks_the_upgrade_of_its_node() -> None:
    deployment, *others = app("web", SPREAD_OUT)
    deployment["spec"]["template"]["metadata"]["annotations"] = {"karpenter.sh/do-not-disrupt": "true"}
    managed = nodes(SPREAD_OUT, labels={"karpenter.sh/nodepool": "default"}, **CLOUD)
    assert outcome("upgrade", *managed, deployment, *others, budget(maxUnavailable=1)) == "blocked"


def test_a_service_that_publishes_unready_addresses_is_not_ok() -> None:
    objects = app("web", SPREAD_OUT, exposed={"publishNotReadyAddresses": True})
    assert "publishNotReadyAddresses" in estimate("rollout", *NODES, *objects).reason


@pytest.mark.parametrize(("cloud", "effect"), [({}, "out"), (CLOUD, "stuck")])
def test_pods_that_name_their_node_return_to_it_before_it_is_upgraded(cloud: Manifest, effect: str) -> None:
    objects = [*nodes("a1 b1", **cloud), *app("web", "a1 a1", {"nodeName": "a1"}), budget(maxUnavailable=1)]
    assert outcome("upgrade", *objects) == effect


@pytest.mark.parametrize("image", ["hashicorp/consul:1", "confluentinc/cp-zookeeper:7", "minio/minio:1"])
def test_a_drain_without_a_budget_can_take_the_quorum(image: str) -> None:
    spec = {"containers": [container() | {"image": image}]}
    assert outcome("drain", *NODES, *app("web", "a1 a1 b1", spec, kind="StatefulSet")) == "out"


@pytest.mark.parametrize(
    ("label", "value", "scenario"),
    [
        ("kubernetes.io/hostname", "n1", "node"),
        ("topology.kubernetes.io/zone", "eu-1a", "zone"),
        ("cloud.google.com/gke-spot", "true", "spot"),
    ],
)
def test_manifests_that_pin_their_pods_cannot_escape_the_failure(label: str, value: str, scenario: str) -> None:
    assert outcome(scenario, *app("web", 3, {"nodeSelector": {label: value}}), live=False) == "stuck?"


def test_manifests_that_are_not_pinned_have_no_spot_cell() -> None:
    on_spot = app("batch", 1, {"nodeSelector": {"cloud.google.com/gke-spot": "true"}})
    rows = estimate_matrix(*on_spot, *app("web", 3), live=False).rows
    assert {row.name for row in rows for cell in row.cells if cell.scenario == "spot"} == {"shop/batch"}


def test_the_probe_of_an_exporter_does_not_cover_the_application() -> None:
    containers = [container(probed=False), container() | {"name": "exporter"}]
    assert outcome("rollout", *NODES, *app("web", SPREAD_OUT, {"containers": containers})) == "part?"


def test_callers_in_the_cluster_do_not_benefit_from_the_health_checks_of_a_load_balancer() -> None:
    balanced = {"type": "NodePort", "externalTrafficPolicy": "Local"}
    objects = [*nodes("a1 b1 c1 d1"), *app("web", "a1 b1", exposed=balanced), *app("front", "c1 d1", needs="web=hard")]
    rows = matrix.estimate_matrix(snapshot(*objects), profile.load("lab")).rows
    targets = {row.name: cell.by_target for row in rows for cell in row.cells if cell.scenario == "node"}
    assert targets["shop/web"] is None
    assert "Node a1" in (targets["shop/front"] or {})


def test_manifests_whose_pods_share_a_local_volume_are_on_one_node() -> None:
    claim, disk = volume(mode="ReadWriteMany")
    disk["spec"]["local"] = {"path": "/data"}
    assert (
        outcome("node", *app("web", 3, MOUNT | spread(whenUnsatisfiable="ScheduleAnyway")), claim, disk, live=False)
        == "stuck"
    )


def test_cloudnative_pg_fails_over_only_once_its_operator_is_back() -> None:
    database = shop_object("Cluster", "db", "postgresql.cnpg.io/v1", spec={"instances": 2})
    primary, replica = owned_pods("db", "a1 b1", database)
    primary["metadata"]["labels"]["role"] = "primary"
    objects = [*NODES, database, primary, replica, service("db", {"app": "db", "role": "primary"})]
    manager = {"containers": [container() | {"image": "registry.example/cloudnative-pg:1"}]}
    beside_it, elsewhere = (estimate("node", *objects, *app("operator", on, manager), name="db") for on in ("a1", "c1"))
    failover_s = 50 + 15 + 10  # the node's grace period, the primary's Lease, and the promotion
    assert (elsewhere.seconds, beside_it.seconds) == (failover_s, failover_s + STARTUP_S + 1)
    assert not elsewhere.exceeds_limit, "nothing makes this failover faster"


def test_a_pod_with_affinity_to_its_terminating_self_waits_for_the_schedulers_periodic_retry() -> None:
    cell = estimate("drain", *NODES, *app("web", "a1", affinity("podAffinity", term("kubernetes.io/hostname"))))
    assert (cell.effect, cell.seconds) == ("out", 300 + STARTUP_S + 1)


def test_default_spreading_counts_siblings_whatever_zone_labels_they_got_from_their_nodes() -> None:
    in_a, in_b = (PodInfo("shop", {"app": "web", "topology.kubernetes.io/zone": zone}, PodSpec()) for zone in "ab")
    assert all(term.matches(in_b) for _, term in in_a.preferred_spread)


def test_the_rollout_of_a_stateful_set_whose_pods_have_a_finalizer_is_unknown() -> None:
    stateful_set, exposed, *pods = app("web", SPREAD_OUT, kind="StatefulSet")
    pods[0]["metadata"]["finalizers"] = ["example.com/hold"]
    assert "example.com/hold" in estimate("rollout", *NODES, stateful_set, exposed, *pods).reason


@pytest.mark.parametrize(
    ("script", "effect"),
    [
        ("nginx -s stop; sleep 15", "part?"),
        ("kill -TERM 1; sleep 15", "part?"),
        ("sleep 15; nginx -s quit", "ok"),
        ("sleep 15 &", "part?"),
        ("sleep 15 & wait", "ok"),
        ("sleep 15 && true", "ok"),
    ],
)
def test_a_pre_stop_hook_delays_nothing_by_sleeping_after_it_has_stopped_the_server(script: str, effect: str) -> None:
    hook = {"lifecycle": {"preStop": {"exec": {"command": ["sh", "-c", script]}}}}
    backend = {"defaultBackend": {"service": {"name": "web", "port": {"number": 80}}}}
    ingress = shop_object("Ingress", "web", "networking.k8s.io/v1", spec=backend)
    cell = estimate("rollout", *app("web", 3, {"containers": [container() | hook]}), ingress, live=False)
    assert cell.effect.value + "?" * cell.possible == effect  # `outcome` would count the race as ok
