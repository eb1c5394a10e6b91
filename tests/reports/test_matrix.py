"""The wording of the failure matrix, and its position at the top of every report."""

from __future__ import annotations

from collections.abc import Callable

import pytest
from msgspec.structs import replace

from evenkeel.report import html, markdown, matrix, text
from evenkeel.result.matrix import Cause, Cell, Effect, Matrix, Row, Scenario
from evenkeel.result.model import Run
from tests.reports.example_matrix import EXAMPLE, outage_cell


def test_each_kind_of_cell_has_its_own_label() -> None:
    labels = {row.name: [matrix.format_cell(cell) for cell in row.cells] for row in EXAMPLE.rows}
    assert labels["shop/cart"] == ["OUT 4 s", "OUT 6 min", "OUT 6 min", "ok", "ok", "ok", "ok", "ok"]
    assert labels["shop/pay"] == ["ok", "⅓ fail 50 s", "OUT? 6 min", "?", "ok", "STUCK", "ok", "ok"]


@pytest.mark.parametrize(
    ("rows", "headline"),
    [
        (EXAMPLE.rows, "1 of 4 services is down now. If a node dies, 1 of 4 services goes down."),
        ([Row(name="web", cells=[outage_cell(Scenario.NODE, 358)])], "If a node dies, the only service goes down."),
        (
            [Row(name="web", cells=[outage_cell(Scenario.NODE, 358, possible=True)])],
            "If a node dies, the only service may go down.",
        ),
        (
            [Row(name="web", cells=[outage_cell(Scenario.POD, 4)])],
            "No single failure takes a service down.",
        ),  # within its limit
        ([], "The impact of failures is unknown: services could not be read."),
    ],
)
def test_the_headline_says_what_would_go_down(rows: list[Row], headline: str) -> None:
    assert matrix.headline(Matrix(rows=rows, reason="services could not be read")) == headline


def test_headline_does_not_claim_safety_when_cells_are_unknown() -> None:
    rows = [Row(name="web", cells=[Cell(scenario=loss, effect=Effect.UNKNOWN, reason="not read") for loss in Scenario])]
    assert "No single failure" not in matrix.headline(Matrix(rows=rows))


def test_fixes_for_total_outages_rank_above_all_others() -> None:
    def row(remedy: str, effect: Effect, loss: Scenario = Scenario.NODE, *, possible: bool = False) -> Row:
        causes = [Cause(object="it", what="", remedy=remedy)]
        return Row(
            name=remedy, cells=[Cell(scenario=loss, effect=effect, possible=possible, allowed_s=5, causes=causes)]
        )

    rows = [row("partial", Effect.PART)] * 9 + [row("possible", Effect.OUT, possible=True)] * 3
    rows += [row("blocked", Effect.STUCK, Scenario.DRAIN)] * 2 + [row("total", Effect.OUT)]
    assert [fix.remedy for fix in matrix.fixes(rows, [])] == ["total", "possible", "blocked", "partial"]


@pytest.mark.parametrize("report", [text.render, markdown.render, html.render], ids=["text", "markdown", "html"])
def test_every_report_explains_an_ok_that_depends_on_dns(run: Run, report: Callable[[Run], str]) -> None:
    rows = [Row(name="web", cells=[Cell(scenario=Scenario.CONTROL_PLANE, effect=Effect.OK, dns_out=True)])]
    page = report(replace(run, matrix=Matrix(rows=rows)))
    assert "cluster DNS may be down" in page
    assert "No single failure" not in page


def test_the_fix_that_clears_the_most_cells_ranks_first(run: Run) -> None:
    fixes = [(fix.remedy, fix.fixed_cell_count, fix.controls) for fix in matrix.fixes(EXAMPLE.rows, run.controls)]
    assert fixes == [("Run two pods", 3, ["APP-01"]), ("Let the disruption budget allow one eviction", 1, [])]


def test_every_report_begins_with_the_failure_matrix(run: Run) -> None:
    headline = matrix.headline(EXAMPLE)
    for report, after in (
        (html.render, "Controls by layer"),
        (markdown.render, "System resource"),
        (text.render, "Layer"),
    ):
        page = report(run)
        assert page.index(headline) < page.index(after)
        assert "6 min" in page


def test_a_run_without_a_failure_matrix_is_still_rendered(run: Run) -> None:
    run.matrix = None
    for report in (html.render, markdown.render, text.render):
        assert "Fix first" not in report(run)
