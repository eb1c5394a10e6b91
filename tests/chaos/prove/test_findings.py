"""Which cells of the failure matrix a fault of a planned run counts as tested and as measured."""

from __future__ import annotations

import dataclasses
from typing import Any

import pytest
from msgspec.structs import replace

from evenkeel.base.result.matrix import Basis, Effect, Matrix, Scenario
from evenkeel.base.result.model import Experiment, RequestResult, Verdict
from evenkeel.base.result.plan import PlannedTest
from evenkeel.chaos.prove.judge.findings import Findings
from evenkeel.chaos.prove.plan.model import Application, PlannedFault, hits_nodes
from tests.chaos.prove.applications import application, cell, outage, plan, service
from tests.chaos.prove.trials import concluded, requests, trial
from tests.report.measurements import buckets, experiment, target


def probed(name: str, seconds: float = 0) -> RequestResult:
    return target(seconds, name=name, application=f"Deployment {name}")


def broken(name: str) -> RequestResult:
    return replace(probed(name), timeline=buckets(0, 60, 0.5))


def hit(*names: str) -> list[str]:
    return [f"{kind} {name}" for name in names for kind in ("Deployment", "Service")]


def add(findings: Findings, shop: Application, fault: PlannedFault, result: Experiment) -> None:
    findings.add(shop, fault, concluded(result), trial(fault, *map(requests, shop.services)))


def after(shop: Application, scenario: Scenario, planned: str, result: Experiment) -> tuple[Findings, dict[str, Basis]]:
    findings = Findings()
    tests = tuple(PlannedTest(name, scenario) for name in planned.split())
    add(
        findings,
        shop,
        PlannedFault(scenario, ("a",) if hits_nodes(scenario) else tuple(planned.split()), tests),
        result,
    )
    matrix = findings.with_measurements(Matrix(rows=[member.row for member in shop.services.values()]))
    return findings, {row.name: row.cells[0].basis for row in matrix.rows}


def test_a_service_that_stood_by_is_not_a_measured_ok_even_if_the_plan_expected_to_hit_it() -> None:
    shop = application(*(service(name, cell(Scenario.DRAIN)) for name in ("shop/web", "shop/moved", "shop/other")))
    result = experiment(*map(probed, shop.services), fault="F-08", hit=hit("shop/web"))
    findings, bases = after(shop, Scenario.DRAIN, "shop/web shop/moved", result)
    assert bases == {"shop/web": Basis.MEASURED, "shop/moved": Basis.ESTIMATED, "shop/other": Basis.ESTIMATED}
    assert [[entry.service for entry in kept] for kept in (findings.tested, findings.unmeasured)] == [
        ["shop/web"],
        ["shop/moved"],
    ]
    assert not findings.plan_result(list(findings.unmeasured.values())).complete


def services_of_one_database() -> Application:
    roles = [service(name, cell(Scenario.POD)) for name in ("db-ro", "db-rw")]
    rows = [replace(role.row, workloads=["Cluster db"], shares_workload=True) for role in roles]
    return application(*(dataclasses.replace(role, row=row) for role, row in zip(roles, rows, strict=True)))


def test_the_probe_of_one_role_does_not_measure_the_service_of_another() -> None:
    standbys = replace(target(0, name="db-ro", application="Cluster db"), service="db-ro")
    result = experiment(standbys, fault="F-01", hit=["Cluster db"])
    _, bases = after(services_of_one_database(), Scenario.POD, "db-ro", result)
    assert bases == {"db-ro": Basis.MEASURED, "db-rw": Basis.ESTIMATED}


def test_one_fault_never_kills_two_pods_of_one_workload() -> None:
    assert [fault.victims for fault in plan(services_of_one_database(), Scenario.POD).faults] == [
        ("db-ro",),
        ("db-rw",),
    ]


def test_a_bystander_that_exceeds_its_limit_gets_its_own_fault_and_is_no_pass() -> None:
    shop = application(*(service(name, cell(Scenario.NODE, allowed_s=5)) for name in ("shop/db", "shop/web")))
    findings, _ = after(
        shop, Scenario.NODE, "shop/db", experiment(probed("shop/db"), probed("shop/web", 30), hit=hit("shop/db"))
    )
    web = PlannedTest("shop/web", Scenario.NODE)
    assert findings.pending([]) == [web]
    own_fault = experiment(probed("shop/db"), probed("shop/web"), hit=hit("shop/web"))
    add(findings, shop, PlannedFault(Scenario.NODE, ("b",), (web,)), own_fault)
    assert findings.tested[web].verdict is Verdict.UNKNOWN


def test_surviving_the_loss_of_a_dependency_says_nothing_about_the_own_pods() -> None:
    shop = application(service("shop/web", outage(Scenario.NODE, {"Node a": 50}, chain=["shop/web", "shop/db"])))
    _, bases = after(shop, Scenario.NODE, "shop/web", experiment(probed("shop/web"), hit=hit("shop/db")))
    assert bases == {"shop/web": Basis.ESTIMATED}


def test_a_milder_node_than_the_worst_does_not_test_the_cell() -> None:
    shop = application(service("shop/web", outage(Scenario.NODE, {"Node a": 5, "Node b": 300})))
    findings, _ = after(shop, Scenario.NODE, "shop/web", experiment(probed("shop/web", 5), hit=hit("shop/web")))
    assert not findings.tested


def test_a_shared_pod_kill_tests_each_service_that_it_hit() -> None:
    shop = application(*(service(name, cell(Scenario.POD)) for name in ("shop/web", "shop/api", "shop/db")))
    fields: dict[str, Any] = {"fault": "F-01", "target": "Pods web-1,api-1", "application": "Deployment shop/web"}
    _, bases = after(
        shop,
        Scenario.POD,
        "shop/web shop/api",
        experiment(*map(probed, shop.services), hit=hit("shop/web", "shop/api"), **fields),
    )
    assert bases == {"shop/web": Basis.MEASURED, "shop/api": Basis.MEASURED, "shop/db": Basis.ESTIMATED}


@pytest.mark.parametrize(
    ("victim", "seconds", "basis"), [("shop/web", 0, Basis.ESTIMATED), ("shop/db", 9, Basis.MEASURED)]
)
def test_a_pod_cell_that_is_due_to_a_dependency_needs_that_pod(victim: str, seconds: int, basis: Basis) -> None:
    shop = application(service("shop/web", cell(Scenario.POD, Effect.OUT, seconds=9, chain=["shop/web", "shop/db"])))
    result = experiment(probed("shop/web", seconds), fault="F-01", target=f"Pod {victim}-1", hit=hit(victim))
    assert after(shop, Scenario.POD, "shop/web", result)[1] == {"shop/web": basis}


def test_a_caller_that_a_dependency_s_pod_kill_breaks_is_not_ok_later_because_it_survives_its_own() -> None:
    shop = application(*(service(name, cell(Scenario.POD)) for name in ("shop/web", "shop/db")))
    findings, _ = after(
        shop,
        Scenario.POD,
        "shop/db",
        experiment(probed("shop/db"), broken("shop/web"), fault="F-01", hit=hit("shop/db")),
    )
    own = experiment(probed("shop/db"), probed("shop/web"), fault="F-01", hit=hit("shop/web"))
    add(findings, shop, PlannedFault(Scenario.POD, ("shop/web",), (PlannedTest("shop/web", Scenario.POD),)), own)
    [web] = findings.with_measurements(Matrix(rows=[shop.services["shop/web"].row])).rows
    assert web.cells[0].effect is Effect.PART
