"""Which findings fail an audit, and which are advice."""

from __future__ import annotations

import pytest

from evenkeel.audit import catalogue
from evenkeel.audit.advice import ADVICE, Weights
from evenkeel.audit.expect import Expect, Finding
from evenkeel.audit.verdict import Outcome, conclude
from evenkeel.result.matrix import Cause, Cell, Effect, Matrix, Row, Scenario

CART = "Deployment shop/cart"
ALONE = Cause(object=CART, what="runs one pod", controls=["APP-01"])
CALM = Row(name="shop/cart", workloads=[CART], cells=[Cell(loss=Scenario.POD, effect=Effect.OK, allowed_s=5)])


def lost(effect: Effect = Effect.OUT, **more: object) -> Row:
    given = {"seconds": 358.0, "allowed_s": 5.0, "causes": [ALONE]} | more
    return Row(name="shop/cart", workloads=[CART], cells=[Cell(loss=Scenario.NODE, effect=effect, **given)])


def outcome(control: str, *rows: Row, weights: Weights | None = None) -> Outcome:
    expect = Expect()
    expect(CART, False, "is wrong", path="spec.replicas", value=1)
    given = weights or Weights(Matrix(rows=list(rows)))
    return conclude(catalogue.controls()[control], expect, None, weights=given)


def test_a_finding_fails_the_audit_where_a_loss_is_not_survived_because_of_it() -> None:
    assert (outcome("APP-01", lost()).verdict, outcome("APP-01", CALM).verdict) == ("fail", "advice")


def test_within_the_allowed_time_it_is_advice() -> None:
    assert outcome("APP-01", lost(seconds=3.0)).verdict == "advice"
    assert outcome("APP-01", lost(allowed_s=None)).verdict == "advice", "the profile does not ask to survive it"


@pytest.mark.parametrize(
    ("row", "severity"),
    [(lost(), "high"), (lost(possible=True), "medium"), (lost(Effect.PART, share=0.5), "medium")],
)
def test_its_severity_is_that_of_the_loss(row: Row, severity: str) -> None:
    assert outcome("APP-01", row).severity == severity


def test_harm_that_needs_no_loss_always_fails() -> None:
    assert outcome("APP-33", CALM).verdict == "fail"


@pytest.mark.parametrize(
    "row",
    [
        Row(name="shop/cart", workloads=[CART], down="no pod is Ready"),
        Row(
            name="shop/cart",
            workloads=[CART],
            cells=[Cell(loss=Scenario.NODE, effect=Effect.UNKNOWN, reason="no nodes")],
        ),
    ],
)
def test_where_nobody_can_tell_what_a_loss_costs_nothing_is_advice(row: Row) -> None:
    assert outcome("APP-01", row).verdict == "fail"


def test_without_a_matrix_nothing_is_advice() -> None:
    assert outcome("APP-01", weights=Weights()).verdict == "fail"
    assert outcome("APP-01", weights=Weights(Matrix(reason="services could not be read"))).verdict == "fail"


def test_the_same_cause_is_said_once_however_many_controls_see_it() -> None:
    weights = Weights(Matrix(rows=[lost()]))
    assert outcome("APP-01", weights=weights).verdict == "fail"
    assert outcome("LCM-17", weights=weights).verdict == "advice"
    other = Finding("Deployment shop/web", "spec.replicas", 1, "is wrong")
    assert weights.severity(catalogue.controls()["LCM-17"], other) != ADVICE


def test_one_field_can_be_wrong_in_two_ways() -> None:
    weights, controls = Weights(Matrix(rows=[CALM])), catalogue.controls()
    for control, seconds in (("APP-05", 31), ("APP-06", 10)):  # too patient, and not patient enough
        finding = Finding(CART, "spec.template.spec.containers[0].livenessProbe", seconds, "is wrong")
        assert weights.severity(controls[control], finding) != ADVICE


def test_what_the_cluster_lacks_counts_for_whichever_object_shows_it() -> None:
    late = Cause(object="the control plane", what="notices dead nodes late", controls=["SYS-30"])
    weights = Weights(Matrix(rows=[lost(causes=[late])]))
    shown = Finding("Pod kube-system/kube-controller-manager-a", "--node-monitor-grace-period", None, "50 s")
    assert weights.severity(catalogue.controls()["SYS-30"], shown) == "high"


def test_a_control_leaves_a_fault_to_the_one_that_the_matrix_names() -> None:
    webhook = Finding(CART, "spec.replicas", 1, "1 replica to answer a webhook", same_as="APP-01")
    control = catalogue.controls()["SYS-23"]
    assert Weights(Matrix(rows=[lost()])).severity(control, webhook) == ADVICE
    assert Weights(Matrix(rows=[CALM])).severity(control, webhook) == "high"
