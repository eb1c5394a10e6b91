"""A weakness is found, fixed and may return. The history, its gate and the evidence agree on that."""

from __future__ import annotations

import pytest
from msgspec.structs import replace
from typer.testing import CliRunner

from evenkeel.base.result.matrix import Scenario
from evenkeel.base.result.model import Experiment, Profile, Verdict
from evenkeel.base.result.plan import Omission, PlannedTest, PlanResult, Untested, Weakness, WeaknessKind
from evenkeel.base.result.plan import Tested as Result
from evenkeel.cli.report import app
from evenkeel.report import merge, runs
from evenkeel.report.evidence.retests import failures
from evenkeel.report.history import wording
from evenkeel.report.points import Kind
from evenkeel.report.trends import Status
from tests.report.history.synthetic_runs import history, nightly_run, replica_control, write_runs

PASS, FAIL, UNKNOWN = Verdict.PASS, Verdict.FAIL, Verdict.UNKNOWN
ROLLOUT = PlannedTest("shop/web", Scenario.ROLLOUT)
GENERATED = "regressions/test_web_cut_at_shutdown.py::test_web_cut_at_shutdown"


def rollout(verdict, service, **fields):
    return Experiment(name="rolling-update", application=f"Deployment {service}", verdict=verdict, **fields)


def proved(day, verdict, service="shop/web", *, is_confirmed=True):
    """Return a run of `prove`, whose rollout reveals a weakness if it fails."""
    run = nightly_run(day)
    weakness = Weakness(
        WeaknessKind.CUT_AT_SHUTDOWN,
        service,
        "",
        "7 requests failed",
        workload=f"Deployment {service}",
        experiments=[0],
        test_file="tests/test_web_cut_at_shutdown.py",
        test="def test_web_cut_at_shutdown(): ...",
    )
    tested = Result(test=PlannedTest(service, Scenario.ROLLOUT), at=run.started, verdict=verdict, revision="")
    found = {"weaknesses" if is_confirmed else "unconfirmed": [weakness] * (verdict is FAIL)}
    return replace(run, experiments=[rollout(verdict, service)], plan=PlanResult(tested=[tested], **found))


def generated_test_passed(day, service="shop/web", fault=PASS):
    return replace(nightly_run(day), passed_tests=[GENERATED], experiments=[rollout(fault, service, test=GENERATED)])


def audit(day, verdict):
    findings = ["Deployment shop/cart"] * (verdict is FAIL)
    return nightly_run(day, controls=[replica_control(verdict, *findings)])


def status(tmp_path, nights):
    [trend] = history(tmp_path, nights).trends_of_kind(Kind.FINDING)
    return trend.status


def test_five_nights_of_one_weakness(tmp_path):
    nights = [proved(0, FAIL), proved(1, PASS), proved(2, FAIL), audit(3, PASS), proved(4, PASS)]
    mornings = [status(tmp_path / str(count), nights[:count]) for count in range(1, 6)]
    assert mornings == [Status.STILL_FAILING, Status.FIXED, Status.RETURNED, Status.ABSENT, Status.FIXED]
    assert [(failure.subject.name, failure.first, failure.retest) for failure in failures(nights)] == [
        ("cut-at-shutdown", nights[0], nights[1]),
        ("cut-at-shutdown", nights[2], nights[4]),
    ]


@pytest.mark.parametrize("day", [0.01, 1])
def test_its_generated_test_closes_a_weakness(tmp_path, day):
    nights = [proved(0, FAIL), generated_test_passed(day)]
    assert status(tmp_path, nights) is Status.FIXED
    assert [failure.retest for failure in failures(nights)] == [nights[1]]
    assert wording.gate_failures(history(tmp_path), "any") == []


@pytest.mark.parametrize(
    "later",
    [
        proved(1, UNKNOWN),
        proved(1, PASS, "blog/web"),
        proved(1, FAIL, is_confirmed=False),
        replace(proved(1, PASS), plan=None),
        replace(proved(1, PASS), plan=PlanResult(untested=[Untested(ROLLOUT, Omission.NOT_MEASURED, "")])),
        generated_test_passed(1, "blog/web"),
        generated_test_passed(1, fault=UNKNOWN),
    ],
    ids=[
        "no result",
        "another service",
        "seen once",
        "not looked for",
        "too few requests",
        "a namesake",
        "not measured",
    ],
)
def test_nothing_else_closes_it(tmp_path, later):
    nights = [proved(0, FAIL), later]
    assert status(tmp_path, nights) in (Status.ABSENT, Status.UNKNOWN)
    assert not any(failure.retest for failure in failures(nights) if failure.subject.kind is Kind.FINDING)


@pytest.mark.parametrize(("faults_on_day", "code"), [(1.01, 1), (2, 0)])
def test_the_gate_judges_all_runs_of_the_last_night(tmp_path, faults_on_day, code):
    write_runs(tmp_path, [audit(0, PASS), audit(1, FAIL), proved(faults_on_day, PASS)])
    assert CliRunner().invoke(app, ["history", str(tmp_path), "--fail-on", "regression"]).exit_code == code


def test_a_finding_is_not_carried_past_a_run_that_could_not_evaluate_its_control(tmp_path):
    assert status(tmp_path, [audit(0, FAIL), audit(0.01, UNKNOWN)]) is Status.ABSENT


def test_a_joined_run_has_the_weaknesses_and_tests_of_every_part(tmp_path):
    parts = [proved(0, PASS, "blog/web"), proved(0.01, FAIL), audit(0.02, PASS)]
    parts[0].profile = Profile(values={"prometheus": {"url": "http://127.0.0.1:9090"}})
    folders = [str(write_runs(tmp_path, [part]) / part.id) for part in parts]
    assert CliRunner().invoke(app, ["join", *folders, f"--out={tmp_path / 'night'}"]).exit_code == 1
    joined = runs.read_run(tmp_path / "night/run.json")
    [weakness] = joined.plan.weaknesses
    assert [joined.experiments[index].application for index in weakness.experiments] == ["Deployment shop/web"]
    assert len(joined.plan.tested) == 2
    assert (tmp_path / "night" / weakness.test_file).read_text() == weakness.test


def test_runs_with_other_limits_are_not_joined():
    looser = replace(audit(1, PASS), profile=Profile(values={"min_replicas": 1}))
    with pytest.raises(merge.JoinError, match="differ in min_replicas"):
        merge.join([audit(0, PASS), looser], "night")
