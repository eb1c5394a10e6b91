"""Verdicts: unreadable input is never a pass, and an exception in a control is reported."""

from __future__ import annotations

from collections.abc import Callable
from datetime import date
from typing import Any

import pytest

from evenkeel.audit.control import Control, control, get_control
from evenkeel.audit.expect import Expect
from evenkeel.audit.verdict import ControlOutcome, evaluate_control
from evenkeel.audit.waivers import Waivers
from evenkeel.base.profile.waivers import Selector, Waiver
from evenkeel.kube.decode import Problem
from evenkeel.kube.objects.base import Metadata
from evenkeel.kube.objects.workload import Deployment
from evenkeel.kube.snapshot.snapshot import Snapshot

WEB = Deployment(kind="Deployment", metadata=Metadata(name="web", namespace="shop"))


def make_control(body: Callable[..., None], *, live: bool = False) -> Control:
    body.__doc__ = "How it is judged, for this test."
    marked = control("APP-99", "A claim", severity="low", reason="because", remedy="mend it", live=live)(body)
    result = get_control(marked)
    assert result is not None
    return result


def outcome(
    body: Callable[..., None], *, live: bool = False, waivers: Waivers | None = None, **options: Any
) -> ControlOutcome:
    snapshot = Snapshot({Deployment: [WEB]}, source=options.pop("source", "saved"), **options)
    return evaluate_control(
        make_control(body, live=live), snapshot, {"snapshot": snapshot}, waivers=waivers or Waivers()
    )


def test_met_expectation_is_a_pass() -> None:
    def body(expect: Expect) -> None:
        expect(WEB, True)

    assert outcome(body).verdict == "pass"


def test_finding_is_a_fail_and_evaluation_continues() -> None:
    def body(expect: Expect) -> None:
        expect(WEB, False, "wrong", path="spec.replicas", value=1)
        expect("other", False, "wrong too")

    result = outcome(body)
    assert result.verdict == "fail"
    assert result.as_dict()["findings"] == [
        {"object": "Deployment shop/web", "path": "spec.replicas", "value": 1, "message": "wrong"},
        {"object": "other", "path": "", "value": None, "message": "wrong too"},
    ]


def test_control_without_objects_is_not_applicable() -> None:
    def body(expect: Expect) -> None:
        expect.note("looked")

    assert outcome(body).verdict == "not-applicable"


def test_a_kind_that_may_not_be_listed_is_unknown_with_the_reason() -> None:
    def body(snapshot: Snapshot, expect: Expect) -> None:
        expect(WEB, True)
        snapshot.list_objects(Deployment)

    result = outcome(body, unreadable={Deployment: "forbidden"})
    assert (result.verdict, result.reason) == ("unknown", "deployments could not be read: forbidden")


def test_finding_is_unknown_if_a_kind_was_unreadable() -> None:
    def body(snapshot: Snapshot, expect: Expect) -> None:
        expect(WEB, False, "wrong")
        snapshot.list_objects(Deployment)

    assert outcome(body, unreadable={Deployment: "forbidden"}).verdict == "unknown"


def test_undecodable_object_makes_only_controls_that_read_its_kind_unknown() -> None:
    def reader(snapshot: Snapshot, expect: Expect) -> None:
        for deployment in snapshot.list_objects(Deployment):
            expect(deployment, True)

    def non_reader(expect: Expect) -> None:
        expect("cluster", True)

    problems = [Problem(kind="Deployment", object="Deployment bad", message="spec.replicas: expected int, got str")]
    assert outcome(reader, problems=problems).verdict == "unknown"
    assert "Deployment bad" in outcome(reader, problems=problems).reason
    assert outcome(non_reader, problems=problems).verdict == "pass"


def test_cached_index_counts_as_reading_its_source_kinds() -> None:
    def index(snapshot: Snapshot) -> int:
        return len(snapshot.list_objects(Deployment))

    def body(snapshot: Snapshot, expect: Expect) -> None:
        snapshot.derive(index)
        snapshot.reset_kinds_read()  # as between two controls
        expect("cluster", snapshot.derive(index))

    problems = [Problem(kind="Deployment", message="bad")]
    assert outcome(body, problems=problems).verdict == "unknown"


def test_exception_in_a_control_is_unknown_with_the_error() -> None:
    def body(expect: Expect) -> None:
        expect(WEB, True)
        raise KeyError("oops")

    result = outcome(body)
    assert result.verdict == "unknown"
    assert "KeyError" in result.reason
    assert isinstance(result.error, KeyError)


def test_an_assertion_is_a_finding() -> None:
    def body() -> None:
        raise AssertionError("6.1 s, of 5 s")

    result = outcome(body)
    assert result.verdict == "fail"
    assert result.open_findings[0].message == "6.1 s, of 5 s"


def test_a_control_without_expectations_passes_by_not_asserting() -> None:
    def body() -> None:
        pass

    assert outcome(body).verdict == "pass"


def test_a_skip_is_unknown() -> None:
    def body() -> None:
        pytest.skip("no such capability")

    result = outcome(body)
    assert (result.verdict, result.reason) == ("unknown", "no such capability")


def test_uncertain_object_turns_a_pass_into_unknown_but_not_a_fail() -> None:
    def body(expect: Expect) -> None:
        expect(WEB, True)
        expect.uncertain(WEB, "out of sight")

    def with_finding(expect: Expect) -> None:
        expect.uncertain(WEB, "out of sight")
        expect(WEB, False, "wrong")

    assert outcome(body).verdict == "unknown"
    assert outcome(with_finding).verdict == "fail"


def test_a_live_control_is_not_applicable_to_manifests_and_is_not_run() -> None:
    def body(expect: Expect) -> None:
        raise AssertionError("run")

    result = outcome(body, live=True, source="manifests")
    assert (result.verdict, result.reason) == ("not-applicable", "needs a live cluster")


def waiver(**changes: Any) -> Waivers:
    given = {
        "control": "APP-99",
        "selector": Selector(kind="Deployment", namespace="shop", name="w*"),
        "justification": "being replaced",
        "owner": "shop team",
        "expires": date(2027, 3, 31),
    } | changes
    return Waivers([Waiver(**given)], today=date(2027, 3, 31))


def failing(expect: Expect) -> None:
    expect(WEB, False, "wrong")


def test_waived_finding_has_verdict_waived_and_names_the_owner() -> None:
    result = outcome(failing, waivers=waiver())
    assert result.verdict == "waived"
    finding = result.as_dict()["findings"][0]
    assert finding["waiver"]["owner"] == "shop team"
    assert finding["waiver"]["expires"] == "2027-03-31"
    assert finding["message"] == "wrong"


@pytest.mark.parametrize(
    "changes",
    [
        {"expires": date(2027, 3, 30)},
        {"control": "APP-98"},
        {"selector": Selector(kind="StatefulSet")},
        {"selector": Selector(namespace="other")},
        {"selector": Selector(name="x*")},
        {"selector": Selector(labels={"app": "web"})},
    ],
)
def test_expired_or_unrelated_waiver_waives_nothing(changes: dict[str, Any]) -> None:
    assert outcome(failing, waivers=waiver(**changes)).verdict == "fail"


def test_one_finding_without_a_waiver_is_still_a_fail() -> None:
    def body(expect: Expect) -> None:
        expect(WEB, False, "wrong")
        expect("cluster", False, "wrong")

    result = outcome(body, waivers=waiver())
    assert result.verdict == "fail"
    assert [f.object for f in result.open_findings] == ["cluster"]


def test_an_annotation_waives_only_where_the_profile_allows_it() -> None:
    web = Deployment(
        kind="Deployment",
        metadata=Metadata(name="web", namespace="shop", annotations={"evenkeel.dev/waive": "APP-99: known"}),
    )

    def body(expect: Expect) -> None:
        expect(web, False, "wrong")

    assert outcome(body).verdict == "fail"
    allowed = Waivers(annotations=True)
    assert outcome(body, waivers=allowed).verdict == "waived"


def test_invalid_control_is_refused_at_definition() -> None:
    with pytest.raises(ValueError, match="`remedy` is empty"):
        control("APP-99", "A claim", severity="low", reason="because", remedy=" ")(failing)
    with pytest.raises(ValueError, match="control id"):
        control("XYZ-1", "A claim", severity="low", reason="because", remedy="mend")
    with pytest.raises(ValueError, match="severity"):
        control("APP-99", "A claim", severity="urgent", reason="because", remedy="mend")
