"""No healthy pod is given up for one that would not do the same work. The API server and its controllers are real, and
the kubelet is simulated.
"""

from __future__ import annotations

import json
import threading
import time
from contextlib import suppress

import pytest
from msgspec.structs import replace

from evenkeel.base.timing.waiting import attempts
from evenkeel.chaos.context.aim import LabelledPods
from evenkeel.chaos.context.experiment_context import ExperimentContext
from evenkeel.chaos.experiment import runner
from evenkeel.chaos.faults.pods import revisions, templates
from evenkeel.chaos.faults.pods.revisions import TAG_ANNOTATION
from evenkeel.chaos.load import runner as load
from evenkeel.chaos.new_pods import canary, evidence
from evenkeel.chaos.new_pods.obstacle import Cause
from evenkeel.chaos.plugin import EXPERIMENT_REPORT_PROPERTY
from evenkeel.chaos.prove.run import health
from evenkeel.chaos.safety.rollback import IncompleteRollbackError
from evenkeel.kube.clusters.cluster import ClusterError
from evenkeel.kube.objects.pod import Pod
from evenkeel.kube.rest import RestError, resource_path
from evenkeel.testing import Chaos
from tests.chaos import own_files
from tests.chaos.faults import test_rollouts_of_sets as rollouts
from tests.chaos.faults.test_rollouts_of_sets import administrator, deploy, server

__all__ = ["deploy", "server"]

pytestmark = pytest.mark.integration

CRASHED = rollouts.container_status("app") | {"restartCount": 1, "lastState": {"terminated": {"exitCode": 3}}}
PODS = resource_path("pods", "default")
TRIAL = "evenkeel-trial-"


class Running:
    """A workload whose three pods are older than the run."""

    def __init__(self, server, settings):
        self.server = server
        self.settings = replace(settings, kubeconfig=str(server.kubeconfig))
        [self.app] = settings.applications
        self.context = administrator(server, self.app.argument)
        self.old = self.uids()
        self.spec = self.context.workload().spec
        self.trial_pods = {}
        self.crash_after_s = None
        self.ended = threading.Event()
        time.sleep(1.1)  # timestamps have whole seconds
        evidence.STARTED = time.time()
        time.sleep(1.1)
        threading.Thread(target=self._watch, daemon=True).start()

    def uids(self):
        return {pod.metadata.uid for pod in self.context.app_pods() if not pod.metadata.deletion_timestamp}

    @property
    def lost(self):
        return len(self.old - self.uids())

    @property
    def canaries(self):
        return [pod for pod in self.trial_pods.values() if pod.spec.readiness_gates]

    def configured(self):
        self.server.kubectl("patch", "configmap", self.app.name, "--patch", json.dumps({"data": {"mode": "new"}}))
        return self

    def crashing(self, after_s=1.0):
        self.crash_after_s = after_s
        return self

    def causes(self):
        return [obstacle.cause for obstacle in evidence.known_obstacles(self.context, self.context.app_pods())]

    def _watch(self):
        seen = {}
        while not self.ended.wait(0.1):
            with suppress(RestError):
                for pod in self.context.rest.items(PODS, Pod):
                    if pod.name.startswith(TRIAL):
                        self.trial_pods[pod.name] = pod
                    is_new = pod.labels.get("app") == self.app.name and pod.metadata.uid not in self.old
                    if is_new and pod.status.phase == "Running" and not pod.restarts and self.crash_after_s is not None:
                        now = time.monotonic()
                        if now - seen.setdefault(pod.metadata.uid, now) >= self.crash_after_s:
                            status = {"status": {"containerStatuses": [CRASHED]}}
                            self.context.rest.merge(f"{PODS}/{pod.name}/status", status)


@pytest.fixture
def running(server, deploy, monkeypatch):
    monkeypatch.setattr(canary, "HEALTHY_S", 3)
    monkeypatch.setattr(evidence, "STARTED", evidence.STARTED)
    made = []
    yield lambda settings: made.append(Running(server, settings)) or made[-1]
    for each in made:
        each.ended.set()
        runner.clean_up(each.settings)
    assert TRIAL not in server.kubectl("get", "pods")


def stopped(workload, request, fault, settings=None):
    """Run a fault that must fail the test, and return its result."""
    with pytest.raises(pytest.fail.Exception), Chaos(settings or workload.settings, request).fault(fault):
        time.sleep(30)  # a stop condition ends it
    result = dict(request.node.user_properties)[EXPERIMENT_REPORT_PROPERTY]
    print(result["reason"])  # noqa: T201  # shown if the test fails
    return result


@pytest.mark.parametrize("fault", ["rolling-update", "pod-kill"])
def test_a_canary_that_crashes_fails_the_test_and_costs_no_pod(deploy, running, request, fault):
    web = running(deploy("Deployment", strategy={"rollingUpdate": {"maxUnavailable": 2}})).configured().crashing()
    result = stopped(web, request, fault, replace(web.settings, accept_outage=True))
    assert (result["verdict"], web.lost, web.context.workload().spec) == ("fail", 0, web.spec)
    assert "exited with code 3" in result["reason"]
    assert f"ConfigMap {web.app.name} was changed" in result["reason"]
    assert web.causes() == [Cause.CRASHES]


def test_the_trial_lasts_until_a_liveness_probe_could_have_failed(deploy, running, request):
    liveness = {"tcpSocket": {"port": 80}, "initialDelaySeconds": 6, "periodSeconds": 1}
    web = running(deploy("Deployment", liveness)).crashing(after_s=2 * canary.HEALTHY_S)
    assert (stopped(web, request, "rolling-update")["verdict"], web.lost) == ("fail", 0)


def test_one_canary_serves_all_faults_of_a_run_and_is_nobodys_replica(deploy, running, request):
    web = running(deploy("Deployment"))
    every_pod = replace(web.settings, on=LabelledPods((web.app,), f"app={web.app.name}"), accept_outage=True)
    names = {pod.name for pod in web.context.app_pods()}
    with Chaos(every_pod, request).fault("pod-kill") as kill:
        kill.wait_for_recovery(within_s=60)
    with Chaos(web.settings, request).fault("rolling-update") as rollout:
        rollout.wait_for_recovery(within_s=60)
    [pod] = web.trial_pods.values()
    assert (set(kill.pods), pod.controller, pod.ready, pod.labels["app"]) == (names, None, False, web.app.name)


def test_the_shipped_role_suffices_for_a_canary(deploy, running, request):
    settings = deploy("Deployment")
    web = running(settings)
    with Chaos(settings, request).fault("rolling-update") as rollout:
        rollout.wait_for_recovery(within_s=60)
    assert (len(web.canaries), web.lost) == (1, 3)


def test_a_change_after_the_trial_is_tried_again(deploy, running, request):
    web = running(deploy("Deployment"))
    with Chaos(web.settings, request).fault("pod-kill"):
        pass
    web.old = web.uids()
    web.configured().crashing()
    assert (stopped(web, request, "pod-kill")["verdict"], web.lost, len(web.canaries)) == ("fail", 0, 2)


def test_a_change_between_the_preparation_and_the_start_is_tried(deploy, running, request):
    web = running(deploy("Deployment"))

    def kill():
        with Chaos(web.settings, request).fault("pod-kill", start=False) as fault:
            web.configured().crashing()
            fault.start()

    with pytest.raises(pytest.fail.Exception, match="has crashed"):
        kill()
    assert web.lost == 0


def test_a_canary_has_a_revision_of_its_own_and_no_host_port(server, deploy, running):
    settings = deploy("Deployment")
    name = settings.applications[0].name
    containers = [{"name": "app", "ports": [{"containerPort": 80, "hostPort": 8080}]}]
    server.kubectl(
        "patch", "deployment", name, "-p", json.dumps({"spec": {"template": {"spec": {"containers": containers}}}})
    )
    server.kubectl("rollout", "status", f"deployment/{name}")
    web = running(settings)
    assert evidence.obstacles(web.context, web.settings, web.context.app_pods()) == []
    [pod] = web.canaries
    assert (pod.labels["pod-template-hash"], pod.spec.containers[0].ports[0].host_port) == ("canary", 0)


def test_the_removal_of_a_key_is_a_change(server, deploy, running):
    db = running(deploy("StatefulSet", config={"mode": "old", "size": "1"}))
    server.kubectl("patch", "configmap", db.app.name, "--patch", json.dumps({"data": {"size": None}}))
    assert db.causes() == [Cause.CHANGED_CONFIGURATION]


@pytest.mark.parametrize("kind", ["Deployment", "StatefulSet"])
@pytest.mark.parametrize(
    ("manager", "selected", "expected"),
    [("kubectl-label", "live", [Cause.UNCHECKED]), ("kubectl-label", "other", []), ("Patroni", "live", [])],
)
def test_a_label_that_was_set_by_hand_is_a_doubt_if_a_service_selects_it(
    server, deploy, running, kind, manager, selected, expected
):
    web = running(deploy(kind))
    server.kubectl("label", "pod", web.context.app_pods()[-1].name, "live=yes", f"--field-manager={manager}")
    spec = {"selector": {"app": web.app.name, selected: "yes"}, "ports": [{"port": 80}]}
    server.apply(json.dumps({"apiVersion": "v1", "kind": "Service", "metadata": {"name": web.app.name}, "spec": spec}))
    assert web.causes() == expected


@pytest.mark.parametrize(
    "gates",
    [{"readinessGates": [{"conditionType": "example.com/a"}]}, {"schedulingGates": [{"name": "example.com/a"}]}],
)
def test_a_gate_in_the_template_is_a_doubt(server, deploy, running, gates):
    db = running(deploy("StatefulSet", updateStrategy={"type": "OnDelete"}))
    server.kubectl("patch", "statefulset", db.app.name, "--patch", json.dumps({"spec": {"template": {"spec": gates}}}))
    assert db.causes() == [Cause.UNCHECKED]


def known_causes(settings):
    cluster = settings.open_cluster()
    context = ExperimentContext(cluster, cluster.rest(), settings.applications)
    return [obstacle.cause for obstacle in evidence.known_obstacles(context, context.app_pods())]


@pytest.mark.parametrize(
    "containers", [[{"name": "web", "resources": {"limits": {"memory": "48Mi"}}}], [{"name": "web"}, {"name": "proxy"}]]
)
def test_a_memory_limit_or_a_sidecar_that_admission_now_adds_is_a_doubt(api, settings, containers):
    """The real API server of these tests applies no LimitRanges."""
    api.admit = lambda method, path, body: body["spec"].update(containers=containers) or ""
    assert known_causes(settings) == [Cause.CHANGED_CONFIGURATION]


def test_being_ready_does_not_settle_a_changed_configuration(deploy, running, request):
    web = running(deploy("Deployment")).configured()
    assert (stopped(web, request, "pod-kill")["verdict"], web.lost) == ("unknown", 0)
    assert (len(web.canaries), web.causes()) == (1, [Cause.CHANGED_CONFIGURATION])


@pytest.mark.parametrize("kind", ["Deployment", "StatefulSet", "DaemonSet"])
def test_another_image_is_a_refusal(deploy, running, request, monkeypatch, kind):
    web = running(deploy(kind))
    monkeypatch.setattr(rollouts, "DIGEST", "sha256:2")
    assert (stopped(web, request, "rolling-update")["verdict"], web.lost) == ("unknown", 0)
    assert web.causes() == [Cause.OTHER_IMAGE]


def test_a_tag_that_moves_after_the_trial_stops_the_rollout(deploy, running, request, monkeypatch):
    web = running(deploy("Deployment", minReadySeconds=3))

    def roll_out():
        with Chaos(web.settings, request).fault("rolling-update", start=False) as rollout:
            monkeypatch.setattr(rollouts, "DIGEST", "sha256:2")
            rollout.start()
            time.sleep(30)

    with pytest.raises(pytest.fail.Exception, match="another image"):
        roll_out()
    assert (web.lost, web.context.workload().spec) == (0, web.spec)


@pytest.mark.parametrize("kind", ["StatefulSet", "DaemonSet"])
def test_a_workload_without_a_canary_is_refused_after_a_change(deploy, running, request, kind):
    web = running(deploy(kind)).configured()
    assert web.causes() == [Cause.CHANGED_CONFIGURATION]
    result = stopped(web, request, "pod-kill", replace(web.settings, accept_outage=True))
    assert (result["verdict"], web.lost, web.trial_pods) == ("unknown", 0, {})


def test_a_change_that_evenkeel_has_restored_is_no_doubt(deploy, running, request):
    web = running(deploy("StatefulSet", config={"mode": "old"}))
    patch = {"data": {"mode": "test"}}
    with Chaos(replace(web.settings, accept_outage=True), request).patched(f"configmap/default/{web.app.name}", patch):
        pass
    assert web.causes() == []


def test_a_second_pod_of_a_single_writer_never_runs_its_program(server, deploy, running, request):
    settings = deploy("Deployment", strategy={"type": "Recreate"})
    server.kubectl("scale", "--replicas=1", f"deployment/{settings.applications[0].name}")
    assert any(len(administrator(server, settings.app).app_pods()) == 1 for _ in attempts(20, 0.1))
    web = running(settings)
    assert evidence.obstacles(web.context, web.settings, web.context.app_pods()) == []
    commands = {tuple(container.command) for pod in web.trial_pods.values() for container in pod.spec.containers}
    assert (commands, web.canaries) == ({("/evenkeel/none",)}, [])


def test_no_canary_starts_behind_a_service_that_publishes_unready_pods(server, deploy, running):
    web = running(deploy("Deployment"))
    spec = {"selector": {"app": web.app.name}, "clusterIP": "None", "publishNotReadyAddresses": True}
    server.apply(json.dumps({"apiVersion": "v1", "kind": "Service", "metadata": {"name": web.app.name}, "spec": spec}))
    assert (evidence.obstacles(web.context, web.settings, web.context.app_pods()), web.canaries) == ([], [])


def test_a_pod_that_would_not_be_admitted_fails_the_test_and_the_dry_run(server, deploy, running, request):
    db = running(deploy("StatefulSet"))
    server.kubectl("label", "namespace", "default", "pod-security.kubernetes.io/enforce=restricted")
    try:
        assert any(db.causes() == [Cause.REJECTED] for _ in attempts(10, 0.2))
        [refusal] = runner.plan("pod-kill", replace(db.settings, app_url="http://127.0.0.1:9/orders")).refusals
        result = stopped(db, request, "pod-kill", replace(db.settings, accept_outage=True))
    finally:
        server.kubectl("label", "namespace", "default", "pod-security.kubernetes.io/enforce-")
    assert (result["verdict"], db.lost, "PodSecurity" in refusal) == ("fail", 0, True)


@pytest.mark.parametrize(("hard", "expected"), [("4", []), ("3", [Cause.OVER_QUOTA])])
def test_a_full_quota_has_room_for_a_replacement_and_an_overdrawn_one_has_not(api, settings, hard, expected):
    """The real API server of these tests enforces no quotas."""
    api.admit = lambda *_: f"exceeded quota: team, requested: cpu=1,pods=1, used: cpu=4,pods=4, limited: pods={hard}"
    status = {"hard": {"pods": hard, "services": "0"}, "used": {"pods": "4", "services": "1"}}
    api.objects[resource_path("resourcequotas", "reference", "team")] = {"metadata": {"name": "team"}, "status": status}
    assert known_causes(settings) == expected


def test_a_deleted_config_map_is_a_defect(server, deploy, running):
    db = running(deploy("StatefulSet", config={"mode": "old"}))
    server.kubectl("delete", "configmap", db.app.name)
    assert db.causes() == [Cause.MISSING_OBJECT]


@pytest.mark.parametrize("is_recreated", [False, True])
def test_a_deleted_optional_config_map_is_a_doubt_without_a_canary(server, deploy, running, request, is_recreated):
    db = running(deploy("StatefulSet"))
    server.kubectl("delete", "configmap", db.app.name)
    if is_recreated:
        server.kubectl("create", "configmap", db.app.name)
    assert db.causes() == [Cause.CHANGED_CONFIGURATION]
    assert (stopped(db, request, "pod-kill")["verdict"], db.lost) == ("unknown", 0)


def test_a_kill_fails_when_the_replacement_crashes_although_nothing_showed_it(deploy, running, request):
    db = running(deploy("StatefulSet")).crashing()
    assert (stopped(db, request, "pod-kill")["verdict"], db.lost) == ("fail", 1)


def test_a_second_kill_waits_for_the_replacement_from_the_first(server, deploy, running, request, monkeypatch):
    monkeypatch.setattr(canary, "HEALTHY_S", 60)
    db = running(deploy("StatefulSet"))
    server.kubectl("delete", "pod", f"{db.app.name}-2")
    assert any(len(db.uids()) == 3 and not db.context.health_problems() for _ in attempts(20, 0.1))
    wait = evidence._await_new
    monkeypatch.setattr(evidence, "_await_new", lambda *arguments: db.crashing() and wait(*arguments))
    assert (stopped(db, request, "pod-kill")["verdict"], db.lost) == ("fail", 1)


def test_a_users_file_gives_up_no_pod(deploy, running, tmp_path):
    web = running(deploy("Deployment")).crashing(after_s=0)
    step = own_files.terminate(ns="default", label_selector=f"app={web.app.name}")
    result = runner.run(own_files.write(tmp_path, method=[step]), replace(web.settings, accept_outage=True))
    assert (result.verdict, web.lost, "exited with code 3" in result.reason) == ("fail", 0, True)


def test_no_load_test_lets_an_autoscaler_release_another_image(deploy, running, monkeypatch):
    web = running(deploy("Deployment"))
    monkeypatch.setattr(rollouts, "DIGEST", "sha256:2")
    result = load.run("autoscaling", web.settings, "probes")
    assert (result.verdict, result.metrics, web.causes()) == ("unknown", [], [Cause.OTHER_IMAGE])


def test_a_repair_gives_up_no_pod(deploy, running):
    web = running(deploy("Deployment")).crashing()
    with pytest.raises(ClusterError, match="was not restarted"):
        health.restart(web.settings, web.app, lambda: False)
    assert web.lost == 0


def with_test_revision(server, settings):
    [app] = settings.applications
    templates.change(administrator(server).rest, app, lambda old: revisions.with_test_revision(old, app.name, {}))
    server.kubectl("rollout", "status", f"deployment/{app.name}")
    return settings


def roll_back(web, **more):
    item = {"kind": "Deployment", "deployment": web.app.name, "tag": web.app.name, "probes": {}, **more}
    revisions.restore_deployments(web.context.cluster, "default", [item])


@pytest.mark.parametrize("change", [Running.configured, lambda web: web.crashing(after_s=0)])
def test_a_rollback_keeps_the_healthy_pods_of_the_test_revision(server, deploy, running, change):
    web = change(running(with_test_revision(server, deploy("Deployment", minReadySeconds=2))))
    with pytest.raises(IncompleteRollbackError, match=TAG_ANNOTATION):
        roll_back(web)
    assert any(web.uids() == web.old for _ in attempts(20, 0.2))


def test_a_rollback_does_not_bring_back_what_somebody_has_reverted(server, deploy, running):
    web = running(with_test_revision(server, deploy("Deployment", minReadySeconds=1))).configured()
    server.kubectl("rollout", "undo", f"deployment/{web.app.name}")
    roll_back(web)
    assert TAG_ANNOTATION not in json.dumps(templates.read(web.context.rest, web.app))


def test_a_journal_that_recorded_a_hold_still_ends_it(server, deploy, running):
    web = running(deploy("Deployment", minReadySeconds=1))
    held = {"minReadySeconds": 109, "template": {"metadata": {"annotations": {TAG_ANNOTATION: web.app.name}}}}
    server.kubectl("patch", f"deployment/{web.app.name}", "--patch", json.dumps({"spec": held}))
    roll_back(web, min_ready_s=1)
    assert (web.context.workload().spec, web.lost) == (web.spec, 0)
