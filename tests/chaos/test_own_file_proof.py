"""Only a change to what the method can hit proves the fault of a user's file."""

from __future__ import annotations

from collections.abc import Callable
from pathlib import Path

import pytest

from evenkeel.chaos import custom
from evenkeel.chaos.application import parse
from evenkeel.chaos.context import ExperimentContext
from evenkeel.chaos.settings import Settings
from evenkeel.kube.rest import Rest
from tests.chaos.fake_api import PODS, WEB, FakeApi, pod
from tests.chaos.own_files import Step, http, probe, python, shell, terminate, write

pytestmark = pytest.mark.integration

Proven = Callable[..., bool]


@pytest.fixture
def proven(api: FakeApi, settings: Settings, state: Path, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Proven:
    monkeypatch.setattr(custom, "PROOF_TIMEOUT_S", 0.1)
    state.mkdir(mode=0o700, exist_ok=True)
    cluster = settings.open_cluster()
    context = ExperimentContext(cluster, Rest.for_cluster(cluster), parse("reference/web"))
    api.replaces_pods = False

    def inject(step: Step, meanwhile: Callable[[], None] = lambda: None, **sections: list[Step]) -> bool:
        api.before_request["GET /readyz"] = meanwhile
        method = [step, probe(http("GET", f"{api.url}/readyz"))]
        _, fault = custom.read(Path(write(tmp_path, method=method, **sections)))
        victim = fault.select(context, "file")
        before = fault.evidence(context, victim)
        fault.inject(context, victim)
        return fault.verify(victim, before, fault.evidence(context, victim))

    return inject


def test_only_the_loss_of_a_selected_pod_proves_a_termination(api: FakeApi, proven: Proven) -> None:
    assert not proven(terminate(ns="reference", name_pattern="typo"), lambda: api.objects.pop(f"{PODS}/web-3"))
    assert proven(terminate(ns="reference", name_pattern="web"))


def test_a_restart_proves_a_program_but_a_new_pod_or_the_end_of_a_job_does_not(api: FakeApi, proven: Proven) -> None:
    job = pod("reference", "cron", "worker-1")
    job["metadata"]["ownerReferences"] = [{"kind": "Job", "name": "cron", "controller": True}]
    new = {f"{PODS}/cron": job, f"{PODS}/other": pod("reference", "other", "worker-1")}
    assert not proven(shell("true"), lambda: api.objects.update(new))
    assert not proven(shell("true"), lambda: api.objects.pop(f"{PODS}/cron"))
    status = api.objects[f"{PODS}/web-0"]["status"]
    assert proven(shell("true"), lambda: status.update(containerStatuses=[{"restartCount": 1}]))


def test_scaling_is_proven_by_the_workloads_pods(api: FakeApi, proven: Proven) -> None:
    api.objects[f"{WEB}/scale"] = {}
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
