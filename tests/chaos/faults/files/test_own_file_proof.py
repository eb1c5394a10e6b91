"""Only a change to what the method can hit proves the fault of a user's file."""

from __future__ import annotations

from collections.abc import Callable
from copy import deepcopy
from pathlib import Path

import pytest

from evenkeel.chaos.context.application import parse
from evenkeel.chaos.context.experiment_context import ExperimentContext
from evenkeel.chaos.context.settings import Settings
from evenkeel.chaos.faults.fault import Fault
from evenkeel.chaos.faults.fault_checks import Ending, by_type
from evenkeel.chaos.faults.files import custom
from evenkeel.chaos.faults.victim import Victim
from evenkeel.kube.rest import Rest
from tests.chaos.fake_api import PODS, FakeApi, pod
from tests.chaos.own_files import Step, http, probe, python, shell, terminate, write

pytestmark = pytest.mark.integration

Proven = Callable[..., bool]


def prepared(
    settings: Settings, folder: Path, *method: Step, **sections: list[Step]
) -> tuple[ExperimentContext, Fault, Victim]:
    cluster = settings.open_cluster()
    context = ExperimentContext(cluster, Rest.for_cluster(cluster), parse("reference/web"))
    _, fault = custom.read(Path(write(folder, method=list(method), **sections)))
    return context, fault, fault.select(context, "file")


@pytest.fixture
def proven(api: FakeApi, settings: Settings, state: Path, tmp_path: Path) -> Proven:
    state.mkdir(mode=0o700, exist_ok=True)
    api.replaces_pods = False

    def inject(step: Step, meanwhile: Callable[[], None] = lambda: None, **sections: list[Step]) -> bool:
        api.before_request["GET /readyz"] = meanwhile
        method = [step, probe(http("GET", f"{api.url}/readyz"))]
        context, fault, victim = prepared(settings, tmp_path, *method, **sections)
        before = fault.evidence(context, victim)
        fault.inject(context, victim)
        after = fault.evidence(context, victim)
        [ending] = by_type(fault.checks, Ending)
        ending.run(context, victim)
        return fault.verify(victim, before, after)

    return inject


def test_only_the_loss_of_a_selected_pod_proves_a_termination(api: FakeApi, proven: Proven) -> None:
    assert not proven(terminate(ns="reference", name_pattern="typo"), lambda: api.objects.pop(f"{PODS}/web-3"))
    assert proven(terminate(ns="reference", name_pattern="web"))


def test_a_cordon_does_not_prove_a_kill_that_hit_nothing(api, settings, state, tmp_path):
    cordon = python("chaosk8s.node.actions.cordon_node", name="worker-1")
    context, fault, victim = prepared(settings, tmp_path, cordon, terminate(ns="reference"))
    before = fault.evidence(context, victim)
    after = {**before, "node worker-1": "cordoned"}
    assert not fault.verify(victim, before, after)
    assert fault.verify(victim, before, after | {"uid of pod reference/web-0": "new"})


@pytest.mark.parametrize(
    "step", [terminate(ns="reference"), python("chaosk8s.node.actions.drain_nodes", name="worker-1")]
)
def test_an_action_spares_a_job_that_starts_after_the_check(api, settings, state, tmp_path, step):
    state.mkdir(mode=0o700, exist_ok=True)
    job = deepcopy(api.objects[f"{PODS}/web-0"])
    job["metadata"] |= {"name": "backup", "uid": "backup"}
    job["metadata"]["ownerReferences"][0] |= {"kind": "Job", "name": "backup"}

    def start_job():
        others = dict(api.objects)
        api.objects.clear()
        api.objects.update({f"{PODS}/backup": job} | others)  # first in the list, as by its name

    api.before_request["GET /readyz"] = start_job
    context, fault, victim = prepared(settings, tmp_path, probe(http("GET", f"{api.url}/readyz")), step)
    fault.inject(context, victim)
    assert by_type(fault.checks, Ending)[0].run(context, victim).verdict == "pass"
    hit = [change for change in api.changed if PODS in change]
    assert hit
    assert all("/web-" in change for change in hit)


def test_a_restart_proves_a_program_but_a_new_pod_or_the_end_of_a_job_does_not(api: FakeApi, proven: Proven) -> None:
    job = pod("reference", "cron", "worker-1")
    job["metadata"]["ownerReferences"] = [{"kind": "Job", "name": "cron", "controller": True}]
    new = {f"{PODS}/cron": job, f"{PODS}/other": pod("reference", "other", "worker-1")}
    assert not proven(shell("true"), lambda: api.objects.update(new))
    assert not proven(shell("true"), lambda: api.objects.pop(f"{PODS}/cron"))
    status = api.objects[f"{PODS}/web-0"]["status"]
    assert proven(shell("true"), lambda: status.update(containerStatuses=[{"restartCount": 1}]))


def test_scaling_is_proven_by_the_workloads_pods(api: FakeApi, proven: Proven) -> None:
    scale = python("chaosk8s.deployment.actions.scale_deployment", ns="reference", name="web", replicas=3)
    assert not proven(scale)
    assert proven(scale, lambda: api.objects.pop(f"{PODS}/web-3"))


def test_rollbacks_neither_prove_nor_hide_the_fault(api: FakeApi, proven: Proven) -> None:
    assert not proven(shell("true"), rollbacks=[terminate(ns="reference")])
    cordon, uncordon = (
        python(f"chaosk8s.node.actions.{verb}_node", name="worker-1") for verb in ("cordon", "uncordon")
    )
    assert proven(cordon, rollbacks=[uncordon])
    assert not api.cordoned()


def test_a_drain_is_proven_by_an_eviction_and_not_by_its_cordon(
    api: FakeApi, settings: Settings, tmp_path: Path
) -> None:
    node = api.objects[f"{PODS}/web-0"]["spec"]["nodeName"]
    context, fault, victim = prepared(settings, tmp_path, python("chaosk8s.node.actions.drain_nodes", name=node))
    before = fault.evidence(context, victim)
    api.objects[f"/api/v1/nodes/{node}"]["spec"]["unschedulable"] = True
    assert not fault.verify(victim, before, fault.evidence(context, victim))
    del api.objects[f"{PODS}/web-0"]
    assert fault.verify(victim, before, fault.evidence(context, victim))


def test_a_node_that_somebody_else_cordons_stays_cordoned(api: FakeApi, settings: Settings, tmp_path: Path) -> None:
    context, fault, victim = prepared(settings, tmp_path, python("chaosk8s.node.actions.cordon_node", name="worker-1"))
    rollback = fault.rollback(context, victim)
    assert rollback is not None
    for node in ("worker-1", "worker-3"):
        api.objects[f"/api/v1/nodes/{node}"]["spec"]["unschedulable"] = True
    custom.roll_back_file(context.cluster, **rollback.args)
    assert api.cordoned() == ["worker-3"]
