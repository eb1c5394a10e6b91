"""The failure matrix in words, and at the top of every report."""

from __future__ import annotations

from collections.abc import Callable

import pytest
from msgspec.structs import replace

from evenkeel.report import html, markdown, matrix, text
from evenkeel.result.matrix import Cause, Cell, Effect, Matrix, Row, Scenario
from evenkeel.result.model import Run
from tests.reports.example_matrix import EXAMPLE, out


def test_each_kind_of_cell_has_its_words() -> None:
    said = {row.name: [matrix.cell(cell) for cell in row.cells] for row in EXAMPLE.rows}
    assert said["shop/cart"] == ["OUT 4 s", "OUT 6 min", "OUT 6 min", "ok", "ok", "ok", "ok", "ok"]
    assert said["shop/pay"] == ["ok", "⅓ fail 50 s", "OUT? 6 min", "?", "ok", "STUCK", "ok", "ok"]


@pytest.mark.parametrize(
    ("rows", "headline"),
    [
        (EXAMPLE.rows, "1 of 4 services is down now. If a node dies, 1 of 4 services goes down."),
        ([Row(name="web", cells=[out(Scenario.NODE, 358)])], "If a node dies, the only service goes down."),
        (
            [Row(name="web", cells=[out(Scenario.NODE, 358, possible=True)])],
            "If a node dies, the only service may go down.",
        ),
        ([Row(name="web", cells=[out(Scenario.POD, 4)])], "No single loss takes a service down."),  # within its limit
        ([], "What a loss would cost is unknown: services could not be read."),
    ],
)
def test_the_headline_says_what_would_go_down(rows: list[Row], headline: str) -> None:
    assert matrix.headline(Matrix(rows=rows, reason="services could not be read")) == headline


def test_an_unknown_cell_is_never_a_calm_one() -> None:
    rows = [Row(name="web", cells=[Cell(loss=loss, effect=Effect.UNKNOWN, reason="not read") for loss in Scenario])]
    assert "No single loss" not in matrix.headline(Matrix(rows=rows))


def test_total_outages_are_fixed_before_any_number_of_lesser_cells() -> None:
    def row(remedy: str, effect: Effect, loss: Scenario = Scenario.NODE, *, possible: bool = False) -> Row:
        causes = [Cause(object="it", what="", remedy=remedy)]
        return Row(name=remedy, cells=[Cell(loss=loss, effect=effect, possible=possible, allowed_s=5, causes=causes)])

    rows = [row("partial", Effect.PART)] * 9 + [row("possible", Effect.OUT, possible=True)] * 3
    rows += [row("blocked", Effect.STUCK, Scenario.DRAIN)] * 2 + [row("total", Effect.OUT)]
    assert [fix.remedy for fix in matrix.fixes(rows, [])] == ["total", "possible", "blocked", "partial"]


@pytest.mark.parametrize("report", [text.render, markdown.render, html.render], ids=["text", "markdown", "html"])
def test_every_report_explains_an_ok_that_depends_on_dns(run: Run, report: Callable[[Run], str]) -> None:
    rows = [Row(name="web", cells=[Cell(loss=Scenario.MASTER, effect=Effect.OK, dns_out=True)])]
    page = report(replace(run, matrix=Matrix(rows=rows)))
    assert "cluster DNS may be down" in page
    assert "No single loss" not in page


def test_what_clears_most_cells_is_fixed_first(run: Run) -> None:
    found = [(fix.remedy, fix.clears, fix.controls) for fix in matrix.fixes(EXAMPLE.rows, run.controls)]
    assert found == [("Run two pods", 3, ["APP-01"]), ("Let the disruption budget allow one pod to go", 1, [])]


def test_every_report_begins_with_it(run: Run) -> None:
    headline = matrix.headline(EXAMPLE)
    for report, after in (
        (html.render, "Controls by layer"),
        (markdown.render, "System resource"),
        (text.render, "Layer"),
    ):
        page = report(run)
        assert page.index(headline) < page.index(after)
        assert "6 min" in page


def test_a_run_without_one_is_reported_all_the_same(run: Run) -> None:
    run.matrix = None
    for report in (html.render, markdown.render, text.render):
        assert "Fix first" not in report(run)
