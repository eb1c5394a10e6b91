"""No scenario lacks a title or a model, and no module of an operator is ignored."""

from __future__ import annotations

from importlib import import_module
from pathlib import Path

import pytest

from evenkeel.base.extensions import collect_instances
from evenkeel.base.result.matrix import Scenario
from evenkeel.chaos.prove.plan.scenarios import PROCEDURES
from evenkeel.kube.kinds import by_api
from evenkeel.model.impact.columns import SCENARIOS
from evenkeel.model.simulation.adapters import Operator
from evenkeel.model.simulation.registry import OPERATORS


def test_every_scenario_has_a_title_and_a_condition_of_its_own() -> None:
    assert len({scenario.traits.title for scenario in Scenario} - {""}) == len(Scenario)
    assert len({scenario.traits.condition for scenario in Scenario} - {""}) == len(Scenario)


def test_every_scenario_is_simulated_or_estimated_for_the_api() -> None:
    assert [scenario for scenario in Scenario if scenario not in SCENARIOS and not scenario.traits.may_affect_api] == []


def test_a_scenario_that_hits_one_workload_is_not_the_same_event_for_all() -> None:
    assert all(scenario.traits.hits_one_workload != model.cluster_wide for scenario, model in SCENARIOS.items())


def test_a_scenario_names_a_fault_only_if_prove_can_inject_it() -> None:
    tested = {scenario for scenario, model in SCENARIOS.items() if model.fault}
    assert tested == {kind for kind in PROCEDURES if isinstance(kind, Scenario)}


def test_every_kind_has_one_adapter_and_is_registered_if_its_spec_is_needed() -> None:
    kinds = [kind for operator in OPERATORS for kind in operator.kinds]
    assert len({(kind.group, kind.name) for kind in kinds}) == len(kinds)
    for kind in (kind for kind in kinds if kind.operands is not None):
        registered = by_api(f"{kind.group}/v1", kind.name)
        assert registered is not None, kind.name
        assert registered.creates_pods, kind.name


def test_a_module_without_an_operator_is_an_error(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    (tmp_path / "own_operators").mkdir()
    (tmp_path / "own_operators" / "ledger.py").write_text("OPERANDS = {}\n")
    monkeypatch.syspath_prepend(tmp_path)
    with pytest.raises(ImportError, match=r"own_operators\.ledger defines no Operator"):
        collect_instances(import_module("own_operators"), Operator)
