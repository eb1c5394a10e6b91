"""The JUnit XML report is well-formed, contains every control, and fails when the run fails."""

from __future__ import annotations

from xml.etree import ElementTree

import pytest

from evenkeel.base.result.model import Run, State, VerdictCounts
from evenkeel.base.result.verdict import summarize
from evenkeel.report import junit


def parse_report(run: Run) -> ElementTree.Element:
    return ElementTree.fromstring(junit.render(run).encode())


def test_every_control_that_applies_and_every_fault_and_load_test_is_one_case(run: Run) -> None:
    names = [case.get("name", "").split()[0] for case in parse_report(run).iter("testcase")]
    controls = [c.id for c in run.controls if c.id != "LCM-08"]
    assert sorted(names) == sorted([*controls, *(e.fault for e in run.experiments), *(each.name for each in run.loads)])


def test_the_failure_matrix_comes_first_and_is_not_counted_as_a_test(run: Run) -> None:
    first = parse_report(run)[0]
    properties = {element.get("name"): element.get("value", "") for element in first.iter("property")}
    assert (first.get("name"), first.get("tests")) == ("evenkeel.losses", "0")
    assert properties["shop/cart"].startswith("pod: OUT 4 s, node: OUT 6 min")


def test_the_counts_are_those_of_the_run(run: Run) -> None:
    root = parse_report(run)
    controls = run.summary.controls
    experiments = run.summary.experiments
    totals = controls, experiments, VerdictCounts.from_verdicts(load.verdict for load in run.loads)
    assert int(root.get("failures", "")) == sum(total.fail for total in totals)
    assert int(root.get("skipped", "")) == sum(total.unknown + total.waived for total in totals)
    assert int(root.get("tests", "")) == sum(int(suite.get("tests", "")) for suite in root)
    assert root.get("errors") == "0"


def test_a_failure_names_objects_and_remedy(run: Run) -> None:
    failure = next(
        case for case in parse_report(run).iter("testcase") if case.get("name", "").startswith("APP-01")
    ).find("failure")
    assert failure is not None
    assert failure.get("message") == "4 findings"
    assert "manifests/shop.yaml:57: Deployment shop-000/service-00001, spec.replicas: 1 replica, 2 wanted" in (
        failure.text or ""
    )
    assert "Remedy: Set spec.replicas" in (failure.text or "")


def test_unknown_and_waived_results_are_skipped_with_their_reason(run: Run) -> None:
    skipped = {
        case.get("name", "").split()[0]: element.get("message", "")
        for case in parse_report(run).iter("testcase")
        if (element := case.find("skipped")) is not None
    }
    assert skipped["SYS-17"] == "unknown: secrets of kube-system are forbidden to this user"
    assert skipped["APP-09"].startswith("waived: ")
    assert skipped["F-17"].startswith("unknown: injection not proven")


@pytest.mark.parametrize("state", [State.RUNNING, State.INTERRUPTED])
def test_an_unfinished_run_is_an_error(run: Run, state: State) -> None:
    passed = [c for c in run.controls if c.verdict.value == "pass"]
    unfinished = Run(id=run.id, started=run.started, state=state, controls=passed)
    summarize(unfinished)
    root = parse_report(unfinished)
    assert root.get("errors") == "1"
    assert root.find(".//testcase/error[@type]") is not None


def test_a_run_whose_setup_crashed_still_renders_valid_xml(run: Run) -> None:
    root = parse_report(Run(id=run.id, started=run.started, state=State.INTERRUPTED))
    assert [case.get("name") for case in root.iter("testcase")] == ["the run came to its end"]


def test_malicious_names_are_escaped(hostile: Run) -> None:
    root = parse_report(hostile)
    assert not list(root.iter("img"))
    assert any("<img src=x onerror=alert(1)>" in case.get("name", "") for case in root.iter("testcase"))
    assert root.get("errors") == "1", "a problem with the input is an error"


def test_in_a_strict_run_an_unknown_control_is_a_failure(run: Run) -> None:
    run.strict = True
    cases = {case.get("name", "").split()[0]: case for case in parse_report(run).iter("testcase")}
    failure = cases["SYS-17"].find("failure")
    assert failure is not None
    assert failure.get("type") == "unknown"
    assert cases["APP-09"].find("failure") is None
