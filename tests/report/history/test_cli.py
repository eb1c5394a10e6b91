"""`evenkeel report history`, and `evenkeel report compare` against the previous run."""

from __future__ import annotations

import re
from pathlib import Path

import pytest
from typer.testing import CliRunner

from evenkeel.base.result.model import Verdict
from evenkeel.cli.audit import app as audit_app
from evenkeel.cli.report import app
from tests.report.conftest import HOSTILE
from tests.report.history.synthetic_runs import nightly_run, replica_control, write_runs
from tests.sources.test_gating import TUTORIAL

RUNNER = CliRunner()
FAILING = replica_control(Verdict.FAIL, "Deployment shop/cart")
PASSING = replica_control(Verdict.PASS)


def test_fail_on_new_exits_with_1_and_lists_the_new_finding(tmp_path: Path) -> None:
    write_runs(tmp_path, [nightly_run(0, controls=[PASSING]), nightly_run(1, controls=[FAILING])])
    result = RUNNER.invoke(app, ["history", str(tmp_path), "--fail-on", "new"])
    assert result.exit_code == 1
    assert "Since the previous run: 1 new" in result.stdout
    assert "APP-01 Deployment shop/cart spec.replicas" in result.stderr


@pytest.mark.parametrize("gate", ["any", "new", "regression"])
def test_a_gate_does_not_pass_a_run_that_evaluated_nothing(tmp_path: Path, gate: str) -> None:
    runs = tmp_path / "runs"
    result = RUNNER.invoke(audit_app, [str(TUTORIAL / "web.yaml"), "--controls=APP-12", f"--run-dir={runs / 'last'}"])
    assert result.exit_code == 5
    assert RUNNER.invoke(app, ["history", str(runs), "--fail-on", gate]).exit_code == 5
    assert RUNNER.invoke(app, ["history", str(runs)]).exit_code == 0


def test_fail_on_new_ignores_existing_findings(tmp_path: Path) -> None:
    write_runs(tmp_path, [nightly_run(0, controls=[FAILING]), nightly_run(1, controls=[FAILING])])
    assert RUNNER.invoke(app, ["history", str(tmp_path), "--fail-on", "new"]).exit_code == 0
    assert RUNNER.invoke(app, ["history", str(tmp_path), "--fail-on", "any"]).exit_code == 1


@pytest.mark.parametrize(
    ("arguments", "message"),
    [
        (["--fail-on", "slow"], "choose regression, new or any"),
        (["--from", "monday"], "give a date"),
        (["--cluster-name", "other"], "no run of other; there are runs of shop"),
        (["--out", "/proc/version/x"], "--out /proc/version/x"),
    ],
)
def test_a_usage_error_prints_one_line_and_exits_with_4(tmp_path: Path, arguments: list[str], message: str) -> None:
    result = RUNNER.invoke(
        app, ["history", str(write_runs(tmp_path, [nightly_run(0, controls=[PASSING])])), *arguments]
    )
    assert result.exit_code == 4
    assert message in result.stderr
    assert len(result.stderr.splitlines()) == 1


def test_the_history_page_is_self_contained_and_escapes_names(tmp_path: Path) -> None:
    hostile = replica_control(Verdict.FAIL, f"Deployment shop/{HOSTILE}")
    times = [[3.0 + day / 10] for day in range(9)]
    write_runs(
        tmp_path,
        [nightly_run(n, controls=[hostile], takeovers=t, out=True, cluster=HOSTILE) for n, t in enumerate(times)],
    )
    result = RUNNER.invoke(app, ["history", str(tmp_path), "--out", str(tmp_path / "page.html")])
    assert result.exit_code == 0, result.output
    page = (tmp_path / "page.html").read_text()
    assert "<img" not in page
    assert "<script" not in page
    assert "default-src 'none'; style-src 'sha256-" in page
    assert "F-12 controller-manager-kill" in page
    style = page[: page.index("</style>")]
    assert set(re.findall(r"var\((--[\w-]+)", style)) <= set(re.findall(r"(--[\w-]+):", style))


def test_compare_defaults_to_the_previous_run_of_the_same_cluster(tmp_path: Path) -> None:
    nightly_runs = [
        nightly_run(0, controls=[PASSING]),
        nightly_run(1, controls=[FAILING], cluster="staging"),
        nightly_run(2, controls=[FAILING]),
    ]
    write_runs(tmp_path, nightly_runs)
    result = RUNNER.invoke(app, ["compare", str(tmp_path / nightly_runs[2].id)])
    assert result.exit_code == 0, result.output
    assert f"previous: run {nightly_runs[0].id}" in result.stdout
    assert "findings 1 new" in result.stdout
    result = RUNNER.invoke(app, ["compare", str(tmp_path / nightly_runs[0].id)])
    assert (result.exit_code, "name two runs" in result.stderr) == (4, True)
