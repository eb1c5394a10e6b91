"""The power cut of a worker spares control-plane nodes, because it probes the API too lightly to measure their loss."""

from __future__ import annotations

import pytest

from evenkeel.base.result.matrix import Scenario
from evenkeel.chaos.context.aim import NamedNode
from evenkeel.chaos.context.settings import Settings
from evenkeel.chaos.experiment import runner
from evenkeel.chaos.experiment.steps import preparation
from evenkeel.chaos.faults.victim import NoVictimError
from evenkeel.chaos.prove.plan.scenarios import PROCEDURES, Hits, ScenarioStep
from tests.chaos.prove.applications import application, cell, plan, service, targets


def test_the_plan_aims_a_node_failure_only_at_workers() -> None:
    shop = application(
        service("web", cell(Scenario.NODE), nodes="master b"), service("dns", cell(Scenario.NODE), nodes="master")
    )
    assert targets(plan(shop), Scenario.NODE) == ["b"]


def test_a_node_comes_back_only_after_the_first_responses_of_the_replacements() -> None:
    last_steps = {procedure.steps[-1] for procedure in PROCEDURES.values() if procedure.hits is Hits.NODES}
    assert last_steps == {ScenarioStep.AWAIT_QUIET}


def test_the_power_cut_of_a_worker_refuses_a_control_plane_node(settings: Settings) -> None:
    experiment, fault = runner.find_experiment("node-power-cut")
    context = preparation.open_run(experiment, settings, fault).context
    context.on = NamedNode("worker-1")
    assert fault.select(context, experiment.variant).nodes == ("worker-1",)
    context.on = NamedNode("master-1")
    with pytest.raises(NoVictimError, match="is a control-plane node"):
        fault.select(context, experiment.variant)
