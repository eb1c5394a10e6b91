"""A Ready pod fails its clients: the lab's balancers look where they send, a Service alone does not."""

from __future__ import annotations

from pathlib import Path

import pytest

from evenkeel.audit.verdict import Outcome
from evenkeel.chaos import runner
from evenkeel.chaos.result import Result
from evenkeel.lab.lab import Lab
from tests.lab.bad_subjects import Subject, deployed
from tests.lab.recovering import judged
from tests.recovery.seen_failing import reasons, seen_failing

pytestmark = [pytest.mark.lab, pytest.mark.nightly]


def failing(lab: Lab, folder: Path, **app: str) -> tuple[Outcome, list[Result]]:
    """The control's verdict, and what was measured for each target."""
    aimed = runner.settings_for(lab, allow_disruption=True, run_directory=str(folder), **app)
    try:
        return judged("REC-28", aimed)
    finally:
        runner.leave(aimed)


def test_balancers_that_check_their_way_send_elsewhere(lab: Lab, tmp_path: Path) -> None:
    outcome, results = failing(lab, tmp_path)
    assert outcome.verdict == "pass", outcome.reason or reasons(outcome)
    assert len(results) == 3


@seen_failing("REC-28")
def test_a_service_goes_on_sending_to_an_endpoint_that_fails(lab: Lab, tmp_path: Path) -> None:
    with deployed(lab, Subject()) as subject:
        outcome, _ = failing(lab, tmp_path, app=subject.app, app_url=subject.app_url)
    assert outcome.verdict == "fail", outcome.reason
    assert "after the endpoint began to fail" in reasons(outcome)
