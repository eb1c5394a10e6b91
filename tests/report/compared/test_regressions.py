"""Beside a new failure, a run says what has changed since that test last passed."""

from __future__ import annotations

import json
from copy import deepcopy
from datetime import UTC, datetime

import pytest
from msgspec.structs import replace

from evenkeel.audit import inventory
from evenkeel.base import profile as profiles
from evenkeel.base.result.matrix import Dependency, Matrix, Row, Strength
from evenkeel.kube.objects.cluster import Secret
from evenkeel.kube.snapshot import manifests
from evenkeel.kube.snapshot.snapshot import Snapshot
from evenkeel.report import regressions, runs, wording
from tests.report.history.synthetic_runs import replica_control, write_runs
from tests.report.history.test_weaknesses import FAIL, PASS, audit, generated_test_passed, proved

SECRET = "hunter2"
CONTAINER = {
    "name": "web",
    "image": "web:1",
    "args": [SECRET],
    "env": [{"name": "KEY", "value": SECRET}],
    "lifecycle": {"preStop": {"exec": {"command": ["drain", SECRET]}}},
    "readinessProbe": {"httpGet": {"port": 80, "path": f"/{SECRET}", "httpHeaders": [{"name": "a", "value": SECRET}]}},
}


def recorded(name="web", *, revision=6, template="aaa", digest="sha256:1", unreadable=None, **container):
    """Return the inventory of a cluster with one Deployment, which Helm has installed."""
    labels = {"app": name, "pod-template-hash": template}
    spec = {"containers": [deepcopy(CONTAINER) | container]}
    release = {"owner": "helm", "name": name}
    objects = [
        ("apps/v1", "Deployment", name, {"annotations": {"meta.helm.sh/release-name": name}}),
        ("apps/v1", "ReplicaSet", f"{name}-{template}", owned_by("Deployment", name)),
        ("v1", "Pod", f"{name}-0", {"labels": labels} | owned_by("ReplicaSet", f"{name}-{template}")),
        ("v1", "Secret", "old", {"labels": release | {"status": "superseded", "version": "1"}}),
        ("v1", "Secret", "new", {"labels": release | {"status": "deployed", "version": str(revision)}}),
    ]
    bodies = {
        "Deployment": {"spec": {"replicas": 2, "template": {"metadata": {"labels": labels}, "spec": spec}}},
        "Pod": {"spec": spec, "status": {"containerStatuses": [{"name": "web", "imageID": f"web@{digest}"}]}},
    }
    reader = manifests.Reader()
    for version, kind, object_name, metadata in objects:
        head = {"apiVersion": version, "kind": kind, "metadata": {"name": object_name, "namespace": "shop"} | metadata}
        reader.add_document(head | bodies.get(kind, {}), "cluster", 1)
    taken = datetime(2026, 1, 1, tzinfo=UTC)
    snapshot = Snapshot(manifests.snapshot(reader).objects, source="saved", taken=taken, unreadable=unreadable or {})
    return inventory.take(snapshot, profiles.load("kubeadm"))


def owned_by(kind, name):
    return {"ownerReferences": [{"apiVersion": "apps/v1", "kind": kind, "name": name, "controller": True}]}


def diff_of(tmp_path, *nights):
    file = write_runs(tmp_path, nights) / nights[-1].id / runs.RUN_FILE
    return regressions.diff_with_causes(runs.find_previous_run(file, nights[-1]), nights[-1], file)


def changes(tmp_path, before, after, **fields):
    nights = replace(proved(0, PASS), inventory=before), replace(proved(1, FAIL), inventory=after, **fields)
    [regression] = diff_of(tmp_path, *nights).regressions
    return regression.changes


def test_a_weakness_that_a_helm_change_brings_back(tmp_path):
    fixed = replace(proved(1, PASS), inventory=recorded())
    broken = replace(proved(3, FAIL), inventory=recorded(revision=7, template="bbb", lifecycle=None))
    text = wording.describe_diff(diff_of(tmp_path, proved(0, FAIL), fixed, audit(2, PASS), broken))
    assert "cut-at-shutdown Deployment shop/web has returned; it last passed on 2026-03-02" in text
    assert "shop/web, from Helm revision 6 to 7: the preStop hook of container web was removed." in text


@pytest.mark.parametrize(
    ("change", "words"),
    [
        ({"digest": "sha256:2"}, "the image digest of container web changed from sha256:1 to sha256:2"),
        ({"template": "bbb", "args": ["other"]}, "the pod template changed in a field that is not recorded"),
        ({"resources": {"limits": {"memory": "1Gi"}}}, "the resource limit of container web was added (memory 1Gi)"),
        ({"revision": 7}, "no recorded setting changed"),
    ],
)
def test_each_kind_of_change_is_named(tmp_path, change, words):
    [found] = changes(tmp_path, recorded(), recorded(**change))
    assert words in found


def test_no_change_differs_from_no_record(tmp_path):
    assert changes(tmp_path / "same", recorded(), recorded()) == []
    assert changes(tmp_path / "older", {}, recorded()) is None


def test_what_could_not_be_read_was_not_removed(tmp_path):
    assert changes(tmp_path, recorded(), recorded(unreadable={Secret: "forbidden"})) == []


def test_a_dependency_counts_and_a_neighbour_does_not(tmp_path):
    needs_db = [Dependency(service="shop/db", strength=next(iter(Strength)), evidence="")]
    rows = [
        Row(name=f"shop/{name}", workloads=[f"Deployment shop/{name}"], depends_on=needs_db * (name == "web"))
        for name in ("web", "db", "blog")
    ]
    before = recorded() | recorded("db") | recorded("blog")
    after = recorded() | recorded("db", image="web:2") | recorded("blog", image="web:2")
    [found] = changes(tmp_path, before, after, matrix=Matrix(rows=rows))
    assert found == "Deployment shop/db: the image of container web changed from web:1 to web:2"


def test_a_failure_that_goes_on_is_no_regression(tmp_path):
    assert diff_of(tmp_path / "a", proved(0, PASS), proved(1, FAIL), proved(2, FAIL)).regressions == []


def test_a_weakness_returns_after_its_generated_test_has_closed_it(tmp_path):
    diff = diff_of(tmp_path, proved(0, FAIL), generated_test_passed(1), proved(2, FAIL))
    assert [regression.has_returned for regression in diff.regressions] == [True]
    assert "nothing is worse" not in wording.describe_diff(diff)


def test_the_inventory_has_no_secret():
    assert "the preStop hook of container web" in (text := json.dumps(recorded()))
    assert SECRET not in text


@pytest.mark.parametrize("subject", ["PodDisruptionBudget shop/web", "PodDisruptionBudget shop/budget"])
def test_a_finding_on_another_object_is_explained_by_the_workloads_around_it(subject):
    before, after = audit(0, PASS), audit(1, PASS)
    before.controls, after.controls = [replica_control(PASS)], [replica_control(FAIL, subject)]
    before.inventory, after.inventory = recorded(), recorded(image="web:2")
    [regression] = regressions.diff_with_causes(before, after, None).regressions
    assert "web:2" in " ".join(regression.changes)
