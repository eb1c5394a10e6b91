"""Controls that cover all experiments of a run fail for their own check, and never pass without experiments."""

from __future__ import annotations

import pytest

from evenkeel.audit import catalogue, verdict
from evenkeel.audit.verdict import ControlOutcome
from evenkeel.chaos.checks import acknowledged_writes, audits, coupled_restarts, single_leader
from evenkeel.chaos.result import UNKNOWN, Check, Result
from evenkeel.kube.snapshot.snapshot import Snapshot

CHECK_OF_CONTROL = {
    "REC-40": audits.CHECK_NAME,
    "REC-41": acknowledged_writes.CHECK_NAME,
    "REC-42": single_leader.CHECK_NAME,
    "REC-46": coupled_restarts.CHECK_NAME,
}
each = pytest.mark.parametrize(("control", "name"), CHECK_OF_CONTROL.items())


def experiment(name: str, *checks: Check) -> Result:
    return Result(name=name, verdict=UNKNOWN, checks=list(checks))


def evaluate_recovery(control: str, *experiments: Result) -> ControlOutcome:
    return verdict.evaluate_control(
        catalogue.all_controls()[control], Snapshot({}, source="live"), {"experiments": list(experiments)}
    )


@each
def test_control_passes_when_the_check_passes_in_every_experiment(control: str, name: str) -> None:
    kept = Check(name=name, verdict="pass", message="kept")
    outcome = evaluate_recovery(control, experiment("pod-kill", kept), experiment("node-drain", kept))
    assert (outcome.verdict, sum(outcome.checked_counts.values())) == ("pass", 2)


@each
def test_control_fails_and_names_the_failing_experiment(control: str, name: str) -> None:
    kept = Check(name=name, verdict="pass", message="kept")
    broken = Check(name=name, verdict="fail", message="what was wrong")
    outcome = evaluate_recovery(control, experiment("pod-kill", kept), experiment("node-drain", broken))
    assert outcome.verdict == "fail"
    [finding] = outcome.open_findings
    assert finding.object == f"Experiment node-drain, check {name}"
    assert finding.message == "what was wrong"


@each
def test_unknown_check_makes_the_control_unknown(control: str, name: str) -> None:
    kept = Check(name=name, verdict="pass", message="kept")
    blind = Check(name=name, verdict="unknown", message="no answer")
    outcome = evaluate_recovery(control, experiment("pod-kill", kept), experiment("node-drain", blind))
    assert outcome.verdict == "unknown"
    assert "no answer" in outcome.reason


@each
def test_control_is_not_applicable_without_experiments(control: str, name: str) -> None:
    other = Check(name="another", verdict="pass", message="kept")
    assert evaluate_recovery(control).verdict == "not-applicable"
    assert evaluate_recovery(control, experiment("pod-kill", other)).verdict == "not-applicable"
