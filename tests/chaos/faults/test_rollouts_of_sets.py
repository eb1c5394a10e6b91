"""Rollouts with the real API server and controllers, and only the generated role. Pods are marked Ready, not run."""

from __future__ import annotations

import json
import secrets
import subprocess
import threading
import time
from collections.abc import Callable, Iterator
from contextlib import suppress
from pathlib import Path
from typing import Any

import pytest
from msgspec.structs import replace

from evenkeel.base.timing.waiting import attempts
from evenkeel.chaos.context.aim import NamedWorkloads
from evenkeel.chaos.context.application import parse
from evenkeel.chaos.context.experiment_context import ExperimentContext
from evenkeel.chaos.context.settings import Settings
from evenkeel.chaos.experiment import role, runner
from evenkeel.chaos.faults import catalogue
from evenkeel.chaos.faults.pods import revisions, rollback_progress, templates
from evenkeel.chaos.faults.pods.revisions import TAG_ANNOTATION
from evenkeel.chaos.new_pods import canary
from evenkeel.chaos.plugin import EXPERIMENT_REPORT_PROPERTY
from evenkeel.chaos.safety.rollback import IncompleteRollbackError
from evenkeel.kube.objects.pod import Pod
from evenkeel.kube.rest import Rest, RestError, resource_path
from evenkeel.testing import Chaos
from tests import apiserver
from tests.apiserver import ApiServer
from tests.chaos.fake_api import node

pytestmark = pytest.mark.integration

Deploy = Callable[..., Settings]
DIGEST = "sha256:1"  # of the image that a new pod gets


def administrator(server: ApiServer, app: str = "default/any") -> ExperimentContext:
    cluster = Settings(kubeconfig=str(server.kubeconfig)).open_cluster()
    return ExperimentContext(cluster, Rest.for_cluster(cluster), parse(app))


def container_status(name: str) -> dict[str, Any]:
    return {"name": name, "image": "app", "imageID": DIGEST, "ready": True, "restartCount": 0}


def ready_status(pod: Pod) -> dict[str, Any]:
    now = time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime())
    met = ["ContainersReady", *([] if pod.spec.readiness_gates else ["Ready"])]
    conditions = [{"type": name, "status": "True", "lastTransitionTime": now} for name in met]
    containers = [container_status(container.name) for container in pod.spec.containers]
    return {"status": {"phase": "Running", "conditions": conditions, "containerStatuses": containers}}


def mark_pods_ready(rest: Rest, ended: threading.Event) -> None:
    while not ended.wait(0.3):
        with suppress(RestError):
            for pod in rest.items("/api/v1/pods", Pod):
                if pod.status.phase == "Pending" and pod.spec.containers[0].readiness_probe is None:
                    rest.merge(resource_path("pods", pod.namespace, pod.name, "status"), ready_status(pod))


@pytest.fixture(scope="module")
def server() -> Iterator[ApiServer]:
    with apiserver.running() as running:
        rest = administrator(running).rest
        for number in (1, 2, 3):
            rest.post("/api/v1/nodes", node(f"worker-{number}"))
        command = [
            str(running.kubectl_path.with_name("kube-controller-manager")),
            f"--kubeconfig={running.kubeconfig}",
            "--controllers=statefulset,daemonset,deployment,replicaset,serviceaccount,clusterrole-aggregation",
            "--leader-elect=false",
            "--secure-port=0",
        ]
        ended = threading.Event()
        with subprocess.Popen(command, stderr=subprocess.DEVNULL) as controllers:
            threading.Thread(target=mark_pods_ready, args=(rest, ended), daemon=True).start()
            yield running
            ended.set()
            controllers.kill()


@pytest.fixture
def deploy(
    server: ApiServer, state: Path, quick: None, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> Iterator[Deploy]:
    """Yield a function that creates a workload with three pods, and returns the settings for it."""
    monkeypatch.setattr(canary, "HEALTHY_S", 0)
    settings = Settings(
        kubeconfig=str(tmp_path / "kubeconfig"), profile="lab", context_named_by_user=True, allow_disruption=True
    )

    def create(
        kind: str, liveness: dict[str, Any] | None = None, config: dict[str, str] | None = None, **spec: Any
    ) -> Settings:
        name = f"app-{secrets.token_hex(4)}"
        app = f"{kind}/default/{name}"
        server.apply(json.dumps({"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": name}, "data": config}))
        if config:
            time.sleep(1.1)  # timestamps have whole seconds
        source = {"configMapRef": {"name": name, "optional": not config}}
        container = {"name": "app", "image": "app", "envFrom": [source]}
        pod = {"containers": [container | {"livenessProbe": liveness}], "tolerations": [{"operator": "Exists"}]}
        spec["template"] = {"metadata": {"labels": {"app": name}}, "spec": pod}
        spec |= {"replicas": 3, "selector": {"matchLabels": {"app": name}}}
        workload = json.dumps({"apiVersion": "apps/v1", "kind": kind, "metadata": {"name": name}, "spec": spec})
        server.apply(f"{role.manifests([catalogue.fault('F-26')], parse(app))}---\n{workload}")
        token = server.kubectl("-n", "evenkeel", "create", "token", role.NAME).strip()
        server.write_kubeconfig(Path(settings.kubeconfig), {"token": token})
        context = administrator(server, app)
        assert any(len(context.app_pods()) == 3 and not context.health_problems() for _ in attempts(60, 0.2))
        return replace(settings, app=app)

    yield create
    runner.clean_up(settings)


def updated_pods(server: ApiServer) -> int:
    return sum(TAG_ANNOTATION in pod.annotations for pod in administrator(server).rest.items("/api/v1/pods", Pod))


@pytest.mark.parametrize(
    ("kind", "strategy", "target", "updated"),
    [
        ("StatefulSet", {}, "good", 3),
        ("StatefulSet", {"type": "RollingUpdate", "rollingUpdate": {"partition": 1}}, "good", 2),
        ("StatefulSet", {}, "bad", 1),
        ("StatefulSet", {}, "rollback", 0),
        ("DaemonSet", {}, "good", 3),
        ("DaemonSet", {}, "bad", 1),
    ],
)
def test_a_revision_is_rolled_out_and_leaves_no_trace(
    server: ApiServer,
    deploy: Deploy,
    request: pytest.FixtureRequest,
    kind: str,
    strategy: dict[str, Any],
    target: str,
    updated: int,
) -> None:
    with Chaos(deploy(kind, updateStrategy=strategy), request).fault("rolling-update", target=target) as rollout:
        rollout.wait_for_recovery(within_s=60)
        assert updated_pods(server) == updated
    assert TAG_ANNOTATION not in server.kubectl("get", f"{kind},pods,controllerrevisions", "-o", "json")


@pytest.mark.parametrize("kind", ["StatefulSet", "DaemonSet"])
def test_the_role_edit_suffices_for_a_rollout(
    server: ApiServer, deploy: Deploy, request: pytest.FixtureRequest, tmp_path: Path, kind: str
) -> None:
    user = kind.lower()
    server.kubectl("create", "serviceaccount", user)
    server.kubectl("create", "rolebinding", user, "--clusterrole=edit", f"--serviceaccount=default:{user}")
    kubeconfig = server.write_kubeconfig(tmp_path / user, {"token": server.kubectl("create", "token", user).strip()})
    settings = replace(deploy(kind), kubeconfig=str(kubeconfig), namespace="default")
    try:
        with Chaos(settings, request).fault("rolling-update") as rollout:
            rollout.wait_for_recovery(within_s=60)
            assert updated_pods(server) == 3
        assert updated_pods(server) == 0
    finally:
        runner.clean_up(settings)
        server.kubectl("delete", f"{kind},controllerrevisions", "--all")


def test_an_empty_block_lets_its_rollout_replace_every_pod(
    server: ApiServer, deploy: Deploy, request: pytest.FixtureRequest
) -> None:
    settings = deploy("Deployment")
    app = settings.applications[0].name
    before = {name for name in server.kubectl("get", "pods", "-o", "name").split() if app in name}
    with Chaos(settings, request).fault("rolling-update"):
        pass
    assert before
    assert before.isdisjoint(server.kubectl("get", "pods", "-o", "name").split())


def test_several_workloads_are_hit_at_once(server: ApiServer, deploy: Deploy, request: pytest.FixtureRequest) -> None:
    first, second = deploy("Deployment"), deploy("Deployment")
    apps = (*first.applications, *second.applications)
    settings = replace(first, app=apps, on=NamedWorkloads(apps))
    assert runner.plan("pod-kill", settings).planned_action.count("app-") == 2
    with Chaos(settings, request).fault("rolling-update") as rollout:
        rollout.wait_for_recovery(within_s=60)
        assert updated_pods(server) == 6
    assert updated_pods(server) == 0


@pytest.mark.parametrize(
    ("kind", "strategy", "cause"),
    [
        ("StatefulSet", {"type": "OnDelete"}, "OnDelete"),
        ("StatefulSet", {"type": "RollingUpdate", "rollingUpdate": {"partition": 3}}, "partition 3"),
        ("DaemonSet", {"type": "OnDelete"}, "OnDelete"),
        ("DaemonSet", {"rollingUpdate": {"maxUnavailable": "67%"}}, "--accept-outage"),
    ],
)
def test_a_rollout_of_no_pod_or_of_all_at_once_is_refused(
    deploy: Deploy, kind: str, strategy: dict[str, Any], cause: str
) -> None:
    settings = replace(deploy(kind, updateStrategy=strategy), app_url="http://127.0.0.1:9/orders")  # never sent
    [refusal] = runner.plan("rolling-update", settings).refusals
    assert cause in refusal


@pytest.mark.parametrize("patched", ["configmap", "statefulset"])
def test_only_the_pod_that_started_with_a_patch_is_replaced(
    server: ApiServer, deploy: Deploy, request: pytest.FixtureRequest, patched: str
) -> None:
    settings = deploy("StatefulSet", updateStrategy={"type": "OnDelete"})
    settings = replace(settings, kubeconfig=str(server.kubeconfig), accept_outage=True)
    name, context = settings.applications[0].name, administrator(server, settings.applications[0].argument)
    annotated = {"metadata": {"annotations": {"mode": "test"}}}
    patch = {"data": {"mode": "test"}} if patched == "configmap" else {"spec": {"template": annotated}}
    try:
        with Chaos(settings, request).patched(f"{patched}/default/{name}", patch):
            server.kubectl("delete", "pod", f"{name}-1")
            assert any(not context.health_problems() for _ in attempts(60, 0.2))
            within = {pod.metadata.uid for pod in context.app_pods()}
    finally:
        runner.clean_up(settings)
    assert [pod.name for pod in context.app_pods() if pod.metadata.uid not in within] == [f"{name}-1"]


def test_a_bad_revision_that_others_undo_has_no_verdict(
    server: ApiServer, deploy: Deploy, request: pytest.FixtureRequest
) -> None:
    settings = deploy("Deployment")
    rollout = Chaos(settings, request).fault("rolling-update", target="bad")
    with pytest.raises(pytest.fail.Exception, match=TAG_ANNOTATION), rollout:
        server.kubectl("rollout", "undo", f"deployment/{settings.applications[0].name}")


STUCK = {"template": {"spec": {"containers": [{"name": "app", "readinessProbe": {"tcpSocket": {"port": 2}}}]}}}


@pytest.mark.parametrize("spec", [{"paused": True}, STUCK])
def test_a_rollback_that_others_hold_up_is_not_retried(
    server: ApiServer, deploy: Deploy, monkeypatch: pytest.MonkeyPatch, spec: dict[str, Any]
) -> None:
    monkeypatch.setattr(rollback_progress, "POD_TIMEOUT_S", 0.5)
    [app] = deploy("Deployment").applications
    context = administrator(server, app.argument)
    templates.change(context.rest, app, lambda template: revisions.with_test_revision(template, app.name, {}))
    server.kubectl("rollout", "status", f"deployment/{app.name}")
    server.kubectl("patch", f"deployment/{app.name}", "--patch", json.dumps({"spec": spec}))
    with pytest.raises(IncompleteRollbackError):
        revisions.restore_deployment(context.cluster, app.namespace, app.name, app.name, {})
    server.kubectl("delete", f"deployment/{app.name}")
    server.kubectl("delete", "replicasets,pods", f"--selector=app={app.name}")


def test_a_pod_that_others_delete_during_a_pod_kill_is_named(
    server: ApiServer, deploy: Deploy, request: pytest.FixtureRequest
) -> None:
    settings = replace(deploy("StatefulSet"), kubeconfig=str(server.kubeconfig))
    other = f"{settings.applications[0].name}-2"
    try:
        with Chaos(settings, request).fault("pod-kill") as kill:
            server.kubectl("delete", "pod", other)
    finally:
        runner.clean_up(settings)
    named = dict(request.node.user_properties)[EXPERIMENT_REPORT_PROPERTY]["interference"]
    assert (other in named, kill.pods[0] in named) == (True, False)
