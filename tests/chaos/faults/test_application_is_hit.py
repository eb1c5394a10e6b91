"""A fault that tests an application is never injected into a victim that has none of its pods."""

from __future__ import annotations

import pytest

from evenkeel.chaos.context.settings import Settings
from evenkeel.chaos.experiment import run, runner
from evenkeel.chaos.experiment.steps import consent, injection, preparation
from evenkeel.chaos.faults import catalogue
from evenkeel.chaos.faults.victim import Victim
from tests.chaos.fake_api import FakeApi

APPLICATION_FAULTS = [
    (fault.id, target) for fault in catalogue.all_faults().values() for target in fault.application_variants
]
ELSEWHERE = Victim("Zone", "empty", nodes=("a-node-without-pods",))


def test_every_fault_on_workers_or_on_the_application_tests_the_application() -> None:
    on_other_pods = {"F-07", "F-43"}  # kube-proxy, and a pod that the fault creates
    on_workers = {
        (fault.id, target)
        for fault in catalogue.all_faults().values()
        for target, meaning in fault.variants.items()
        if any(word in f"{fault.title} {meaning}" for word in ("worker", "application", "power of a zone"))
    }
    assert {experiment for experiment in on_workers if experiment[0] not in on_other_pods} <= set(APPLICATION_FAULTS)


@pytest.mark.parametrize(("fault_id", "target"), APPLICATION_FAULTS)
def test_a_victim_without_pods_of_the_application_is_refused(settings: Settings, fault_id: str, target: str) -> None:
    experiment, fault = runner.find_experiment(fault_id, target)
    [refusal] = injection.refusals(preparation.open_run(experiment, settings, fault), ELSEWHERE, consent.BlastRadius())
    assert "has no Ready pod of Deployment reference/web" in str(refusal)


@pytest.mark.integration(simulated=True)
def test_an_experiment_that_would_miss_the_application_is_unknown(
    api: FakeApi, settings: Settings, monkeypatch: pytest.MonkeyPatch
) -> None:
    experiment, fault = runner.find_experiment("node-drain")
    monkeypatch.setattr(type(fault), "select", lambda *_: ELSEWHERE)
    result = run.run(experiment, settings, fault)
    assert (result.verdict, result.injected) == ("unknown", None)
    assert "has no Ready pod" in result.reason
