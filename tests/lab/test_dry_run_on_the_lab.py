"""A dry run of every experiment and target names the affected objects and changes nothing."""

from __future__ import annotations

from pathlib import Path

import pytest

from evenkeel.chaos.context.application import parse
from evenkeel.chaos.context.experiment_context import ExperimentContext
from evenkeel.chaos.experiment import runner
from evenkeel.chaos.faults import catalogue
from evenkeel.chaos.safety.state import state_directory
from evenkeel.kube.rest import Rest
from evenkeel.lab.lab import Lab
from tests.lab import condition
from tests.lab.waiting import wait

pytestmark = [pytest.mark.lab, pytest.mark.nightly(part="experiments")]


def experiment_targets() -> list[tuple[str, str]]:
    """Every experiment with every target."""
    return [
        (catalogue.name_of(fault), target)
        for fault in sorted(catalogue.all_faults().values(), key=catalogue.name_of)
        for target in fault.variants
    ]


def test_dry_run_of_every_experiment_names_its_victims_and_changes_nothing(
    lab: Lab, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setenv("EVENKEEL_STATE", str(tmp_path / "state"))
    context = ExperimentContext(lab, Rest.for_cluster(lab), parse("reference/web"))
    wait("the cluster is steady", lambda: not context.health_problems(), 90)
    wait("what earlier tests made is gone", lambda: not condition.terminating_namespaces(Rest.for_cluster(lab)), 90)
    settings = runner.settings_for(lab)
    before = condition.capture(lab)
    boots = {node.name: lab.boot_id(node.name) for node in lab.nodes()}
    pods = sorted((p.metadata.uid, p.restarts) for p in context.app_pods())
    plans = {aim: runner.plan(aim[0], settings, aim[1]) for aim in experiment_targets()}
    assert condition.differences(before, condition.capture(lab)) == []
    assert {node.name: lab.boot_id(node.name) for node in lab.nodes()} == boots
    assert sorted((p.metadata.uid, p.restarts) for p in context.app_pods()) == pods
    assert not (state_directory() / "undo").exists()
    empty_plans = [aim for aim, plan in plans.items() if not plan.planned_action and not plan.refusals]
    assert empty_plans == []
    # the Prometheus that watches from beside the cluster is on no node and in no namespace
    object_names = {node.name for node in lab.nodes()} | {balancer.name for balancer in lab.balancers()}
    object_names |= {"reference", "kube-system", "evenkeel", "Prometheus"}
    vague = [
        aim
        for aim, plan in plans.items()
        if plan.planned_action and not any(name in plan.planned_action for name in object_names)
    ]
    assert vague == [], "a plan names a node, or an object with its namespace"
