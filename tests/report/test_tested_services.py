"""Exit codes and all reports tell a tested service from a reachable one."""

from __future__ import annotations

import re
from pathlib import Path
from typing import Any

import pytest

from evenkeel.base.result.model import Experiment, Run, State, Verdict, timestamp
from evenkeel.base.result.plan import PlanResult
from evenkeel.base.result.reasons import ReasonCode
from evenkeel.base.result.services import Evidence, ServiceResult
from evenkeel.base.result.verdict import summarize
from evenkeel.report import formats
from evenkeel.report.terminal import short_text, text
from tests.report.example_plan import STUCK, SUSPECTED

WRITERS = {name: write for name, write in (formats.FORMATS | formats.EXPORT_FORMATS).items() if name != "svg"}


def fault(evidence: Evidence, **fields: Any) -> Experiment:
    service = ServiceResult(name="shop/web", evidence=evidence, **fields)
    return Experiment(name="pod-kill", verdict=Verdict.PASS, services=[service])


def run_of(*faults: Experiment) -> Run:
    run = Run(id="run", state=State.FINISHED, started=timestamp(), experiments=list(faults))
    summarize(run, 0)
    return run


@pytest.mark.parametrize(
    ("result", "verdict", "code"),
    [
        (fault(Evidence.TESTED), Verdict.PASS, 0),
        (fault(Evidence.REACHABLE), Verdict.UNKNOWN, 5),
        (fault(Evidence.NOT_REACHED), Verdict.UNKNOWN, 5),
        (fault(Evidence.REACHABLE, accepted=True), Verdict.PASS, 0),
        (fault(Evidence.REACHABLE, user_facing=False), Verdict.PASS, 0),
        (Experiment(name="drain", verdict=Verdict.UNKNOWN), Verdict.UNKNOWN, 5),
        (Experiment(name="drain", verdict=Verdict.UNKNOWN, reason_code=ReasonCode.NEEDS_CLUSTER), Verdict.UNKNOWN, 0),
    ],
)
def test_a_run_with_faults_needs_their_verdicts_and_tested_services(
    result: Experiment, verdict: Verdict, code: int
) -> None:
    summary = run_of(result).summary
    assert (summary.verdict, summary.exit_code) == (verdict, code)
    assert run_of(result, Experiment(name="rollout", verdict=Verdict.FAIL)).summary.exit_code == 1


@pytest.mark.parametrize("name", [*WRITERS, "terminal", "--all"])
def test_every_format_says_that_an_accepted_service_was_only_reachable(name: str, tmp_path: Path) -> None:
    def mentions(evidence: Evidence) -> int:
        run = run_of(fault(evidence, accepted=True))
        if name in WRITERS:
            WRITERS[name](run, tmp_path, "")
            report = "".join(file.read_text() for file in tmp_path.rglob("*") if file.is_file())
        else:
            report = short_text.render([run]) if name == "terminal" else text.render(run)
        return len(re.findall("reachable.{0,20}web|web.{0,20}reachable", report))

    assert mentions(Evidence.REACHABLE)
    assert not mentions(Evidence.TESTED)


@pytest.mark.parametrize(
    ("plan", "is_offered"),
    [(PlanResult(), True), (PlanResult(weaknesses=[STUCK]), False), (PlanResult(unconfirmed=[SUSPECTED]), False)],
)
def test_no_report_offers_to_accept_a_service_with_a_weakness_as_untested(
    plan: PlanResult, is_offered: bool, tmp_path: Path
) -> None:
    run = run_of(fault(Evidence.REACHABLE))
    run.plan = plan
    WRITERS["html"](run, tmp_path, "")
    page = "".join(file.read_text() for file in tmp_path.rglob("*.html"))
    reports = page, short_text.render([run]), text.render(run)
    assert {"accept_untested" in report for report in reports} == {is_offered}
