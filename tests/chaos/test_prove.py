"""`evenkeel prove`: which scenarios it runs, what it refuses before any disruption, and its exit codes."""

from __future__ import annotations

from pathlib import Path

import pytest
import typer
from typer.testing import CliRunner

from evenkeel.chaos.settings import Settings
from evenkeel.cli import prove, prove_runner
from evenkeel.result.matrix import Cell, Effect, Row, Scenario
from evenkeel.result.model import Experiment, Verdict
from tests.chaos.fake_api import FakeApi
from tests.reports.measurements import CART, ONE_THIRD, experiment, target

ROW = Row(
    name="shop/web",
    workloads=["Deployment shop/frontend"],
    cells=[
        Cell(scenario=Scenario.POD, effect=Effect.OK, fault="F-01"),
        Cell(scenario=Scenario.NODE, effect=Effect.OK, fault="F-10"),
        Cell(scenario=Scenario.UPGRADE, effect=Effect.OK),
    ],
)


def test_unknown_service_is_rejected_and_nothing_is_changed(api: FakeApi, state: Path, tmp_path: Path) -> None:
    cluster_options = ["--kubeconfig", str(api.kubeconfig(tmp_path)), "--context", "fake"]
    result = CliRunner().invoke(prove.app, ["shop/web", *cluster_options, "--allow-disruption"])
    assert result.exit_code == 4
    assert "no service 'shop/web' in the failure matrix; choose from" in result.stderr
    assert api.changed == []


def test_only_the_requested_scenarios_are_selected() -> None:
    assert [cell.scenario for cell in prove_runner.select_cells(["node"], ROW)] == [Scenario.NODE]
    assert len(prove_runner.select_cells([], ROW)) == 2
    with pytest.raises(typer.Exit):
        prove_runner.select_cells(["nodes"], ROW)


def test_the_named_service_is_the_one_that_is_probed() -> None:
    assert prove_runner.target_service(Settings(), ROW).app == "service/shop/web"
    with pytest.raises(typer.Exit):
        prove_runner.target_service(Settings(), Row(name="shop/db", workloads=["DaemonSet shop/db"]))


def test_a_refuted_estimate_fails_the_report_and_explains_the_exit_code() -> None:
    outcome = prove_runner.compare(CART, ONE_THIRD, experiment(target(129)))
    assert outcome.result.verdict is Verdict.FAIL
    assert prove_runner.exit_status([outcome], named=True) == (1, "node: the estimate was refuted")


def test_a_confirmed_estimate_over_its_limit_explains_the_exit_code() -> None:
    failed = experiment(target(50, 1 / 3, verdict=Verdict.FAIL), verdict=Verdict.FAIL)
    status = prove_runner.exit_status([prove_runner.compare(CART, ONE_THIRD, failed)], named=True)
    assert status == (1, "node: an outage was longer than the profile allows")


def test_a_passed_experiment_that_did_not_probe_the_service_proves_nothing() -> None:
    outcome = prove_runner.compare(CART, ONE_THIRD, experiment(target(0, kind="api-read")))
    assert prove_runner.exit_status([outcome], named=False)[0] == 5


@pytest.mark.parametrize(
    ("verdict", "named", "code"),
    [(Verdict.UNKNOWN, False, 5), (Verdict.NOT_APPLICABLE, True, 5), (Verdict.NOT_APPLICABLE, False, 0)],
)
def test_one_confirmed_cell_does_not_hide_one_that_was_refused(verdict: Verdict, named: bool, code: int) -> None:
    confirmed = prove_runner.compare(CART, ONE_THIRD, experiment(target(50, 1 / 3)))
    untested = prove_runner.compare(CART, ONE_THIRD, Experiment(name="drain", verdict=verdict))
    assert prove_runner.exit_status([confirmed, untested], named=named)[0] == code


def test_tcp_connects_confirm_reachability_only(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("COLUMNS", "80")
    connects = target(50, 1 / 3, probe="TCP connect", functional=False)
    output = prove_runner.summary([prove_runner.compare(CART, ONE_THIRD, experiment(connects))])
    assert "reachability as estimated" in output
    assert "probed: TCP connect" in output
    assert "reachable, not that it works" in output
    assert max(map(len, output.splitlines())) <= 80
