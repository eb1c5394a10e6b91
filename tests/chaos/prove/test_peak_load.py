"""`prove` offers the load of an estimated overload, and without it does not refute the estimate."""

from __future__ import annotations

import pytest
from msgspec.structs import replace

from evenkeel.base.result.cause_codes import CauseCode
from evenkeel.base.result.matrix import Cause, Cell, Effect, Row, Scenario
from evenkeel.base.result.measurement import LOAD_CHECK, Agreement, measured_cell, worst_measurement
from evenkeel.base.result.model import Check, Experiment, Verdict
from evenkeel.chaos.prove.run.peak_load import MAX_ROUNDS, find_users
from tests.report.measurements import buckets, experiment, target

WEB = "Deployment shop/web"
OVERLOAD = Cell(
    scenario=Scenario.NODE,
    effect=Effect.PART,
    seconds=60,
    share=0.4,
    fault="F-04",
    allowed_s=5,
    causes=[Cause(object=WEB, what="is overloaded", code=CauseCode.OVERLOAD)],
)
ROW = Row(name="shop/web", workloads=[WEB], cells=[OVERLOAD])


def node_failure(seconds: float, share: float, offered: Verdict) -> Experiment:
    probed = replace(target(0, application=WEB), timeline=buckets(0, seconds, share))
    checks = [Check(name=LOAD_CHECK, subject=WEB, verdict=offered)]
    return replace(experiment(probed, fault="F-04"), checks=checks)


@pytest.mark.parametrize(
    ("seconds", "share", "offered", "agreement"),
    [
        (60, 0.4, Verdict.PASS, Agreement.CONFIRMED),
        (60, 1.0, Verdict.PASS, Agreement.CONFIRMED),
        (4, 0.4, Verdict.PASS, Agreement.REFUTED),
        (4, 0.4, Verdict.UNKNOWN, Agreement.INCONCLUSIVE),
    ],
)
def test_only_a_fault_under_the_load_can_refute_an_overload(
    seconds: float, share: float, offered: Verdict, agreement: Agreement
) -> None:
    measurement = worst_measurement(ROW, OVERLOAD, [node_failure(seconds, share, offered)])
    assert measurement is not None
    assert measurement.agreement is agreement


def test_a_fault_in_a_quiet_hour_does_not_replace_an_overload() -> None:
    assert measured_cell(ROW, OVERLOAD, [node_failure(4, 0.4, Verdict.UNKNOWN)], current=True) == OVERLOAD


def test_the_users_grow_until_they_add_what_the_present_load_lacks() -> None:
    users, shares = find_users(10, {"web": 0.2}, lambda users: {"web": 0.2 + users / 200}, MAX_ROUNDS)
    assert (users, shares) == (160, {"web": pytest.approx(1)})


def test_no_workload_gets_more_than_its_load_for_the_sake_of_another() -> None:
    users, _ = find_users(10, {"web": 0, "api": 0}, lambda users: {"web": users / 50, "api": users / 200}, MAX_ROUNDS)
    assert users == 50


def test_users_whose_requests_do_not_reach_the_workload_are_not_multiplied() -> None:
    assert find_users(10, {"web": 0.2}, lambda _: {"web": 0.21}, MAX_ROUNDS)[0] == 10
