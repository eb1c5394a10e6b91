"""The reports of `evenkeel prove` are about the application's weaknesses, and not about the cluster's estimates."""

from __future__ import annotations

import re
from collections.abc import Callable
from xml.etree import ElementTree

import pytest
from msgspec.structs import replace

from evenkeel.base.result.model import RequestResult, Run, State, Verdict
from evenkeel.base.result.plan import Omission
from evenkeel.report import html, junit, markdown, matrix
from evenkeel.report.terminal import short_text, text
from tests.report.conftest import HOSTILE
from tests.report.example_plan import CUT, NO_TIME, ONE_NODE, STUCK, SUSPECTED, planned

ACCEPTED = replace(CUT, accepted_by="the baseline")
FORMATS = pytest.mark.parametrize(
    "render",
    [html.render, markdown.render, lambda run: text.render(run, width=300), lambda run: short_text.render([run])],
    ids=["html", "markdown", "text", "short"],
)


@pytest.mark.parametrize(
    ("run", "headline"),
    [
        (planned(CUT, STUCK), "No recovery: shop/web stays broken after shop/db is back. 1 more weakness found."),
        (planned(), "No weakness found in 2 tests of 2 services."),
        (planned(ACCEPTED), "No new weakness found in 2 tests of 2 services. 1 known weakness accepted."),
        (planned(unconfirmed=[SUSPECTED]), "Inconclusive: 1 suspected weakness not confirmed. No weakness confirmed"),
        (planned(untested=[NO_TIME]), "Partly tested: 1 test without a result. No weakness found"),
        (planned(untested=[replace(NO_TIME, omission=Omission.REFUSED)]), "Inconclusive: 1 test without a result."),
        (planned(tested=[]), "Nothing was measured"),
        (replace(planned(), state=State.INTERRUPTED), "The run was interrupted."),
    ],
)
def test_the_headline_says_what_was_measured(run: Run, headline: str) -> None:
    assert matrix.run_headline(run).startswith(headline)


@FORMATS
def test_weaknesses_come_first_and_no_fix_is_for_an_untested_cell(render: Callable[[Run], str]) -> None:
    report = render(planned(CUT))
    assert "14 of 410 requests" in report.partition("Fix first")[2]
    for absent in ("Run two pods", ONE_NODE.remedy, "Not in this verdict"):
        assert absent not in report


@FORMATS
def test_the_other_results_follow_the_weaknesses(render: Callable[[Run], str]) -> None:
    run = planned(STUCK, ACCEPTED, unconfirmed=[SUSPECTED], untested=[NO_TIME], notes=["one node only"])
    below = " ".join(render(run).partition("Fix first")[2].split())
    for expected in (SUSPECTED.doubt, "Accepted by the baseline", "the time was up", "one node only"):
        assert expected in below


def test_a_weakness_has_its_experiments_its_test_and_its_line_for_the_baseline() -> None:
    card = html.render(planned(CUT)).partition('id="weakness-1"')[2].partition("</article>")[0]
    assert 'href="#fault-1"' in card
    assert f"<details><summary><code>{CUT.test_file}</code></summary><pre>def test_cart(app):\n    with" in card
    assert "- {control: cut-at-shutdown, object: Deployment shop/cart, expires: 2026-05-01}" in card


def test_a_cell_with_a_weakness_is_not_called_allowed() -> None:
    def cart(run: Run) -> str:
        return next(row for row in re.findall(r"<tr .*?</tr>", html.render(run), re.DOTALL) if "shop/cart" in row)

    assert "<small>allowed</small>" in cart(planned())
    for run in (planned(CUT), planned(ACCEPTED), planned(unconfirmed=[CUT])):
        assert "<small>allowed</small>" not in cart(run)
    assert cart(planned(CUT)).count('href="#weakness-1"') == 2  # the row, and the details of the cell
    assert markdown.render(planned(CUT)).count("**weakness**") == 1
    cells = ElementTree.fromstring(junit.render(planned(CUT))).find(".//property[@name='shop/cart']")
    assert cells is not None
    assert "weakness" in cells.attrib["value"]


def test_the_requests_that_show_a_weakness_do_not_pass_in_its_fault() -> None:
    run = planned(CUT)
    request = RequestResult(name="GET /cart", verdict=Verdict.PASS, budget_s=15, failed=3, shows_weakness=True)
    run.experiments[0] = replace(run.experiments[0], verdict=Verdict.FAIL, targets=[request])
    verdict = html.render(run).partition('<th scope="row">GET /cart')[2].partition("</td>")[0]
    assert ("v-fail" in verdict, "v-pass" in verdict) == (True, False)


def test_a_weakness_fails_in_junit_unless_it_is_accepted_or_not_confirmed() -> None:
    run = planned(STUCK, ACCEPTED, unconfirmed=[replace(SUSPECTED, dependency="shop/pay")])
    root = ElementTree.fromstring(junit.render(run))
    failed = root.iterfind("*[@name='evenkeel.planned']/testcase[failure]")
    assert [case.get("name") for case in failed] == ["no-recovery Deployment shop/web shop/db"]
    assert [each.get("name") for each in root.iterfind("*[@name='evenkeel.remarks']//property")] == [
        "Not confirmed",
        "Accepted",
    ]


def test_no_text_of_a_weakness_becomes_markup() -> None:
    names = ("service", "dependency", "evidence", "workload", "fault", "doubt", "test_file", "test")
    weakness = replace(STUCK, **dict.fromkeys(names, HOSTILE))
    run = planned(
        weakness,
        replace(weakness, accepted_by=HOSTILE),
        unconfirmed=[weakness],
        notes=[HOSTILE],
        untested=[replace(NO_TIME, reason=HOSTILE)],
    )
    ElementTree.fromstring(junit.render(run).encode())
    for report in (html.render(run), markdown.render(run)):
        assert "<img" not in report
    assert "[a](" not in markdown.render(run)
    for report in (html.render(run), markdown.render(run), text.render(run), short_text.render([run])):
        assert not re.search("[\x00\x1b\u202e\ud800]", report)
