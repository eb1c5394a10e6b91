"""Finding the previous run of a cluster, and reporting what has changed since."""

from __future__ import annotations

from collections.abc import Callable
from html import unescape
from pathlib import Path

import msgspec
import pytest

from evenkeel.base.result.matrix import Cell, Effect, Matrix, Row, Scenario
from evenkeel.base.result.model import Cluster, Control, Run, State, Verdict
from evenkeel.report import comparison, html, markdown, regressions, runs
from evenkeel.report.terminal import text

SHOP = Cluster(name="shop", provider="kubeconfig")


def run(name: str, *cells: Cell, down: str = "", verdict: str = "pass") -> Run:
    rows = [Row(name="shop/web", down_reason=down, cells=list(cells))]
    controls = [Control(id="APP-01", title="A claim", verdict=Verdict(verdict))]
    result = Run(id=name, started="2026-01-31T09:30:00.000Z", state=State.FINISHED, cluster=SHOP, controls=controls)
    result.matrix = Matrix(rows=rows)
    return result


def cell(effect: str, seconds: float | None = None, *, possible: bool = False) -> Cell:
    return Cell(scenario=Scenario.NODE, effect=Effect(effect), seconds=seconds, possible=possible, allowed_s=5)


@pytest.mark.parametrize(
    ("before", "after", "worse"),
    [
        (cell("ok"), cell("part", 3), True),
        (cell("part", 3), cell("part", 50), True),  # longer than allowed
        (cell("out", 50, possible=True), cell("out", 50), True),
        (cell("ok"), cell("unknown"), True),
        (cell("stuck"), cell("out", 50), False),
        (cell("out", 50), cell("ok"), False),
    ],
)
def test_a_cell_with_a_greater_impact_is_worse(before: Cell, after: Cell, worse: bool) -> None:
    [change] = comparison.matrix_changes(run("a", before), run("b", after))
    assert (change.service, change.scenario, change.worse) == ("shop/web", Scenario.NODE, worse)


def test_a_different_duration_alone_is_not_a_change() -> None:
    assert not list(comparison.matrix_changes(run("a", cell("out", 50)), run("b", cell("out", 57))))


def test_a_service_that_went_down_is_one_change() -> None:
    [change] = comparison.matrix_changes(run("a", cell("ok")), run("b", down="no pod is Ready"))
    assert (change.scenario, change.worse) == (None, True)


def test_a_scenario_estimated_in_only_one_run_is_not_a_change() -> None:
    assert not list(comparison.matrix_changes(run("a"), run("b", cell("out", 50))))


def test_every_report_shows_the_changes_since_the_previous_run() -> None:
    now = run("b", cell("out", 50), verdict="pass")
    now.diff_from_earlier = regressions.diff_with_causes(run("a", cell("ok"), verdict="fail"), now, None)
    for report in (html.render, markdown.render, text.render):
        assert "Since 2026-01-31 09:30: 1 test fixed, 1 cell worse." in " ".join(unescape(report(now)).split())
    assert "1 of 1 failed control fixed" in html.render(now)


def write_dated_run(base: Path, name: str, **overrides: object) -> Path:
    """Write a run whose start date is taken from `name`, and return the path of its run.json."""
    (base / name).mkdir()
    started = f"{name[:4]}-{name[4:6]}-{name[6:8]}T00:00:00.000Z"
    return runs.write_run(msgspec.structs.replace(run(name), **({"started": started} | overrides)), base / name)


def test_the_previous_run_is_the_newest_finished_one_with_the_same_cluster_and_timings(tmp_path: Path) -> None:
    write_dated_run(tmp_path, "20260101T000000Z-0001")
    write_dated_run(tmp_path, "20260102T000000Z-0002")
    write_dated_run(tmp_path, "20260103T000000Z-0003", cluster=Cluster(name="other", provider="kubeconfig"))
    write_dated_run(tmp_path, "20260104T000000Z-0004", state=State.INTERRUPTED)
    write_dated_run(tmp_path, "20260105T000000Z-0005", timings="fast")
    (tmp_path / "20260106T000000Z-0006").mkdir()
    (tmp_path / "20260106T000000Z-0006" / runs.RUN_FILE).write_text("{")
    now = write_dated_run(tmp_path, "20260107T000000Z-0007")
    write_dated_run(tmp_path, "20260108T000000Z-0008")
    previous = runs.find_previous_run(now, runs.read_run(now))
    assert previous is not None
    assert previous.id == "20260102T000000Z-0002"


def test_only_directories_named_like_a_run_id_are_run_directories(tmp_path: Path) -> None:
    assert runs.is_run_directory(tmp_path / "20260101T000000Z-0001")
    assert not runs.is_run_directory(tmp_path / "mine")


def test_html_report_contains_the_digest_of_its_run_json(example: Callable[..., Run], tmp_path: Path) -> None:
    digest = runs.digest(runs.write_run(example(), tmp_path))
    assert digest in html.render(example(), digest)
