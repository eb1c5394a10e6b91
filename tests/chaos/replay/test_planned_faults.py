"""A plan knows more than a single block: how long pods take to start, and which dependencies are needed."""

from __future__ import annotations

from pathlib import Path

import pytest
from msgspec.structs import replace

from evenkeel.base import profile as profiles
from evenkeel.base.result.matrix import Scenario
from evenkeel.base.result.plan import Stage
from evenkeel.chaos.clients.traffic import objectives
from evenkeel.chaos.faults.replacements import REPLICAS_RESTORED_EVENT
from evenkeel.chaos.history import history_file
from evenkeel.chaos.history.history import History
from evenkeel.chaos.prove.judge import fault_history
from evenkeel.chaos.result import FAIL, PASS, UNKNOWN, Check, Verdict
from tests.chaos.prove.applications import application, service
from tests.chaos.prove.trials import fault
from tests.chaos.replay.record import unpack


@pytest.fixture
def power_cut(tmp_path: Path) -> History:
    unpack("faults", tmp_path)
    [file] = tmp_path.glob(f"node-power-cut*{history_file.SUFFIX}")
    history: History = history_file.load(file)
    return history


@pytest.mark.parametrize(("owns_cluster", "users_change_s", "added_s"), [(True, 0, 70), (True, 1, 0), (False, 0, 0)])
def test_only_kinds_own_limit_for_a_replacement_allows_for_a_slow_start(
    power_cut: History, owns_cluster: bool, users_change_s: float, added_s: float
) -> None:
    policy, name = profiles.load("kind"), power_cut.experiment.fault
    limit_s = policy.budget(name, REPLICAS_RESTORED_EVENT) + users_change_s
    policy = replace(policy, budgets={name: {REPLICAS_RESTORED_EVENT: limit_s}})
    shop = application(service("web", start_s=70), owns_cluster=owns_cluster)
    history = fault_history.of_fault(shop, fault(Scenario.NODE, "web"), blocks=[power_cut], trial=None)
    shown, _ = fault_history.judged(history, policy)
    [check] = (check for check in shown.result().checks if check.name == REPLICAS_RESTORED_EVENT)
    assert check.budget_s == limit_s + added_s


@pytest.mark.parametrize("verdict", [FAIL, UNKNOWN])
def test_an_objective_counts_only_without_a_dependency_that_is_not_needed(power_cut: History, verdict: Verdict) -> None:
    missed = Check(name=objectives.CHECK_NAME, verdict=verdict, message="")
    block = replace(power_cut, record=replace(power_cut.record, checks=(missed,)))
    verdicts = []
    for calls in ("web>db", "web~db"):
        shop = application(service("web"), service("db"), calls=calls)
        history = fault_history.of_fault(shop, fault(Stage.BLACKHOLE, "web>db"), blocks=[block], trial=None)
        shown, _ = fault_history.judged(history, block.policy)
        verdicts.append(shown.result().verdict)
    assert verdicts == [PASS, verdict]
