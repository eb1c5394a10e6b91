"""No report calls a test unchanged, fixed or gone unless both runs have it, and no gate judges the wrong night."""

import pytest
from msgspec.structs import replace
from typer.testing import CliRunner

from evenkeel.base.result.matrix import Scenario
from evenkeel.base.result.model import TESTS_LAYER, Control, Experiment, RunDiff, State, Verdict
from evenkeel.base.result.plan import PlannedTest, PlanResult
from evenkeel.base.result.plan import Tested as Result
from evenkeel.cli.report import app
from evenkeel.report import regressions, runs, trends, wording
from evenkeel.report.comparison import compare
from evenkeel.report.evidence import rows
from evenkeel.report.history import wording as history_wording
from evenkeel.report.points import Kind, SubjectResult, TrackedSubject
from tests.report.history.synthetic_runs import history, nightly_run, replica_control, write_runs

PASS, FAIL = Verdict.PASS, Verdict.FAIL


def audit(day, verdict=PASS):
    return nightly_run(day, controls=[replica_control(verdict)])


def rollout(day, verdict, service="shop/web"):
    run = nightly_run(day)
    run.experiments = [Experiment(name="rolling-update", application=f"Deployment {service}", verdict=verdict)]
    return run


def planned(day, verdict, service="shop/web"):
    run = rollout(day, verdict, service)
    test = PlannedTest(service, Scenario.ROLLOUT)
    tested = Result(test=test, at=run.started, verdict=verdict, revision="", experiments=(0,))
    return replace(run, plan=PlanResult(tested=[tested]))


def report(*arguments):
    return CliRunner().invoke(app, list(map(str, arguments)))


@pytest.mark.parametrize("fault", [rollout, planned])
def test_a_run_is_compared_with_the_last_one_that_has_its_test(tmp_path, fault):
    nights = [fault(0, PASS), fault(1, PASS, "shop/db"), audit(2), fault(3, FAIL)]
    earlier = runs.find_previous_run(write_runs(tmp_path, nights) / nights[-1].id / runs.RUN_FILE, nights[-1])
    diff = regressions.diff_with_causes(earlier, nights[-1], None)
    assert (diff.run, [life.status for life in diff.tests], diff.shared) == (nights[0].id, ["new"], 1)


def test_runs_without_a_common_test_are_not_called_unchanged():
    diff = regressions.diff_with_causes(audit(0), rollout(1, FAIL), None)
    assert diff.shared == 0
    assert wording.describe_diff(diff).startswith("Not compared")


def test_a_stored_comparison_that_does_not_count_its_tests_is_made_again(tmp_path):
    nights = [rollout(0, PASS), audit(1), rollout(2, FAIL)]
    nights[-1].diff_from_earlier = RunDiff(run=nights[1].id, started=nights[1].started)
    assert "1 new failure" in report("show", write_runs(tmp_path, nights) / nights[-1].id).output


def test_a_users_test_that_passes_again_is_fixed():
    failed = nightly_run(0, controls=[Control(id="a.py::test", title="", layer=TESTS_LAYER, verdict=FAIL)])
    diff = regressions.diff_with_causes(failed, replace(nightly_run(1), passed_tests=["a.py::test"]), None)
    assert [(life.test, life.status) for life in diff.tests] == [("a.py::test", "fixed")]


def test_an_audit_of_one_namespace_fixes_no_finding_of_another():
    whole, narrow = nightly_run(0, controls=[replica_control(FAIL, "Deployment shop/web")]), audit(1)
    narrow.cluster = replace(narrow.cluster, namespace="other")
    comparison = compare(whole, narrow)
    assert (comparison.shared_controls, comparison.findings) == (0, [])


def test_a_pass_on_another_service_fixes_nothing(tmp_path):
    nights = [rollout(0, FAIL), rollout(1, PASS, "shop/db")]
    assert {fault.verdicts for fault in compare(*nights).faults} == {(FAIL, None), (None, PASS)}
    assert [row.is_open for row in rows.of_runs(nights, nights[-1].started) if row.failures] == [True]
    assert history_wording.headline(history(tmp_path, nights)) == "The last night has no result for 1 earlier failure."


def test_an_estimate_does_not_fix_a_measured_failure():
    cell = TrackedSubject(Kind.SCENARIO, "shop/web", "rollout")
    measured, estimated = SubjectResult(subject=cell, verdict=FAIL), SubjectResult(subject=cell, verdict=PASS)
    [trend] = trends.compute_trends([[measured], [replace(estimated, is_estimate=True)]])
    assert trend.status is trends.Status.ABSENT


@pytest.mark.parametrize(("night", "code"), [(0, 0), (2, 4)])
@pytest.mark.parametrize("size", [0, 200, None])
def test_a_gate_fails_if_the_newest_run_is_damaged_or_missing(tmp_path, night, size, code):
    nights = [audit(day) for day in range(3)]
    file = write_runs(tmp_path, nights) / nights[night].id / runs.RUN_FILE
    if size is None:
        file.rename(file.with_name("report.html"))
    else:
        file.write_bytes(file.read_bytes()[:size])
    assert report("history", tmp_path, "--fail-on", "any").exit_code == code
    assert report("history", tmp_path).exit_code == 0


@pytest.mark.parametrize(("content", "code"), [('{"mine": 1}', 0), ('{"sch', 4)])
def test_a_gate_ignores_other_json_but_not_a_damaged_file_without_a_date(tmp_path, content, code):
    (write_runs(tmp_path, [audit(0)]) / "night.json").write_text(content)
    assert report("history", tmp_path, "--fail-on", "any").exit_code == code


def test_a_gate_does_not_pass_a_run_that_was_killed(tmp_path):
    write_runs(tmp_path, [audit(0), replace(nightly_run(1), state=State.RUNNING)])
    assert report("history", tmp_path, "--fail-on", "any").exit_code == 5
