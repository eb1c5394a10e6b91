"""The wording of the failure matrix, and its position at the top of every report."""

from __future__ import annotations

from collections.abc import Callable

import pytest
from msgspec.structs import replace

from evenkeel.base.result.cause_codes import CauseCode
from evenkeel.base.result.matrix import Cause, Cell, Effect, Matrix, Row, Scenario
from evenkeel.base.result.model import Control, Finding, Run, Verdict
from evenkeel.report import html, markdown, matrix
from evenkeel.report.fixes import rank_fixes
from evenkeel.report.service_counts import count_by_scenario
from evenkeel.report.terminal import matrix_table, short_text, text
from tests.report.example_matrix import EXAMPLE, outage_cell, with_dependencies


def test_each_kind_of_cell_has_its_own_label() -> None:
    labels = {row.name: [matrix.format_cell(cell) for cell in row.cells] for row in EXAMPLE.rows}
    assert labels["shop/cart"] == ["OUT 4 s", "OUT 6 min", "OUT 6 min", *["ok"] * 6]
    assert labels["shop/pay"] == ["ok", "⅓ fail 50 s", "OUT? 6 min", "?", "ok", "ok", "STUCK", "ok", "ok"]


@pytest.mark.parametrize(
    ("rows", "headline"),
    [
        (
            EXAMPLE.rows,
            (
                "1 of 4 services is down now. If a node dies, 1 of 4 services goes down. "
                "Some impacts on 1 service are unknown."
            ),
        ),
        ([Row(name="web", cells=[outage_cell(Scenario.NODE, 358)])], "If a node dies, the only service goes down."),
        (
            [Row(name="web", cells=[outage_cell(Scenario.NODE, 358, possible=True)])],
            "If a node dies, the only service may go down.",
        ),
        (
            [Row(name="web", cells=[outage_cell(Scenario.POD, 4)])],
            "No single failure takes a service down for longer than allowed.",
        ),  # within its limit
        ([], "The impact of failures is unknown: services could not be read."),
    ],
)
def test_the_headline_says_what_would_go_down(rows: list[Row], headline: str) -> None:
    assert matrix.headline(Matrix(rows=rows, reason="services could not be read")) == headline


def test_headline_does_not_claim_that_services_go_down_together() -> None:
    rows = [Row(name=name, cells=[outage_cell(Scenario.NODE, 358, possible=name == "c")]) for name in "abc"]
    expected = "2 of 3 services do not survive the failure of a node, and 1 more may not."
    assert matrix.headline(Matrix(rows=rows)) == expected


def test_the_services_of_one_workload_are_counted_once() -> None:
    cells = [outage_cell(Scenario.NODE, 358)]
    rows = [Row(name=f"db-{role}", workloads=["Cluster db"], cells=cells) for role in ("r", "ro", "rw")]
    rows.append(Row(name="web", workloads=["Deployment web"], cells=cells))
    rows.append(Row(name="all", workloads=["Deployment web", "Cluster db"], cells=cells))
    assert matrix.headline(Matrix(rows=rows)) == "Neither service survives the failure of a node."
    assert count_by_scenario(rows)[Scenario.NODE].certain == 2


@pytest.mark.parametrize(
    ("possible", "sentence"),
    [
        ([False], "The only evaluated service does not survive the failure of a node"),
        ([True, True], "Both evaluated services may not survive the failure of a node"),
        ([False, False, True], "2 of 3 evaluated services do not survive the failure of a node, and 1 more may not"),
    ],
)
def test_headline_with_a_gap_counts_certain_and_possible_allowed_outages_apart(
    possible: list[bool], sentence: str
) -> None:
    rows = [
        Row(name=str(n), cells=[outage_cell(Scenario.NODE, 4, possible=is_possible)])
        for n, is_possible in enumerate(possible)
    ]
    assert matrix.headline(Matrix(rows=[*rows, Row(name="chart db", gap=True)])) == (
        f"The impact of failures is only partly known. {sentence}; that is within the limit."
    )


def test_a_waived_outage_is_not_said_to_be_within_the_limit() -> None:
    short = Row(name="short", cells=[outage_cell(Scenario.NODE, 4)])
    failing = Row(name="failing", cells=[outage_cell(Scenario.NODE, 358)])
    debt = Row(name="debt", cells=[replace(outage_cell(Scenario.NODE, 358), waived=True)])
    gap = Row(name="chart db", gap=True)
    assert matrix.headline(Matrix(rows=[debt, gap])).endswith("; that is over the limit, but waived.")
    assert matrix.headline(Matrix(rows=[debt, short, gap])).endswith("over the limit for 1 of them, but waived.")
    assert matrix.headline(Matrix(rows=[failing, debt, short])).endswith(
        "The outage of 1 other service is over the limit, but waived. "
        "The outage of 1 other service is within the limit."
    )


def test_headline_does_not_count_a_row_of_unknown_cells_as_evaluated() -> None:
    unknown = Row(name="db", cells=[Cell(scenario=Scenario.NODE, effect=Effect.UNKNOWN, reason="not modelled")])
    rows = [Row(name="web", cells=[outage_cell(Scenario.NODE, 358)]), unknown]
    expected = "If a node dies, the only evaluated service goes down. Some impacts on 1 service are unknown."
    assert matrix.headline(Matrix(rows=rows)) == expected


def test_headline_names_zone_outages_that_are_allowed_only_for_lack_of_a_limit() -> None:
    rows = [Row(name="web", cells=[Cell(scenario=Scenario.ZONE, effect=Effect.STUCK, possible=True)])]
    assert matrix.headline(Matrix(rows=rows)).endswith("has no limit, and may take the only service down.")


def test_headline_does_not_claim_safety_when_cells_are_unknown() -> None:
    rows = [Row(name="web", cells=[Cell(scenario=loss, effect=Effect.UNKNOWN, reason="not read") for loss in Scenario])]
    assert "No single failure" not in matrix.headline(Matrix(rows=rows))


def test_fixes_for_total_outages_rank_above_all_others() -> None:
    def row(remedy: str, effect: Effect, loss: Scenario = Scenario.NODE, *, possible: bool = False) -> Row:
        causes = [Cause(code=CauseCode.SINGLE_REPLICA, object="it", what="", remedy=remedy)]
        return Row(
            name=remedy,
            cells=[
                Cell(
                    scenario=loss,
                    effect=effect,
                    possible=possible,
                    allowed_s=5,
                    causes=causes,
                    blocked=loss is Scenario.DRAIN,
                )
            ],
        )

    rows = [row("partial", Effect.PART)] * 9 + [row("possible", Effect.OUT, possible=True)] * 3
    rows += [row("blocked", Effect.STUCK, Scenario.DRAIN)] * 2 + [row("total", Effect.OUT)]
    assert [fix.remedy for fix in rank_fixes(rows, [])] == ["total", "possible", "blocked", "partial"]


@pytest.mark.parametrize("report", [text.render, markdown.render, html.render], ids=["text", "markdown", "html"])
def test_every_report_explains_an_ok_that_depends_on_dns(run: Run, report: Callable[[Run], str]) -> None:
    rows = [Row(name="web", cells=[Cell(scenario=Scenario.CONTROL_PLANE, effect=Effect.OK, dns_out=True)])]
    page = report(replace(run, matrix=Matrix(rows=rows)))
    assert "cluster DNS may be down" in page
    assert "No single failure" not in page


def test_the_fix_that_clears_the_most_cells_ranks_first(run: Run) -> None:
    fixes = [(fix.remedy, len(fix.cells), fix.controls) for fix in rank_fixes(EXAMPLE.rows, run.controls)]
    assert fixes == [("Run two pods", 3, ["APP-01"]), ("Let the disruption budget allow one eviction", 1, [])]


def test_every_report_begins_with_the_failure_matrix(run: Run) -> None:
    headline = matrix.headline(EXAMPLE)
    for report, after in (
        (html.render, "Controls by layer"),
        (markdown.render, "System resource"),
        (text.render, "Layer"),
    ):
        page = " ".join(report(run).split())
        assert page.index(headline) < page.index(after)
        assert "6 min" in page


def test_a_run_without_a_failure_matrix_is_still_rendered(run: Run) -> None:
    run.matrix = None
    for report in (html.render, markdown.render, text.render):
        assert "Fix first" not in report(run)


def test_fix_that_saves_an_entry_point_ranks_above_one_that_clears_more_cells() -> None:
    rows = [*with_dependencies(), *[Row(name="batch", cells=[outage_cell(Scenario.NODE, 358)])] * 9]
    first, second = rank_fixes(rows, [])
    assert str(first) == "Add a standby: StatefulSet shop/postgres (protects 1 entry point)"
    assert len(second.cells) > len(first.cells)


def test_fix_gets_credit_for_an_entry_point_whose_cell_shows_another_cause() -> None:
    web, *others = with_dependencies()
    fixes = rank_fixes([replace(web, cells=[outage_cell(Scenario.NODE, 400)]), *others], [])
    assert {fix.remedy: fix.entry_points for fix in fixes} == {"Add a standby": {web.name}, "Run two pods": {web.name}}


def test_causes_that_are_waived_or_cannot_be_changed_are_not_offered_as_fixes() -> None:
    cell = outage_cell(Scenario.NODE, 358)
    managed = replace(
        cell,
        causes=[
            Cause(code=CauseCode.SLOW_NODE_FAILURE_DETECTION, object="the control plane", what="is slow"),
            *cell.causes,
        ],
    )
    assert rank_fixes([Row(name="web", cells=[managed, replace(cell, waived=True)])], []) == []


def test_reassuring_headline_says_that_the_run_failed(run: Run) -> None:
    run.matrix = Matrix(rows=EXAMPLE.rows[:1])
    assert matrix.run_headline(run) == "No single failure takes a service down. But 4 controls and 1 fault failed."


def test_headline_does_not_reassure_after_an_outage_that_fills_no_cell(run: Run) -> None:
    run.matrix = Matrix(rows=EXAMPLE.rows[:1])
    fault = next(fault for fault in run.experiments if fault.verdict is Verdict.FAIL)
    fault.targets = [replace(fault.targets[0], service="shop/web", verdict=Verdict.FAIL)]
    assert matrix.run_headline(run).startswith("A service was down")


@pytest.mark.parametrize(
    "report", [lambda run: short_text.render([run], brief=True), markdown.render], ids=["text", "markdown"]
)
def test_a_shared_cause_and_a_shared_reason_are_shown_once(run: Run, report: Callable[[Run], str]) -> None:
    unknown = [Cell(scenario=Scenario.DRAIN, effect=Effect.UNKNOWN, reason="spec.schedulerName is volcano")]
    rows = [*with_dependencies(), *(Row(name=f"shop/job{number}", cells=unknown) for number in range(3))]
    page = report(replace(run, matrix=Matrix(rows=rows))).replace("shop/", "")
    assert "web → orders → postgres (node), and 1 more service" in page
    assert page.count("→ postgres") == 1
    assert "job0, job1 and 1 more (drain): spec.schedulerName is volcano" in page


@pytest.mark.parametrize("name", ["web", "a-service-with-a-rather-long-name"])
@pytest.mark.parametrize(
    "cell",
    [outage_cell(Scenario.POD, 358), Cell(scenario=Scenario.POD, effect=Effect.PART, share=0.17, possible=True)],
)
def test_all_nine_scenarios_fit_80_columns_without_wrapping(name: str, cell: Cell) -> None:
    rows = [Row(name=name, cells=[replace(cell, scenario=scenario) for scenario in Scenario])]
    lines = [line.plain for line in matrix_table.lines(rows, list(Scenario), "", 80)]
    assert max(map(len, lines)) <= 80
    table = "\n".join(lines)
    assert table.count(matrix.format_effect(cell)) == table.count(matrix.format_duration(cell)) == len(Scenario)
    assert "control-" in table
    assert "master" not in table


@pytest.mark.parametrize("report", [text.render, markdown.render, html.render], ids=["text", "markdown", "html"])
def test_every_report_shows_the_dependencies_that_an_ok_may_be_missing(run: Run, report: Callable[[Run], str]) -> None:
    run.matrix = replace(EXAMPLE, assumed_defaults=["no client of these data stores was found"])
    assert "no client of these data stores was found" in report(run)


def test_a_fix_names_only_the_controls_that_report_its_object() -> None:
    cause = Cause(
        code=CauseCode.SINGLE_REPLICA,
        object="StatefulSet shop/redis",
        what="runs one pod",
        remedy="Add one",
        controls=["LCM-12", "LCM-17"],
    )
    row = Row(name="shop/redis", cells=[Cell(scenario=Scenario.NODE, effect=Effect.OUT, allowed_s=5, causes=[cause])])
    controls = [
        Control(id=control, title="", verdict=Verdict.FAIL, findings=[Finding(object=name)])
        for control, name in (("LCM-12", "StatefulSet monitoring/prometheus"), ("LCM-17", cause.object))
    ]
    assert [fix.controls for fix in rank_fixes([row], controls)] == [["LCM-17"]]
