"""A total outage that nobody accepted ends a fault, and is still reported as what it is."""

from __future__ import annotations

import dataclasses
from functools import partial
from math import inf
from types import SimpleNamespace
from unittest.mock import MagicMock

import pytest
from msgspec.structs import replace

from evenkeel.base import profile
from evenkeel.base.result.matrix import Scenario
from evenkeel.base.result.plan import Stage, WeaknessKind
from evenkeel.base.timing import clock
from evenkeel.chaos.checks import ongoing_outages
from evenkeel.chaos.context.settings import Settings
from evenkeel.chaos.experiment.conclusion import collection
from evenkeel.chaos.experiment.experiment_run import Injection
from evenkeel.chaos.experiment.steps import unaccepted_outage
from evenkeel.chaos.history.calls import Call, CallHistory
from evenkeel.chaos.history.fault_times import FaultTimes
from evenkeel.chaos.prove.run import execution
from evenkeel.chaos.prove.run.execution import Executor
from evenkeel.kube.rest import Rest
from tests.chaos.prove.applications import application, cell, service
from tests.chaos.prove.trials import RATE, START, Failing, Rehearsal, fault, hanging, journey, requests, trial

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
    assert not stops(requests(WEB, Failing(1)), planned=fault(Stage.BLACKHOLE, f"{WEB}>{DB}"))


def test_a_stopped_fault_confirms_its_weakness_without_a_second_outage():
    shop = application(SHOP.services[DB])
    run = Rehearsal(shop, Scenario.POD).run(
        lambda planned: trial(planned, requests(DB, Failing(1, 22)), was_stopped=True)
    )
    assert [weakness.kind for weakness in run.findings.weaknesses.confirmed] == [WeaknessKind.LIMIT_EXCEEDED]
    assert (len(run.faults), run.exit_code) == (1, 1)


@pytest.mark.integration(simulated=True)
def test_a_stopped_fault_of_a_plan_keeps_its_trial(api, settings, monkeypatch):
    monkeypatch.setattr(ongoing_outages, "CLEARLY_OVER_S", 0.0)
    monkeypatch.setattr(execution, "WATCH_S", 0.0)
    web = "reference/web"
    shop = application(service(web, cell(Scenario.POD, allowed_s=1), replicas=4))
    probe = requests(web)
    api.replaces_pods, api.app_outage_s, start = False, 3600, clock.now() - 5

    def sent():
        now, killed = clock.now(), api.app_recovers_at - api.app_outage_s if api.app_recovers_at else inf
        times = (start + seq / RATE for seq in range(int((now - start) * RATE)))
        calls = [Call(probe.name, at, 0.01, "refused" if at > killed else "") for at in times]
        return [dataclasses.replace(probe, history=CallHistory(calls, start, now))]

    traffic = MagicMock(requests=sent, pods=list, failing=set, noise={}, given_up=set())
    traffic.context.rest = Rest.for_cluster(settings.open_cluster())
    repairer = MagicMock(broken=set(), was_interrupted=lambda: False, after=lambda _, recorded, **__: recorded)
    [block], recorded = Executor(traffic, repairer).run(shop, fault(Scenario.POD, web), replace(settings, app_url=""))
    assert recorded.was_stopped
    assert 1 < recorded.lifted - recorded.injected < 10
    assert collection.conclude(block.history).result().verdict == "fail"
