"""What keeps a night from passing, and what does not."""

import pytest

from evenkeel.base.result.matrix import Scenario
from evenkeel.base.result.model import Control, Experiment, Run, State, Verdict, timestamp
from evenkeel.base.result.plan import Omission, PlannedTest, PlanResult, Untested
from evenkeel.base.result.plan import Tested as Result
from evenkeel.base.result.services import Evidence, ServiceResult
from evenkeel.base.result.verdict import summarize
from evenkeel.chaos.prove.plan.model import Application
from evenkeel.chaos.prove.plan.victims import beyond_cluster
from evenkeel.cli import exit_text

POD = Result(test=PlannedTest("shop/web", Scenario.POD), at=timestamp(), verdict=Verdict.PASS, revision="")
NODE = PlannedTest("shop/web", Scenario.NODE)
CONTROL = Control(id="APP-01", title="", verdict=Verdict.PASS)


def finished(**fields):
    run = Run(id="", started=timestamp(), state=State.FINISHED, **fields)
    summarize(run, 0)
    return run


@pytest.mark.parametrize(
    ("plan", "code"),
    [
        (PlanResult(tested=[POD]), 0),
        (PlanResult(tested=[POD], untested=[Untested(NODE, Omission.NOT_APPLICABLE, "")]), 0),
        (PlanResult(tested=[POD], untested=[Untested(NODE, Omission.REFUSED, "")]), 5),
        (PlanResult(untested=[Untested(NODE, Omission.NOT_APPLICABLE, "")]), 5),
        (PlanResult(tested=[POD], gaps=["shop/web autoscaler: no request"]), 5),
        (PlanResult(tested=[POD], left_broken=["shop/web still fails"]), 5),
    ],
)
def test_passing_controls_do_not_cover_a_gap_of_the_plan(plan, code):
    assert finished(controls=[CONTROL], plan=plan).summary.exit_code == code


def test_a_plan_without_any_test_is_no_pass():
    assert finished(plan=PlanResult()).summary.exit_code == 5


def test_the_run_shows_the_lines_that_accept_its_gaps():
    plan = PlanResult(untested=[Untested(NODE, Omission.REFUSED, "")], gaps=["shop/web autoscaler: no request"])
    lines = exit_text.policy_advice(finished(plan=plan)).splitlines()
    assert lines[-3:] == ["# accept_untested:", '#   - "shop/web node"', '#   - "shop/web autoscaler"']


@pytest.mark.parametrize(("test", "code"), [("t.py::test_a", 0), ("", 5), ("suites/recovery/t.py::test_b", 5)])
def test_only_an_own_test_has_pytests_verdict_for_a_fault_without_a_client(test, code):
    unreached = [ServiceResult(name="shop/web", evidence=Evidence.NOT_REACHED)]
    fault = Experiment(name="pod-kill", verdict=Verdict.UNKNOWN, test=test, services=unreached)
    assert finished(experiments=[fault], passed_tests=["t.py::test_a"]).summary.exit_code == code


def test_a_passed_test_does_not_hide_a_fault_that_failed():
    fault = Experiment(name="pod-kill", verdict=Verdict.FAIL, test="t.py::test_a")
    assert finished(experiments=[fault], passed_tests=["t.py::test_a"]).summary.exit_code == 1


@pytest.mark.parametrize(
    ("control_planes", "workers", "scenario", "victims", "is_beyond"),
    [
        (1, 2, Scenario.CONTROL_PLANE, ["", "c0"], True),
        (3, 2, Scenario.CONTROL_PLANE, ["", "c0"], False),
        (1, 2, Scenario.NODE, ["w0"], False),
        (0, 1, Scenario.DRAIN, ["w0"], True),
        (1, 2, Scenario.ZONE, ["zone0"], True),
        (1, 2, Scenario.ZONE, ["zone0", "zone1"], False),
        (1, 1, Scenario.POD, ["shop/web"], False),
    ],
)
def test_only_the_size_of_a_cluster_excuses_a_refused_fault(control_planes, workers, scenario, victims, is_beyond):
    zones = {f"{role}{n}": f"zone{n}" for role, size in (("c", control_planes), ("w", workers)) for n in range(size)}
    cluster = Application(services={}, zones=zones, control_planes=frozenset(name for name in zones if name[0] == "c"))
    assert bool(beyond_cluster(cluster, PlannedTest("shop/web", scenario), victims)) == is_beyond
