"""A run's rollbacks are recorded in the cluster, so another machine can finish them once the run is dead."""

from __future__ import annotations

import inspect
import json
from concurrent.futures import ThreadPoolExecutor
from datetime import UTC, datetime, timedelta
from pathlib import Path
from typing import Any

import pytest
from msgspec.structs import fields

from evenkeel.chaos.context.application import parse
from evenkeel.chaos.experiment import role
from evenkeel.chaos.faults import catalogue
from evenkeel.chaos.faults.nodes.eviction import cordon
from evenkeel.chaos.safety import earlier_runs, lease, portable, records, safety_session
from evenkeel.chaos.safety.guard import GuardError
from evenkeel.chaos.safety.journal import Entry
from evenkeel.chaos.safety.records import Record, Step
from evenkeel.chaos.safety.rollback import Rollback, action_modules, resolve
from evenkeel.kube.clusters.cluster import ClusterError
from evenkeel.kube.clusters.kubeconfig import KubeconfigCluster
from tests.chaos.safety import shared_cluster
from tests.chaos.safety.shared_cluster import PASSWORD, Cluster, command

pytestmark = pytest.mark.integration

server = shared_cluster.server
cluster = shared_cluster.cluster

UNCORDON = Step(1, "uncordon a", "uncordon-node", {"node": "a"})


def plant(cluster: Cluster, namespace: str, *steps: Step, home: str = "") -> None:
    record = Record(holder="run-1 on ci", home=home or namespace, steps=list(steps))
    records.write(cluster.rest, namespace, "run-1", record)


def plant_lease(cluster: Cluster, *, age_s: float, duration_s: int) -> None:
    renewed = (datetime.now(UTC) - timedelta(seconds=age_s)).strftime("%Y-%m-%dT%H:%M:%S.%fZ")
    spec = {"holderIdentity": "run-1 on ci", "leaseDurationSeconds": duration_s, "renewTime": renewed}
    path = "/apis/coordination.k8s.io/v1/namespaces/evenkeel/leases"
    cluster.rest.post(path, {"metadata": {"name": lease.LEASE_NAME}, "spec": spec})


def opened(kubeconfig: Path, confined_to: str = "") -> KubeconfigCluster:
    handle = KubeconfigCluster.open(kubeconfig, None)
    handle.confined_to = confined_to
    return handle


@pytest.mark.parametrize(("change", "confined"), [("cordon", False), ("rollout", False), ("endpoint", True)])
def test_a_run_that_vanished_with_its_machine_is_healed_from_a_fresh_one(
    cluster: Cluster, change: str, confined: bool
) -> None:
    account = cluster.editor if confined else cluster.admin
    cluster.disrupt(change, account, confined=confined).vanish()
    cluster.observe_generation()
    assert PASSWORD not in str(records.read(cluster.rest, "evenkeel"))
    code, output = command(account, "heal")
    assert code == 0, output
    assert (cluster.changes(), cluster.own_objects()) == ([], [])
    assert command(account, "heal") == (0, "nothing to roll back")


def test_the_shipped_role_can_record_and_heal_a_rollout(cluster: Cluster) -> None:
    cluster.server.apply(role.manifests([catalogue.fault("F-26")], parse(cluster.shop.app)))
    token = cluster.server.kubectl("-n", "evenkeel", "create", "token", role.NAME).strip()
    account = cluster.server.write_kubeconfig(cluster.folder / "disruptor", {"token": token})
    cluster.disrupt("rollout", account).vanish()
    cluster.observe_generation()
    code, output = command(account, "heal")
    assert (code, cluster.changes(), cluster.own_objects()) == (0, [], []), output


def test_a_live_run_is_left_alone_and_the_next_run_heals_it_once_it_is_dead(
    cluster: Cluster, monkeypatch: pytest.MonkeyPatch
) -> None:
    machine = cluster.disrupt("endpoint", cluster.editor, confined=True)
    with monkeypatch.context() as patch:
        patch.setattr(lease, "EXPIRY_CONFIRMATION_S", 60.0)  # the watch ends at the first renewal
        patch.setattr(lease, "_age_s", lambda _: 86_400.0)  # this machine's clock is a day ahead
        code, output = command(cluster.admin, "heal", "-o", "json")
    assert (code, cluster.changes()) == (0, ["endpoint"]), output
    assert '"running"' in output
    machine.vanish()
    monkeypatch.setattr(lease, "_age_s", lambda _: 86_400.0)
    earlier_runs.finish(opened(cluster.editor, cluster.shop.namespace))
    assert (cluster.changes(), cluster.own_objects()) == ([], [])


def test_heal_waits_for_a_run_that_was_cancelled_a_moment_ago(
    cluster: Cluster, monkeypatch: pytest.MonkeyPatch
) -> None:
    machine = cluster.disrupt("endpoint", cluster.editor, confined=True)
    monkeypatch.setenv("EVENKEEL_STATE", str(machine.folder / "state"))
    monkeypatch.setattr("evenkeel.chaos.safety.leftovers.CANCELLATION_DELAY_S", 60.0)  # for a busy machine
    machine.process.terminate()
    code, output = command(cluster.editor, "heal")
    assert (code, cluster.changes(), cluster.own_objects()) == (0, [], []), output


def test_a_journal_is_healed_after_the_jobs_kubeconfig_was_deleted(
    cluster: Cluster, monkeypatch: pytest.MonkeyPatch
) -> None:
    machine = cluster.disrupt("endpoint", cluster.editor, confined=True)
    machine.kill()
    (machine.folder / cluster.editor.name).unlink()
    monkeypatch.setenv("EVENKEEL_STATE", str(machine.folder / "state"))
    code, output = command(cluster.editor, "heal")
    assert (code, cluster.changes(), cluster.own_objects()) == (0, [], []), output


def test_of_two_healers_only_one_rolls_back(cluster: Cluster) -> None:
    cordon(cluster.rest, "a")
    plant(cluster, "evenkeel", UNCORDON)
    plant_lease(cluster, age_s=3600, duration_s=60)
    with ThreadPoolExecutor() as pool:
        healers = [pool.submit(earlier_runs.heal_records, opened(cluster.admin), [], 60.0) for _ in range(2)]
    outcomes = [outcome for healer in healers for outcome in healer.result()]
    assert [(outcome.undone, outcome.failed) for outcome in outcomes] == [(["uncordon a"], [])]
    assert (cluster.changes(), cluster.own_objects()) == ([], [])


def test_a_run_whose_fault_may_keep_it_from_the_api_gets_more_time(cluster: Cluster) -> None:
    handle = opened(cluster.admin)
    session = safety_session.for_cluster(handle)
    try:
        session.acquire_lease(cluster.rest)
        entry = session.journal.record("F-05", Rollback(text="switch a on again", action="power-on-nodes"))
        session.guard.check()
        session.lease.stop_renewing()
        holder = lease.RunLease(cluster.rest, "healer").take_over()
        assert holder is not None
        assert holder.expires_in_s > lease.DURATION_S
        session.journal.dismiss(entry, "")
    finally:
        safety_session.end(handle)
    assert cluster.own_objects() == []


def test_nothing_is_changed_if_the_record_cannot_be_written(cluster: Cluster) -> None:
    rule = {"apiGroups": ["coordination.k8s.io"], "resources": ["leases"], "verbs": ["*"]}
    path = "/apis/rbac.authorization.k8s.io/v1/clusterroles"
    cluster.rest.post(path, {"metadata": {"name": "leases"}, "rules": [rule]})
    handle = opened(cluster.account("limited", "leases"), cluster.shop.namespace)
    try:
        with pytest.raises(GuardError, match="can't be recorded"):
            safety_session.for_cluster(handle).acquire_lease(handle.rest())
    finally:
        safety_session.end(handle)
    assert cluster.own_objects() == []


def test_a_failed_rollback_keeps_new_runs_out_until_it_is_dismissed(
    cluster: Cluster, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(earlier_runs, "TIMEOUT_S", 0.0)
    namespace = cluster.shop.namespace
    arguments = {"path": cluster.service, "uid": "1", "edit_file": "not JSON"}
    plant(cluster, namespace, Step(4, "restore web", "undo-patch", arguments))
    with pytest.raises(ClusterError, match="not started"):
        earlier_runs.finish(opened(cluster.editor, namespace))
    code, output = command(cluster.editor, "heal", "--timeout=0")
    assert code == 1
    assert "--dismiss run-1:4" in output
    for _ in range(2):
        assert command(cluster.editor, "heal", "--dismiss=run-1:4")[0] == 0
    assert cluster.own_objects() == []


@pytest.mark.parametrize("claims_the_cluster", [False, True])
def test_an_administrator_does_nothing_for_a_record_that_its_writer_could_not_do(
    cluster: Cluster, claims_the_cluster: bool, tmp_path: Path
) -> None:
    namespace, file = cluster.shop.namespace, tmp_path / "private"
    file.write_text("{}")
    cordon(cluster.rest, "a")
    binding = f"/apis/rbac.authorization.k8s.io/v1/namespaces/{namespace}/rolebindings/editor-0"
    uid = cluster.shop.read(binding)["metadata"]["uid"]
    edit = json.dumps({"forward": {"metadata": {}}, "backward": {"metadata": {"labels": {"planted": "yes"}}}})
    calls: list[tuple[str, dict[str, Any]]] = [
        ("uncordon-node", {"node": "a"}),
        ("undo-patch", {"path": binding, "uid": uid, "edit_file": edit}),
        ("undo-patch", {"path": "/api/v1/namespaces/default/services/kubernetes", "uid": "1", "edit_file": edit}),
        ("undo-patch", {"path": f"{cluster.service}/../../../default/pods/x", "uid": "1", "edit_file": edit}),
        ("delete-surplus-pod", {"namespace": "kube-system", "pod": "etcd"}),
        ("delete-trial-pod", {"namespace": "kube-system", "pod": "etcd"}),
        ("delete-probe-pods", {"namespace": "kube-system", "run": "x"}),
        ("delete-load-namespace", {"namespace": "evenkeel-load-0a"}),
        ("run-chaos-toolkit-rollbacks", {"pending": str(file), "scaled": [], "nodes": []}),
        ("stop-load-generator", {"pid": 0, "began": 0}),
        ("power-on-nodes", {"nodes": ["a"]}),
    ]
    steps = [Step(number, "mend\x1b[2J", *call) for number, call in enumerate(calls)]
    plant(cluster, namespace, *steps, home="evenkeel" if claims_the_cluster else "")
    code, output = command(cluster.admin, "heal")
    assert code == 1
    assert output.count("may not ask for this") == len(calls)
    assert "\x1b" not in output
    assert (cluster.changes(), file.read_text()) == (["cordon"], "{}")


def test_a_file_that_a_record_names_is_not_touched(cluster: Cluster, tmp_path: Path) -> None:
    (file := tmp_path / "private").write_text("{}")
    arguments = {"path": cluster.service, "uid": "1", "edit_file": str(file)}
    plant(cluster, cluster.shop.namespace, Step(1, "restore web", "undo-patch", arguments))
    assert command(cluster.admin, "heal", "--timeout=0")[0] == 1
    assert file.read_text() == "{}"


def test_an_unreadable_record_is_reported_and_can_be_dismissed(cluster: Cluster) -> None:
    cluster.shop.create("secrets", records.SECRET_NAME, stringData={"run-1": '{"version": 99}'})
    earlier_runs.finish(opened(cluster.editor, cluster.shop.namespace))
    assert command(cluster.editor, "heal")[0] == 1
    assert command(cluster.editor, "heal", "--dismiss=run-1")[0] == 0
    assert cluster.own_objects() == []


def steps_of(change: Rollback, home: str = "evenkeel") -> list[tuple[str, str]]:
    entry = Entry(id=1, fault="F-00", rollback=change, at="")
    return [(namespace, step.action) for namespace, step in portable.steps(entry, home)]


def test_a_users_file_is_recorded_by_namespace_and_without_its_own_rollbacks() -> None:
    scaled = [{"kind": "deployments", "namespace": "shop", "name": "web", "replicas": 2, "scaled_to": 0}]
    args = {"pending": "/state/1.pending", "scaled": scaled, "nodes": ["a"]}
    change = Rollback(text="undo", action="run-chaos-toolkit-rollbacks", args=args, runs_user_code=True)
    restore = "restore-replicas-and-schedulability"
    assert steps_of(change) == [("evenkeel", restore), ("shop", restore), ("evenkeel", "")]


def test_the_checked_arguments_are_those_of_the_actions() -> None:
    assert action_modules().keys() >= portable.NOT_RECORDED | portable.UNDONE_BY_TIMER
    for action, arguments in {**portable.ARGUMENTS, "restore-deployment": portable._Rollout}.items():
        parameters = inspect.signature(resolve(action)).parameters.keys() - {"cluster", "namespace"}
        withheld = {"manager"} if action == "uncordon-node" else set()  # or a record could end anybody's cordon
        # `journal_versions.without_hold` takes `min_ready_s` from the records that have it.
        assert {field.name for field in fields(arguments)} - {"namespace", "min_ready_s"} == parameters - withheld, (
            action
        )
