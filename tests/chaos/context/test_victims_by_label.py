"""A label selector hits the pods that it matches in one namespace, within the same limits as any fault."""

from __future__ import annotations

from typing import Any

import pytest
from msgspec.structs import replace

from evenkeel.chaos.context.settings import Settings
from evenkeel.chaos.experiment import runner
from evenkeel.chaos.experiment.experiment_run import ExperimentRun
from evenkeel.chaos.experiment.steps import selection
from evenkeel.testing import Chaos, PodSelector, aiming, all_pods, one_pod
from tests.chaos.context.test_aiming import disruptions, open_run, refused_objects
from tests.chaos.fake_api import PODS, FakeApi, pod

pytestmark = pytest.mark.integration(simulated=True)

Failed = pytest.fail.Exception
ONE, ALL = one_pod("role=a", namespace="reference"), all_pods("role=a", namespace="reference")


@pytest.fixture(autouse=True)
def selecting(api: FakeApi, monkeypatch: pytest.MonkeyPatch) -> None:
    """Let the fake API server evaluate selectors of the label `role`, which web-1 and web-2 have."""
    respond = api.respond

    def select(method: str, path: str, query: dict[str, list[str]], body: Any) -> tuple[int, Any]:
        status, response = respond(method, path, query, body)
        key, _, value = query.get("labelSelector", [""])[0].partition("=")
        if key == "role":
            response["items"] = [item for item in response["items"] if item["metadata"]["labels"].get(key) == value]
        return status, response

    monkeypatch.setattr(api, "respond", select)
    api.disruptions_allowed = 2
    for name in ("web-1", "web-2"):
        api.objects[f"{PODS}/{name}"]["metadata"]["labels"]["role"] = "a"


@pytest.fixture
def chaos(settings: Settings, request: pytest.FixtureRequest) -> Chaos:
    return Chaos(replace(settings, app_url=""), request)


def add_pod(api: FakeApi, name: str, owner: str = "", namespace: str = "reference") -> dict[str, Any]:
    """Add a pod with role=a. `owner` is GROUP/KIND, and is named like the pod."""
    manifest = api.objects[f"/api/v1/namespaces/{namespace}/pods/{name}"] = pod(namespace, name, "worker-1")
    manifest["metadata"]["labels"] = {"role": "a", "app": name}
    if owner:
        group, kind = owner.split("/")
        reference = {"apiVersion": f"{group}/v1", "kind": kind, "name": name, "controller": True}
        manifest["metadata"]["ownerReferences"] = [reference]
    return manifest


def aimed(settings: Settings, on: PodSelector, fault: str = "pod-kill", app: str | None = None) -> ExperimentRun:
    found = aiming.arguments(*runner.find_experiment(fault), settings, on=on, app=app, variant="", run_names_app=False)
    return open_run(replace(settings, **found), fault, found["on"])


def victims(run: ExperimentRun) -> tuple[str, ...]:
    return selection.select(run.context, run.fault).names


def test_all_matching_pods_of_the_namespace_are_killed_and_replaced(api: FakeApi, chaos: Chaos) -> None:
    add_pod(api, "db", "example.com/Database", namespace="shop")
    with chaos.fault("pod-kill", on=ALL) as kill:
        kill.wait_for_recovery(within_s=30)
    assert sorted(disruptions(api)) == [f"DELETE {PODS}/web-1", f"DELETE {PODS}/web-2"]


def test_one_pod_is_the_first_that_can_be_hit(api: FakeApi, settings: Settings) -> None:
    add_pod(api, "bare")
    api.objects[f"{PODS}/web-1"]["status"]["conditions"] = []
    assert victims(aimed(settings, ONE)) == ("web-2",)


@pytest.mark.parametrize(("owner", "restart_policy"), [("", "Always"), ("batch/Job", "Never")])
def test_a_pod_that_may_not_come_back_is_protected_despite_consent(
    api: FakeApi, settings: Settings, owner: str, restart_policy: str
) -> None:
    add_pod(api, "migration", owner)["spec"]["restartPolicy"] = restart_policy
    with pytest.raises(Failed, match="migration"):
        aimed(replace(settings, accept_outage=True), ALL)
    assert victims(aimed(settings, ALL, app="reference/web")) == ("web-1", "web-2")


def test_every_owner_needs_consent_and_must_recover(api: FakeApi, settings: Settings) -> None:
    add_pod(api, "writer", "example.com/Vertex")["metadata"]["annotations"] = {"evenkeel.dev/state": "none"}
    run = aimed(settings, ALL)
    assert victims(run) == ("web-1", "web-2", "writer")
    assert (refused_objects(run), run.context.health_problems()) == (["Vertex reference/writer (1 Ready pod)"], [])
    del api.objects[f"{PODS}/writer"]
    assert len(run.context.health_problems()) == 1


def test_a_daemon_set_needs_consent_although_it_is_not_the_first_owner(api: FakeApi, settings: Settings) -> None:
    add_pod(api, "writer", "apps/DaemonSet")
    manifest = {"metadata": {"name": "writer"}, "spec": {"selector": {"matchLabels": {"app": "writer"}}}}
    api.objects["/apis/apps/v1/namespaces/reference/daemonsets/writer"] = manifest
    assert refused_objects(aimed(settings, ALL)) == ["DaemonSet reference/writer (1 Ready pod)"]


def test_a_budget_counts_all_victims(api: FakeApi, settings: Settings) -> None:
    api.disruptions_allowed = 1
    assert refused_objects(aimed(settings, ALL)) == ["PodDisruptionBudget reference/web"]


@pytest.mark.parametrize(("on", "name", "role"), [(ONE, "web-1", "b"), (ALL, "web-3", "a")])
def test_a_fault_does_not_start_after_its_labels_have_moved(
    api: FakeApi, chaos: Chaos, on: PodSelector, name: str, role: str
) -> None:
    def start_late() -> None:
        with chaos.fault("pod-kill", on=on, start=False) as kill:
            api.objects[f"{PODS}/{name}"]["metadata"]["labels"]["role"] = role
            kill.start()

    with pytest.raises(Failed, match="have changed"):
        start_late()
    assert disruptions(api) == []


def test_a_crash_is_proven_only_when_every_container_has_restarted(api: FakeApi, settings: Settings) -> None:
    def report(name: str, restarts: int) -> None:
        status = {"name": "web", "containerID": f"containerd://{restarts}", "restartCount": restarts}
        api.objects[f"{PODS}/{name}"]["status"]["containerStatuses"] = [status]

    report("web-1", 0)
    report("web-2", 0)
    run = aimed(settings, ALL, "container-kill")
    victim = selection.select(run.context, run.fault)
    before = run.fault.evidence(run.context, victim)
    for name, is_proven in (("web-2", False), ("web-1", True)):
        report(name, 1)
        assert run.fault.verify(victim, before, run.fault.evidence(run.context, victim)) is is_proven


def test_a_selector_without_a_match_fails_the_test(settings: Settings) -> None:
    with pytest.raises(Failed, match="no pod in namespace default"):
        aimed(settings, all_pods("role=a"))


@pytest.mark.parametrize(("labels", "namespace"), [("", "reference"), (" ", "reference"), ("a", ""), ("a", "..")])
def test_a_selector_needs_labels_and_one_namespace(settings: Settings, labels: str, namespace: str) -> None:
    with pytest.raises(ValueError, match=r"no label selector|one namespace"):
        aimed(settings, all_pods(labels, namespace=namespace))
