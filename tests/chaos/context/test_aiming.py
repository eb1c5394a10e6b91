"""A fault hits the pod, node or zone that a test names, or nothing at all."""

from __future__ import annotations

from contextlib import suppress
from typing import Any

import pytest
from msgspec.structs import replace

from evenkeel.base.result.matrix import Scenario
from evenkeel.base.timing import clock
from evenkeel.chaos.context import aim, application
from evenkeel.chaos.context.aim import Aim, LabelledPods, NamedNode, NamedPod, NamedWorkloads, NamedZone
from evenkeel.chaos.context.settings import Settings
from evenkeel.chaos.experiment import runner
from evenkeel.chaos.experiment.experiment_run import ExperimentRun
from evenkeel.chaos.experiment.measuring.baseline import Baseline
from evenkeel.chaos.experiment.steps import consent, injection, preparation, selection
from evenkeel.chaos.faults import catalogue, retries
from evenkeel.chaos.faults.etcd import etcd
from evenkeel.chaos.faults.network import edge_filters
from evenkeel.chaos.faults.pods import process_kill
from evenkeel.chaos.faults.pods.pod_kill import PodKill
from evenkeel.chaos.faults.victim import NoVictimError, Victim
from evenkeel.chaos.prove.plan import experiments
from evenkeel.chaos.prove.plan.model import PlannedFault
from evenkeel.testing import Chaos, aiming
from tests.chaos.fake_api import PODS, WEB, FakeApi, pod
from tests.chaos.prove import applications

pytestmark = pytest.mark.integration(simulated=True)

Failed = pytest.fail.Exception


@pytest.fixture
def chaos(settings: Settings, request: pytest.FixtureRequest) -> Chaos:
    return Chaos(replace(settings, app_url=""), request)


@pytest.fixture(autouse=True)
def zones(api: FakeApi, monkeypatch: pytest.MonkeyPatch) -> None:
    """Node N is in zone-N. master-1 leads etcd, and worker-2 runs most pods."""
    monkeypatch.setattr(etcd, "leadership", lambda _: etcd.Leadership("master-1", 3))
    for node in api.list_objects("/api/v1/nodes"):
        node["metadata"]["labels"]["topology.kubernetes.io/zone"] = f"zone-{node['metadata']['name'][-1]}"


def open_run(settings: Settings, name: str, on: Aim, target: str = "") -> ExperimentRun:
    experiment, fault = runner.find_experiment(name, target)
    return preparation.open_run(experiment, replace(settings, on=on), fault)


def refused_objects(run: ExperimentRun) -> list[str]:
    victim = selection.select(run.context, run.fault)
    return [
        refusal.object
        for refusal in injection.refusals(run, victim, consent.blast_radius(run.context, run.fault, victim))
    ]


def add_pod(api: FakeApi, name: str, owner: str = "") -> None:
    """Add a pod to the namespace shop. `owner` is GROUP/KIND."""
    manifest = api.objects[f"/api/v1/namespaces/shop/pods/{name}"] = pod("shop", name, "worker-1")
    if owner:
        group, kind = owner.split("/")
        reference = {"apiVersion": f"{group}/v1", "kind": kind, "name": "db", "controller": True}
        manifest["metadata"]["ownerReferences"] = [reference]


def disruptions(api: FakeApi) -> list[str]:
    return [change for change in api.changed if "/pods/" in change or "/nodes/" in change]


def test_every_fault_hits_what_it_is_aimed_at_or_rejects_that_kind(
    api: FakeApi, settings: Settings, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(edge_filters, "require_tools", lambda *_: None)
    monkeypatch.setattr(process_kill, "_choose", lambda *_: None)
    for manifest in api.list_objects(PODS):
        manifest["status"]["containerStatuses"] = [{"name": "web", "containerID": "containerd://1"}]
        manifest["status"]["podIP"] = "10.0.0.1"
    expected: dict[Aim, tuple[str, ...]] = {  # no fault would choose these by itself
        NamedPod("reference", "web-1"): ("worker-3",),
        NamedNode("worker-3"): ("worker-3",),
        NamedNode("master-3"): ("master-3",),
        NamedZone("zone-3"): ("master-3", "worker-3"),
        NamedWorkloads(settings.applications): (),
        LabelledPods(settings.applications, "app=web"): ("worker-1", "worker-2", "worker-3"),
    }
    for fault in catalogue.all_faults().values():
        honoured = set()
        for on, nodes in expected.items():
            if type(on) not in fault.aims:
                with pytest.raises(ValueError, match="can't be aimed"):
                    open_run(settings, fault.id, on)
                continue
            for target in fault.variants:
                with suppress(NoVictimError):
                    victim = fault.select(open_run(settings, fault.id, on, target).context, target)
                    assert not nodes or victim.nodes == nodes, (fault.id, target)
                    honoured.add(type(on))
        assert honoured == set(fault.aims), fault.id


def test_a_fault_that_selects_another_victim_is_not_injected(
    api: FakeApi, chaos: Chaos, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(PodKill, "select", lambda _, context, target: Victim.from_pods(context.app_pods()[0]))
    with pytest.raises(Failed, match="instead of"), chaos.fault("pod-kill", on="pod/reference/web-2"):
        pass
    assert disruptions(api) == []


@pytest.mark.parametrize(
    ("holder", "named", "hit"),
    [("web-2_5f1c", "", "web-2"), ("web-2", "", "web-2"), ("web-20_5f1c", "", "web-0"), ("web-2", "web-1", "web-1")],
)
def test_the_holder_of_a_lease_is_killed_unless_a_pod_is_named(
    api: FakeApi, settings: Settings, holder: str, named: str, hit: str
) -> None:
    lease = {"metadata": {"name": "web", "namespace": "reference"}, "spec": {"holderIdentity": holder}}
    api.objects["/apis/coordination.k8s.io/v1/namespaces/reference/leases/web"] = lease
    on = NamedPod("reference", named) if named else NamedWorkloads(settings.applications)
    run = open_run(settings, "pod-kill", on)
    assert selection.select(run.context, run.fault).name == hit


@pytest.mark.parametrize(("target", "is_proven"), [("delete", True), ("kill", False)])
def test_a_graceful_deletion_is_proven_within_the_grace_period(
    api: FakeApi, settings: Settings, target: str, is_proven: bool
) -> None:
    run = open_run(settings, "pod-kill", NamedPod("reference", "web-1"), target)
    victim = run.fault.select(run.context, target)
    before = run.fault.evidence(run.context, victim)
    api.objects[f"{PODS}/web-1"]["metadata"]["deletionTimestamp"] = "2026-01-31T09:30:20Z"
    assert run.fault.verify(victim, before, run.fault.evidence(run.context, victim)) is is_proven


def test_the_named_pod_is_killed(api: FakeApi, chaos: Chaos) -> None:
    with chaos.fault("pod-kill", on="pod/reference/web-2") as kill:
        kill.wait_for_recovery(within_s=30)
    assert disruptions(api) == [f"DELETE {PODS}/web-2"]


@pytest.mark.parametrize(
    ("name", "arguments", "message"),
    [
        ("pod-kill", {"on": "pod/web-2"}, "default/web-2 does not exist"),
        ("pod-kill", {"on": "pod/web-9", "app": "reference/web"}, "reference/web-9 does not exist"),
        ("pod-kill", {"on": "pod/shop/bare", "app": "reference/web"}, "not a Ready pod of"),
        ("pod-kill", {"on": "pod/shop/bare"}, "no controller"),
        ("pod-kill", {"on": "pod/kube-system/etcd-master-1"}, "control-plane pod"),
        ("node-drain", {"on": "node/worker-9"}, "does not exist"),
        ("node-drain", {"on": "node/worker-1", "target": "blocked"}, "no PodDisruptionBudget"),
    ],
)
def test_an_unsuitable_victim_fails_the_test_and_nothing_is_hit(
    api: FakeApi, chaos: Chaos, name: str, arguments: dict[str, Any], message: str
) -> None:
    add_pod(api, "bare")
    with pytest.raises(Failed, match=message), chaos.fault(name, **arguments):
        pass
    assert disruptions(api) == []


@pytest.mark.parametrize("text", ["", "web-0", "pod/", "pod//web", "node/a/b", "service/web"])
def test_a_malformed_name_is_rejected(text: str) -> None:
    with pytest.raises(ValueError, match="node/NAME"):
        aim.parse(text)


def test_a_victim_is_not_chosen_both_by_role_and_by_name(chaos: Chaos) -> None:
    with pytest.raises(ValueError, match="both choose"):
        chaos.fault("master-power-cut", on="node/master-2", target="leader")


@pytest.mark.parametrize("owner", ["core.strimzi.io/StrimziPodSet", "apps.kruise.io/StatefulSet"])
def test_an_unknown_operator_is_healthy_only_with_all_its_pods(api: FakeApi, settings: Settings, owner: str) -> None:
    add_pod(api, "db-0", owner)
    add_pod(api, "db-1", owner)
    add_pod(api, "unrelated")
    for name in ("db-0", "db-1"):
        api.objects[f"/api/v1/namespaces/shop/pods/{name}"]["metadata"]["annotations"] = {
            "evenkeel.dev/state": "replicated"
        }
    found = aiming.arguments(
        *runner.find_experiment("pod-kill"), settings, on="pod/shop/db-1", app=None, variant="", run_names_app=False
    )
    run = open_run(replace(settings, **found), "pod-kill", found["on"])
    assert (refused_objects(run), run.context.health_problems()) == ([], [])
    del api.objects["/api/v1/namespaces/shop/pods/db-1"]
    assert len(run.context.health_problems()) == 1


@pytest.mark.parametrize("name", ["node-reboot", "kubelet-stop", "partition", "master-power-cut"])
def test_a_named_control_plane_node_must_leave_a_quorum(api: FakeApi, settings: Settings, name: str) -> None:
    run = open_run(settings, name, NamedNode("master-3"))
    assert (run.tests_control_plane, refused_objects(run)) == (True, [])
    api.objects["/api/v1/namespaces/kube-system/pods/etcd-master-2"]["status"]["conditions"] = []
    assert refused_objects(run) == ["etcd (3 members)"]


def test_an_application_does_not_survive_on_a_worker_that_it_does_not_use(api: FakeApi, chaos: Chaos) -> None:
    api.objects[f"{PODS}/web-1"]["spec"]["nodeName"] = "worker-2"
    with pytest.raises(pytest.fail.Exception, match="has no Ready pod of Deployment reference/web"):
        chaos.assert_survives("node-drain", on="node/worker-3")
    assert api.cordoned() == []


def test_a_node_that_the_application_leaves_during_the_baseline_is_not_drained(api, settings, request, monkeypatch):
    wait = Baseline.wait

    def move_pods_and_wait(*arguments):
        api.objects[f"{PODS}/web-1"]["spec"]["nodeName"] = "worker-2"
        return wait(*arguments)

    monkeypatch.setattr(Baseline, "wait", move_pods_and_wait)
    with pytest.raises(pytest.fail.Exception, match="no longer serves Deployment reference/web"):
        Chaos(settings, request).assert_survives("node-drain", on="node/worker-3")
    assert not [change for change in api.changed if "nodes/" in change]


def test_a_block_on_a_node_needs_no_application(api: FakeApi, chaos: Chaos) -> None:
    api.unreadable.add(WEB)
    with chaos.fault("node-drain", on="node/worker-3"):
        assert api.cordoned() == ["worker-3"]


def test_only_faults_that_do_not_use_the_default_application_go_without_it(settings: Settings) -> None:
    assert aiming.without_unneeded_application(*runner.find_experiment("master-power-cut"), settings).applications == ()
    assert aiming.without_unneeded_application(*runner.find_experiment("zone-outage"), settings) == settings
    probed = replace(settings, stop_after_outage=5)
    assert aiming.without_unneeded_application(*runner.find_experiment("master-power-cut"), probed) == probed


def test_a_zone_outage_hits_the_busiest_zone_by_default(settings: Settings) -> None:
    assert aiming.with_default_variant(*runner.find_experiment("zone-outage"), settings).variant == "follower"


def test_a_plan_aims_at_all_workloads_of_a_fault(settings: Settings) -> None:
    shop = applications.application(*map(applications.service, ("shop/a", "shop/b", "shop/c")))
    [prepared] = experiments.prepare(shop, PlannedFault(Scenario.POD, ("shop/b", "shop/c"), ()), settings)
    hit = tuple(application.Application("Deployment", "shop", name, service=name) for name in "bc")
    assert prepared.settings.on == NamedWorkloads(hit)


def test_a_blocked_drain_goes_on_when_its_budget_is_relaxed(api: FakeApi, chaos: Chaos) -> None:
    api.disruptions_allowed = 0
    with chaos.fault("node-drain", on="node/worker-3", target="blocked") as drain:
        with pytest.raises(Failed):
            drain.wait_for_recovery(within_s=1)
        assert f"{PODS}/web-1" in api.objects
        api.disruptions_allowed = 1
        drain.wait_for_recovery(within_s=30)
        assert f"{PODS}/web-1" not in api.objects


def test_no_eviction_follows_the_rollback(api: FakeApi, chaos: Chaos, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(retries, "INTERVAL_S", 0.01)
    api.disruptions_allowed = 0
    with chaos.fault("node-drain", on="node/worker-3", target="blocked"):
        api.before_request[f"POST {PODS}/web-1/eviction"] = lambda: clock.sleep(0.5)
        clock.sleep(0.1)  # so that the block ends with an eviction in flight
    assert disruptions(api)[-2:] == [f"POST {PODS}/web-1/eviction", "PATCH /api/v1/nodes/worker-3"]


def test_a_drain_that_no_budget_held_is_not_proven_blocked(settings: Settings) -> None:
    run = open_run(settings, "node-drain", NamedNode("worker-3"), "blocked")
    fault, context = run.fault, run.context
    victim = selection.select(context, fault)
    before = fault.evidence(context, victim)
    fault.inject(context, victim)
    attempt = fault.retried_variants["blocked"](context, victim)
    assert not fault.verify(victim, before, {**fault.evidence(context, victim), **attempt})
