"""A dry run says what would be done to which object, and does nothing: for every experiment and each of its targets."""

from __future__ import annotations

from pathlib import Path

import pytest

from evenkeel.chaos import experiment, runner
from evenkeel.chaos.application import parse
from evenkeel.chaos.context import ExperimentContext
from evenkeel.chaos.faults import catalogue
from evenkeel.kube.rest import Rest
from evenkeel.lab.lab import Lab
from evenkeel.safety.state import state_directory
from tests.lab import condition
from tests.lab.waiting import wait

pytestmark = pytest.mark.lab


def aims() -> list[tuple[str, str]]:
    """Every experiment with every target."""
    return [(name, target) for name, one in experiment.every().items() for target in catalogue.fault(one.fault).targets]


def test_a_dry_run_of_everything_names_its_victims_and_changes_nothing(
    lab: Lab, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setenv("EVENKEEL_STATE", str(tmp_path / "state"))
    context = ExperimentContext(lab, Rest.of(lab), parse("reference/web"))
    wait("the cluster is steady", lambda: not context.troubles(), 90)
    wait("what earlier tests made is gone", lambda: not condition.leaving(Rest.of(lab)), 90)
    settings = runner.settings_for(lab)
    before = condition.of(lab)
    boots = {node.name: lab.boot_id(node.name) for node in lab.nodes()}
    pods = sorted((p.metadata.uid, p.restarts) for p in context.app_pods())
    said = {aim: runner.plan(aim[0], settings, aim[1]) for aim in aims()}
    assert condition.differences(before, condition.of(lab)) == []
    assert {node.name: lab.boot_id(node.name) for node in lab.nodes()} == boots
    assert sorted((p.metadata.uid, p.restarts) for p in context.app_pods()) == pods
    assert not (state_directory() / "undo").exists()
    mute = [aim for aim, plan in said.items() if not plan.would and not plan.refusals]
    assert mute == []
    # the Prometheus that watches from beside the cluster is on no node and in no namespace
    known = {node.name for node in lab.nodes()} | {balancer.name for balancer in lab.balancers()}
    known |= {"reference", "kube-system", "evenkeel", "Prometheus"}
    vague = [aim for aim, plan in said.items() if plan.would and not any(name in plan.would for name in known)]
    assert vague == [], "a plan names a node, or an object with its namespace"
