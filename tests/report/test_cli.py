"""`evenkeel report` finds and renders runs, and reports invalid arguments."""

from __future__ import annotations

import json
from pathlib import Path

import pytest
from typer.testing import CliRunner

from evenkeel.base.result.model import Run, State
from evenkeel.base.result.verdict import summarize
from evenkeel.cli.report import app
from evenkeel.report import runs

RUNNER = CliRunner()
RENDER = ["show", "-o", "html,junit,markdown,allure,svg"]


@pytest.fixture
def base(tmp_path: Path, run: Run, monkeypatch: pytest.MonkeyPatch) -> Path:
    """Return a base directory that contains one run, with `latest` pointing to it."""
    monkeypatch.setenv(runs.RUNS_DIRECTORY_ENV_VAR, str(tmp_path / "runs"))
    directory = runs.new_run_directory()
    runs.write_run(run, directory)
    runs.update_latest_link(directory)
    return directory.parent


def test_the_latest_run_is_rendered_beside_its_run_json(base: Path) -> None:
    result = RUNNER.invoke(app, RENDER)
    assert result.exit_code == 0, result.output
    written = [Path(line) for line in result.stdout.splitlines()]
    assert [path.name for path in written] == ["report.html", "junit.xml", "summary.md", "allure-results", "faults"]
    assert all(path.exists() and path.parent.parent == base for path in written)


def test_a_killed_run_is_rendered(base: Path, run: Run) -> None:
    run.state = State.RUNNING
    run.finished = None
    summarize(run)
    runs.write_run(run, base / "latest")
    assert RUNNER.invoke(app, [*RENDER, str(base)]).exit_code == 0
    assert "was killed" in (base / "latest" / "report.html").read_text()


def test_one_format_is_written_to_the_out_directory(base: Path, tmp_path: Path) -> None:
    out = tmp_path / "new" / "place"
    result = RUNNER.invoke(app, ["show", str(base / "latest" / "run.json"), "-o", "junit", "--out", str(out)])
    assert result.exit_code == 0
    assert [path.name for path in out.iterdir()] == ["junit.xml"]


def test_rendering_again_leaves_no_stale_allure_result(base: Path, run: Run) -> None:
    RUNNER.invoke(app, RENDER)
    run.controls = run.controls[:1]
    runs.write_run(run, base / "latest")
    RUNNER.invoke(app, RENDER)
    expected = 1 + len(run.experiments) + len(run.loads)
    assert len(list((base / "latest" / "allure-results").glob("*-result.json"))) == expected


@pytest.mark.parametrize(
    ("arguments", "message"),
    [
        (["show", "-o", "pdf"], "choose text alone, or any of html, junit, markdown, allure, svg"),
        (["show", "-o", ","], "--output is empty"),
        ([*RENDER, "/nowhere"], "/nowhere: no run.json found"),
        (["show", "/nowhere"], "/nowhere: no run.json found"),
        (["show", "--out", "x"], "--out needs a format"),
        ([*RENDER, "--out", "/proc/version/x"], "name another place with --out"),
    ],
)
def test_a_usage_error_prints_one_line_and_exits_with_4(base: Path, arguments: list[str], message: str) -> None:
    result = RUNNER.invoke(app, arguments)
    assert result.exit_code == 4
    assert message in result.stderr
    assert len(result.stderr.splitlines()) == 1


def test_show_writes_the_html_report_and_prints_its_location(base: Path) -> None:
    result = RUNNER.invoke(app, ["show", "-o", "html"])
    assert result.stdout.strip() == str((base / "latest").resolve() / "report.html")


def test_show_prints_the_summary(base: Path) -> None:
    result = RUNNER.invoke(app, ["show"])
    assert "4 controls and 1 fault failed" in result.stdout


def test_schema_prints_a_json_schema(base: Path) -> None:
    schema = json.loads(RUNNER.invoke(app, ["schema"]).stdout)
    assert schema["title"] == "evenkeel.run/v1"
    assert set(schema["$defs"]) >= {"Run", "Control", "Experiment", "Finding"}
