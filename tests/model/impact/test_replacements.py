"""A replacement that is sealed, empty, without its volume or image, or waiting for its peers does not end an outage."""

from __future__ import annotations

from pathlib import Path

import pytest

from evenkeel.audit import catalogue
from evenkeel.audit.keywords import control_keywords
from evenkeel.base import profile
from evenkeel.base.result.cause_codes import CauseCode
from evenkeel.base.result.matrix import Cell, Effect, Scenario
from evenkeel.kube.snapshot import saved
from evenkeel.kube.snapshot.image_answers import Availability, ImageAnswer
from evenkeel.kube.snapshot.views.workloads import all_workloads
from evenkeel.model.impact import matrix
from evenkeel.model.software.setbacks import setbacks
from tests.audit.controls.arguments import evaluate_alone
from tests.model.impact.clusters import Manifest, cell, container, node, pdb, pods, shop_object, snapshot, web
from tests.model.simulation.builders import app, pod_spec

NODES = [node("a"), node("b"), node("c")]
MOUNT = {"volumeMounts": [{"name": "data", "mountPath": "/data"}]}
CLAIMS = [{"metadata": {"name": "data"}, "spec": {"storageClassName": "replicated"}}]
EMPTY_DIR = {"volumes": [{"name": "data", "emptyDir": {}}]}
PRE_STOP = {"lifecycle": {"preStop": {"sleep": {"seconds": 10}}}}
POOL = {"pool": "web"}


def running(image: str, **fields: object) -> Manifest:
    return {"containers": [container() | PRE_STOP | {"image": image} | fields]}


def codes(result: Cell) -> list[CauseCode]:
    return [cause.code for cause in result.causes]


def vault(config: str = "", path: str = "/v1/sys/health?standbyok=true") -> list[Manifest]:
    variables = [{"name": "VAULT_LOCAL_CONFIG", "value": f'storage "raft" {{ retry_join {{}} }}\n{config}'}]
    probe = {"httpGet": {"port": 80, "path": path}}
    spec = running("hashicorp/vault:1", args=["server"], env=variables, readinessProbe=probe)
    members = pods("a", "b", "c", kind="StatefulSet", spec=spec)
    return [*NODES, *web(3, "StatefulSet", spec), *members, pdb(maxUnavailable=1)]


@pytest.mark.parametrize("scenario", [Scenario.ROLLOUT, Scenario.UPGRADE])
def test_restarting_every_member_is_stuck_without_auto_unseal(scenario: Scenario) -> None:
    sealed = cell(scenario, *vault())
    assert (sealed.effect, codes(sealed)[0]) == (Effect.STUCK, CauseCode.COMES_BACK_SEALED)
    assert cell(scenario, *vault('seal "awskms" {}')).effect is not Effect.STUCK


def test_a_sealed_member_fails_requests_if_its_probe_does_not_notice() -> None:
    assert cell(Scenario.DRAIN, *vault()).effect is Effect.OK
    assert CauseCode.COMES_BACK_SEALED in codes(cell(Scenario.DRAIN, *vault(path="/v1/sys/health?sealedcode=204")))


@pytest.mark.integration
@pytest.mark.parametrize(("config", "count"), [("", 1), ('seal "awskms" {}', 0), ('seal "shamir" {}', 1)])
def test_a_saved_snapshot_shows_whether_members_are_sealed(config: str, count: int, tmp_path: Path) -> None:
    saved.save(snapshot(*vault(config)), tmp_path / "saved", known=control_keywords())
    [workload] = saved.load(tmp_path / "saved").derive(all_workloads)
    assert [setback.doubt for setback in setbacks(workload)] == [""] * count


@pytest.mark.parametrize("scenario", [Scenario.POD, Scenario.ROLLOUT])
def test_a_lone_database_on_an_empty_dir_comes_back_without_its_data(scenario: Scenario) -> None:
    result = cell(scenario, *web(1, spec=running("postgres:17", **MOUNT) | EMPTY_DIR), live=False)
    assert (result.effect, result.possible, codes(result)[-1]) == (Effect.STUCK, True, CauseCode.COMES_BACK_EMPTY)


@pytest.mark.parametrize(("script", "is_stuck"), [("etcd", True), ("etcdctl member add; etcd", False)])
def test_an_empty_etcd_member_rejoins_only_if_it_is_added_again(script: str, is_stuck: bool) -> None:
    spec = running("etcd:3", args=[script, "--initial-cluster=web-0.web,web-1.web"], **MOUNT) | EMPTY_DIR
    result = cell(Scenario.ROLLOUT, *web(3, "StatefulSet", spec), live=False)
    assert (CauseCode.CANNOT_REJOIN in codes(result)) == is_stuck


@pytest.mark.parametrize(("policy", "is_stuck"), [("OrderedReady", True), ("Parallel", False)])
def test_members_that_stop_together_need_a_parallel_start(policy: str, is_stuck: bool) -> None:
    probe = {"httpGet": {"port": 80, "path": "/health?ready=1"}}
    spec = running("cockroach:24", args=["--join=web-0.web"], readinessProbe=probe)
    members = pods("a", "a", "a", kind="StatefulSet", spec=spec)
    result = cell(Scenario.DRAIN, *NODES, *web(3, "StatefulSet", spec, podManagementPolicy=policy), *members)
    assert (result.effect is Effect.STUCK) == is_stuck == (CauseCode.COLD_START_DEADLOCK in codes(result))


@pytest.mark.parametrize(
    ("provisioner", "parameters", "pool", "is_lost"),
    [
        ("driver.longhorn.io", {"numberOfReplicas": "1"}, {}, True),
        ("driver.longhorn.io", {"numberOfReplicas": "3"}, {}, False),
        ("driver.longhorn.io", {}, {}, False),
        ("io.openebs.csi-mayastor", {"repl": "1"}, {}, True),
        ("pxd.portworx.com", {}, {}, True),
        ("rook-ceph.rbd.csi.ceph.com", POOL, {"replicated": {"size": 1}}, True),
        ("rook-ceph.rbd.csi.ceph.com", POOL, {"replicated": {"size": 3}, "failureDomain": "osd"}, True),
        ("rook-ceph.rbd.csi.ceph.com", POOL, {"replicated": {"size": 3}}, False),
    ],
)
def test_a_volume_with_one_copy_may_be_lost_with_a_node(
    provisioner: str, parameters: Manifest, pool: Manifest, is_lost: bool
) -> None:
    storage_class = {"apiVersion": "storage.k8s.io/v1", "kind": "StorageClass", "metadata": {"name": "replicated"}}
    volumes = {"volumes": [{"name": "data", "persistentVolumeClaim": {"claimName": "data"}}]}
    objects = [
        storage_class | {"provisioner": provisioner, "parameters": parameters},
        shop_object("CephBlockPool", "web", "ceph.rook.io/v1", spec=pool),
        shop_object("PersistentVolumeClaim", "data", spec=CLAIMS[0]["spec"]),
        *web(1, spec=running("registry.example/web:1", **MOUNT) | volumes),
    ]
    assert (codes(cell(Scenario.NODE, *objects, live=False))[0] is CauseCode.SINGLE_COPY_VOLUME) == is_lost
    assert bool(counted("LCM-11", *objects)) == is_lost


def counted(control: str, *objects: Manifest) -> list[str]:
    outcome = evaluate_alone(catalogue.all_controls()[control], snapshot(*objects, live=False), profile.load("kubeadm"))
    return [finding.message for finding in outcome.findings if not finding.minor]


@pytest.mark.parametrize(("threshold", "counts"), [(6, True), (60, False)])
def test_a_database_needs_time_to_replay_its_log(threshold: int, counts: bool) -> None:
    probe = {"exec": {"command": ["pg_isready"]}, "initialDelaySeconds": 30}
    startup = probe | {"failureThreshold": threshold}
    spec = running("postgres:17", livenessProbe=probe, startupProbe=startup, **MOUNT)
    assert bool(counted("APP-06", *web(1, "StatefulSet", spec, volumeClaimTemplates=CLAIMS))) == counts


@pytest.mark.parametrize(
    ("availability", "effect"),
    [(Availability.AVAILABLE, Effect.OK), (Availability.GONE, Effect.STUCK), (Availability.UNKNOWN, Effect.UNKNOWN)],
)
def test_an_upgrade_needs_the_image(availability: Availability, effect: Effect) -> None:
    spec = running(container()["image"])
    cluster = snapshot(*NODES, *web(3, spec=spec), *pods("a", "b", "c", spec=spec), pdb(maxUnavailable=1))
    cluster.image_answers = {container()["image"]: ImageAnswer(availability, "a reason")}
    row = next(row for row in matrix.estimate_matrix(cluster, profile.load("kubeadm")).rows if row.name == "shop/web")
    assert next(estimate for estimate in row.cells if estimate.scenario is Scenario.UPGRADE).effect is effect


@pytest.mark.parametrize(("image", "counts"), [("prom/prometheus:v3", True), ("prom/alertmanager:v1", False)])
def test_a_readiness_endpoint_is_no_liveness_check_for_a_program_that_replays_a_log(image: str, counts: bool) -> None:
    probe = {"httpGet": {"path": "/-/ready", "port": 80}, "initialDelaySeconds": 60}
    spec = running(image, livenessProbe=probe, **MOUNT)
    assert bool(counted("APP-06", *web(1, "StatefulSet", spec, volumeClaimTemplates=CLAIMS))) == counts


@pytest.mark.parametrize(
    ("directory", "is_lost"), [("/var/lib/etcd", True), ("/database", True), ("/data/etcd", False), ("$(DIR)", False)]
)
def test_a_data_directory_outside_the_claim_is_lost_with_the_pod(directory: str, is_lost: bool) -> None:
    spec = running("etcd:3", args=[f"--data-dir={directory}", "--initial-cluster=web-0.web,web-1.web"], **MOUNT)
    result = cell(Scenario.ROLLOUT, *web(3, "StatefulSet", spec, volumeClaimTemplates=CLAIMS), live=False)
    assert (CauseCode.CANNOT_REJOIN in codes(result)) == is_lost


@pytest.mark.integration
def test_a_saved_snapshot_does_not_move_a_data_directory_out_of_its_claim(tmp_path: Path) -> None:
    mounts = [{"name": "data", "mountPath": "/zebra"}]
    spec = running("etcd:3", args=["--data-dir=/zebra/quagga"], volumeMounts=mounts)
    objects = web(3, "StatefulSet", spec, volumeClaimTemplates=CLAIMS)
    saved.save(snapshot(*objects), tmp_path / "saved", known=control_keywords())
    assert not setbacks(saved.load(tmp_path / "saved").derive(all_workloads)[0])


@pytest.mark.parametrize(
    ("field", "script", "count"),
    [
        ("command", "until nc -z PEER 80; do sleep 1; done; exec /server", 2),
        ("command", "until nc -z PEER 80; do sleep 1; done & exec /server", 0),
        ("command", "exec /server --peer=http://PEER:80", 0),
        ("readinessProbe", "curl -f http://PEER:80/", 2),
        ("readinessProbe", "curl -f http://PEER:80/ || true", 0),
        ("readinessProbe", "curl -f http://localhost/PEER", 0),
    ],
)
def test_commands_and_probes_that_wait_for_each_other_never_start(field: str, script: str, count: int) -> None:
    objects = []
    for name, peer in (("cart", "orders"), ("orders", "cart")):
        command = ["sh", "-c", script.replace("PEER", peer)]
        spec = pod_spec(calls=peer)
        spec["containers"][0][field] = command if field == "command" else {"exec": {"command": command}}
        objects += app(name, 2, spec)
    assert len(counted("APP-41", *objects)) == count
