"""A Ready pod fails its requests: load balancers with health checks avoid it, but a plain Service does not."""

from __future__ import annotations

from pathlib import Path

import pytest

from evenkeel.audit.verdict import ControlOutcome
from evenkeel.chaos.experiment import runner
from evenkeel.chaos.result import Result
from evenkeel.lab.lab import Lab
from tests.chaos.recovery.seen_failing import reasons, seen_failing
from tests.lab.fragile_apps import FragileApp, deployed
from tests.lab.recovery_controls import evaluate_recovery

pytestmark = [pytest.mark.lab, pytest.mark.nightly(part="load")]


def failing(lab: Lab, folder: Path, **app: str) -> tuple[ControlOutcome, list[Result]]:
    """The control's verdict, and what was measured for each target."""
    run_settings = runner.settings_for(lab, allow_disruption=True, run_directory=str(folder), **app)
    try:
        return evaluate_recovery("REC-28", run_settings)
    finally:
        runner.clean_up(run_settings)


def test_load_balancers_with_health_checks_avoid_a_failing_endpoint(lab: Lab, tmp_path: Path) -> None:
    outcome, results = failing(lab, tmp_path)
    assert outcome.verdict == "pass", outcome.reason or reasons(outcome)
    assert len(results) == 3


@seen_failing("REC-28")
def test_service_keeps_routing_to_a_failing_endpoint(lab: Lab, tmp_path: Path) -> None:
    with deployed(lab, FragileApp()) as subject:
        outcome, _ = failing(lab, tmp_path, app=subject.app, app_url=subject.app_url)
    assert outcome.verdict == "fail", outcome.reason
    assert "after the endpoint began to fail" in reasons(outcome)
