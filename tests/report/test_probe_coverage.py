"""Every report states what was probed, and claims no more than the probes can show."""

from __future__ import annotations

from collections.abc import Callable

import pytest

from evenkeel.base import profile
from evenkeel.base.result.model import Experiment, RequestResult, Run, Verdict
from evenkeel.base.result.probe_summary import REACHABLE_ONLY, with_probes
from evenkeel.report import html, markdown
from evenkeel.report.terminal import text
from tests.chaos.recovery.seen_failing import evaluate_recovery


def experiment(probe: str, *, functional: bool, unprobed: list[str]) -> Experiment:
    request = RequestResult(
        name="app", kind="app", probe=probe, functional=functional, verdict=Verdict.PASS, requests=9, budget_s=1
    )
    result = Experiment(
        name="pod-kill", application="shop/web", verdict=Verdict.PASS, targets=[request], unprobed=unprobed
    )
    result.reason = with_probes("within every limit", result)
    return result


@pytest.mark.parametrize("render", [text.render, markdown.render, html.render], ids=["text", "markdown", "html"])
@pytest.mark.parametrize(("probe", "functional"), [("TCP connect", False), ("POST /orders", True)])
def test_a_report_names_the_probe(run: Run, render: Callable[[Run], str], probe: str, functional: bool) -> None:
    run.experiments = [experiment(probe, functional=functional, unprobed=["shop/db"])]
    report = " ".join(render(run).split())
    assert f"shop/web was probed with {probe}" in report
    assert "shop/db was not probed" in report
    assert (REACHABLE_ONLY in report) != functional


@pytest.mark.parametrize(("unprobed", "verdict"), [([], "pass"), (["shop/db"], "unknown")])
def test_a_control_does_not_pass_an_application_that_was_not_probed(unprobed: list[str], verdict: str) -> None:
    result = experiment("TCP connect", functional=False, unprobed=unprobed)
    assert evaluate_recovery("REC-08", lambda *_, **__: result, profile.load("lab")).verdict == verdict
