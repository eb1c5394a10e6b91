"""A dry run of every experiment reads, says what would be done or why it can't be, and changes nothing."""

from __future__ import annotations

from pathlib import Path

import msgspec
import pytest

from evenkeel.chaos.context.settings import Settings
from evenkeel.chaos.experiment import runner
from evenkeel.chaos.faults import catalogue
from evenkeel.chaos.safety.state import journal_paths
from tests.chaos.fake_api import FakeApi

pytestmark = pytest.mark.integration(simulated=True)


EXPERIMENT_VARIANTS = [
    (catalogue.name_of(fault), target) for fault in catalogue.all_faults().values() for target in fault.variants
]


@pytest.mark.parametrize(("name", "target"), EXPERIMENT_VARIANTS, ids=lambda value: value)
def test_dry_run_changes_nothing_and_gives_a_plan_or_a_refusal(
    api: FakeApi, settings: Settings, name: str, target: str
) -> None:
    plan = runner.plan(name, settings, target)
    assert api.changed == []
    assert journal_paths() == []
    assert plan.planned_action or plan.refusals
    if plan.planned_action:
        assert plan.rollback_description, "the plan must describe the rollback"


def test_dry_run_sends_only_reads_access_reviews_and_server_side_dry_runs(api: FakeApi, settings: Settings) -> None:
    runner.plan("pod-kill", settings)
    assert {method for method, path in api.requests if "selfsubjectaccessreviews" not in path} == {
        "GET",
        "DELETE",
        "POST",
    }
    assert api.changed == []  # which has every DELETE and POST without dryRun


def test_dry_run_names_a_missing_capability(settings: Settings, tmp_path: Path) -> None:
    plan = runner.plan("master-power-cut", settings)
    assert plan.planned_action == ""
    assert "no power switch is configured for its nodes" in plan.refusals[0]


def test_dry_run_names_a_missing_application(settings: Settings) -> None:
    plan = runner.plan("pod-kill", msgspec.structs.replace(settings, app="shop/cart"))
    assert "Deployment shop/cart: does not exist; name the application" in plan.refusals[0]


def test_cpu_hog_is_refused_without_a_metrics_api(settings: Settings) -> None:
    plan = runner.plan("resource-hog", settings, "cpu")
    assert plan.planned_action == ""
    assert "fake has no metrics API" in plan.refusals[0]
    assert "install metrics-server, or use --target memory" in plan.refusals[0]


def test_relative_run_directory_is_resolved_against_the_working_directory(settings: Settings) -> None:
    """The prober has another working directory."""
    relative = msgspec.structs.replace(settings, run_directory="mine")
    assert relative.samples_directory() == Path.cwd() / "mine"
