"""Work that a caller loses without its dependency is one weakness, of the caller."""

from __future__ import annotations

from collections.abc import Mapping

import pytest
from msgspec.structs import replace

from evenkeel.base.result.plan import Stage, Weakness, WeaknessKind
from evenkeel.chaos.clients.functions.settling import Settlement, settle
from evenkeel.chaos.prove.judge.lost_work import Losses
from evenkeel.chaos.prove.judge.trial import Occurrence, Trial
from evenkeel.chaos.prove.plan.model import PlannedFault
from tests.chaos.prove.applications import application, service
from tests.chaos.prove.trials import Rehearsal, fault, journey, requests, trial

WEB, QUEUE = "shop/web", "shop/queue"
CALL = f"{WEB}={QUEUE}"
BEFORE, DURING = -9.0, 3.0  # the fault is injected at 0


def rehearse(first_lost_at: Mapping[str, float | None]) -> Rehearsal:
    """Return a run in which the faults on these targets lose work, which was first accepted at these times."""

    def record(planned: PlannedFault) -> Trial:
        losses = [Settlement(9, 4, "", "", at) for target, at in first_lost_at.items() if target in planned.victims]
        return trial(planned, requests(WEB), journey(), work={"buy": losses[0]} if losses else {})

    shop = application(service(WEB, replicas=2), service(QUEUE), calls=f"{WEB}>{QUEUE}", is_whole=True)
    return Rehearsal(shop, Stage.CRASH, Stage.BLACKHOLE).run(record)


@pytest.mark.parametrize(
    ("first_lost_at", "blamed"),
    [
        pytest.param({QUEUE: DURING, CALL: DURING}, {WEB}, id="the caller drops what it can't pass on"),
        pytest.param({QUEUE: BEFORE, CALL: DURING}, {WEB, QUEUE}, id="the queue also loses what it had stored"),
        pytest.param({QUEUE: None, CALL: DURING}, {WEB, QUEUE}, id="it is unknown when the work was accepted"),
        pytest.param({QUEUE: DURING, WEB: DURING}, {WEB, QUEUE}, id="no fault on the call loses work"),
        pytest.param({QUEUE: DURING}, {QUEUE}, id="only the queue loses work"),
    ],
)
def test_a_dependency_is_cleared_only_if_its_caller_explains_every_loss(
    first_lost_at: Mapping[str, float | None], blamed: set[str]
) -> None:
    run = rehearse(first_lost_at)
    planned = run.findings.plan_result(run.untested)
    assert ({weakness.service for weakness in planned.weaknesses}, planned.unconfirmed) == (blamed, [])
    assert run.exit_code == 1


def test_the_weakness_of_the_caller_lists_the_faults_on_the_dependency() -> None:
    run = rehearse({QUEUE: DURING, CALL: DURING})
    [weakness] = run.findings.plan_result(run.untested).weaknesses
    assert {run.faults[index].victims for index in weakness.experiments} == {(QUEUE,), (CALL,)}


def test_a_dependency_that_is_cleared_is_not_known_to_lose_work() -> None:
    known = rehearse({QUEUE: DURING, CALL: DURING}).findings.with_lessons(application(service(WEB), service(QUEUE)))
    assert {name for name, each in known.services.items() if each.violates} == {WEB}


def test_an_accepted_weakness_of_the_caller_hides_no_other() -> None:
    caller, dependency = (Weakness(WeaknessKind.WORK_LOST, name, "", "") for name in (WEB, QUEUE))
    [test] = fault(Stage.CRASH, QUEUE).tests
    losses = Losses()
    losses.add(
        Occurrence(weakness=weakness, test=test, requests=journey(), accepted_without=QUEUE)
        for weakness in (caller, dependency)
    )
    assert losses.explains(caller, dependency)
    assert not losses.explains(replace(caller, accepted_by="the baseline"), dependency)


def test_a_settlement_says_when_the_first_lost_work_was_accepted() -> None:
    checks = [lambda: True, lambda: False, lambda: False]
    assert settle(checks, timeout_s=5, patience_s=0, ends=[1.0, 3.0, 2.0]).first_lost_at == 2.0
