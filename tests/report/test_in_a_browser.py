"""The HTML report in a real browser: its interactions work, and the console stays free of errors."""

from __future__ import annotations

from collections.abc import Iterator
from pathlib import Path

import pytest
from msgspec.structs import replace

from evenkeel.base.result.matrix import Matrix
from evenkeel.base.result.model import Control, Finding, Run, Verdict
from evenkeel.report import conformance, html, teams
from tests.conformance.test_assessment import assessed
from tests.report import browser
from tests.report.browser import Page
from tests.report.example_matrix import with_dependencies
from tests.report.example_plan import CUT, STUCK, planned

pytestmark = pytest.mark.integration


POPOVER_TEXT = "document.querySelector(':popover-open')?.innerText ?? ''"
# In Chromium, `checkVisibility` is true for an SVG group that is not displayed.
IS_DISPLAYED = "node => node.checkVisibility() && getComputedStyle(node).display !== 'none'"
OVERFLOWS_HORIZONTALLY = "document.documentElement.scrollWidth > innerWidth"


def visible(page: Page, selector: str) -> list[str]:
    """Return the first line of each element that is displayed."""
    nodes = f"[...document.querySelectorAll({selector!r})].filter({IS_DISPLAYED})"
    return list(page.run(f"{nodes}.map(node => (node.innerText ?? node.textContent).trim().split('\\n')[0])"))


@pytest.fixture(scope="module")
def chromium() -> Iterator[Page]:
    with browser.open_page(browser.chromium()) as page:
        yield page


@pytest.fixture
def page(chromium: Page, run: Run, tmp_path: Path) -> Iterator[Page]:
    """Open the report of the example run. Any console error or warning fails the test."""
    (tmp_path / "report.html").write_text(html.render(run, "0" * 64))
    chromium.errors.clear()
    chromium.set_viewport(1300, 950)
    chromium.open(tmp_path / "report.html")
    yield chromium
    assert chromium.errors == []


def test_clicking_a_cell_shows_its_cause_and_remedy(page: Page) -> None:
    page.click(".e-out.over:not(.possible)")
    popover = page.run(POPOVER_TEXT)
    assert "runs one pod" in popover
    assert "replicas: 2" in popover
    assert "evenkeel prove shop/cart --scenario node --allow-disruption" in popover
    page.press("Escape")
    assert page.run(POPOVER_TEXT) == ""


def test_clicking_a_service_that_is_down_shows_the_reason(page: Page) -> None:
    page.click("td[colspan] button")
    assert "shop/new is down now: no pod is Ready" in page.run(POPOVER_TEXT)


def test_clicking_a_measured_cell_shows_the_events_of_its_experiment(page: Page) -> None:
    page.click("button.e-ok")
    assert "replacement pod created" in page.run(POPOVER_TEXT)
    page.click(":popover-open a[href^='#fault']")
    assert page.run("location.hash") == "#fault-1"
    assert page.run(POPOVER_TEXT) == "", "the popover would cover the target of the link"


def test_the_first_screen_shows_the_number_of_fixes_and_the_next_test_date(page: Page) -> None:
    assert (
        "Their patches are estimated to clear 2 of 5 filled cells. Work: 2 objects to edit, with a patch ready for 1."
        in page.run("document.querySelector('.fixes').innerText")
    )
    record = "document.getElementById('record').innerText.split('\\n')"
    assert "2026-03-02" in page.run(record)  # 30 days after the example's


def test_cells_are_reached_and_opened_by_the_keyboard(page: Page) -> None:
    for _ in range(30):
        page.press("Tab")
        if page.run("document.activeElement.matches('button.loss')"):
            break
    page.press("Enter")
    assert page.run(POPOVER_TEXT)
    page.press("Escape")
    assert page.run("document.activeElement.matches('button.loss')"), "Escape leads back to the cell"


def test_selecting_a_fix_highlights_the_cells_that_it_is_for(page: Page) -> None:
    page.click(".fix")
    highlighted = (
        "[...document.querySelectorAll('.lit')].map(cell => cell.closest('tr').cells[0].innerText.split('\\n')[0])"
    )
    assert page.run(highlighted) == ["shop/pay", "shop/cart", "shop/cart"]
    page.press("Escape")
    assert page.run(highlighted) == []


def test_a_search_finds_a_node_in_faults_and_in_the_cluster(page: Page) -> None:
    page.click("#query")
    page.call("Input.insertText", text="worker-2")
    assert len(visible(page, "#cluster tbody tr")) == 1
    assert len(visible(page, ".fault")) == 1


@pytest.mark.parametrize("width", [390, 1366])
def test_the_page_is_never_wider_than_its_window(page: Page, width: int) -> None:
    page.set_viewport(width, 844)
    assert not page.run(OVERFLOWS_HORIZONTALLY)


def test_the_printed_page_fits_a4_width(page: Page) -> None:
    """An element wider than the paper would make the browser shrink every printed page, including the first."""
    page.call("Emulation.setEmulatedMedia", media="print")
    page.set_viewport(703, 1000)  # A4 without its margins
    try:
        assert not page.run(OVERFLOWS_HORIZONTALLY)
    finally:
        page.call("Emulation.setEmulatedMedia", media="")


def test_graph_shows_the_blast_radius_of_a_scenario_and_of_one_node(page: Page, run: Run, tmp_path: Path) -> None:
    def labels(selector: str) -> set[str]:
        return set(page.run(f"[...document.querySelectorAll('{selector} .name')].map(e => e.textContent)"))

    run.matrix = Matrix(rows=with_dependencies())
    (tmp_path / "graph.html").write_text(html.render(run))
    page.open(tmp_path / "graph.html")
    assert labels(".service.over") == {"web", "orders", "postgres", "cache"}
    page.run("document.querySelector('#graph select').focus()")
    page.press("ArrowDown")
    assert labels(".service.over") == {"web", "orders", "postgres"}
    assert page.run("document.querySelector('#graph [role=status]').innerText") == "node dies, Node a: 3 of 5 affected."
    page.click("#graph input[value=pod]")
    assert labels(".service.over") == set()
    page.run("document.querySelector('.service[data-name=\"shop/postgres\"]').focus()")
    page.press("Enter")
    assert labels(".service.faded") == {"cache", "worker"}
    evidence = page.run("document.querySelector('#graph .evidence').innerText")
    assert "env POSTGRES_HOST" in evidence
    assert "CACHE_HOST" not in evidence


@pytest.fixture
def teams_report(run: Run, tmp_path: Path) -> Path:
    """Write a report of 30 teams. Team `t29` has five services and two findings in the namespace `n29`."""
    rows = [replace(row, owner=f"t{n}") for n in range(30) for row in with_dependencies(f"n{n}")]
    findings = [Finding(object=f"StatefulSet n{n}/postgres", owner=f"t{n}") for n in range(30)]
    run.matrix = Matrix(rows=rows)
    run.experiments[0].application = "Deployment n29/web"
    run.controls = [
        Control(id="APP-01", title="Many", verdict=Verdict.FAIL, findings=findings),
        Control(id="APP-02", title="Few", verdict=Verdict.FAIL, findings=findings[-2:]),
        Control(id="APP-03", title="Others", verdict=Verdict.FAIL, findings=findings[:1]),
        Control(id="APP-04", title="Unread", verdict=Verdict.UNKNOWN),
    ]
    (tmp_path / "teams.html").write_text(html.render(run))
    return tmp_path / "teams.html"


@pytest.mark.parametrize("fragment", ["#team=t29", "#namespace=n29", "#q=n29%2F&team=t29"])
def test_the_filter_in_the_url_narrows_every_part(page: Page, teams_report: Path, fragment: str) -> None:
    page.open(teams_report, fragment)
    assert visible(page, "h1")[0].startswith("4 of 5 services miss their objectives. 2 controls failed.")
    assert {name.partition("/")[0] for name in visible(page, ".losses tbody th")} == {"n29"}
    assert visible(page, ".fix small") == ["StatefulSet n29/postgres"]
    assert visible(page, "#APP-01 span.found, #APP-02 span.found, #APP-03") == ["1 finding"] * 2
    assert len(visible(page, "#graph .service")) == 5
    assert visible(page, "#teams tbody th") == ["t29"]
    assert len(visible(page, ".fault")) == ("q=" not in fragment)


def test_the_filter_survives_a_link_and_a_reload_and_is_printed(page: Page, teams_report: Path) -> None:
    page.open(teams_report)
    page.click("#query")
    page.call("Input.insertText", text="n29/")
    page.click(".contents a[href='#controls']")
    fragment = page.run("location.hash")
    page.open(teams_report, fragment)
    assert page.run("document.getElementById('query').value") == "n29/"
    page.call("Emulation.setEmulatedMedia", media="print")
    try:
        assert visible(page, "#filtered") == ["Filtered by text “n29/”. This is only part of the report."]
    finally:
        page.call("Emulation.setEmulatedMedia", media="")


def test_the_page_counts_teams_as_the_terminal_does(page: Page, run: Run, teams_report: Path) -> None:
    page.open(teams_report)
    assert visible(page, "#teams td") == [str(total) for team in teams.totals([run]) for total in team.numbers]


def test_a_hostile_url_and_hostile_names_stay_text(page: Page, hostile: Run, tmp_path: Path) -> None:
    (tmp_path / "hostile.html").write_text(html.render(hostile))
    page.open(tmp_path / "hostile.html", "#team=<img src=x onerror=alert(1)>&q=%E0%(&at=']&__proto__=1")
    assert page.run("document.images.length") == 0
    assert visible(page, "h1")[0].startswith("No service matches the filter.")


def test_the_latency_table_fits_a_laptop(page: Page, run: Run, tmp_path: Path) -> None:
    request_results = run.experiments[0].targets
    request_results[0] = replace(
        request_results[0], probe="GET /api/v1/orders/recent/summary (the readiness path of its container)"
    )
    (tmp_path / "wide.html").write_text(html.render(run))
    page.set_viewport(1366, 768)
    page.open(tmp_path / "wide.html")
    assert page.run("[...document.querySelectorAll('.fault .scroll')].every(e => e.scrollWidth <= e.clientWidth)")


def test_an_audit_of_two_findings_prints_on_three_pages(page: Page, run: Run, tmp_path: Path) -> None:
    verdicts = [Verdict.FAIL] * 2 + [Verdict.PASS] * 30 + [Verdict.NOT_APPLICABLE] * 94
    text = "A sentence that is about as long as those of a real control."
    control = Control(id="", title=text, verdict=Verdict.PASS, why=text * 3, how=text * 3, remedy=text * 2)
    finding = Finding(object="Deployment shop/cart", message=text)
    run.controls = [
        replace(control, id=f"APP-{n}", verdict=verdict, findings=[finding] * (verdict is Verdict.FAIL))
        for n, verdict in enumerate(verdicts)
    ]
    (tmp_path / "audit.html").write_text(html.render(replace(run, experiments=[], loads=[])))
    page.open(tmp_path / "audit.html")
    assert 1 <= page.printed_pages() <= 3


def test_the_report_of_a_conformant_cluster_prints_on_one_page(page: Page, tmp_path: Path) -> None:
    (tmp_path / "conformance.html").write_bytes(conformance.render(assessed())["conformance.html"])
    page.open(tmp_path / "conformance.html")
    assert page.printed_pages() == 1


def test_a_run_of_forty_faults_prints_on_few_pages(page: Page, run: Run, tmp_path: Path) -> None:
    run.experiments += run.experiments[:1] * 35
    (tmp_path / "faults.html").write_text(html.render(run))
    page.open(tmp_path / "faults.html")
    assert 1 <= page.printed_pages() <= 14


def test_the_filter_selects_weaknesses_and_a_row_leads_to_its_own(page: Page, tmp_path: Path) -> None:
    (tmp_path / "plan.html").write_text(html.render(planned(*[STUCK] * 24, CUT)))
    page.set_viewport(390, 800)
    page.open(tmp_path / "plan.html", "#q=cart")
    assert visible(page, "h1")[0].startswith("1 weakness matches the filter.")
    assert visible(page, ".weakness dd") == []
    page.click("tr:not([hidden]) small.weak a")
    assert visible(page, ".weakness dd")[0] == CUT.evidence
    assert not page.run(OVERFLOWS_HORIZONTALLY)


def test_a_timeline_has_room_for_long_times_and_similar_names(page: Page, run: Run, tmp_path: Path) -> None:
    fault = next(experiment for experiment in run.experiments if experiment.fault == "F-10")
    requests = ["GET /api/client/features to flags/unleash", f"GET {'/features' * 30} to flags/unleash"]
    names = [request + manner for request in requests for manner in ("", " (kept alive)")]
    request_results = [
        replace(request, name=name, budget_s=345) for request, name in zip(fault.targets, names, strict=True)
    ]
    phases = [*fault.phases, replace(fault.phases[-1], since_injection_s=755)]
    run.experiments[run.experiments.index(fault)] = replace(
        fault, targets=request_results, phases=phases, verdict=Verdict.FAIL
    )
    (tmp_path / "long.html").write_text(html.render(run, "0" * 64))
    page.open(tmp_path / "long.html")
    labels = page.run("[...document.querySelectorAll('.t-name')].map(node => node.firstChild.data)")
    assert len({label for label in labels if label.startswith("GET")}) == len(names)
    assert "+12 min 35 s" in visible(page, ".moments .at")
    assert not page.run("[...document.querySelectorAll('.moments .at')].some(at => at.scrollWidth > at.clientWidth)")
    boxes = "[...document.querySelectorAll('.fault :is(.t-name, .t-allowed)')].map(text => text.getBBox())"
    assert page.run(f"Math.max(...{boxes}.map(box => box.x + box.width))") <= 1000
