"""With dozens of faults, the summary lists those that did not pass and collapses the others."""

from __future__ import annotations

import re

from evenkeel.base.result.model import Experiment, Run, Verdict
from evenkeel.base.result.verdict import summarize
from evenkeel.report import html

STARTED = "2026-01-01T00:00:00Z"


def page(*verdicts: Verdict) -> str:
    faults = [
        Experiment(name=f"e{n}", fault=f"F-{n:02}", title=f"Fault {n}", verdict=v) for n, v in enumerate(verdicts)
    ]
    run = Run(id="x", started=STARTED, experiments=faults)
    summarize(run)
    return html.render(run)


def summary(text: str) -> str:
    section = re.search(r'<section id="summary".*?</section>', text, re.DOTALL)
    assert section is not None
    return section.group()


def test_failed_faults_are_listed_and_passed_faults_are_collapsed() -> None:
    passed = [Verdict.PASS] * 20
    failed = [Verdict.FAIL]
    shown, _, collapsed = summary(page(*passed, *failed, *passed)).partition("<details")
    assert "Fault 20" in shown
    assert shown.count("<li>") == 1
    assert collapsed.count("<li>") == 40
    assert "40 passed" in collapsed


def test_each_fault_links_to_its_own_section() -> None:
    text = page(*[Verdict.PASS] * 13, Verdict.FAIL)
    assert 'href="#fault-14"' in summary(text)
    assert 'id="fault-14"' in text


def test_a_few_faults_are_listed_in_order_and_not_collapsed() -> None:
    text = summary(page(Verdict.PASS, Verdict.FAIL, Verdict.PASS))
    assert "<details" not in text
    assert re.findall(r"Fault \d", text) == ["Fault 0", "Fault 1", "Fault 2"]
