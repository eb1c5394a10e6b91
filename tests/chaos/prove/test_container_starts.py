"""A fault waits for the liveness probes of young pods, and gives a new pod its time only once it has started."""

from __future__ import annotations

import threading
import time
from unittest.mock import Mock

import msgspec
import pytest

from evenkeel.base.result.matrix import Scenario
from evenkeel.base.result.plan import Stage
from evenkeel.chaos.context import container_starts
from evenkeel.chaos.context.application import Application
from evenkeel.chaos.context.experiment_context import ExperimentContext
from evenkeel.chaos.experiment import runner
from evenkeel.chaos.prove.run import starts
from evenkeel.chaos.result import timestamp
from evenkeel.kube.objects.pod import Pod
from evenkeel.kube.rest import Rest
from tests.chaos.fake_api import PODS, pod
from tests.chaos.prove.applications import application, service
from tests.chaos.prove.trials import fault

NOW = 1_800_000_000
WEB, DB = "reference/web", "reference/db"
SHOP = application(service(WEB), service(DB), calls=f"{WEB}>{DB}")
RUNNING, PULLING = {"running": {}}, {"waiting": {"reason": "ContainerCreating"}}


def start_probe(manifest, delay_s, started, *, sidecar=False):
    container = {"name": "web", "livenessProbe": {"initialDelaySeconds": delay_s}}
    status = {"name": "web", "state": {"running": {"startedAt": started and timestamp(started)}}}
    manifest["spec"]["initContainers" if sidecar else "containers"] = [container | {"restartPolicy": "Always"}]
    manifest["status"]["initContainerStatuses" if sidecar else "containerStatuses"] = [status]
    return manifest


@pytest.mark.parametrize("sidecar", [False, True])
@pytest.mark.parametrize(("started", "wait_s"), [(NOW - 25, 25), (NOW - 60, 0), (NOW + 600, 50), (None, 50)])
def test_the_wait_is_what_remains_of_the_initial_delay(started, wait_s, sidecar):
    young = msgspec.convert(start_probe(pod("shop", "web", "worker-1"), 50, started, sidecar=sidecar), Pod)
    assert container_starts.until_liveness_probes_s([young], NOW) == wait_s


@pytest.fixture
def context(settings):
    cluster = settings.open_cluster()
    return ExperimentContext(cluster, Rest.for_cluster(cluster), [Application("Deployment", "reference", "web")])


@pytest.mark.parametrize(
    ("kind", "target", "waits"),
    [(Stage.BLACKHOLE, f"{WEB}>{DB}", True), (Stage.GONE, f"{WEB}>{DB}", True), (Scenario.ROLLOUT, WEB, False)],
)
def test_prove_gives_up_a_fault_whose_liveness_probe_begins_too_late(api, context, kind, target, waits):
    start_probe(api.objects[f"{PODS}/web-2"], 600, time.time())
    assert bool(starts.await_liveness_probes(context, SHOP, fault(kind, target), remaining_s=60)) is waits


def test_prove_waits_until_the_liveness_probe_has_begun(api, context):
    started = time.time() - 49
    start_probe(api.objects[f"{PODS}/web-2"], 50, started)
    assert starts.await_liveness_probes(context, SHOP, fault(Stage.BLACKHOLE, f"{WEB}>{DB}"), remaining_s=60) == ""
    assert time.time() >= started + 49.99


def make_new(api, **statuses):
    states = {key: [{"name": "web", "state": state}] for key, state in statuses.items()}
    api.objects[f"{PODS}/web-2"]["status"] = {"phase": "Pending", **states}


@pytest.mark.parametrize(
    ("statuses", "has_started"),
    [
        ({}, False),
        ({"containerStatuses": PULLING}, False),
        ({"containerStatuses": RUNNING}, True),
        ({"containerStatuses": PULLING, "initContainerStatuses": RUNNING}, True),
        ({"containerStatuses": PULLING, "initContainerStatuses": {"terminated": {}}}, False),
    ],
)
def test_a_new_pod_has_started_once_its_own_code_runs(api, context, statuses, has_started):
    make_new(api, **statuses)
    assert container_starts.await_replacements(context, (), 0, lambda: None) is has_started


def test_the_time_until_a_pod_starts_is_added_to_that_for_its_recovery(api, context, quick):
    make_new(api, containerStatuses=PULLING)
    kill = runner.find_experiment("pod-kill")[0]
    run = Mock(context=context, experiment=kill, victim=Mock(uids=()))
    run.times.injection_finished = time.monotonic()
    threading.Timer(0.3, make_new, [api], {"containerStatuses": RUNNING}).start()
    starts.await_new_pods(run)
    assert run.experiment.observe_s[1] >= kill.observe_s[1] + 0.3
