"""The power cut of a worker spares control-plane nodes, because it probes the API too lightly to measure their loss."""

from __future__ import annotations

import pytest

from evenkeel.base.result.matrix import Scenario
from evenkeel.chaos.context.settings import Settings
from evenkeel.chaos.experiment import runner
from evenkeel.chaos.experiment.steps import preparation
from evenkeel.chaos.faults.victim import NoVictimError
from evenkeel.chaos.prove import aimed
from tests.chaos.prove.applications import application, cell, plan, service, targets


def test_the_plan_aims_a_node_failure_only_at_workers() -> None:
    shop = application(
        service("web", cell(Scenario.NODE), nodes="master b"), service("dns", cell(Scenario.NODE), nodes="master")
    )
    assert targets(plan(shop), Scenario.NODE) == ["b"]


def test_the_power_cut_of_a_worker_refuses_a_control_plane_node(settings: Settings) -> None:
    experiment, fault = runner.find_experiment(aimed.PowerCutOf.id)
    context = preparation.open_run(experiment, settings, fault).context
    by_role = {node.control_plane: node.name for node in context.nodes()}
    assert aimed.PowerCutOf(by_role[False]).select(context, experiment.target).nodes == (by_role[False],)
    with pytest.raises(NoVictimError, match="is a control-plane node"):
        aimed.PowerCutOf(by_role[True]).select(context, experiment.target)
    fault = aimed.ControlPlanePowerCutOf(by_role[True])
    assert set(fault.control_plane_targets) == set(fault.targets)
