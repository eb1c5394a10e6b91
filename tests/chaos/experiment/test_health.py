"""Health is about a fault's blast radius, compared with how that was before."""

from __future__ import annotations

import pytest
from msgspec.structs import replace

from evenkeel.chaos.context.settings import Settings
from evenkeel.chaos.experiment import runner
from evenkeel.chaos.history.poll_history import NEVER
from evenkeel.testing import Chaos
from tests.chaos.fake_api import PODS, TEMPLATE, WEB, FakeApi, pod

pytestmark = pytest.mark.integration(simulated=True)

BOTH = "reference/web,reference/half"


@pytest.fixture(autouse=True)
def _half_ready(api: FakeApi) -> None:
    spec = {"replicas": 2, "selector": {"matchLabels": {"app": "half"}}, "template": TEMPLATE}
    api.objects[WEB.replace("web", "half")] = {"metadata": {"name": "half"}, "spec": spec}
    api.objects[f"{PODS}/half-0"] = pod("reference", "half-0", "worker-1")
    owner = {"kind": "ReplicaSet", "name": "half", "controller": True}
    api.objects[f"{PODS}/half-0"]["metadata"] |= {"labels": {"app": "half"}, "ownerReferences": [owner]}


def test_a_pod_fault_passes_whatever_happens_to_unrelated_nodes(
    api: FakeApi, settings: Settings, request: pytest.FixtureRequest
) -> None:
    api.objects["/api/v1/nodes/master-1"]["status"]["conditions"] = []
    with Chaos(settings, request).fault("pod-kill", app=BOTH) as kill:
        api.objects["/api/v1/nodes/master-2"]["spec"]["unschedulable"] = True
    assert kill.times.healthy < NEVER


def test_a_measured_application_must_not_end_worse_than_it_began(
    api: FakeApi, settings: Settings, request: pytest.FixtureRequest
) -> None:
    with pytest.raises(pytest.fail.Exception, match="half"), Chaos(settings, request).fault("pod-kill", app=BOTH):
        api.objects[f"{PODS}/half-0"]["status"]["conditions"] = []


@pytest.mark.parametrize(
    ("fault", "app", "is_cordoned", "is_refused"),
    [
        ("pod-kill", BOTH, True, False),
        ("pod-kill", "reference/half", False, True),
        ("node-drain", "reference/web", False, False),
        ("node-drain", "reference/web", True, True),
        ("node-drain", BOTH, False, True),
    ],
)
def test_a_dry_run_is_refused_only_for_its_blast_radius(
    api: FakeApi, settings: Settings, fault: str, app: str, is_cordoned: bool, is_refused: bool
) -> None:
    api.objects["/api/v1/nodes/master-1"]["spec"]["unschedulable"] = is_cordoned
    assert runner.plan(fault, replace(settings, app=app)).is_unhealthy is is_refused


@pytest.mark.parametrize("volumes", [[], [{"name": "data", "persistentVolumeClaim": {"claimName": "data"}}]])
def test_a_pod_is_not_killed_on_a_cordoned_node_that_it_may_need(
    api: FakeApi, settings: Settings, volumes: list[object]
) -> None:
    spec = api.objects[f"{PODS}/web-0"]["spec"]
    spec["volumes"] = volumes
    api.objects[f"/api/v1/nodes/{spec['nodeName']}"]["spec"]["unschedulable"] = True
    assert runner.plan("pod-kill", settings).is_unhealthy is bool(volumes)
