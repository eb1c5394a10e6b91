"""`evenkeel prove` measures what the failure matrix estimates, and shows both."""

from __future__ import annotations

from pathlib import Path

import pytest
from typer.testing import CliRunner

from evenkeel.base.result.model import RECOVERY_CHECK, Verdict
from evenkeel.chaos.context.application import parse
from evenkeel.chaos.context.experiment_context import ExperimentContext
from evenkeel.chaos.context.settings import Settings
from evenkeel.cli import prove
from evenkeel.kube.rest import Rest
from evenkeel.lab.lab import Lab
from evenkeel.report import runs
from tests.lab import condition, team
from tests.lab.waiting import wait

pytestmark = [pytest.mark.lab, pytest.mark.nightly(part="dependencies"), pytest.mark.usefixtures("broken_workload")]


def test_measured_pod_failure_matches_the_estimate(
    lab: Lab, editor: Settings, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setenv("EVENKEEL_STATE", str(tmp_path / "state"))
    wait(
        "the cluster is steady",
        lambda: not ExperimentContext(lab, Rest.for_cluster(lab), parse("reference/web")).health_problems(),
        90,
    )
    wait("what earlier tests made is gone", lambda: not condition.terminating_namespaces(Rest.for_cluster(lab)), 90)
    result = CliRunner().invoke(
        prove.app,
        ["reference/web", "--scenario", "pod", "--allow-disruption", *team.options(editor), f"--run-dir={tmp_path}"],
    )
    # 1 where the fault missed another budget, as when a busy machine starts the replacement late: others judge that.
    assert result.exit_code in (0, 1), result.output
    [line] = [line.split() for line in result.stdout.splitlines() if line.startswith("pod")]
    assert (line[:2], line[-2:]) == (["pod", "ok"], ["as", "estimated"]), line
    assert "fault 1: " in result.stderr
    assert (tmp_path / "report.html").is_file()


def test_probes_for_a_misspelled_service_are_invalid_input(editor: Settings, tmp_path: Path) -> None:
    policy = tmp_path / "policy.yaml"
    policy.write_text("extends: lab\nprobes: {reference/wbe: [{path: /}]}")
    result = CliRunner().invoke(prove.app, ["--dry-run", *team.options(editor), f"--policy={policy}"])
    assert result.exit_code == 4, result.output
    assert result.output.count("reference/wbe") == 1


def test_prometheus_verifies_the_recovery_from_a_pod_kill_and_a_rollout(
    lab: Lab, editor: Settings, tmp_path: Path
) -> None:
    options = ["--allow-disruption", f"--prometheus-url={lab.external_urls().prometheus}", f"--run-dir={tmp_path}"]
    result = CliRunner().invoke(prove.app, ["reference/web", "--scenario=pod,rollout", *options, *team.options(editor)])
    faults = runs.read_run(tmp_path / runs.RUN_FILE).experiments
    assert {fault.name for fault in faults} == {"pod-kill", "rolling-update"}, result.output
    for fault in faults:
        [check] = [check for check in fault.checks if check.name == RECOVERY_CHECK]
        assert check.verdict is Verdict.PASS, check.message
    assert "prober_probe_total" in (tmp_path / "report.html").read_text()
