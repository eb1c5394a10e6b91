"""Formatting of durations, counts, headlines and findings."""

from __future__ import annotations

import pytest

from evenkeel.base.result.model import (
    Control,
    Experiment,
    Finding,
    ProbeGap,
    RequestResult,
    Run,
    State,
    Verdict,
    Waiver,
)
from evenkeel.base.result.reasons import ReasonCode
from evenkeel.base.result.verdict import summarize
from evenkeel.report import conclusion, wording

STARTED = "2026-01-31T09:30:00.000Z"


@pytest.mark.parametrize(
    ("seconds", "expected"),
    [
        (None, "–"),
        (0, "0 s"),
        (0.00042, "0.4 ms"),
        (0.0061, "6.1 ms"),
        (0.24, "240 ms"),
        (0.9996, "1 s"),
        (2.15, "2.15 s"),
        (5.0, "5 s"),
        (59.994, "59.99 s"),
        (59.999, "1 min"),
        (431.6, "7 min 12 s"),
        (3600, "1 h"),
        (3725, "1 h 2 min 5 s"),
        (-0.25, "−250 ms"),
    ],
)
def test_durations_are_formatted_in_readable_units(seconds: float | None, expected: str) -> None:
    assert wording.duration(seconds) == expected


@pytest.mark.parametrize(
    ("checked", "expected"),
    [
        ({}, ""),
        ({"": 1}, "1 object"),
        ({"Deployment": 1}, "1 Deployment"),
        ({"StorageClass": 2, "NetworkPolicy": 1200}, "2 StorageClasses and 1,200 NetworkPolicies"),
        ({"Gateway": 3, "": 1}, "3 Gateways and 1 other object"),
        ({"Endpoints": 2}, "2 Endpoints"),
        ({"Deployment": 3, "StatefulSet": 1, "Pod": 2}, "6 objects"),
    ],
)
def test_checked_objects_are_counted_by_kubernetes_kind(checked: dict[str, int], expected: str) -> None:
    assert wording.checked_objects(Control(id="APP-01", title="", verdict=Verdict.PASS, checked=checked)) == expected


def test_unprintable_characters_are_escaped() -> None:
    assert wording.printable("a\x1b[31m\u202eb\ud800\tc\n") == "a\\x1b[31m\\u202eb\\ud800\tc\n"
    assert wording.printable("größe ≥ 2 数 🙂") == "größe ≥ 2 数 🙂"


@pytest.mark.parametrize(
    ("controls", "faults", "expected"),
    [
        ([], [], "There was nothing to evaluate."),
        (["pass"], [], "1 control passed, nothing failed."),
        (["pass", "pass"], ["pass"], "2 controls and 1 fault passed, nothing failed."),
        (["fail", "unknown"], [], "1 control failed, 1 control could not be evaluated."),
        (["unknown"], [], "Nothing failed, but 1 control could not be evaluated."),
        (["not-applicable", "waived"], [], "Nothing failed, but no control applied."),
        ([], ["fail"], "1 fault failed."),
    ],
)
def test_the_headline_says_what_happened(controls: list[str], faults: list[str], expected: str) -> None:
    run = Run(
        id="x",
        started=STARTED,
        state=State.FINISHED,
        controls=[Control(id="APP-01", title="", verdict=Verdict(v)) for v in controls],
        experiments=[Experiment(name="pod-kill", verdict=Verdict(v)) for v in faults],
    )
    summarize(run)
    assert conclusion.headline(run) == expected


def test_the_headline_of_an_interrupted_run_says_what_was_not_evaluated() -> None:
    run = Run(id="x", started=STARTED, state=State.INTERRUPTED)
    run.controls = [Control(id="APP-01", title="", verdict=Verdict.FAIL)]
    summarize(run)
    assert conclusion.headline(run) == "The run was interrupted; 1 control failed so far."
    run.controls.append(Control(id="APP-02", title="", verdict=Verdict.UNKNOWN, reason_code=ReasonCode.NOT_REACHED))
    summarize(run)
    assert conclusion.headline(run) == "The run was interrupted; 1 control failed so far; 1 control was not evaluated."


def test_the_target_with_the_worst_outage_is_named(run: Run) -> None:
    outages = {e.fault: wording.worst_outage(e) for e in run.experiments}
    assert outages["F-01"] == "no outage"
    assert outages["F-10"] == "api-write out for 2.15 s (± 50 ms) of 4 s allowed"
    assert outages["F-12"] == "deploy out for 6.4 s (± 50 ms) of 5 s allowed"


def test_an_outage_over_its_limit_by_less_than_the_error_bar_explains_its_pass() -> None:
    request = RequestResult(name="app", budget_s=0.0, verdict=Verdict.PASS, longest_outage_s=0.1, error_bar_s=0.1)
    experiment = Experiment(name="pod-kill", verdict=Verdict.PASS, targets=[request])
    assert wording.worst_outage(experiment) == ("app out for 100 ms (± 100 ms), not proven to exceed the 0 s allowed")


def test_a_finding_shows_its_field_and_its_waiver() -> None:
    waiver = Waiver(justification="single writer", owner="shop team", expires="2027-03-31")
    finding = Finding(object="Deployment shop/cart", path="spec.replicas", message="1 replica", waiver=waiver)
    assert wording.describe_finding(finding) == (
        "Deployment shop/cart, spec.replicas: 1 replica (waived until 2027-03-31 by shop team: single writer)"
    )


def test_a_probe_gap_is_not_reported_as_no_outage() -> None:
    gap = ProbeGap(start=STARTED, end="2026-01-31T09:30:06.000Z", why="no probe was sent")
    request = RequestResult(name="app", budget_s=4.0, verdict=Verdict.UNKNOWN, error_bar_s=6.05, probe_gaps=[gap])
    experiment = Experiment(name="pod-kill", verdict=Verdict.UNKNOWN, targets=[request])
    assert wording.worst_outage(experiment) == "app out for 0 s (± 6.05 s) of 4 s allowed"
