"""No pod runs beside a successor that shares its volume or identity."""

from __future__ import annotations

import re
from pathlib import Path
from typing import Any

import msgspec
import pytest
from msgspec.structs import replace

import evenkeel.chaos
from evenkeel.chaos.context.settings import Settings
from evenkeel.chaos.experiment import runner
from evenkeel.chaos.prove.run import health
from evenkeel.chaos.safety import overlap
from evenkeel.kube.clusters.cluster import ClusterError
from evenkeel.kube.objects.pod import Pod
from tests.chaos import own_files
from tests.chaos.fake_api import PODS, FakeApi
from tests.chaos.own_files import http, python, shell, terminate

CLAIM = {"persistentVolumeClaim": {"claimName": "data"}}


def volume_spec(source: dict[str, Any], **mount: Any) -> dict[str, Any]:
    return {
        "volumes": [{"name": "data", **source}],
        "containers": [{"name": "app", "volumeMounts": [{"name": "data", **mount}]}],
    }


def pod_of(kind: str, **spec: Any) -> Pod:
    metadata = {"name": "db-0", "ownerReferences": [{"kind": kind, "name": "db", "controller": True}]}
    return msgspec.convert({"metadata": metadata, "spec": spec}, Pod)


@pytest.mark.parametrize(
    ("pod", "grace_s"),
    [
        (pod_of("StatefulSet"), 1),
        (pod_of("StrimziPodSet"), 1),
        (pod_of("ReplicaSet", **volume_spec(CLAIM)), 1),
        (pod_of("ReplicaSet", **volume_spec({"cephfs": {}})), 1),
        (pod_of("DaemonSet", **volume_spec({"hostPath": {"path": "/var/db"}})), 1),
        (pod_of("ReplicaSet", **volume_spec(CLAIM, readOnly=True)), 0),
        (pod_of("ReplicaSet", **volume_spec({"emptyDir": {}})), 0),
        (pod_of("ReplicaSet", **volume_spec({"downwardAPI": {}})), 0),
    ],
)
def test_only_a_pod_that_shares_nothing_with_its_successor_is_force_deleted(pod: Pod, grace_s: int) -> None:
    assert overlap.grace_period_s(pod, kill=True) == grace_s


@pytest.mark.parametrize(("own_s", "grace_s"), [(0, 1), (45, 45)])
def test_a_graceful_deletion_is_never_a_forced_one(own_s: int, grace_s: int) -> None:
    assert overlap.grace_period_s(pod_of("StatefulSet", terminationGracePeriodSeconds=own_s)) == grace_s


def test_no_fault_deletes_a_users_pod_by_itself() -> None:
    files = Path(evenkeel.chaos.__file__).parent.rglob("*.py")
    assert [file for file in files if re.search(r'delete_by_uid\(\s*resource_path\("pods"', file.read_text())] == []


def test_neither_a_repair_nor_a_surplus_pod_adds_a_writer(api: FakeApi, settings: Settings) -> None:
    api.objects[f"{PODS}/web-0"]["spec"] |= volume_spec(CLAIM)
    with pytest.raises(ClusterError):
        health.restart(settings, settings.applications[0], lambda: False)
    assert not runner.plan("surplus-pod", settings).planned_action
    assert api.changed == []


@pytest.mark.parametrize(
    ("step", "is_refused"),
    [
        (terminate(ns="reference", grace_period=0), True),
        (terminate(ns="reference", grace_period="${later}"), True),
        (terminate(ns="reference", grace_period=0, name_pattern="web-1"), False),
        (terminate(ns="reference", grace_period=1), False),
        (terminate(ns="reference"), False),
        (python("chaosk8s.pod.actions.terminate_pods", ns="reference", qty="${later}", grace_period=0), True),
        (python("chaosk8s.node.actions.delete_nodes"), True),
        (http("DELETE", f"http://127.0.0.1:8001{PODS}/web-0?gracePeriodSeconds=0"), True),
        (shell("kubectl -n reference delete pod web-0 --force"), True),
        (shell("kubectl delete pod web-0 --grace-period 0 --force"), True),
        (shell("kubectl -n reference delete pod web-0 --grace-period=1 --force"), False),
        (shell("kubectl drain worker-1 --grace-period=0"), True),
        (shell("kubectl drain worker-1 --force"), False),
        (shell("kubectl taint nodes worker-1 node.kubernetes.io/out-of-service=x:NoExecute"), True),
    ],
)
def test_a_file_that_may_force_delete_a_stateful_pod_is_refused_despite_consent(
    api: FakeApi, settings: Settings, tmp_path: Path, step: own_files.Step, is_refused: bool
) -> None:
    api.objects[f"{PODS}/web-0"]["metadata"]["ownerReferences"][0]["kind"] = "StatefulSet"
    api.spec["replicas"] = 3
    api.objects[f"{PODS}/web-0"]["spec"] |= volume_spec(CLAIM, mountPath="/data")
    api.objects["/api/v1/namespaces/reference/persistentvolumeclaims/data"] = {"metadata": {"name": "data"}}
    plan = runner.plan(own_files.write(tmp_path, method=[step]), replace(settings, accept_outage=True))
    assert bool(plan.refusals) == is_refused, plan.refusals
