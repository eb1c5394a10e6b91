"""The result of the core follows from its tests, and nothing that was not shown counts as passed."""

from __future__ import annotations

import hashlib
import json
from math import inf
from xml.etree import ElementTree

import pytest
from msgspec.structs import replace

from evenkeel.base import profile as profiles
from evenkeel.base.result import ha_core
from evenkeel.base.result.conformance import Result, Status
from evenkeel.base.result.model import Cluster, Control, Experiment, Finding, Node, Run, State, Verdict, Waiver
from evenkeel.base.result.verdict import decide
from evenkeel.conformance import limits
from evenkeel.conformance.assessment import Observed, assess
from evenkeel.report import conformance, failed_tests, junit, markdown
from evenkeel.report.terminal import short_text

PROFILE = profiles.load("kubeadm")
OF_CONTROL_PLANE = [test.id for test in ha_core.TESTS if test.is_of_control_plane]


def control(test, verdict=Verdict.PASS, **fields):
    return Control(id=test, title="a claim", verdict=verdict, **fields)


def assessed(*changed, without=(), unmeasured=(), observed=None, **fields):
    """Return a run in which all tests pass, apart from the `changed` controls and the tests that it is `without`."""
    controls = {test: control(test) for test in ha_core.BY_ID if test not in without} | {c.id: c for c in changed}
    run = Run(id="a", started="2027-01-09T06:00:00Z", state=State.FINISHED, controls=[*controls.values()], **fields)
    observed = observed or Observed(limits.in_force(PROFILE))
    for test in observed.limits.keys() - set(unmeasured):
        assert all(0 <= limit for limit in vars(observed.limits[test]).values())  # noqa: SIM300
    observed.names = {test: f"test_{test}" for test in ha_core.BY_ID}
    run.conformance = assess(observed, run)
    return run


def outcome(run):
    return run.conformance.result, decide(run, 0).exit_code


def test_version_1_never_changes():
    table = [(test.id, dict(test.limits), test.is_of_control_plane) for test in ha_core.TESTS]
    digest = hashlib.sha256(json.dumps([table, ha_core.MIN_REPLICAS, ha_core.MAX_ETCD_LAG]).encode()).hexdigest()
    assert (ha_core.VERSION, digest[:16]) == (1, "2f196d0b59957c56")


def test_a_cluster_that_passes_every_test_conforms():
    assert outcome(assessed()) == (Result.CONFORMANT, 0)


@pytest.mark.parametrize("test", ha_core.BY_ID)
@pytest.mark.parametrize("verdict", sorted(set(Verdict) - {Verdict.PASS, Verdict.FAIL}))
def test_any_other_verdict_than_a_pass_or_a_failure_is_incomplete(test, verdict):
    assert outcome(assessed(control(test, verdict))) == (Result.INCOMPLETE, 5)


def test_a_test_that_was_not_selected_is_incomplete():
    assert outcome(assessed(without=["REC-104"])) == (Result.INCOMPLETE, 5)


def test_one_failure_decides_even_if_other_tests_did_not_run():
    assert outcome(assessed(control("SYS-01", Verdict.FAIL), without=["REC-104"])) == (Result.NOT_CONFORMANT, 1)


@pytest.mark.parametrize(("verdict", "status"), [(Verdict.FAIL, Status.FAILED), (Verdict.UNKNOWN, Status.INCOMPLETE)])
def test_a_test_does_not_pass_if_its_fault_is_judged_worse_afterwards(verdict, status):
    fault = Experiment(name="pod-kill", verdict=verdict, test="test_REC-101")
    assert [test.id for test in assessed(experiments=[fault]).conformance.with_status(status)] == ["REC-101"]


def test_a_failed_clean_up_keeps_a_cluster_from_conforming():
    report = assessed(failed_tests.failed_control("test_REC-107", "teardown", "it still exists")).conformance
    assert (report.result, len(report.problems)) == (Result.INCOMPLETE, 1)


@pytest.mark.parametrize(("role", "result"), [("worker", Result.CONFORMANT), ("control-plane", Result.INCOMPLETE)])
def test_the_provider_is_responsible_only_for_a_control_plane_that_is_really_hidden(role, result):
    run = assessed(
        *(control(test, Verdict.UNKNOWN) for test in OF_CONTROL_PLANE),
        observed=Observed(limits.in_force(PROFILE), is_control_plane_hidden=True),
        cluster=Cluster(nodes=[Node(name="a", role=role)]),
    )
    assert [test.id for test in run.conformance.with_status(Status.PROVIDER)] == OF_CONTROL_PLANE
    assert run.conformance.result is result


def test_a_waiver_makes_the_result_not_the_cores():
    waived = Finding(object="etcd", message="has 1", waiver=Waiver(justification="small", owner="ann"))
    run = assessed(control("SYS-09", Verdict.WAIVED, findings=[waived]))
    assert (outcome(run), len(run.conformance.deviations)) == ((Result.INCOMPLETE, 5), 1)


@pytest.mark.parametrize(
    ("settings", "count"),
    [
        ({}, 0),
        ({"conformance": {"REC-104": {"outage_s": 10}}, "min_replicas": 3}, 0),
        ({"conformance": {"REC-104": {"outage_s": 76}}}, 1),
        ({"min_replicas": 1, "etcd": replace(PROFILE.etcd, max_applied_lag=1001)}, 2),
    ],
)
def test_only_looser_settings_are_deviations(settings, count):
    deviations = list(limits.looser_settings(replace(PROFILE, **settings)))
    run = assessed(observed=Observed(limits.in_force(PROFILE), deviations=deviations))
    assert (len(deviations), run.conformance.result is Result.CONFORMANT) == (count, not count)


@pytest.mark.parametrize("settings", [{"REC-104": {"outage": 1}}, {"REC-04": {"outage_s": 1}}])
def test_an_unknown_limit_is_an_error(settings):
    with pytest.raises(ValueError, match=r"REC-104\.outage_s"):
        limits.in_force(replace(PROFILE, conformance=settings))


def test_the_report_has_the_worst_figure_that_was_compared_with_a_limit():
    in_force = limits.in_force(replace(PROFILE, conformance={"REC-101": {"outage_s": 2}}))
    limit = in_force["REC-101"]
    assert [figure <= limit.outage_s for figure in (2, 2.5, 0.1)] == [True, False, True]
    assert not inf <= limit.recovery_s
    [test] = (test for test in assessed(observed=Observed(in_force)).conformance.tests if test.id == "REC-101")
    assert [(each.measured, each.limit, each.timed_out) for each in test.figures] == [(None, 60, True), (2.5, 2, False)]


def test_text_from_a_cluster_stays_text_and_fits_the_terminal():
    text = "<script>\x1b[2J" + "long " * 40
    run = assessed(
        control("APP-101", Verdict.FAIL, findings=[Finding(object=text, message=text)]), cluster=Cluster(name=text)
    )
    files, printed = conformance.render(run), short_text.render([run], width=80)
    assert b"<script>" not in files["conformance.html"]
    assert json.loads(files["conformance.json"])["result"] == "not conformant"
    assert ("\x1b" not in printed, max(map(len, printed.splitlines())) <= 80) == (True, True)


def test_a_test_that_compared_no_figure_with_its_limit_is_incomplete():
    assert outcome(assessed(unmeasured=["REC-101"])) == (Result.INCOMPLETE, 5)


@pytest.mark.parametrize(
    ("run", "element", "words"),
    [
        (assessed(), None, "Conformant"),
        (assessed(control("APP-01", Verdict.FAIL)), "failure", "Not conformant"),
        (assessed(without=["REC-101"]), "error", "Incomplete"),
        (assessed(observed=Observed(limits.in_force(PROFILE), deviations=["x is looser"])), "error", "x is looser"),
    ],
)
def test_junit_and_the_summary_have_the_result(run, element, words):
    case = ElementTree.fromstring(junit.render(run)).find("testsuite[@name='evenkeel.conformance']/testcase")
    assert [child.tag for child in case] == [element] * bool(element)
    assert words in markdown.render(run).splitlines()[0]
