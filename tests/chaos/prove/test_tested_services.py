"""A service is tested only by a request that it serves, and no fault is planned that nothing would measure."""

from __future__ import annotations

import dataclasses
from typing import Any

import pytest
from msgspec.structs import replace

from evenkeel.base.result.matrix import Scenario
from evenkeel.base.result.plan import Omission, Stage
from evenkeel.base.result.services import Evidence, missing
from evenkeel.chaos.clients.probes import served
from evenkeel.chaos.history.sample import ProbeOutcome
from evenkeel.chaos.prove.judge import services
from evenkeel.chaos.prove.judge.trial import Requests
from evenkeel.chaos.prove.plan.model import Application, Clients, PlannedFault
from tests.chaos.prove.applications import application, plan, service, worker
from tests.chaos.prove.trials import START, Failing, fault, health_checks, journey, refused, requests, trial

WEB, API, JOBS = "shop/web", "shop/api", "shop/jobs"
APART = application(service(WEB), service(API), is_whole=True)
CHAIN = application(service(WEB), service(API), calls=f"{WEB}>{API}", is_whole=True)
ONLY_WEB = frozenset({WEB})
KILL_API = fault(Scenario.POD, API)
BLIP = Failing(2, 6)


def sent(*clients: Requests) -> list[served.Sent]:
    return [served.Sent(client.probe, client.history.calls) for client in clients if client.probe]


def expecting(status: int, since: float = START, **fields: Any) -> Requests:
    return requests(WEB, Failing(since, outcome=ProbeOutcome.OK, status=status), **fields)


@pytest.mark.parametrize(
    ("client", "evidence"),
    [
        pytest.param(requests(WEB, BLIP), Evidence.TESTED, id="a page"),
        pytest.param(health_checks(WEB), Evidence.REACHABLE, id="a connect"),
        pytest.param(requests(WEB, probe="GET / (readiness path)"), Evidence.REACHABLE, id="a health check"),
        pytest.param(expecting(302), Evidence.REACHABLE, id="a redirect"),
        pytest.param(expecting(401, functional=True), Evidence.REACHABLE, id="the policy expects 401"),
        pytest.param(expecting(302, since=0, functional=True), Evidence.REACHABLE, id="the login expires"),
        pytest.param(requests(WEB, refused(START)), Evidence.NOT_REACHED, id="no response"),
    ],
)
def test_only_a_served_request_tests_a_service(client: Requests, evidence: Evidence) -> None:
    assert served.judge(WEB, sent(client)).evidence is evidence


def test_a_connect_does_not_measure_a_service_that_fails_every_http_request() -> None:
    both = sent(requests(WEB, Failing(START, status=400)), health_checks(WEB))
    assert not served.can_measure(both, accepted=False)
    assert served.can_measure(both, accepted=True)
    assert served.can_measure(sent(health_checks(WEB)), accepted=False)


@pytest.mark.parametrize(
    ("shop", "planned", "client", "tested"),
    [
        pytest.param(CHAIN, KILL_API, requests(WEB, BLIP), {API}, id="the caller fails with it"),
        pytest.param(CHAIN, KILL_API, requests(WEB), set(), id="the caller may not use it"),
        pytest.param(CHAIN, KILL_API, health_checks(WEB, BLIP), set(), id="the caller's health check fails"),
        pytest.param(CHAIN, fault(Stage.BLACKHOLE, f"{WEB}>{API}"), requests(WEB, BLIP), {WEB, API}, id="a silence"),
        pytest.param(APART, KILL_API, journey(BLIP), {API}, id="a journey fails with it"),
        pytest.param(APART, KILL_API, journey(), set(), id="a journey may go elsewhere"),
        pytest.param(APART, fault(Scenario.POD, API, WEB), journey(BLIP), set(), id="a shared fault"),
        pytest.param(CHAIN, fault(Scenario.POD, WEB), journey(), {WEB}, id="a journey has one way in"),
    ],
)
def test_another_client_tests_a_service_only_if_it_is_shown_to_use_it(
    shop: Application, planned: PlannedFault, client: Requests, tested: set[str]
) -> None:
    assert dict(services.tested_by(shop, trial(planned, client), planned.tests[0])).keys() == tested


@pytest.mark.parametrize(
    ("shop", "clients", "omissions"),
    [
        (APART, Clients(), {WEB: Omission.NOT_MEASURED, API: Omission.NOT_MEASURED}),
        (APART, Clients(measured=ONLY_WEB, serving=ONLY_WEB), {API: Omission.NOT_MEASURED}),
        (APART, Clients(measured=ONLY_WEB, accepted=frozenset({API})), {API: Omission.UNSUPPORTED}),
        (CHAIN, Clients(measured=ONLY_WEB, serving=ONLY_WEB), {}),
        (CHAIN, Clients(measured=ONLY_WEB), {API: Omission.UNSUPPORTED}),
        (CHAIN, Clients(has_own=True, failed_probes={API: "status 401"}), {API: Omission.NOT_MEASURED}),
        (application(service(WEB), worker(JOBS)), Clients(measured=ONLY_WEB), {JOBS: Omission.UNSUPPORTED}),
        (application(worker(JOBS)), Clients(has_own=True), {}),
    ],
)
def test_only_what_a_client_measures_gets_a_fault(
    shop: Application, clients: Clients, omissions: dict[str, Omission]
) -> None:
    made = plan(dataclasses.replace(shop, clients=clients), Scenario.POD)
    assert {omitted.test.service: omitted.omission for omitted in made.untested} == omissions
    assert {name for planned in made.faults for name in planned.victims} == shop.services.keys() - omissions.keys()


@pytest.mark.parametrize(
    ("calls", "is_exposed", "required"),
    [
        (f"{WEB}>{API}", False, [WEB]),
        (f"{WEB}>{API}", True, [API, WEB]),
        (f"{WEB}>{API} {API}>{WEB}", False, [API, WEB]),
        (f"{JOBS}>{WEB} {WEB}>{API}", False, [WEB]),
    ],
    ids=["a backend", "an exposed backend", "a cycle", "a load generator"],
)
def test_the_services_that_users_call_must_be_tested(calls: str, is_exposed: bool, required: list[str]) -> None:
    api = dataclasses.replace(service(API), row=replace(service(API).row, entry_point=is_exposed))
    shop = application(service(WEB), api, worker(JOBS), calls=calls)
    before_any_fault = {WEB: served.judge(WEB, sent(requests(WEB)))}
    assert [result.name for result in missing(services.results(shop, shop.services, before_any_fault, {}))] == required
