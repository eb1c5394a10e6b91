"""On a cluster that is not disposable, a fault may cost time, but nothing that can't be brought back."""

from __future__ import annotations

from contextlib import nullcontext
from copy import deepcopy

import pytest
from msgspec.structs import replace

from evenkeel.chaos.experiment import runner
from evenkeel.chaos.experiment.steps import consent, injection, preparation, selection
from evenkeel.chaos.faults.changes import edit
from evenkeel.chaos.safety import irreversible
from evenkeel.chaos.safety.blast_radius import Effect, Footprint, read_pods
from evenkeel.chaos.safety.irreversible import Harm
from evenkeel.chaos.safety.rollback import IncompleteRollbackError
from evenkeel.kube.rest import Rest
from tests.chaos import own_files
from tests.chaos.fake_api import PODS, pod
from tests.chaos.own_files import python, shell, terminate

NAMESPACE = "/api/v1/namespaces/reference"
EMPTY_DIR = {"emptyDir": {}}
CLAIM = {"persistentVolumeClaim": {"claimName": "data"}}
HOST_PATH = {"hostPath": {"path": "/mnt/data"}}
PINNED = {"nodeSelector": {"kubernetes.io/hostname": "worker-1"}}
ERASES = [Harm.ERASES_DATA]


def program(image="tools", volumes=None, **container):
    """Return the spec of a pod with one container. `volumes` are sources by their mount paths."""
    named = [(f"v{index}", path, source) for index, (path, source) in enumerate((volumes or {}).items())]
    mounts = [{"name": name, "mountPath": path} for name, path, _ in named]
    return {
        "containers": [{"name": "main", "image": image, "volumeMounts": mounts, **container}],
        "volumes": [{"name": name, **source} for name, _, source in named],
    }


def with_sidecar(spec, sidecar):
    return {"containers": spec["containers"] + sidecar["containers"], "volumes": spec["volumes"] + sidecar["volumes"]}


UNKNOWN = program(command=["python3", "/code/app.py"], volumes={"/code": {"configMap": {"name": "code"}}})
REDIS = program(command=["/usr/bin/redis-server", "--save", "", "--protected-mode", "no"])
POSTGRES = program(
    command=["bash", "-c", "[ -d $PGDATA ] || initdb; exec postgres"], volumes={"/var/lib/postgresql/data": EMPTY_DIR}
)
CLUSTERED = program("rabbitmq", env=[{"name": "CONFIG", "value": "cluster_formation.peer_discovery_backend=k8s"}])
ON_CLAIM = program("postgres", {"/var/lib/postgresql/data": CLAIM, "/tmp": EMPTY_DIR})


def deploy(api, spec, replicas=1, kind="ReplicaSet", name="app", node="worker-1", **metadata):
    """Add the pods of a workload, and return their UIDs."""
    uids = [f"{name}-{number}" for number in range(replicas)]
    for uid in uids:
        manifest = pod("reference", uid, node)
        owner = {"apiVersion": "batch/v1" if kind == "Job" else "apps/v1", "kind": kind, "name": name}
        manifest["metadata"] |= {"ownerReferences": [owner | {"controller": True}] if kind else [], **metadata}
        manifest["spec"] |= deepcopy(spec)
        api.objects[f"{PODS}/{uid}"] = manifest
    return uids


def as_web(api, spec, replicas):
    """Give the application `reference/web` that many pods with this spec."""
    api.spec["replicas"] = replicas
    for number in range(4):
        api.objects[f"{PODS}/web-{number}"]["spec"] |= deepcopy(spec)
        if number >= replicas:
            del api.objects[f"{PODS}/web-{number}"]


@pytest.fixture
def harms(settings):
    rest = Rest.for_cluster(settings.open_cluster())

    def find(footprint, others=(), disposable=()):
        refusals = irreversible.refusals(rest, [footprint], read_pods(rest, "reference"), others, disposable)
        return [refusal.harm for refusal in refusals]

    return find


def kill(uids):
    return Footprint(uids=uids[-1:])


def kill_first(uids):
    return Footprint(uids=uids[:1])


def kill_all(uids):
    return Footprint(uids=uids)


def roll_out(uids):
    return Footprint(uids=uids, max_pods=0)


def scale_down(uids):
    return Footprint(uids=uids, max_pods=1, once=True)


def restart(uids):
    return Footprint(uids=uids[-1:], effect=Effect.RESTARTED)


def freeze(uids):
    return Footprint(uids=uids[-1:], effect=Effect.UNRESPONSIVE)


def cut_power(uids):
    return Footprint(nodes=["worker-9"], effect=Effect.STOPPED)


PRIMARY = program("redis", command=["sh", "-c", "redis-server --replicaof app-0.app 6379"])
PROBED = program("redis", livenessProbe={"tcpSocket": {"port": 6379}})
MESHED = with_sidecar(program(), program("istio/proxyv2", {"/var/lib/istio/data": EMPTY_DIR}))


@pytest.mark.parametrize(
    ("spec", "replicas", "kind", "fault", "is_erased"),
    [
        (UNKNOWN, 1, "ReplicaSet", kill, True),
        (UNKNOWN, 1, "ReplicaSet", roll_out, True),
        (UNKNOWN, 1, "ReplicaSet", restart, True),
        (UNKNOWN, 1, "ReplicaSet", cut_power, True),
        (UNKNOWN, 1, "ReplicaSet", freeze, False),
        (program("nginx"), 1, "ReplicaSet", kill, True),  # a name lifts nothing
        (UNKNOWN, 1, "DaemonSet", kill, False),
        (UNKNOWN, 2, "ReplicaSet", kill_all, False),
        (UNKNOWN, 2, "StatefulSet", roll_out, False),
        (UNKNOWN, 2, "StatefulSet", kill_all, True),
        (MESHED, 2, "ReplicaSet", roll_out, False),
        (program(volumes={"/tmp": EMPTY_DIR}), 2, "ReplicaSet", roll_out, False),
        (program(volumes={"/tmp": EMPTY_DIR}), 1, "ReplicaSet", restart, True),
        (program(volumes={"/srv/queue": EMPTY_DIR}), 2, "ReplicaSet", kill, False),
        (program(volumes={"/srv/queue": EMPTY_DIR}), 2, "ReplicaSet", roll_out, True),
        (program(volumes={"/srv/cache": EMPTY_DIR}), 2, "ReplicaSet", roll_out, True),  # a name lifts nothing
        (program(volumes={"/var/cache/nginx": EMPTY_DIR}), 2, "ReplicaSet", roll_out, False),
        (program(volumes={"/srv/cache": CLAIM}), 1, "StatefulSet", kill, True),
        (program(volumes={"/uploads": EMPTY_DIR}), 2, "ReplicaSet", kill, True),
        (program(volumes={"/srv": CLAIM}), 1, "StatefulSet", kill, False),
        (program(volumes={"/var/log/app": CLAIM}), 1, "StatefulSet", kill, True),
        (POSTGRES, 1, "ReplicaSet", kill, True),
        (POSTGRES, 1, "ReplicaSet", restart, False),
        (ON_CLAIM, 1, "StatefulSet", kill, False),
        (program(volumes={"/data": HOST_PATH}), 1, "StatefulSet", kill, True),
        (program(volumes={"/data": HOST_PATH}), 1, "StatefulSet", restart, False),
        (program(volumes={"/data": HOST_PATH}) | PINNED, 1, "StatefulSet", kill, False),
        (program(volumes={"/data": HOST_PATH}), 1, "DaemonSet", kill, False),
        (program("postgres", {"/backup": CLAIM, "/var/lib/postgresql": EMPTY_DIR}), 1, "StatefulSet", kill, True),
        (program("postgres", {"/b": CLAIM}, env=[{"name": "PGDATA", "value": "/pg"}]), 1, "StatefulSet", kill, True),
        (with_sidecar(program(volumes={"/srv": CLAIM}), program("redis")), 1, "StatefulSet", kill, True),
        (program("redis", {"/data": CLAIM}), 1, "StatefulSet", kill, False),
        (program("redis", {"/data": CLAIM}, args=["--save", ""]), 1, "StatefulSet", kill, True),
        (program("redis", {"/data": CLAIM}, args=["--dir", "/tmp"]), 1, "StatefulSet", kill, True),
        (program("postgres", {"/data": CLAIM}), 1, "StatefulSet", restart, True),
        (program("bitnami/mysql", {"/bitnami/mysql": CLAIM}), 1, "StatefulSet", kill, False),
        (REDIS, 3, "ReplicaSet", kill, True),
        (REDIS, 3, "ReplicaSet", scale_down, True),
        (program("memcached"), 3, "ReplicaSet", restart, True),
        (program(ports=[{"containerPort": 6379}]), 3, "ReplicaSet", kill, True),
        (REDIS, 1, "ReplicaSet", freeze, False),
        (PROBED, 1, "ReplicaSet", freeze, True),
        (CLUSTERED, 3, "StatefulSet", kill, False),
        (CLUSTERED, 3, "StatefulSet", scale_down, False),
        (CLUSTERED, 3, "StatefulSet", roll_out, True),
        (CLUSTERED, 3, "StatefulSet", cut_power, True),
        (PRIMARY, 3, "StatefulSet", kill, False),
        (PRIMARY, 3, "StatefulSet", kill_first, True),
    ],
)
def test_a_fault_is_refused_if_it_may_erase_the_only_copy_of_data(api, harms, spec, replicas, kind, fault, is_erased):
    footprint = fault(deploy(api, spec, replicas, kind, node="worker-9"))
    assert harms(footprint) == (ERASES if is_erased else [])
    assert harms(footprint, disposable=["reference/a*"]) == []


def test_faults_that_erase_all_copies_only_together_are_refused(api, harms):
    first, second = deploy(api, CLUSTERED, 2, "StatefulSet")
    assert harms(restart([second])) == []
    assert harms(restart([second]), others=[restart([first])]) == ERASES


def test_the_extra_pod_of_a_stuck_rollout_is_no_copy(api, harms):
    [old] = deploy(api, UNKNOWN, name="app-old", labels={"pod-template-hash": "old"})
    deploy(api, UNKNOWN, name="app-new", labels={"pod-template-hash": "new"})
    assert harms(kill([old])) == ERASES
    assert harms(kill([old]), disposable=["reference/app"]) == []


def test_an_annotation_removes_the_doubt_about_an_only_pod(api, harms):
    uids = deploy(api, UNKNOWN, kind="StatefulSet")
    metadata = {"name": "app", "annotations": {"evenkeel.dev/state": "none"}}
    api.objects["/apis/apps/v1/namespaces/reference/statefulsets/app"] = {"metadata": metadata}
    assert harms(kill(uids)) == []


@pytest.mark.parametrize(("spec", "most", "expected"), [(UNKNOWN, 3, []), (UNKNOWN, 1, ERASES), (REDIS, 3, ERASES)])
def test_an_autoscaler_removes_only_the_doubt_about_an_only_pod(api, harms, spec, most, expected):
    uids = deploy(api, spec, name="app-1", labels={"pod-template-hash": "1"})
    scaler = {"scaleTargetRef": {"apiVersion": "apps/v1", "kind": "Deployment", "name": "app"}, "maxReplicas": most}
    api.objects["/apis/autoscaling/v2/namespaces/reference/horizontalpodautoscalers"] = {
        "items": [{"metadata": {"name": "app", "namespace": "reference"}, "spec": scaler}]
    }
    assert harms(kill(uids)) == expected


@pytest.mark.parametrize(
    ("canary", "stable", "replicas", "service", "expected"),
    [
        (program("shop:2"), program("shop:1"), 2, {}, []),
        (program("shop:2"), program("shop:1"), 1, {}, ERASES),
        (program("shop:2"), program("shop:1"), 2, {"clusterIP": "None"}, ERASES),
        (program("shop:2"), program("shop:1"), 2, {"selector": {"app": "other"}}, ERASES),
        (program("shop", args=["ledger"]), program("shop", args=["web"]), 2, {}, ERASES),
        (REDIS, REDIS, 2, {}, ERASES),
    ],
)
def test_a_canary_is_as_replaceable_as_the_replicas_beside_it(api, harms, canary, stable, replicas, service, expected):
    labels = {"app": "shop", "pod-template-hash": "1"}
    uids = deploy(api, canary, name="canary-1", labels=labels)
    deploy(api, stable, replicas, name="stable-1", labels=labels)
    api.objects[f"{NAMESPACE}/services/shop"] = {"spec": {"selector": {"app": "shop"}} | service}
    assert harms(kill(uids)) == expected
    api.objects[f"{PODS}/{uids[0]}"]["metadata"]["labels"] = labels | {"role": "own"}
    api.objects[f"{NAMESPACE}/services/own"] = {"spec": {"selector": {"role": "own"}}}
    assert harms(kill(uids)) == ERASES


@pytest.mark.parametrize(
    ("kind", "restart_policy", "fault", "expected"),
    [
        ("Job", "Never", kill, [Harm.ENDS_JOB]),
        ("Job", "OnFailure", restart, [Harm.ENDS_JOB]),
        ("Job", "Never", cut_power, [Harm.ENDS_JOB]),
        ("Job", "Never", freeze, []),
        ("Workflow", "Never", kill, [Harm.ENDS_JOB]),
        ("", "Always", cut_power, [Harm.ENDS_UNMANAGED_POD]),
        ("", "Never", restart, [Harm.ENDS_UNMANAGED_POD]),
        ("", "Always", restart, []),
    ],
)
def test_no_policy_lets_a_fault_end_a_job_or_an_unmanaged_pod(api, harms, kind, restart_policy, fault, expected):
    uids = deploy(api, UNKNOWN | {"restartPolicy": restart_policy}, kind=kind, node="worker-9")
    assert harms(fault(uids), disposable=["*/*"]) == expected


def test_finished_jobs_and_probe_pods_do_not_keep_a_node_from_failing(api, harms):
    deploy(api, UNKNOWN, kind="", name="probe", node="worker-9", labels={"app.kubernetes.io/managed-by": "evenkeel"})
    [job] = deploy(api, UNKNOWN, kind="Job", node="worker-9")
    api.objects[f"{PODS}/{job}"]["status"] = {"phase": "Succeeded"}
    assert harms(cut_power([])) == []


@pytest.mark.parametrize(
    ("finalizer", "fault", "expected"),
    [
        ("example.com/deregister", kill, [Harm.HELD_BY_FINALIZER]),
        ("example.com/deregister", roll_out, [Harm.HELD_BY_FINALIZER]),
        ("example.com/deregister", restart, []),
        ("foregroundDeletion", kill, []),
    ],
)
def test_a_pod_is_not_deleted_if_a_finalizer_may_hold_it(api, harms, finalizer, fault, expected):
    uids = deploy(api, UNKNOWN, 2, "StatefulSet", finalizers=[finalizer])
    assert harms(fault(uids), disposable=["*/*"]) == expected


@pytest.mark.parametrize(
    ("spec", "replicas", "kind", "fault", "is_refused"),
    [
        (ON_CLAIM, 1, "ReplicaSet", kill, True),
        (ON_CLAIM, 1, "ReplicaSet", roll_out, True),
        (ON_CLAIM, 1, "ReplicaSet", restart, False),
        (ON_CLAIM, 1, "ReplicaSet", cut_power, False),
        (program(volumes={"/srv": CLAIM}), 2, "ReplicaSet", kill, False),
        (ON_CLAIM | {"terminationGracePeriodSeconds": 0}, 1, "StatefulSet", roll_out, True),
    ],
)
def test_a_volume_gets_no_second_writer(api, harms, spec, replicas, kind, fault, is_refused):
    footprint = fault(deploy(api, spec, replicas, kind, node="worker-9"))
    assert harms(footprint, disposable=["reference/*"]) == ([Harm.SECOND_WRITER] if is_refused else [])
    assert harms(footprint, disposable=["reference/app"]) == []
    api.objects[f"{NAMESPACE}/persistentvolumeclaims/data"] = {"spec": {"accessModes": ["ReadWriteOncePod"]}}
    assert harms(footprint) == []


def refusals_of(name, settings, *, disposable_cluster=False):
    """Return why the fault or file `name` would not be injected, although every outage is accepted."""
    experiment, fault = runner.find_experiment(name, "")
    run = preparation.open_run(experiment, replace(settings, accept_outage=True), fault)
    run.context.cluster.disposable = disposable_cluster
    victim = selection.select(run.context, fault)
    radius = consent.blast_radius(run.context, fault, victim, run.profile.disruption.disposable_data)
    return injection.refusals(run, victim, radius)


def with_policy(settings, folder, line):
    file = folder / f"{len(line)}.yaml"  # a policy is cached by its path
    file.write_text(f"extends: lab\ninside: []\n{line}\n")
    return replace(settings, policy=str(file))


@pytest.mark.parametrize("fault", ["pod-kill", "rolling-update", "node-pods-kill", "node-drain", "node-power-cut"])
def test_the_refusal_shows_the_line_of_the_policy_that_lifts_it(api, settings, tmp_path, fault):
    as_web(api, REDIS, 1)
    beyond = f"disruption: {{beyond: [{runner.find_experiment(fault, '')[1].id}]}}"
    [refusal] = refusals_of(fault, with_policy(settings, tmp_path, beyond))
    assert refusal.harm is Harm.ERASES_DATA
    assert refusals_of(fault, with_policy(settings, tmp_path, refusal.remedy.split("`")[1])) == []
    assert refusals_of(fault, settings, disposable_cluster=True) == []


def test_a_refused_run_changes_nothing(api, settings):
    as_web(api, POSTGRES, 1)
    result = runner.run("pod-kill", replace(settings, accept_outage=True))
    assert "disposable_data: [reference/web]" in result.reason
    assert [change for change in api.changed if "/reference/" in change] == []


@pytest.mark.parametrize(("kind", "harm"), [("Job", Harm.ENDS_JOB), ("", Harm.ENDS_UNMANAGED_POD)])
def test_a_drain_spares_the_jobs_and_unmanaged_pods_of_bystanders(api, settings, kind, harm):
    for number in (1, 2, 3):
        deploy(api, UNKNOWN, kind=kind, name=f"backup-{number}", node=f"worker-{number}")
    assert [refusal.harm for refusal in refusals_of("node-drain", settings)] == [harm]


@pytest.mark.parametrize(
    ("step", "is_refused"),
    [
        (terminate(ns="reference", label_selector="app=web"), True),
        (terminate(ns="reference", name_pattern="web-"), False),
        (python("chaosk8s.deployment.actions.scale_deployment", ns="reference", name="web", replicas=3), False),
        (terminate(ns="reference", name_pattern="${later}"), True),
        (python("chaosk8s.node.actions.drain_nodes", name="worker-1"), True),
        (shell("kubectl -n reference delete pod -l app=web"), True),
        (shell("kubectl drain worker-1"), True),
    ],
)
def test_a_users_file_is_checked_for_every_pod_that_it_may_hit(api, settings, tmp_path, step, is_refused):
    deploy(api, UNKNOWN, kind="Job", name="migrate", labels={"app": "web"})
    refusals = refusals_of(own_files.write(tmp_path, method=[step]), settings)
    assert [refusal.harm for refusal in refusals] == ([Harm.ENDS_JOB] if is_refused else [])


def test_a_users_file_does_not_scale_up_the_only_writer_of_a_volume(api, settings, tmp_path):
    as_web(api, ON_CLAIM, 1)
    step = python("chaosk8s.deployment.actions.scale_deployment", ns="reference", name="web", replicas=2)
    refusals = refusals_of(own_files.write(tmp_path, method=[step]), settings)
    assert [refusal.harm for refusal in refusals] == [Harm.SECOND_WRITER]


@pytest.mark.parametrize(
    ("running", "replicas", "per_pod", "is_refused"),
    [
        (1, 2, [], True),
        (0, 2, [], True),
        (1, "${n}", [], True),
        (0, 1, [], False),
        (2, 3, [], False),
        (1, 2, ["v0"], False),
    ],
)
def test_scaling_up_a_stateful_set_adds_no_second_writer(
    api, settings, tmp_path, running, replicas, per_pod, is_refused
):
    deploy(api, ON_CLAIM, running, "StatefulSet", "db", labels={"app": "db"})
    spec = {"replicas": running, "selector": {"matchLabels": {"app": "db"}}, "template": {"spec": ON_CLAIM}}
    spec["volumeClaimTemplates"] = [{"metadata": {"name": name}} for name in per_pod]
    manifest = {"metadata": {"name": "db", "namespace": "reference"}, "spec": spec}
    api.objects["/apis/apps/v1/namespaces/reference/statefulsets/db"] = manifest
    step = python("chaosk8s.statefulset.actions.scale_statefulset", ns="reference", name="db", replicas=replicas)
    refusals = refusals_of(own_files.write(tmp_path, method=[step]), settings)
    assert [refusal.harm for refusal in refusals] == ([Harm.SECOND_WRITER] if is_refused else [])


def action(name, /, **arguments):
    return python(f"chaosk8s.{name.replace('.', '.actions.')}", **{"ns": "reference"} | arguments)


EDIT = action("crd.patch_custom_object", group="apps", version="v1", plural="deployments", name="web")


@pytest.mark.parametrize(
    ("method", "rollbacks", "is_refused"),
    [
        ([python("chaosk8s.namespace.actions.delete_namespace", name="reference")], [], True),
        (
            [action("deployment.delete_deployment", name="web")],
            [action("deployment.create_deployment", spec_path="load.yaml")],
            True,
        ),
        ([], [action("deployment.delete_deployment", name="web")], True),
        ([action("deployment.delete_deployment")], [], True),
        ([action("secret.delete_secret", name="${later}")], [], True),
        ([EDIT], [], True),
        ([EDIT], [EDIT], False),
        (
            [action("deployment.create_deployment", spec_path="load.yaml")],
            [action("deployment.delete_deployment", name="load")],
            False,
        ),
        ([action("networking.deny_all_egress")], [action("networking.remove_deny_all_egress")], False),
        ([action("networking.deny_all_egress")], [], True),
        ([action("networking.deny_all_egress")], [action("networking.remove_deny_all_ingress")], True),
        ([action("networking.deny_all_egress"), action("networking.remove_deny_all_egress")], [], True),
    ],
)
def test_a_users_file_deletes_exactly_what_it_has_created(api, settings, tmp_path, method, rollbacks, is_refused):
    api.objects[NAMESPACE] = {"metadata": {"name": "reference"}}
    file = own_files.write(tmp_path, method=method, rollbacks=rollbacks)
    assert [refusal.harm for refusal in refusals_of(file, settings)] == ([Harm.ONE_WAY_CHANGE] if is_refused else [])
    assert refusals_of(file, settings, disposable_cluster=True) == []


@pytest.mark.parametrize(("replicas", "is_refused"), [(1, True), ("${later}", True), (3, False)])
def test_a_users_file_does_not_delete_volumes_by_scaling(api, settings, tmp_path, replicas, is_refused):
    spec = {"replicas": 2, "persistentVolumeClaimRetentionPolicy": {"whenScaled": "Delete"}}
    api.objects["/apis/apps/v1/namespaces/reference/statefulsets/db"] = {"metadata": {"name": "db"}, "spec": spec}
    step = python("chaosk8s.statefulset.actions.scale_statefulset", ns="reference", name="db", replicas=replicas)
    plan = runner.plan(own_files.write(tmp_path, method=[step]), replace(settings, accept_outage=True))
    assert ["whenScaled" in refusal for refusal in plan.refusals] == ([True] if is_refused else [])


@pytest.mark.parametrize(("disposable_data", "is_deleted"), [([], False), (["reference/web"], True)])
def test_the_rollback_of_a_patch_keeps_a_restarted_pod_with_data(api, settings, tmp_path, disposable_data, is_deleted):
    as_web(api, POSTGRES, 1)
    api.objects[f"{PODS}/web-0"]["spec"]["containers"][0]["envFrom"] = [{"configMapRef": {"name": "settings"}}]
    path = f"{NAMESPACE}/configmaps/settings"
    metadata = {"name": "settings", "namespace": "reference", "uid": "1"}
    api.objects[path] = {"apiVersion": "v1", "kind": "ConfigMap", "metadata": metadata}
    stale = [api.objects[f"{PODS}/web-0"]["metadata"]["uid"]]
    edit.Edit(forward={"data": {"mode": "new"}}, is_undone=True, stale=stale).save(tmp_path / "edit")
    with nullcontext() if is_deleted else pytest.raises(IncompleteRollbackError, match="disposable_data"):
        edit.undo(settings.open_cluster(), path, "1", str(tmp_path / "edit"), None, True, disposable_data)
    assert (f"DELETE {PODS}/web-0" in api.changed) == is_deleted
