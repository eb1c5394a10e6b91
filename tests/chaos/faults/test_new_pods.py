"""New pods that crash after they were Ready, with the real API server and controllers. The crashes are simulated."""

from __future__ import annotations

import threading
import time
from contextlib import suppress

import pytest
from msgspec.structs import replace

from evenkeel.base.timing.waiting import attempts
from evenkeel.chaos.context.aim import LabelledPods
from evenkeel.chaos.experiment import runner
from evenkeel.chaos.faults.pods import canary, revisions, templates
from evenkeel.chaos.faults.pods.crashes import NewPodError
from evenkeel.chaos.faults.pods.revisions import TAG_ANNOTATION
from evenkeel.chaos.plugin import EXPERIMENT_REPORT_PROPERTY
from evenkeel.chaos.prove.run import health
from evenkeel.chaos.safety.rollback import IncompleteRollbackError
from evenkeel.kube.rest import RestError, resource_path
from evenkeel.testing import Chaos
from tests.chaos import own_files
from tests.chaos.faults.test_rollouts_of_sets import administrator, deploy, server

__all__ = ["deploy", "server"]

pytestmark = pytest.mark.integration

CRASHED = {
    "name": "app",
    "image": "app",
    "imageID": "",
    "ready": True,
    "restartCount": 1,
    "lastState": {"terminated": {"exitCode": 3}},
}
ONE_AT_A_TIME = {"rollingUpdate": {"maxUnavailable": 1, "maxSurge": 1}}


class Edited:
    """A workload whose ConfigMap is newer than its three pods."""

    def __init__(self, server, settings):
        self.settings = replace(settings, kubeconfig=str(server.kubeconfig))
        [self.app] = settings.applications
        self.context = administrator(server, self.app.argument)
        self.old = self.uids()
        self.ended = threading.Event()
        time.sleep(1.1)  # timestamps have whole seconds
        server.kubectl("create", "configmap", self.app.name)
        canary.STARTED = time.time()
        time.sleep(1.1)

    def uids(self):
        return {pod.metadata.uid for pod in self.context.app_pods() if not pod.metadata.deletion_timestamp}

    @property
    def lost(self):
        return len(self.old - self.uids())

    def crash_new_pods(self, after_s=1.0):
        def crash():
            seen = {}
            while not self.ended.wait(0.1):
                with suppress(RestError):
                    for pod in self.context.app_pods():
                        is_new = pod.ready and not pod.restarts and pod.metadata.uid not in self.old
                        now = time.monotonic()
                        if is_new and now - seen.setdefault(pod.metadata.uid, now) > after_s:
                            path = resource_path("pods", pod.namespace, pod.name, "status")
                            self.context.rest.merge(path, {"status": {"containerStatuses": [CRASHED]}})

        threading.Thread(target=crash, daemon=True).start()
        return self


@pytest.fixture
def edit(server, deploy, monkeypatch):
    monkeypatch.setattr(canary, "HEALTHY_S", 4)
    monkeypatch.setattr(canary, "STARTED", canary.STARTED)
    made = []
    yield lambda settings: made.append(Edited(server, settings)) or made[-1]
    for edited in made:
        edited.ended.set()
        runner.clean_up(edited.settings)


def fail(edited, request, fault, settings=None):
    """Run a fault that must fail the test, and return its result."""
    with pytest.raises(pytest.fail.Exception), Chaos(settings or edited.settings, request).fault(fault):
        time.sleep(30)  # the stop condition ends it
    return dict(request.node.user_properties)[EXPERIMENT_REPORT_PROPERTY]


@pytest.mark.parametrize(
    ("kind", "spec", "lost"),
    [
        ("Deployment", {}, 0),
        ("Deployment", {"strategy": ONE_AT_A_TIME}, 1),
        ("Deployment", {"strategy": {"rollingUpdate": {"maxUnavailable": 2}}}, 1),
        ("StatefulSet", {}, 1),
    ],
)
def test_a_rollout_stops_at_the_first_crash_and_names_the_config_map(server, deploy, edit, request, kind, spec, lost):
    edited = edit(deploy(kind, **spec)).crash_new_pods()
    before = edited.context.workload().spec
    result = fail(edited, request, "rolling-update")
    assert (result["verdict"], edited.lost, edited.context.workload().spec) == ("fail", lost, before)
    assert "exited with code 3" in result["reason"]
    assert f"ConfigMap {edited.app.name} was changed" in result["reason"]


def test_the_trial_lasts_until_a_liveness_probe_could_have_failed(deploy, edit, request):
    liveness = {"tcpSocket": {"port": 80}, "initialDelaySeconds": 10, "periodSeconds": 2}
    edited = edit(deploy("Deployment", liveness)).crash_new_pods(after_s=2 * canary.HEALTHY_S)
    assert (fail(edited, request, "rolling-update")["verdict"], edited.lost) == ("fail", 0)


def test_a_held_rollout_goes_on_once_a_new_pod_has_stayed_healthy(deploy, edit, request):
    edited = edit(deploy("Deployment", minReadySeconds=1))
    with Chaos(edited.settings, request).fault("rolling-update") as rollout:
        assert edited.context.workload().spec.min_ready_seconds == 1
        rollout.wait_for_recovery(within_s=60)
    assert edited.lost == 3


def test_a_kill_of_several_pods_costs_only_one(deploy, edit, request):
    edited = edit(deploy("Deployment")).crash_new_pods()
    every_pod = replace(edited.settings, on=LabelledPods((edited.app,), f"app={edited.app.name}"), accept_outage=True)
    result = fail(edited, request, "pod-kill", every_pod)
    assert (result["verdict"], edited.lost) == ("unknown", 1)


def test_a_kill_fails_when_the_replacement_crashes(deploy, edit, request):
    edited = edit(deploy("Deployment")).crash_new_pods()
    assert (fail(edited, request, "pod-kill")["verdict"], edited.lost) == ("fail", 1)


def kill_in_a_file(edited, folder, **arguments):
    step = own_files.terminate(ns="default", **arguments)
    return runner.run(own_files.write(folder, method=[step]), replace(edited.settings, accept_outage=True))


def test_a_users_file_fails_when_the_replacement_crashes(deploy, edit, tmp_path):
    edited = edit(deploy("Deployment")).crash_new_pods(after_s=0)
    result = kill_in_a_file(edited, tmp_path, label_selector=f"app={edited.app.name}")
    assert (result.verdict, edited.lost, "exited with code 3" in result.reason) == ("fail", 1, True)


def test_a_fault_does_not_run_if_the_trial_has_used_up_one_of_its_victims(deploy, edit, tmp_path):
    edited = edit(deploy("Deployment"))
    names = "|".join(pod.name for pod in edited.context.app_pods()[:2])
    result = kill_in_a_file(edited, tmp_path, name_pattern=names, all=True)
    assert (result.verdict, edited.lost, "fewer pods" in result.reason) == ("unknown", 1, True)


def test_a_second_kill_waits_for_the_replacement_from_the_first(server, deploy, edit, request, monkeypatch):
    monkeypatch.setattr(canary, "HEALTHY_S", 60)
    edited = edit(deploy("Deployment"))
    server.kubectl("delete", "pod", edited.context.app_pods()[0].name)
    assert any(len(edited.uids()) == 3 and not edited.context.health_problems() for _ in attempts(20, 0.1))
    watch = canary.watch
    monkeypatch.setattr(canary, "watch", lambda *args, **options: edited.crash_new_pods() and watch(*args, **options))
    assert (fail(edited, request, "pod-kill")["verdict"], edited.lost) == ("unknown", 1)


def test_a_repair_stops_at_the_first_crash(deploy, edit):
    edited = edit(deploy("Deployment")).crash_new_pods()
    with pytest.raises(NewPodError):
        health.restart(edited.settings, edited.app, lambda: False)
    assert edited.lost == 1


def test_a_rollback_keeps_the_healthy_pods_of_the_test_revision(server, deploy, edit):
    settings = deploy("Deployment")
    [app] = settings.applications
    rest = administrator(server).rest
    templates.change(rest, app, lambda template: revisions.with_test_revision(template, "tag", {}))
    server.kubectl("rollout", "status", f"deployment/{app.name}")
    edited = edit(settings).crash_new_pods()
    with pytest.raises(IncompleteRollbackError, match=TAG_ANNOTATION):
        revisions.restore_deployment(edited.context.cluster, app.namespace, app.name, "tag", {}, min_ready_s=0)
    assert any(edited.uids() == edited.old for _ in attempts(20, 0.2))
    assert edited.context.workload().spec.min_ready_seconds == 0
