"""Load scenarios pass or fail for the expected reasons on a real cluster."""

from __future__ import annotations

from pathlib import Path

import pytest

from evenkeel.base.result.loads import Load as Result
from evenkeel.base.result.loads import LoadMetric
from evenkeel.chaos.experiment import runner as experiments
from evenkeel.chaos.load import runner
from evenkeel.kube.rest import Rest
from evenkeel.lab.lab import Lab

pytestmark = [pytest.mark.lab, pytest.mark.nightly(part="load")]


def run_load_scenario(lab: Lab, folder: Path, name: str, variant: str = "") -> Result:
    settings = experiments.settings_for(lab, allow_disruption=True, run_directory=str(folder))
    result = runner.run(name, settings, variant)
    assert result.metrics, result.reason
    namespaces = Rest.for_cluster(lab).request("GET", "/api/v1/namespaces").decode()
    assert "evenkeel-load-" not in namespaces, "the play's namespace must be gone"
    return result


def figures(result: Result, name: str) -> list[LoadMetric]:
    return [f for f in result.metrics if f.name == name]


def test_graceful_pods_are_scaled_without_losing_a_request(lab: Lab, tmp_path: Path) -> None:
    (errors,) = figures(run_load_scenario(lab, tmp_path, "manual-scaling"), "errors")
    assert errors.verdict == "pass", errors.what


def test_pods_without_graceful_shutdown_lose_requests_when_scaled(lab: Lab, tmp_path: Path) -> None:
    (errors,) = figures(run_load_scenario(lab, tmp_path, "manual-scaling", "careless"), "errors")
    assert errors.verdict == "fail"
    assert errors.value


def test_a_naive_rolling_update_loses_requests(lab: Lab, tmp_path: Path) -> None:
    (errors,) = figures(run_load_scenario(lab, tmp_path, "rolling-update", "naive"), "errors")
    assert errors.verdict == "fail"
    assert errors.why


def test_pods_without_requests_are_never_scaled(lab: Lab, tmp_path: Path) -> None:
    result = run_load_scenario(lab, tmp_path, "autoscaling", "no-requests")
    (decision,) = figures(result, "decision")
    assert decision.never_happened
    assert decision.verdict == "fail"


def test_doubling_replicas_adds_no_throughput_when_the_quota_is_exhausted(lab: Lab, tmp_path: Path) -> None:
    (gain,) = figures(run_load_scenario(lab, tmp_path, "twice-the-pods", "no-room"), "throughput-gain")
    assert gain.verdict == "fail"
    assert gain.value is not None
    assert gain.value < 1.3


def test_shared_version_also_rolls_out_the_neighbouring_service(lab: Lab, tmp_path: Path) -> None:
    result = run_load_scenario(lab, tmp_path, "apart", "one-version")
    assert [f.verdict for f in figures(result, "neighbour-versions")] == ["fail"]
    assert [f.verdict for f in figures(result, "neighbour-pods")] == ["fail"]
