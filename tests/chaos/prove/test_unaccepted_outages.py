"""A total outage that nobody accepted ends a fault, and is still reported as what it is."""

from __future__ import annotations

from functools import partial
from types import SimpleNamespace
from unittest.mock import MagicMock

import pytest

from evenkeel.base import profile
from evenkeel.base.result.matrix import Scenario
from evenkeel.base.result.plan import Stage, WeaknessKind
from evenkeel.chaos.context.settings import Settings
from evenkeel.chaos.experiment.experiment_run import Injection
from evenkeel.chaos.experiment.steps import unaccepted_outage
from evenkeel.chaos.history.fault_times import FaultTimes
from evenkeel.chaos.prove.execution import Executor
from tests.chaos.prove.applications import application, cell, service
from tests.chaos.prove.trials import START, Failing, Rehearsal, fault, hanging, journey, requests, trial

WEB, API, DB = "shop/web", "shop/api", "shop/db"
SHOP = application(
    *(service(name, cell(Scenario.POD, allowed_s=5), replicas=2) for name in (WEB, API, DB)), calls=f"{WEB}>{DB}"
)
KILL = fault(Scenario.POD, DB)


def stops(*sent, planned=KILL, settings=None, blast_radius=(), **disruption):
    run = SimpleNamespace(
        settings=settings or Settings(),
        profile=profile.from_dict({"disruption": disruption}),
        fault=SimpleNamespace(id="F-01"),
        times=FaultTimes(injected=0),
        injection=Injection(blast_radius=list(blast_radius)),
    )
    calls = partial(Executor(MagicMock(requests=lambda: sent), MagicMock())._limited_calls, SHOP, planned)
    return any(condition.evaluate() for condition in unaccepted_outage.conditions(run, calls))


@pytest.mark.parametrize(
    ("client", "is_stopped"),
    [
        pytest.param(requests(DB, Failing(1), end=12), True, id="clearly over the limit"),
        pytest.param(requests(DB, hanging(1), end=12), True, id="it hangs"),
        pytest.param(requests(WEB, Failing(1), end=12), True, id="a caller"),
        pytest.param(journey(Failing(1)), True, id="a journey"),
        pytest.param(requests(DB, Failing(1), end=8), False, id="a little over the limit"),
        pytest.param(requests(DB, Failing(1, 30)), False, id="it has ended"),
        pytest.param(requests(DB, *(Failing(at, at + 0.75) for at in range(40))), False, id="partial"),
        pytest.param(requests(DB, Failing(START)), False, id="it failed before"),
        pytest.param(requests(DB, Failing(1), cookies=True), False, id="only a session"),
        pytest.param(requests(API, Failing(1)), False, id="something unrelated"),
    ],
)
def test_only_a_total_outage_that_is_clearly_over_its_limit_stops_a_fault(client, is_stopped):
    assert stops(client) is is_stopped


def test_an_accepted_outage_stops_nothing():
    down = requests(DB, Failing(1))
    assert not stops(down, settings=Settings(accept_outage=True))
    assert not stops(down, accept_outage=["shop/d*"])
    assert not stops(down, beyond=["F-01"])
    assert not stops(journey(Failing(1)), accept_outage=[DB], blast_radius=[DB])
    assert stops(down, requests(WEB, Failing(1)), accept_outage=[DB], blast_radius=[DB])


def test_neither_a_users_test_nor_a_fault_without_a_limit_is_stopped():
    assert not stops(requests(DB, Failing(1)), settings=Settings(must_survive=True))
    assert not stops(requests(WEB, Failing(1)), planned=fault(Stage.SILENT, f"{WEB}>{DB}"))


def test_a_stopped_fault_confirms_its_weakness_without_a_second_outage():
    shop = application(SHOP.services[DB])
    run = Rehearsal(shop, Scenario.POD).run(
        lambda planned: trial(planned, requests(DB, Failing(1, 22)), was_stopped=True)
    )
    assert [weakness.kind for weakness in run.findings.weaknesses.confirmed] == [WeaknessKind.LIMIT_EXCEEDED]
    assert (len(run.faults), run.exit_code) == (1, 1)
