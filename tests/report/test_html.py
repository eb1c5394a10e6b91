"""The HTML report is well-formed, self-contained and complete, and never executes text that comes from a cluster."""

from __future__ import annotations

import base64
import hashlib
import json
import re
from collections.abc import Callable
from html.parser import HTMLParser

import msgspec
import pytest

from evenkeel.base.result.model import Cluster, Finding, Run, State, Verdict
from evenkeel.base.result.verdict import summarize
from evenkeel.report import html

VOID_ELEMENTS = {"meta", "link", "input", "img", "br", "hr"}


class Page(HTMLParser):
    """A strict HTML parser that asserts that every opened element is closed, in order."""

    def __init__(self, content: str) -> None:
        super().__init__()
        self.open: list[tuple[str, int]] = []
        self.elements: list[tuple[str, dict[str, str | None]]] = []
        self.text: dict[int, str] = {}
        self.feed(content)
        self.close()
        assert self.open == [], f"never closed: {self.open}"

    def handle_starttag(self, tag: str, attrs: list[tuple[str, str | None]]) -> None:
        self.elements.append((tag, dict(attrs)))
        if tag not in VOID_ELEMENTS:
            self.open.append((tag, len(self.elements) - 1))

    def handle_startendtag(self, tag: str, attrs: list[tuple[str, str | None]]) -> None:
        self.elements.append((tag, dict(attrs)))

    def handle_endtag(self, tag: str) -> None:
        assert self.open, f"</{tag}> closes nothing"
        assert self.open[-1][0] == tag, f"</{tag}> closes <{self.open[-1][0]}>"
        self.open.pop()

    def handle_data(self, data: str) -> None:
        n = self.open[-1][1] if self.open else -1
        self.text[n] = self.text.get(n, "") + data

    def all(self, tag: str) -> list[dict[str, str | None]]:
        return [attrs for name, attrs in self.elements if name == tag]

    def content(self, tag: str) -> list[str]:
        return [self.text.get(n, "") for n, (name, _) in enumerate(self.elements) if name == tag]


def test_the_page_is_well_formed(run: Run) -> None:
    Page(html.render(run))


def test_the_page_loads_no_external_resources(run: Run) -> None:
    page = Page(html.render(run))
    assert not [tag for tag, _ in page.elements if tag in ("link", "img", "iframe", "object", "embed", "base")]
    for _, attrs in page.elements:
        assert not attrs.get("src")
        assert not (attrs.get("href") or "#").removeprefix("#").startswith(("http", "//", "javascript"))
    assert "url(" not in page.content("style")[0]
    assert "@import" not in page.content("style")[0]


def test_content_security_policy_allows_only_the_inline_style_and_script(run: Run) -> None:
    page = Page(html.render(run))
    policy = next(m["content"] for m in page.all("meta") if m.get("http-equiv") == "Content-Security-Policy") or ""
    scripts = [body for attrs, body in zip(page.all("script"), page.content("script"), strict=True) if not attrs]
    for body in [*scripts, *page.content("style")]:
        assert base64.b64encode(hashlib.sha256(body.encode()).digest()).decode() in policy
    assert len(scripts) == 1
    assert "unsafe" not in policy
    assert not [attrs for _, attrs in page.elements if "style" in attrs or any(name.startswith("on") for name in attrs)]


def test_every_control_and_experiment_appears_once(run: Run) -> None:
    page = Page(html.render(run))
    controls = [attrs for attrs in page.all("details") if attrs.get("class") == "control"]
    assert sorted(str(attrs["id"]) for attrs in controls) == sorted(c.id for c in run.controls)
    by_id = {c.id: c.verdict.value for c in run.controls}
    assert all(attrs["data-verdict"] == by_id[str(attrs["id"])] for attrs in controls)
    faults = [attrs for attrs in page.all("article") if "fault" in str(attrs.get("class"))]
    assert len(faults) == len(run.experiments)
    assert len([a for a in page.all("svg") if a.get("class") == "timeline"]) == len(run.experiments)


def test_failed_controls_are_listed_first(run: Run) -> None:
    page = Page(html.render(run))
    order = [str(attrs["data-verdict"]) for attrs in page.all("details") if attrs.get("class") == "control"]
    assert order == sorted(order, key=["fail", "unknown", "waived", "pass", "not-applicable"].index)


def test_malicious_names_are_escaped(hostile: Run) -> None:
    content = html.render(hostile)
    page = Page(content)
    assert not page.all("img")
    assert len(page.all("script")) == 2
    assert not [attrs for _, attrs in page.elements if "onerror" in attrs]
    assert "49" not in re.findall(r"&#34;&#39;&amp;(.{0,8})", content)
    assert not re.search("[\x00-\x08\x0b-\x1f\x7f-\x9f\u202a-\u202e\ud800-\udfff]", content)
    content.encode()


def test_malicious_names_are_escaped_in_the_embedded_findings_json(hostile: Run) -> None:
    hostile.controls[0].findings.extend(Finding(object=hostile.cluster.name) for _ in range(100))
    page = Page(html.render(hostile))
    data = json.loads(page.content("script")[0])
    assert any("<img" in text for text in data["texts"])
    assert "<" not in page.content("script")[0]


def test_ten_thousand_findings_fit_in_less_than_a_megabyte(example: Callable[..., Run]) -> None:
    run = example(findings=10_000)
    content = html.render(run)
    assert len(content) < 1_000_000
    page = Page(content)
    data = json.loads(page.content("script")[0])
    assert sum(len(rows) for rows in data["rows"].values()) == 10_000
    objects = {data["texts"][row[0]] for rows in data["rows"].values() for row in rows}
    assert objects >= {f.object for c in run.controls if c.id in ("APP-01", "APP-02") for f in c.findings}
    assert len(page.all("tr")) < 300


def test_a_long_value_is_shortened(run: Run) -> None:
    run.controls[0].findings.append(Finding(object="ConfigMap a/b", path="data", value="x" * 10_000))
    assert "x" * 301 not in html.render(run)


@pytest.mark.parametrize("state", [State.RUNNING, State.INTERRUPTED])
def test_an_unfinished_run_is_marked_as_such(run: Run, state: State) -> None:
    run.state = state
    run.finished = None
    summarize(run)
    assert "did not finish" in html.render(run)


def test_leader_changes_and_prometheus_observations_are_shown_with_their_resolution(run: Run) -> None:
    content = html.render(run)
    assert "3.9 s<small>± 100 ms" in content
    assert "4 → 5" in content
    assert "± 2 s" in content
    assert "apiserver_request_total is not exported" in content
    assert '<li><span class="none">not evaluated</span><span><b>prometheus-agrees</b>' in content


def test_a_control_shows_its_rationale_check_and_remedy(run: Run) -> None:
    changes = {"why": "Users see `503`.", "how": "Replicas are counted.", "remedy": "Run `<b>`."}
    run.controls[:] = [msgspec.structs.replace(run.controls[0], **changes)]
    content = html.render(run)
    assert "<dt>Why</dt><dd>Users see <code>503</code>.</dd>" in content
    assert "<dt>Check</dt><dd>Replicas are counted.</dd>" in content
    assert "<dt>Remedy</dt><dd>Run <code>&lt;b&gt;</code>.</dd>" in content


def test_the_justification_of_a_waiver_appears_once(run: Run) -> None:
    assert html.render(run).count("single writer by design") == 1


def test_an_outage_over_its_limit_by_less_than_the_error_bar_explains_its_pass(run: Run) -> None:
    request = run.experiments[1].targets[0]
    run.experiments[1].targets[0] = msgspec.structs.replace(request, budget_s=0.0, verdict=Verdict.PASS)
    assert html.render(run).count("<small>not proven to exceed the limit</small>") == 1


def test_faults_load_tests_nodes_profile_values_and_services_are_searchable(run: Run) -> None:
    searched = [attrs["data-found"] for _, attrs in Page(html.render(run)).elements if "data-found" in attrs]
    assert searched.count("fault") == len(run.experiments)
    assert searched.count("load test") == len(run.loads)
    assert searched.count("node") == len(run.cluster.nodes)
    assert "profile value" in searched
    assert "service" in searched, "the rows of the failure matrix"


def test_every_numeric_cell_has_a_column_label_for_narrow_screens(run: Run) -> None:
    """On narrow screens, tables have no header and each row is shown as a block."""
    page = Page(html.render(run))
    for n, (tag, attrs) in enumerate(page.elements):
        if tag == "td" and "num" in str(attrs.get("class")):
            assert attrs.get("data-label"), page.text.get(n)


def test_a_pass_says_how_many_objects_it_covers(run: Run) -> None:
    content = html.render(run)
    assert '<span class="found">4 Deployments</span>' in content
    assert '<span class="found">1 object</span>' in content
    assert '<span class="found">12 objects</span>' in content


def test_an_empty_run_renders_a_valid_page(run: Run) -> None:
    empty = Run(id=run.id, started=run.started, state=State.FINISHED)
    summarize(empty, 5)
    content = html.render(empty)
    Page(content)
    assert "There was nothing to evaluate." in content


def test_input_problems_are_listed_and_turn_a_pass_into_unknown(run: Run) -> None:
    passing = Run(id=run.id, started=run.started, state=State.FINISHED, cluster=Cluster(name="x"))
    passing.controls = [c for c in run.controls if c.verdict.value == "pass"]
    summarize(passing)
    assert passing.summary.verdict.value == "pass"
    passing.problems = ["shop.yaml:12: mapping values are not allowed here"]
    summarize(passing)
    assert passing.summary.verdict.value == "unknown"
    assert "shop.yaml:12" in html.render(passing)


def test_the_same_run_gives_the_same_page(run: Run) -> None:
    again = msgspec.convert(msgspec.to_builtins(run), Run)
    assert html.render(run) == html.render(again)
