"""`chaos.patched` and `chaos.observe` on a real API server. The tests act as its controllers and kubelets."""

from __future__ import annotations

import json
import logging
import secrets
import subprocess
import sys
import threading
import time
from base64 import b64encode
from collections.abc import Callable, Iterator
from contextlib import ExitStack, contextmanager, suppress
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import pytest
from msgspec import to_builtins
from msgspec.structs import replace

from evenkeel.chaos.context.application import Application
from evenkeel.chaos.context.experiment_context import ExperimentContext
from evenkeel.chaos.context.settings import Settings
from evenkeel.chaos.experiment import runner
from evenkeel.chaos.experiment.steps import stop_conditions, sustaining
from evenkeel.chaos.faults.changes import edit, revision_history, rollout, stale_pods
from evenkeel.chaos.faults.changes.observed import ObservedChange
from evenkeel.chaos.faults.changes.patch import Patch
from evenkeel.chaos.faults.fault import Timing
from evenkeel.chaos.faults.files import custom
from evenkeel.chaos.faults.nodes import eviction
from evenkeel.chaos.faults.pods import rollback_progress
from evenkeel.chaos.history import follower
from evenkeel.chaos.safety import safety_session
from evenkeel.chaos.safety.monitor import StopCondition
from evenkeel.chaos.safety.rollback import IncompleteRollbackError, RollbackError
from evenkeel.kube import api_resources, field_managers
from evenkeel.kube.access import ClusterError
from evenkeel.kube.rest import Rest, resource_path
from evenkeel.testing import Chaos
from tests import apiserver

pytestmark = pytest.mark.integration

Failed = pytest.fail.Exception
READY = {"conditions": [{"type": "Ready", "status": "True"}]}
NODE = "/api/v1/nodes/a"
LABELS = {"app": "web", "tier": "front"}
CONTAINERS = {"containers": [{"name": "web", "image": "web:1"}], "automountServiceAccountToken": False}
NEW_TEMPLATE = {"template": {"metadata": {"annotations": {"version": "2"}}}}
DB = {
    "selector": {"matchLabels": {"app": "db"}},
    "template": {"metadata": {"labels": {"app": "db"}}, "spec": CONTAINERS},
}
UNDO_NEWEST = """
import pathlib, sys
from evenkeel.chaos.safety import journal, rollback
from evenkeel.kube.clusters import reopen
rollback.apply_rollback(journal.Journal(pathlib.Path(sys.argv[1])).pending()[0].rollback, reopen)
"""
DEFINITION = """
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {name: queues.GROUP}
spec:
  group: GROUP
  scope: Namespaced
  names: {kind: Queue, plural: queues}
  versions:
    - name: v1
      served: true
      storage: true
      schema: {openAPIV3Schema: {type: object, x-kubernetes-preserve-unknown-fields: true}}
"""


@pytest.fixture(scope="module")
def cluster(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Settings]:
    """Yield the settings for a server with two nodes. Its tests share one watchdog."""
    directory = tmp_path_factory.mktemp("changes")
    with apiserver.running() as server, pytest.MonkeyPatch.context() as monkeypatch:
        monkeypatch.setenv("EVENKEEL_STATE", str(directory / "state"))
        server.apply("---".join(DEFINITION.replace("GROUP", group) for group in ("one.example", "two.example")))
        server.kubectl("wait", "--for=condition=Established", "crd", "--all")
        settings = Settings(
            cluster="kubeconfig",
            kubeconfig=str(server.write_kubeconfig(directory / "kubeconfig", {"token": server.token})),
            context="test",
            context_named_by_user=True,
            profile="kubeadm",
            allow_disruption=True,
            run_directory=str(directory / "run"),
        )
        rest = Rest.for_cluster(settings.open_cluster())
        for name in "ab":
            # An object that is created without any field gets no field managers later.
            rest.post("/api/v1/nodes", {"metadata": {"name": name}, "spec": {"providerID": name}, "status": READY})
            rest.merge(f"/api/v1/nodes/{name}", {"spec": {"taints": None}})
        yield settings
        runner.clean_up(settings)


@dataclass
class Shop:
    """A namespace with the Deployment and the Service `web`, whose pods are on the node `a`."""

    rest: Rest
    namespace: str

    @property
    def app(self) -> str:
        return f"{self.namespace}/web"

    @property
    def deployment(self) -> str:
        return resource_path("apps/v1/deployments", self.namespace, "web")

    def create(self, collection: str, name: str = "web", **content: Any) -> str:
        self.rest.post(resource_path(collection, self.namespace), {"metadata": {"name": name}, **content})
        return resource_path(collection, self.namespace, name)

    def read(self, path: str) -> dict[str, Any]:
        return self.rest.get(path, dict[str, Any])

    def change_as(self, manager: str, path: str, patch: Any) -> None:
        self.rest.request("PATCH", path, {"fieldManager": manager}, patch, content_type="application/merge-patch+json")

    def pods(self) -> list[str]:
        path = resource_path("pods", self.namespace)
        return [f"{path}/{pod['metadata']['name']}" for pod in self.read(path)["items"]]

    def add_pod(self, name: str, kind: str = "ReplicaSet", owner: str = "web") -> str:
        reference = {"apiVersion": "apps/v1", "kind": kind, "name": owner, "uid": "1", "controller": True}
        metadata = {"name": name, "labels": LABELS, "ownerReferences": [reference]}
        pod = self.create("pods", name, metadata=metadata, spec={**CONTAINERS, "nodeName": "a"})
        self.rest.merge(f"{pod}/status", {"status": {"phase": "Running", **READY}})
        return pod

    def roll_out(self) -> None:
        """Report the Deployment's generation as seen, and then replace all of its pods."""
        deployment, old = self.read(self.deployment), self.pods()
        count, generation = deployment["spec"]["replicas"], deployment["metadata"]["generation"]
        self.rest.merge(f"{self.deployment}/status", {"status": {"observedGeneration": generation}})
        time.sleep(0.3 if old else 0)
        for _ in range(count):
            self.add_pod(f"web-{secrets.token_hex(4)}")
        for pod in old:
            self.rest.delete(pod, body={"gracePeriodSeconds": 0})
        counts = dict.fromkeys(("replicas", "readyReplicas", "availableReplicas", "updatedReplicas"), count)
        self.rest.merge(f"{self.deployment}/status", {"status": counts})

    def upgrade(self) -> None:
        self.rest.merge(f"{self.deployment}/status", {"status": {"updatedReplicas": 0}})
        self.rest.merge(self.deployment, {"spec": NEW_TEMPLATE})

    @contextmanager
    def controlled(self, every_s: float = 0.2) -> Iterator[None]:
        """Roll out each new generation from a thread."""
        ended = threading.Event()

        def control() -> None:
            while not ended.wait(every_s):
                deployment = self.read(self.deployment)
                if deployment["status"]["observedGeneration"] < deployment["metadata"]["generation"]:
                    self.roll_out()

        thread = threading.Thread(target=control)
        thread.start()
        try:
            yield
        finally:
            ended.set()
            thread.join()


@pytest.fixture
def shop(cluster: Settings) -> Shop:
    shop = Shop(Rest.for_cluster(cluster.open_cluster()), f"shop-{secrets.token_hex(4)}")
    shop.rest.post("/api/v1/namespaces", {"metadata": {"name": shop.namespace}})
    shop.create("serviceaccounts", "default")
    shop.create("services", spec={"selector": LABELS, "ports": [{"port": 80}]})
    template = {"metadata": {"labels": LABELS}, "spec": CONTAINERS}
    selector = {"matchLabels": {"app": "web"}}
    shop.create("apps/v1/deployments", spec={"replicas": 2, "selector": selector, "template": template})
    shop.roll_out()
    return shop


@pytest.fixture
def chaos(cluster: Settings, request: pytest.FixtureRequest, monkeypatch: pytest.MonkeyPatch) -> Chaos:
    monkeypatch.setattr(Patch, "timing", Timing(settle_s=0, healthy_within_s=30))
    monkeypatch.setattr(ObservedChange, "timing", Timing(observe_s=(0, 30), settle_s=0, verify_timeout_s=1))
    monkeypatch.setattr(follower, "SETTLE_S", 0.2)
    return Chaos(cluster, request)


@pytest.fixture
def accepting(chaos: Chaos, cluster: Settings, request: pytest.FixtureRequest) -> Chaos:
    return Chaos(replace(cluster, accept_outage=True), request)


@pytest.fixture
def result(chaos: Chaos, accepting: Chaos) -> Callable[[], Any]:
    """Return what the outer block alone has shown. Its recorded verdict also depends on the test and its clients."""
    return lambda: to_builtins((accepting._records or chaos._records)[0].closed)


def test_a_kind_is_found_by_each_of_its_names_unless_that_is_ambiguous(shop: Shop) -> None:
    for name in ("Deployment", "deployments", "deploy", "deployment.apps"):
        assert api_resources.find(shop.rest, name).path(shop.namespace, "web") == shop.deployment
    assert api_resources.find(shop.rest, "queue.two.example").group == "two.example"
    for name in ("queue", "deployment.batch", "scale"):
        with pytest.raises(ClusterError):
            api_resources.find(shop.rest, name)


def test_a_workload_has_no_pod_within_a_block_that_scales_it_to_zero(shop: Shop, accepting: Chaos) -> None:
    with shop.controlled():
        with accepting.patched(f"deployment/{shop.app}", {"spec": {"replicas": 0}}):
            assert shop.pods() == []
        assert len(shop.pods()) == 2


@pytest.mark.parametrize("spec", [{"replicas": 1}, NEW_TEMPLATE])
def test_a_patch_that_leaves_a_pod_needs_no_accepted_outage(shop: Shop, chaos: Chaos, spec: Any) -> None:
    before = shop.read(shop.deployment)["spec"]
    with shop.controlled(), chaos.patched(f"deployment/{shop.app}", {"spec": spec}) as change:
        assert shop.read(shop.deployment)["status"]["observedGeneration"] == 2
        change.wait_for_recovery(within_s=30)
    assert shop.read(shop.deployment)["spec"] == before


@pytest.mark.parametrize(
    ("name", "spec"),
    [
        ("deployment/web", {"replicas": 0}),
        ("deployment/web", {**NEW_TEMPLATE, "strategy": {"type": "Recreate", "rollingUpdate": None}}),
        ("deployment/web", {"template": {"metadata": {"labels": {"tier": "back"}}}}),
        ("service/web", {"selector": {"tier": "back"}}),
        ("service/web", {"ports": [{"port": 81}]}),
        ("node/a", {"taints": [{"key": "out", "effect": "NoExecute"}]}),
    ],
)
def test_a_patch_that_may_cause_an_outage_is_refused(shop: Shop, chaos: Chaos, name: str, spec: Any) -> None:
    with pytest.raises(Failed, match="--accept-outage"), chaos.patched(name, {"spec": spec}, app=shop.app):
        raise AssertionError


def test_the_last_schedulable_node_is_not_cordoned(shop: Shop, chaos: Chaos) -> None:
    cordon = {"spec": {"unschedulable": True}}
    with chaos.patched("node/a", cordon):
        with pytest.raises(Failed, match="--accept-outage"), chaos.patched("node/b", cordon):
            raise AssertionError
        assert shop.read(NODE)["spec"]["unschedulable"]
    assert "unschedulable" not in shop.read(NODE)["spec"]


@pytest.mark.parametrize("name", ["service/{}/web", "namespace/{}"])
def test_only_a_named_workload_permits_its_namespace(shop: Shop, accepting: Chaos, name: str) -> None:
    label = {"metadata": {"labels": {"a": "b"}}}
    with pytest.raises(Failed, match=r"disruption\.namespaces"), accepting.patched(name.format(shop.namespace), label):
        raise AssertionError


def test_the_rollback_restores_only_what_the_patch_touched(shop: Shop, accepting: Chaos) -> None:
    spec = {"size": 1, "zones": ["a"], "tls": {"on": True}, "owner": "x"}
    path = shop.create("one.example/v1/queues", apiVersion="one.example/v1", kind="Queue", spec=spec)
    patch = {"size": 2, "zones": ["b"], "tls": None, "owner": "x", "own": {"a": {"b": 1}}, "shared": {"a": 1}}
    others = {"owner": "y", "shared": {"b": 2}}
    with accepting.patched("queue.one.example/web", {"spec": patch}, app=shop.app):
        shop.rest.merge(path, {"spec": others})
    assert shop.read(path)["spec"] == spec | others


def test_the_rollback_removes_what_the_server_has_added_for_the_patch(shop: Shop, accepting: Chaos) -> None:
    path = resource_path("services", shop.namespace, "web")
    before = shop.read(path)["spec"]
    with accepting.patched("svc/web", {"spec": {"type": "NodePort"}}, app=shop.app):
        assert shop.read(path)["spec"]["ports"][0]["nodePort"]
    assert shop.read(path)["spec"] == before


def test_a_taint_that_others_add_outlasts_the_rollback(shop: Shop, chaos: Chaos) -> None:
    own, other = ({"key": key, "effect": "PreferNoSchedule"} for key in ("own", "other"))
    with chaos.patched("node/a", {"spec": {"taints": [own]}}):
        shop.rest.merge(NODE, {"spec": {"taints": [own, other]}})
    assert shop.read(NODE)["spec"]["taints"] == [other]


def test_the_rollback_of_a_stateful_set_deletes_only_its_stuck_pod(
    shop: Shop, cluster: Settings, tmp_path: Path
) -> None:
    path = shop.create("apps/v1/statefulsets", "db", spec=DB)
    before = shop.read(path)
    edit.Edit.between(before, edit.send(shop.rest, path, before, {"spec": NEW_TEMPLATE})).save(tmp_path / "edit")
    shop.rest.merge(f"{path}/status", {"status": {"observedGeneration": 3, "updateRevision": "old"}})
    pods = {}
    for name, revision in {"db-0": "old", "db-1": "new", "db-2": "new", "other-0": "new"}.items():
        owner = {"apiVersion": "apps/v1", "kind": "StatefulSet", "name": name[:-2], "uid": "1", "controller": True}
        metadata = {"name": name, "labels": {"controller-revision-hash": revision}, "ownerReferences": [owner]}
        pods[name] = shop.create("pods", name, metadata=metadata, spec=CONTAINERS)
    shop.rest.merge(f"{pods['db-2']}/status", {"status": {"phase": "Running", **READY}})
    for _ in range(2):  # a rollback may be repeated
        edit.undo(cluster.open_cluster(), path, before["metadata"]["uid"], str(tmp_path / "edit"))
    assert shop.read(path)["spec"] == before["spec"]
    assert set(pods.values()) - set(shop.pods()) == {pods["db-1"]}


def with_a_patched_pod(shop: Shop, kind: str, **spec: Any) -> tuple[str, str]:
    """Create a restored workload with one revision, labelled as by its controller. Return it and its Ready pod."""
    path = shop.create(f"apps/v1/{kind.lower()}s", "db", spec=DB | spec)
    shop.rest.merge(f"{path}/status", {"status": {"observedGeneration": 1}})
    uid = shop.read(path)["metadata"]["uid"]
    owned = {"ownerReferences": [{"apiVersion": "apps/v1", "kind": kind, "name": "db", "uid": uid, "controller": True}]}
    labels = {"controller-revision-hash": "new" if kind == "DaemonSet" else "db-new"}
    metadata = {"name": "db-new", "labels": labels if kind == "DaemonSet" else {}, **owned}
    shop.create("apps/v1/controllerrevisions", metadata=metadata, revision=2, data={"spec": NEW_TEMPLATE})
    pod = shop.create("pods", "db-0", metadata={"name": "db-0", "labels": labels, **owned}, spec=CONTAINERS)
    shop.rest.merge(f"{pod}/status", {"status": {"phase": "Running", **READY}})
    return path, pod


@pytest.mark.parametrize("kind", ["StatefulSet", "DaemonSet"])
def test_a_patched_revision_is_deleted_only_after_its_pods(
    shop: Shop, monkeypatch: pytest.MonkeyPatch, kind: str
) -> None:
    monkeypatch.setattr(rollback_progress, "POD_TIMEOUT_S", 0.2)
    path, pod = with_a_patched_pod(shop, kind)
    with pytest.raises(RollbackError):
        revision_history.remove(shop.rest, path, (), lambda _: True)
    assert revision_history.revisions(shop.rest, shop.read(path))
    shop.rest.delete(pod)
    revision_history.remove(shop.rest, path, (), lambda _: True)
    assert not revision_history.revisions(shop.rest, shop.read(path))


@pytest.mark.parametrize("strategy", [{"type": "OnDelete"}, {"rollingUpdate": {"partition": 1}}])
def test_the_rollback_names_the_only_pod_if_it_keeps_a_patched_template(
    shop: Shop, monkeypatch: pytest.MonkeyPatch, strategy: Any
) -> None:
    monkeypatch.setattr(rollback_progress, "POD_TIMEOUT_S", 0.2)
    path, pod = with_a_patched_pod(shop, "StatefulSet", updateStrategy=strategy)
    shop.rest.merge(pod, {"metadata": {"labels": {"app": "db"}}})
    with pytest.raises(IncompleteRollbackError, match=r"db-0.*--accept-outage"):
        revision_history.remove(shop.rest, path, (), lambda _: True)
    assert pod in shop.pods()


def test_another_process_can_undo_the_patch_from_the_journal(shop: Shop, chaos: Chaos, cluster: Settings) -> None:
    labels = []
    with suppress(Failed), chaos.patched("node/a", {"metadata": {"labels": {"pool": "old"}}}):
        journal = safety_session.for_cluster(cluster.open_cluster()).journal
        subprocess.run([sys.executable, "-c", UNDO_NEWEST, journal.path], check=True)
        labels.append(shop.read(NODE)["metadata"].get("labels"))
    assert labels == [None]


def test_another_object_of_the_same_name_is_left_alone(shop: Shop, accepting: Chaos) -> None:
    path = shop.create("configmaps", data={"mode": "old"})
    with accepting.patched("cm/web", {"data": {"mode": "new"}}, app=shop.app):
        shop.rest.delete(path)
        shop.create("configmaps", data={"mode": "new"})
    assert shop.read(path)["data"] == {"mode": "new"}


@pytest.mark.parametrize(
    "patch",
    [
        {"spec": {"replicas": 2, "paused": False}},
        {"spec": {"replica": 1, "minReadySeconds": 1}},
        {"spec": {"minReadySeconds": 1}, "status": {"replicas": 7}},
    ],
)
def test_a_patch_without_its_whole_effect_is_not_made(shop: Shop, accepting: Chaos, patch: Any) -> None:
    before = shop.read(shop.deployment)
    with pytest.raises(Failed), accepting.patched(f"deployment/{shop.app}", patch):
        raise AssertionError
    assert shop.read(shop.deployment) == before


def test_a_patch_that_others_revert_does_not_pass(shop: Shop, chaos: Chaos, result: Callable[[], Any]) -> None:
    with pytest.raises(Failed), chaos.patched("node/a", {"metadata": {"labels": {"pool": "old"}}}):
        shop.rest.merge(NODE, {"metadata": {"labels": {"pool": None}}})
    assert result()["proven"]
    assert result()["verdict"] == "unknown"


def test_no_value_reaches_the_journal_the_log_or_the_report(
    shop: Shop, accepting: Chaos, cluster: Settings, request: pytest.FixtureRequest, caplog: pytest.LogCaptureFixture
) -> None:
    caplog.set_level(logging.DEBUG)
    texts = [secrets.token_hex(6), secrets.token_hex(6)]
    encoded = [b64encode(text.encode()).decode() for text in texts]
    path = shop.create("secrets", data={"a": encoded[0]})
    patch = {"stringData": {"a": texts[1]}}
    with accepting.patched("secret/web", patch, app=shop.app):
        assert shop.read(path)["data"] == {"a": encoded[1]}
        journal = safety_session.for_cluster(cluster.open_cluster()).journal
        file = Path(journal.pending()[0].rollback.args["edit_file"])
        assert file.stat().st_mode & 0o077 == 0
    assert shop.read(path)["data"] == {"a": encoded[0]}
    with pytest.raises(Failed, match="typo"), accepting.patched("secret/web", {**patch, "typo": 1}, app=shop.app):
        raise AssertionError  # the server's response quotes the whole object
    kept = journal.path.read_text() + file.read_text() + caplog.text + json.dumps(request.node.user_properties)
    assert [value for value in (*texts, *encoded) if value in kept] == []


def test_an_observed_change_lasts_until_its_rollout_ends(shop: Shop, chaos: Chaos, result: Callable[[], Any]) -> None:
    old = set(shop.pods())
    with shop.controlled(every_s=2):
        with chaos.observe(app=shop.app) as change:
            shop.upgrade()
        assert old.isdisjoint(shop.pods())
    losses = [phase["since_injection_s"] for phase in result()["phases"] if phase["event"] == "changed"]
    assert len(losses) == 2
    assert max(losses) < change.times.rollback_started - change.times.injected


@pytest.mark.parametrize(("deleted", "verdict"), [("before", "pass"), ("within", "unknown"), ("and gone", "pass")])
def test_a_block_waits_for_the_pods_that_shut_down_because_of_it(
    shop: Shop, chaos: Chaos, result: Callable[[], Any], monkeypatch: pytest.MonkeyPatch, deleted: str, verdict: str
) -> None:
    monkeypatch.setattr(Patch, "timing", Timing(settle_s=0, healthy_within_s=30 if deleted == "and gone" else 1))
    old = shop.add_pod("old")
    if deleted == "before":
        shop.rest.delete(old)
    with suppress(Failed), chaos.patched(f"deploy/{shop.app}", {"metadata": {"labels": {"a": "b"}}}):
        shop.rest.delete(old)
        if deleted == "and gone":
            threading.Timer(2, lambda: shop.rest.delete(old, body={"gracePeriodSeconds": 0})).start()
    assert (result()["verdict"], old in shop.pods()) == (verdict, deleted != "and gone")


def test_pods_that_the_test_replaces_are_a_change(shop: Shop, chaos: Chaos, result: Callable[[], Any]) -> None:
    with chaos.observe(app=shop.app):
        shop.roll_out()
    assert result()["verdict"] == "pass"


@pytest.mark.parametrize(
    ("manager", "verdict"), [("kube-controller-manager", "unknown"), ("keda", "unknown"), ("kubectl", "pass")]
)
def test_scaling_is_a_change_unless_the_autoscaler_did_it(
    shop: Shop, chaos: Chaos, result: Callable[[], Any], manager: str, verdict: str
) -> None:
    with suppress(Failed), chaos.observe(app=shop.app):
        scale = shop.read(f"{shop.deployment}/scale") | {"spec": {"replicas": 1}}
        shop.rest.request("PUT", f"{shop.deployment}/scale", {"fieldManager": manager}, scale)
        shop.roll_out()
    assert result()["verdict"] == verdict


def test_a_client_that_starts_before_the_observed_change_must_work(shop: Shop, chaos: Chaos) -> None:
    with chaos.observe(app=shop.app):
        with pytest.raises(Failed), chaos.client(lambda: False, timeout_s=0.5):
            pass
        shop.roll_out()


def test_a_template_that_reaches_no_pod_is_unproven(
    shop: Shop, chaos: Chaos, result: Callable[[], Any], monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(Patch, "timing", Timing(settle_s=0, verify_timeout_s=1))
    shop.rest.merge(f"{shop.deployment}/status", {"status": {"observedGeneration": 3}})  # as a paused one reports it
    with pytest.raises(Failed, match="patched template"), chaos.patched(f"deploy/{shop.app}", {"spec": NEW_TEMPLATE}):
        pass
    assert result()["verdict"] == "unknown"


@contextmanager
def half_rolled_out(shop: Shop, chaos: Chaos, *, stuck: bool) -> Iterator[str]:
    """Yield a Ready pod of a patched template whose rollout has not finished. The controller resumes afterwards."""
    patch = chaos.patched(f"deploy/{shop.app}", {"spec": NEW_TEMPLATE}, stuck=stuck)
    shop.rest.merge(f"{shop.deployment}/status", {"status": {"observedGeneration": 2}})
    with suppress(Failed), ExitStack() as until_the_end, patch:
        shop.roll_out()
        shop.rest.merge(f"{shop.deployment}/status", {"status": {"updatedReplicas": 1}})
        yield shop.pods()[0]
        until_the_end.enter_context(shop.controlled())


def waiting(reason: str) -> dict[str, Any]:
    container = {"name": "web", "state": {"waiting": {"reason": reason}}}
    return {"status": {"conditions": [{"type": "Ready", "status": "False"}], "containerStatuses": [container]}}


@pytest.mark.parametrize(
    ("finishes", "ready", "stuck", "passes"),
    [
        (True, True, False, True),
        (False, True, False, False),
        (False, False, True, True),
        (False, True, True, False),
        (True, True, True, False),
    ],
)
def test_the_rollout_of_a_patched_template_must_end_as_expected(
    shop: Shop,
    chaos: Chaos,
    result: Callable[[], Any],
    monkeypatch: pytest.MonkeyPatch,
    finishes: bool,
    ready: bool,
    stuck: bool,
    passes: bool,
) -> None:
    monkeypatch.setattr(Patch, "timing", Timing(observe_s=(0, 1), settle_s=0))
    with half_rolled_out(shop, chaos, stuck=stuck) as pod:
        if finishes:
            shop.rest.merge(f"{shop.deployment}/status", {"status": {"updatedReplicas": 2}})
        if not ready:
            shop.rest.merge(f"{pod}/status", waiting("ContainerCreating"))
    assert (result()["verdict"] == "pass") == passes


@pytest.mark.parametrize(("reason", "verdict"), [("ContainerCreating", "unknown"), ("ImagePullBackOff", "pass")])
def test_a_rollout_that_would_finish_after_its_block_is_stuck_only_if_a_pod_has_failed(
    shop: Shop, chaos: Chaos, result: Callable[[], Any], monkeypatch: pytest.MonkeyPatch, reason: str, verdict: str
) -> None:
    monkeypatch.setattr(Patch, "timing", Timing(observe_s=(0, 30), settle_s=0))
    finish = threading.Timer(3, shop.rest.merge, (f"{shop.deployment}/status", {"status": {"updatedReplicas": 2}}))
    with half_rolled_out(shop, chaos, stuck=True) as pod:
        shop.rest.merge(f"{pod}/status", waiting(reason))
        finish.start()
    finish.cancel()
    assert result()["verdict"] == verdict


def test_a_patch_that_starts_no_rollout_is_not_stuck(shop: Shop, accepting: Chaos) -> None:
    patch = accepting.patched(f"deploy/{shop.app}", {"spec": {**NEW_TEMPLATE, "replicas": 0}}, stuck=True)
    with shop.controlled(), pytest.raises(Failed, match="starts no rollout"), patch:
        pass


@pytest.mark.parametrize(
    ("strategy", "finished"),
    [({}, False), ({"rollingUpdate": {"partition": 1}}, True), ({"type": "OnDelete"}, True)],
)
def test_a_stateful_set_has_not_finished_between_the_updates_of_two_pods(
    shop: Shop, cluster: Settings, strategy: Any, finished: bool
) -> None:
    path = shop.create("apps/v1/statefulsets", "db", spec={**DB, "replicas": 2, "updateStrategy": strategy})
    counts = dict.fromkeys(("replicas", "readyReplicas", "availableReplicas"), 2)
    shop.rest.merge(f"{path}/status", {"status": {"observedGeneration": 1, "updatedReplicas": 1, **counts}})
    context = ExperimentContext(cluster.open_cluster(), shop.rest, [Application("StatefulSet", shop.namespace, "db")])
    assert rollout.has_finished(context) == finished


def test_a_client_that_ends_within_an_observed_change_has_no_figures(shop: Shop, chaos: Chaos) -> None:
    with chaos.observe(app=shop.app), chaos.client(list) as calls:
        shop.roll_out()
    with pytest.raises(Failed, match="too early"):
        assert calls.failed == 0


def test_an_upgrade_that_reaches_no_pod_is_unproven(shop: Shop, chaos: Chaos, result: Callable[[], Any]) -> None:
    with pytest.raises(Failed), chaos.observe(app=shop.app):
        shop.rest.merge(shop.deployment, {"metadata": {"labels": {"chart": "2"}}})
    assert result()["injected"]
    assert not result()["proof"].get("proven")


@pytest.mark.parametrize("upgraded", [True, False])
def test_a_nested_fault_neither_hides_nor_replaces_the_change(
    shop: Shop, chaos: Chaos, result: Callable[[], Any], upgraded: bool
) -> None:
    with suppress(Failed), shop.controlled(), chaos.observe(app=shop.app):
        with chaos.patched(f"deployment/{shop.app}", {"spec": {"replicas": 1}}) as scaled:
            scaled.wait_for_recovery(within_s=30)
        if upgraded:
            shop.upgrade()
    assert result()["verdict"] == ("pass" if upgraded else "unknown")


def test_a_rollout_that_never_ends_fails(
    shop: Shop, chaos: Chaos, result: Callable[[], Any], monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(ObservedChange, "timing", Timing(observe_s=(0, 0.5), healthy_within_s=0))
    with pytest.raises(Failed), chaos.observe(app=shop.app):
        shop.upgrade()
    assert result()["verdict"] == "fail"


def test_a_stop_condition_ends_the_wait_for_a_rollout(
    shop: Shop, chaos: Chaos, result: Callable[[], Any], monkeypatch: pytest.MonkeyPatch
) -> None:
    upgraded: list[float] = []
    alert = StopCondition("alert", lambda: "firing" if upgraded and time.monotonic() > upgraded[0] + 1 else "")
    monkeypatch.setattr(stop_conditions, "on_prometheus", lambda _: [alert])
    with suppress(Failed), chaos.observe(app=shop.app):
        shop.upgrade()
        upgraded.append(time.monotonic())
    assert {check["name"]: check["verdict"] for check in result()["checks"]} == {"stop-condition": "fail"}


def test_no_consent_permits_a_patch_that_deletes_volumes(
    shop: Shop, cluster: Settings, request: pytest.FixtureRequest
) -> None:
    spec = {
        "replicas": 2,
        "selector": {"matchLabels": LABELS},
        "template": {"metadata": {"labels": LABELS}, "spec": CONTAINERS},
        "persistentVolumeClaimRetentionPolicy": {"whenScaled": "Delete"},
    }
    path = shop.create("apps/v1/statefulsets", "files", spec=spec)
    for name in ("files-0", "files-1"):
        shop.add_pod(name, "StatefulSet", "files")
    chaos = Chaos(replace(cluster, accept_outage=True), request)
    with (
        pytest.raises(Failed, match="whenScaled"),
        chaos.patched(f"sts/{shop.namespace}/files", {"spec": {"replicas": 1}}),
    ):
        pass
    assert shop.read(path)["metadata"]["generation"] == 1


@pytest.mark.parametrize(
    ("name", "patch", "reason"),
    [
        ("configmap/data", {"immutable": True}, "immutable can't be patched back"),
        ("pvc/data", {"spec": {"resources": {"requests": {"storage": "2Gi"}}}}, "can't shrink again"),
        ("service/data", {"spec": {"type": "ClusterIP"}}, "spec.type may release"),
        ("sts/data", {"spec": {"replicas": 2}}, "second writer of claim data"),
        ("hpa/data", {"spec": {"maxReplicas": 2}}, "second writer of claim data"),
        ("sts/data", {"spec": {"revisionHistoryLimit": 0}}, "may delete its old revisions"),
    ],
)
def test_no_consent_permits_a_patch_that_does_lasting_damage(shop, accepting, name, patch, reason):
    shop.create("configmaps", "data")
    claim = {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}}
    classes = "/apis/storage.k8s.io/v1/storageclasses"
    shop.rest.post(classes, {"metadata": {"name": shop.namespace}, "provisioner": "none", "allowVolumeExpansion": True})
    path = shop.create("persistentvolumeclaims", "data", spec=claim | {"storageClassName": shop.namespace})
    shop.rest.merge(f"{path}/status", {"status": {"phase": "Bound"}})
    shop.create("services", "data", spec={"type": "NodePort", "ports": [{"port": 80}]})
    spec = CONTAINERS | {"volumes": [{"name": "data", "persistentVolumeClaim": {"claimName": "data"}}]}
    shop.create("apps/v1/statefulsets", "data", spec=DB | {"replicas": 0, "template": DB["template"] | {"spec": spec}})
    target = {"apiVersion": "apps/v1", "kind": "StatefulSet", "name": "data"}
    shop.create("autoscaling/v2/horizontalpodautoscalers", "data", spec={"scaleTargetRef": target, "maxReplicas": 1})
    with (
        pytest.raises(Failed, match=reason),
        accepting.patched(name.replace("/", f"/{shop.namespace}/"), patch, app=shop.app),
    ):
        pass


def test_a_value_that_others_overwrite_is_kept_and_named(
    shop: Shop, accepting: Chaos, result: Callable[[], Any]
) -> None:
    path = shop.create("configmaps", data={"mode": "old", "size": "1"})
    with pytest.raises(Failed), accepting.patched("cm/web", {"data": {"mode": "test", "size": "2"}}, app=shop.app):
        shop.change_as("helm", path, {"data": {"mode": "released"}})
    assert shop.read(path)["data"] == {"mode": "released", "size": "1"}
    assert result()["verdict"] == "unknown"
    assert {"helm", "data.mode", shop.app} <= set(result()["interference"].split())


def test_a_change_to_the_targets_config_map_is_named(shop: Shop, chaos: Chaos, result: Callable[[], Any]) -> None:
    path = shop.create("configmaps", data={"mode": "old"})
    volumes = [{"name": "settings", "configMap": {"name": "web"}}]
    shop.rest.merge(shop.deployment, {"spec": {"template": {"spec": {"volumes": volumes}}}})
    shop.roll_out()
    with shop.controlled(), chaos.patched(f"deploy/{shop.app}", {"spec": {"replicas": 3}}):
        shop.change_as("helm", path, {"data": {"mode": "released"}})
    assert {"helm", "data.mode", "ConfigMap"} <= set(result()["interference"].split())


def test_an_inner_patch_of_the_same_field_does_not_end_the_outer_one(
    shop: Shop, accepting: Chaos, result: Callable[[], Any], monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(sustaining, "RENEW_INTERVAL_S", 0.1)
    path = shop.create("configmaps", data={"mode": "old"})
    with accepting.patched("cm/web", {"data": {"mode": "outer"}}, app=shop.app):
        with accepting.patched("cm/web", {"data": {"mode": None}}, app=shop.app):
            time.sleep(2 * sustaining.ABSENCE_S)
        assert shop.read(path)["data"] == {"mode": "outer"}
    assert (shop.read(path)["data"], result().get("interference", "")) == ({"mode": "old"}, "")


def test_a_test_may_change_its_target_itself(shop: Shop, chaos: Chaos, result: Callable[[], Any]) -> None:
    with shop.controlled(), chaos.patched(f"deploy/{shop.app}", {"spec": {"replicas": 3}}):
        shop.change_as("kubectl-rollout", shop.deployment, {"spec": NEW_TEMPLATE})
    assert (result()["verdict"], "kubectl-rollout" in result()["interference"]) == ("pass", True)


@pytest.mark.parametrize("manager", [field_managers.EVENKEEL, "kubectl"])
def test_only_evenkeels_own_cordon_is_lifted(shop: Shop, cluster: Settings, manager: str) -> None:
    shop.change_as(manager, NODE, {"spec": {"unschedulable": True}})
    for node in ("a", "deleted"):
        eviction.uncordon(cluster.open_cluster(), node)
    is_cordoned = "unschedulable" in shop.read(NODE)["spec"]
    shop.rest.merge(NODE, {"spec": {"unschedulable": None}})
    assert is_cordoned == (manager == "kubectl")


@pytest.mark.parametrize(("by_others", "replicas"), [((), 2), ((5,), 5), ((0,), 0), ((5, 1), 1)])
def test_a_workload_is_scaled_back_unless_others_have_scaled_it(
    shop: Shop, cluster: Settings, by_others: tuple[int, ...], replicas: int
) -> None:
    shop.change_as(field_managers.PYTHON_CLIENT, shop.deployment, {"spec": {"replicas": 1}})
    for count in by_others:
        shop.change_as("kubectl", f"{shop.deployment}/scale", {"spec": {"replicas": count}})
    scaled = custom.ScaledWorkload("deployments", shop.namespace, "web", replicas=2, scaled_to=1)
    custom.restore(cluster.open_cluster(), [to_builtins(scaled)], ())
    assert shop.read(shop.deployment)["spec"]["replicas"] == replicas


@pytest.mark.parametrize(
    ("container", "volume", "consumed"),
    [
        ({"envFrom": [{"secretRef": {"name": "web"}}]}, {}, True),
        ({"env": [{"name": "A", "valueFrom": {"secretKeyRef": {"name": "web", "key": "a"}}}]}, {}, True),
        ({}, {"secret": {"secretName": "web"}}, True),
        ({}, {"projected": {"sources": [{"secret": {"name": "web"}}]}}, True),
        ({"envFrom": [{"secretRef": {"name": "other"}}]}, {"configMap": {"name": "web"}}, False),
    ],
)
def test_each_way_to_read_a_secret_makes_a_consumer(shop: Shop, container: Any, volume: Any, consumed: bool) -> None:
    init = {"name": "init", "image": "init", "volumeMounts": [{"name": "v", "mountPath": "/v"}], **container}
    shop.create("pods", spec={**CONTAINERS, "initContainers": [init], "volumes": [{"name": "v", **volume}]})
    assert bool(stale_pods.consumers(shop.rest, shop.read(shop.create("secrets")))) == consumed


def test_a_restarted_pod_that_nothing_would_replace_is_kept_and_named(
    shop: Shop, accepting: Chaos, result: Callable[[], Any], monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(edit, "STATUS_DELAY_S", 0)
    shop.create("configmaps", data={"mode": "old"})
    spec = {"containers": [{"name": "web", "image": "web", "envFrom": [{"configMapRef": {"name": "web"}}]}]}
    pod, _ = (shop.create("pods", name, spec=spec) for name in ("crashed", "steady"))
    with pytest.raises(Failed, match="/crashed"), accepting.patched("cm/web", {"data": {"mode": "new"}}, app=shop.app):
        shop.rest.merge(f"{pod}/status", {"status": {"containerStatuses": [{"name": "web", "containerID": "x://2"}]}})
    assert (result()["verdict"], "/steady" in result()["reason"], pod in shop.pods()) == ("unknown", False, True)
