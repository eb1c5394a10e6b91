"""Recovery controls fail for the expected reason on deliberately fragile applications."""

from __future__ import annotations

from collections.abc import Iterator
from pathlib import Path

import pytest

from evenkeel.audit.verdict import ControlOutcome
from evenkeel.chaos.context.settings import Settings
from evenkeel.chaos.experiment import runner
from evenkeel.lab.lab import Lab
from tests.chaos.recovery import seen_failing as seen
from tests.chaos.recovery.broken import applications
from tests.chaos.recovery.seen_failing import reasons, seen_failing
from tests.lab import recovery_controls
from tests.lab.fragile_apps import DeployedApp, FragileApp, deployed

pytestmark = [pytest.mark.lab, pytest.mark.nightly(part="faults")]

BEYOND = str(Path(seen.__file__).with_name("beyond.yaml"))


def settings(
    lab: Lab, subject: DeployedApp, tmp_path: Path, policy: str = BEYOND, *, accept_outage: bool = True
) -> Settings:
    return runner.settings_for(
        lab,
        policy=policy,
        allow_disruption=True,
        accept_outage=accept_outage,
        app=subject.app,
        app_url=subject.app_url,
        run_directory=str(tmp_path),
    )


def evaluate_recovery(control: str, run_settings: Settings) -> ControlOutcome:
    """By the control itself, which breaks what it always breaks."""

    return recovery_controls.evaluate_recovery(control, run_settings)[0]


@pytest.fixture(scope="module", autouse=True)
def released_lease(lab: Lab) -> Iterator[None]:
    """These experiments run in pytest's process, whose Lease would keep a later test's run waiting."""
    yield
    runner.clean_up(runner.settings_for(lab, allow_disruption=True))


@pytest.fixture(scope="module")
def single(lab: Lab) -> Iterator[DeployedApp]:
    """One replica."""
    with deployed(lab, FragileApp(replicas=1, start_s=2, node_port=30088)) as subject:
        yield subject


@pytest.fixture
def together(lab: Lab) -> Iterator[DeployedApp]:
    """Two replicas on one worker, without a disruption budget, that end at once and start slowly."""
    with applications.together(lab) as subject:
        yield subject


@seen_failing("REC-01")
def test_killing_the_only_replica_causes_an_outage(lab: Lab, single: DeployedApp, tmp_path: Path) -> None:
    outcome = evaluate_recovery("REC-01", settings(lab, single, tmp_path))
    assert outcome.verdict == "fail", outcome.reason
    assert "app: longest outage" in reasons(outcome)


@seen_failing("REC-01")
def test_a_slow_replacement_fails(lab: Lab, together: DeployedApp, tmp_path: Path) -> None:
    outcome, (result,) = recovery_controls.evaluate_recovery("REC-01", settings(lab, together, tmp_path))
    (replacement,) = (check for check in result.checks if check.name == "replacement-ready")
    assert (outcome.verdict, replacement.verdict, replacement.budget_s) == ("fail", "fail", 5), replacement.message


def test_only_replica_is_not_killed_unless_an_outage_is_allowed(lab: Lab, single: DeployedApp, tmp_path: Path) -> None:
    outcome = evaluate_recovery("REC-01", settings(lab, single, tmp_path, policy="", accept_outage=False))
    assert outcome.verdict == "unknown"
    assert "the fault would hit every Ready pod" in outcome.reason


@seen_failing("REC-02")
def test_killing_the_only_container_causes_an_outage(lab: Lab, single: DeployedApp, tmp_path: Path) -> None:
    outcome = evaluate_recovery("REC-02", settings(lab, single, tmp_path))
    assert outcome.verdict == "fail", outcome.reason
    assert "app: longest outage" in reasons(outcome)


@seen_failing("REC-03")
def test_killing_the_pods_of_a_node_with_all_replicas_causes_an_outage(
    lab: Lab, together: DeployedApp, tmp_path: Path
) -> None:
    outcome = evaluate_recovery("REC-03", settings(lab, together, tmp_path))
    assert outcome.verdict == "fail", outcome.reason
    assert "app: longest outage" in reasons(outcome)


@seen_failing("REC-04")
def test_failure_of_the_node_with_all_replicas_causes_an_outage(
    lab: Lab, together: DeployedApp, tmp_path: Path
) -> None:
    outcome = evaluate_recovery("REC-04", settings(lab, together, tmp_path))
    assert outcome.verdict == "fail", outcome.reason
    assert "app: longest outage" in reasons(outcome)


@seen_failing("REC-08")
def test_draining_the_node_with_all_replicas_causes_an_outage(lab: Lab, together: DeployedApp, tmp_path: Path) -> None:
    outcome = evaluate_recovery("REC-08", settings(lab, together, tmp_path))
    assert outcome.verdict == "fail", outcome.reason
    assert "app: longest outage" in reasons(outcome)


def test_drain_is_refused_when_the_pdb_allows_no_disruptions(lab: Lab, tmp_path: Path) -> None:
    with deployed(lab, FragileApp(max_unavailable=0)) as subject:
        outcome = evaluate_recovery("REC-08", settings(lab, subject, tmp_path, policy=""))
    assert outcome.verdict == "unknown"
    assert "allows no disruption at the moment" in outcome.reason
