"""A data store is `ok` only after a loss that its settings are known to survive."""

from __future__ import annotations

import pytest

from evenkeel.base import profile
from evenkeel.kube.objects.cluster import Node
from evenkeel.kube.snapshot.snapshot import Snapshot
from evenkeel.model.impact import matrix
from tests.model.impact.clusters import Manifest, container, estimate_matrix, shop_object, snapshot
from tests.model.simulation.builders import (
    MOUNT,
    app,
    budget,
    cell_of,
    cluster_object,
    estimate,
    nodes,
    outcome,
    row_of,
    service,
    state,
)

NODES = nodes("a1 a2 b1 b2 c1")
CLAIM_SPEC = {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}}
CLAIMS = [{"metadata": {"name": "data"}, "spec": CLAIM_SPEC}]
BUDGET = budget(maxUnavailable=1)
STRICT = "patroni synchronous_mode=true synchronous_mode_strict=true"
OFFSETS = "OFFSETS_TOPIC_REPLICATION_FACTOR"
REPLICATED = "default.replication.factor=3 min.insync.replicas="


def store(on: str | int, image: str = "ledger:1", settings: str = "", name: str = "web") -> list[Manifest]:
    """Return a StatefulSet with volumes and a headless Service. Each word of `settings` is an argument."""
    spec = {"containers": [container() | {"image": image, "args": settings.split()}]}
    objects = app(name, on, spec, kind="StatefulSet", exposed={"clusterIP": "None"}, volumeClaimTemplates=CLAIMS)
    del objects[0]["metadata"]["annotations"]
    return objects


@pytest.mark.parametrize(("status", "expected"), [("True", "ok"), ("False", "out"), ("Unknown", "out")])
def test_a_ready_pod_on_a_node_that_is_down_is_no_replica(status: str, expected: str) -> None:
    cluster = nodes("a1 b1 c1")
    cluster[1]["status"]["conditions"][0]["status"] = status
    assert outcome("pod", *cluster, *app("web", "a1 b1")) == expected


@pytest.mark.parametrize(
    ("image", "settings", "on", "expected"),
    [
        ("spilo:1", "patroni synchronous_mode=true", "a1 b1", "ok"),
        ("spilo:1", STRICT, "a1 b1", "out"),
        ("spilo:1", STRICT, "a1 b1 c1", "ok"),
        ("redis:8", "redis-sentinel --min-replicas-to-write 1", "a1 b1 c1", "ok"),
        ("redis:8", "redis-sentinel --min-replicas-to-write 2", "a1 b1 c1", "out"),
        ("redis:8", "redis-sentinel --min-replicas-to-write 2 --min-replicas-max-lag 0", "a1 b1 c1", "ok"),
        ("redis:8", "--cluster-enabled yes", "a1 b1 c1", "out"),
        ("redis:8", "--cluster-enabled yes", "a1 a2 b1 b2 c1 c1", "ok"),
        ("redis:8", "--replicaof web-0.web 6379", "a1 b1 c1", "unknown"),
        ("kafka:4", f"{REPLICATED}2", "a1 b1 c1", "ok"),
        ("kafka:4", f"{REPLICATED}3", "a1 b1 c1", "out"),
        ("kafka:4", f"{REPLICATED}2 KAFKA_OFFSETS_TOPIC_REPLICATION_FACTOR=1", "a1 b1 c1", "out"),
        ("kafka:4", "default.replication.factor=1", "a1 b1 c1", "unknown"),
        ("kafka:4", "default.replication.factor=2", "a1 b1 c1", "ok"),
        ("kafka:4", "default.replication.factor=2 min.insync.replicas=2", "a1 b1 c1", "unknown"),
        ("kafka:4", f"{REPLICATED}2 KAFKA_CFG_{OFFSETS}=3 KAFKA_{OFFSETS}=1", "a1 b1 c1", "unknown"),
        ("redis:8", "--cluster-enabled yes --min-replicas-to-write 1", "a1 a2 b1 b2 c1 c1", "out"),
        ("redis:8", "--cluster-enabled yes --min-replicas-to-write 1", "a1 a1 a2 b1 b1 b2 c1 c1 c1", "unknown"),
        ("kafka:4", "zookeeper.connect=elsewhere", "a1 b1 c1", "unknown"),
        ("kafka:4", f"{REPLICATED}1 process.roles=broker", "a1 b1", "ok"),
        ("kafka:4", f"{REPLICATED}1 process.roles=broker,controller", "a1 b1", "out"),
        ("elasticsearch:9", "discovery.seed_hosts=x node.roles=data", "a1 b1", "ok"),
        ("elasticsearch:9", "discovery.seed_hosts=x node.roles=data,master", "a1 b1", "out"),
        ("ledger:1", "--join web", "a1 b1", "unknown"),
        ("ledger:1", "--join web", "a1 b1 c1", "unknown"),
        ("ledger:1", "--join web --replication-factor=1", "a1 b1 c1", "unknown"),
    ],
)
def test_the_settings_decide_whether_one_member_may_restart(image: str, settings: str, on: str, expected: str) -> None:
    assert outcome("rollout", *NODES, *store(on, image, settings)) == expected


@pytest.mark.parametrize("on", [3, "a1 b1 c1"], ids=["manifests", "cluster"])
def test_volumes_without_visible_peers_are_trusted_only_in_maintenance_with_a_budget(on: int | str) -> None:
    live = isinstance(on, str)
    objects = [*(NODES if live else ()), *store(on)]
    assert outcome("rollout", *objects, live=live) == "unknown"
    assert outcome("rollout", *objects, BUDGET, live=live) == "ok"
    assert outcome("pod", *objects, BUDGET, live=live) == "unknown"


@pytest.mark.parametrize("on", ["a1 b1 c1", "a1 a2 b1"])
def test_an_unknown_store_that_loses_members_is_unknown_to_its_callers(on: str) -> None:
    estimates = estimate_matrix(*NODES, *store(on), BUDGET, *app("front", "a1 b1 c1", needs="web"))
    assert [state(cell_of(estimates, "zone", name)) for name in ("web", "front")] == ["unknown"] * 2


def test_a_majority_of_a_sharded_store_may_lack_some_data() -> None:
    zones = nodes("a1 a2 b1 b2 c1 c2")
    assert outcome("zone", *zones, *store("a1 b1 c1", "cockroach:1", "--join web")) == "out?"
    assert outcome("zone", *zones, *store("a1 a2 b1 b2 c1 c2", "cockroach:1", "--join web")) == "unknown"


def test_single_members_behind_a_common_service_may_be_different_shards() -> None:
    shards = [store(1, "ledger:1", "--join all", name)[0] for name in ("one", "two", "three")]
    for shard in shards:
        shard["spec"]["template"]["metadata"]["labels"]["part-of"] = "all"
    assert outcome("pod", *shards, service("all", {"part-of": "all"}), name="all", live=False) == "unknown"


def test_repmgr_fails_over_after_its_reconnect_attempts() -> None:
    objects = store("a1 b1 c1", "postgresql-repmgr:17", "RECONNECT_ATTEMPTS=2 RECONNECT_INTERVAL=3")
    assert estimate("node", *NODES, *objects).seconds == 6


@pytest.mark.parametrize(("arbiter_on", "recovers"), [("c1", True), ("a1", False)])
def test_two_members_keep_their_majority_only_while_the_arbiter_runs(arbiter_on: str, recovers: bool) -> None:
    members = store("a1 b1", "mongo:8", "--replSet main")
    members[0]["spec"]["template"]["spec"]["containers"][0]["volumeMounts"] = [{"name": "data", "mountPath": "/data"}]
    arbiter = store(arbiter_on, "mongo:8", "--replSet main", "voter")
    assert (estimate("node", *NODES, *members, *arbiter).seconds == 10) is recovers


def test_a_member_with_data_does_not_need_the_routers_in_its_seed_list() -> None:
    router = app("router", 1, {"containers": [container() | {"image": "opensearch:3"}]})
    members = store(3, "opensearch:3", "--seed_hosts=http://router:80")
    assert not row_of(estimate_matrix(*router, *members, live=False)).depends_on
    members = store(3, "ledger:1", "--seed_hosts=http://router:80")
    assert row_of(estimate_matrix(*router, *members, live=False)).depends_on


@pytest.mark.parametrize(("path", "expected"), [("/srv/shop", "stuck?"), ("/var/log/shop", "out")])
def test_data_in_a_host_path_stays_behind(path: str, expected: str) -> None:
    mounted = container() | {"volumeMounts": [{"name": "data", "mountPath": "/data"}]}
    spec = {"containers": [mounted], "volumes": [{"name": "data", "hostPath": {"path": path}}]}
    estimates = estimate_matrix(*NODES, *app("web", "a1", spec))
    assert [state(cell_of(estimates, scenario)) for scenario in ("pod", "node", "drain")] == ["out", *[expected] * 2]


def claim(annotations: Manifest | None = None, **spec: object) -> Manifest:
    built = shop_object("PersistentVolumeClaim", "data", spec={"accessModes": ["ReadWriteOnce"], **spec})
    built["metadata"]["annotations"] = annotations or {}
    return built


DEFAULT_CLASS = cluster_object("StorageClass", "standard", "storage.k8s.io/v1", provisioner="rancher.io/local-path")
DEFAULT_CLASS["metadata"]["annotations"] = {"storageclass.kubernetes.io/is-default-class": "true"}
HOST_VOLUME = cluster_object("PersistentVolume", "v", spec={"storageClassName": "manual", "hostPath": {"path": "/srv"}})


@pytest.mark.parametrize(
    ("storage", "expected"),
    [
        ([claim()], "out"),
        ([claim(), DEFAULT_CLASS], "stuck"),
        ([claim(storageClassName="manual"), HOST_VOLUME], "stuck"),
        ([claim({"volume.kubernetes.io/storage-provisioner": "k8s.io/minikube-hostpath"})], "stuck"),
    ],
)
def test_a_claim_is_local_by_its_default_class_its_volumes_or_its_provisioner(
    storage: list[Manifest], expected: str
) -> None:
    assert outcome("node", *app("web", 1, MOUNT), *storage, live=False) == expected


@pytest.mark.parametrize(("others_on", "expected"), [("a1 a1", "stuck?"), ("a1 b1", "out")])
def test_a_dump_whose_pods_all_share_a_node_has_no_other_node(others_on: str, expected: str) -> None:
    dump = Snapshot(snapshot(*app("web", "a1"), *app("other", others_on)).objects, source="dump")
    dump.unreadable[Node] = "they are not in the dump"
    assert state(cell_of(matrix.estimate_matrix(dump, profile.load("kubeadm")), "node")) == expected


@pytest.mark.parametrize(("labels", "expected"), [({}, "stuck"), ({"pod-template-hash": "1"}, "unknown")])
def test_an_exported_pod_of_a_deployment_is_not_taken_for_a_bare_pod(labels: Manifest, expected: str) -> None:
    pod = shop_object("Pod", "web-1-a", spec={"containers": [container()]})
    pod["metadata"]["labels"] = {"app": "web", **labels}
    assert outcome("node", pod, service("web"), live=False) == expected


def test_the_remedy_for_a_bare_pod_warns_that_its_data_is_lost() -> None:
    pod = shop_object("Pod", "web", spec={"containers": [container()]})
    pod["metadata"]["labels"] = {"app": "web"}
    estimates = matrix.estimate_matrix(snapshot(pod, service("web"), live=False), profile.load("kubeadm"))
    assert "first move any data" in cell_of(estimates, "node").causes[0].remedy
