"""What a fault of a planned run counts as tested, and which service it blames for a failure."""

from __future__ import annotations

import dataclasses
from typing import Any

import msgspec
import pytest
from msgspec.structs import replace

from evenkeel.base.result.dependencies import Edge
from evenkeel.base.result.dependency_outcomes import DependencyOutcome, Recovery, Response
from evenkeel.base.result.matrix import Basis, Effect, Matrix, Scenario, Strength
from evenkeel.base.result.model import Experiment, Target, Verdict, Window
from evenkeel.base.result.plan import Subject, WeaknessKind
from evenkeel.chaos.prove import weaknesses
from evenkeel.chaos.prove.findings import Findings
from evenkeel.chaos.prove.model import Application, PlannedFault
from evenkeel.chaos.prove.survey import find_calls
from tests.chaos.prove.applications import application, cell, outage, plan, service
from tests.report.measurements import buckets, experiment, target

CHAIN = application(*map(service, ("web", "api", "db")), calls="web>api api>db")


def probed(name: str, seconds: float = 0) -> Target:
    return target(seconds, name=name, application=f"Deployment {name}")


def broken(name: str) -> Target:
    return replace(probed(name), timeline=buckets(0, 60, 0.5))


def hit(*names: str) -> list[str]:
    return [f"{kind} {name}" for name in names for kind in ("Deployment", "Service")]


def after(shop: Application, scenario: Scenario, planned: str, result: Experiment) -> tuple[Findings, dict[str, Basis]]:
    findings = Findings()
    subjects = tuple(Subject(name, scenario) for name in planned.split())
    findings.add_cells(shop, PlannedFault(scenario, ("a",), subjects), result)
    matrix = findings.with_measurements(Matrix(rows=[each.row for each in shop.services.values()]))
    return findings, {row.name: row.cells[0].basis for row in matrix.rows}


def test_a_service_that_stood_by_is_not_a_measured_ok_even_if_the_plan_expected_to_hit_it() -> None:
    shop = application(*(service(name, cell(Scenario.DRAIN)) for name in ("web", "moved", "other")))
    result = experiment(*map(probed, shop.services), fault="F-08", hit=hit("web"))
    findings, bases = after(shop, Scenario.DRAIN, "web moved", result)
    assert bases == {"web": Basis.MEASURED, "moved": Basis.ESTIMATED, "other": Basis.ESTIMATED}
    assert [[each.service for each in kept] for kept in (findings.tested, findings.unmeasured)] == [["web"], ["moved"]]
    assert findings.experiments[0].verdict is Verdict.UNKNOWN


def services_of_one_database() -> Application:
    roles = [service(name, cell(Scenario.POD)) for name in ("db-ro", "db-rw")]
    rows = [replace(each.row, workloads=["Cluster db"], shares_workload=True) for each in roles]
    return application(*(dataclasses.replace(each, row=row) for each, row in zip(roles, rows, strict=True)))


def test_the_probe_of_one_role_does_not_measure_the_service_of_another() -> None:
    standbys = replace(target(0, name="db-ro", application="Cluster db"), service="db-ro")
    result = experiment(standbys, fault="F-01", hit=["Cluster db"])
    _, bases = after(services_of_one_database(), Scenario.POD, "db-ro", result)
    assert bases == {"db-ro": Basis.MEASURED, "db-rw": Basis.ESTIMATED}


def test_one_fault_never_kills_two_pods_of_one_workload() -> None:
    assert [fault.targets for fault in plan(services_of_one_database()).faults] == [("db-ro",), ("db-rw",)]


def test_a_bystander_that_fails_refutes_its_estimate() -> None:
    shop = application(*(service(name, cell(Scenario.NODE)) for name in ("db", "web")))
    result = experiment(probed("db"), probed("web", 30), hit=hit("db"))
    findings, _ = after(shop, Scenario.NODE, "db", result)
    web = Subject("web", Scenario.NODE)
    assert (findings.experiments[0].verdict, findings.pending([web])) == (Verdict.FAIL, [web])
    own_fault = experiment(probed("db"), probed("web"), hit=hit("web"))
    findings.add_cells(shop, PlannedFault(Scenario.NODE, ("b",), (web,)), own_fault)
    assert findings.tested[web].verdict is Verdict.FAIL


def test_surviving_the_loss_of_a_dependency_says_nothing_about_the_own_pods() -> None:
    shop = application(service("web", outage(Scenario.NODE, {"Node a": 50}, chain=["web", "db"])))
    _, bases = after(shop, Scenario.NODE, "web", experiment(probed("web"), hit=hit("db")))
    assert bases == {"web": Basis.ESTIMATED}


def test_a_milder_node_than_the_worst_does_not_test_the_cell() -> None:
    shop = application(service("web", outage(Scenario.NODE, {"Node a": 5, "Node b": 300})))
    findings, _ = after(shop, Scenario.NODE, "web", experiment(probed("web", 5), hit=hit("web")))
    assert not findings.tested


def test_a_shared_pod_kill_tests_each_service_that_it_hit() -> None:
    shop = application(*(service(name, cell(Scenario.POD)) for name in ("web", "api", "db")))
    fields: dict[str, Any] = {"fault": "F-01", "target": "Pods web-1,api-1", "application": "Deployment web"}
    _, bases = after(
        shop, Scenario.POD, "web api", experiment(*map(probed, shop.services), hit=hit("web", "api"), **fields)
    )
    assert bases == {"web": Basis.MEASURED, "api": Basis.MEASURED, "db": Basis.ESTIMATED}


@pytest.mark.parametrize(("victim", "seconds", "basis"), [("web", 0, Basis.ESTIMATED), ("db", 9, Basis.MEASURED)])
def test_a_pod_cell_that_is_due_to_a_dependency_needs_that_pod(victim: str, seconds: int, basis: Basis) -> None:
    shop = application(service("web", cell(Scenario.POD, Effect.OUT, seconds=9, chain=["web", "db"])))
    result = experiment(probed("web", seconds), fault="F-01", target=f"Pod {victim}-1", hit=hit(victim))
    assert after(shop, Scenario.POD, "web", result)[1] == {"web": basis}


def test_a_caller_that_a_dependency_s_pod_kill_breaks_is_not_ok_later_because_it_survives_its_own() -> None:
    shop = application(*(service(name, cell(Scenario.POD)) for name in ("web", "db")))
    findings, _ = after(shop, Scenario.POD, "db", experiment(probed("db"), broken("web"), fault="F-01", hit=hit("db")))
    own = experiment(probed("db"), probed("web"), fault="F-01", hit=hit("web"))
    findings.add_cells(shop, PlannedFault(Scenario.POD, ("web",), ()), own)
    [web] = findings.with_measurements(Matrix(rows=[shop.services["web"].row])).rows
    assert web.cells[0].effect is Effect.PART


def blocked(caller: str, dependency: str, response: Response, recovers: Recovery = Recovery.YES) -> DependencyOutcome:
    ends = {"caller": f"Deployment {caller}", "dependency": f"Service {dependency}"}
    return DependencyOutcome(response=response, recovers=recovers, **ends)  # type: ignore[arg-type]


def test_a_caller_that_stays_broken_with_its_dependency_is_not_blamed_but_tested_again() -> None:
    outcomes = [blocked("web", "api", Response.FAILS, Recovery.NO), blocked("api", "db", Response.FAILS, Recovery.NO)]
    result = experiment(broken("web"), broken("api"), probed("db"), dependencies=outcomes)
    findings = Findings()
    again = findings.add_calls(CHAIN, PlannedFault(None, (), tuple(CHAIN.subjects())), result)
    assert [(each.kind, each.service) for each in findings.weaknesses] == [(WeaknessKind.NO_RECOVERY, "api")]
    assert again == findings.pending(CHAIN.subjects()) == [Subject("web", dependency="api")]


def test_a_call_with_an_unknown_response_is_not_tested() -> None:
    findings = Findings()
    result = experiment(dependencies=[blocked("web", "api", Response.UNKNOWN)])
    findings.add_calls(CHAIN, PlannedFault(None, (), (Subject("web", dependency="api"),)), result)
    assert (list(findings.unmeasured), findings.tested) == ([Subject("web", dependency="api")], {})


def test_after_a_pod_loss_only_the_client_of_the_lost_pod_is_blamed() -> None:
    failing = weaknesses.still_failing(CHAIN, experiment(broken("web"), broken("api"), probed("db", 20)))
    assert failing == {"web", "api"}
    [weakness] = weaknesses.after_pod_loss(CHAIN, failing, ["api", "db"], "the drain")
    assert (weakness.service, weakness.dependency) == ("api", "db")
    assert not list(weaknesses.after_pod_loss(CHAIN, failing, ["web"], "the drain"))


@pytest.mark.parametrize(
    ("written", "response", "kinds"),
    [
        (None, Response.FAILS, ["hidden-dependency"]),
        (None, Response.HANGS, ["hidden-dependency", "missing-timeout"]),
        (None, Response.DEGRADES, []),
        (Strength.SOFT, Response.FAILS, ["hidden-dependency"]),
        (Strength.INFERRED, Response.FAILS, []),
        (Strength.HARD, Response.HANGS, ["missing-timeout"]),
    ],
)
def test_a_hard_dependency_is_hidden_until_someone_writes_it_down(
    written: Strength | None, response: Response, kinds: list[str]
) -> None:
    ends = ("Deployment web", "Service db")
    earlier_run = [Edge(*ends, Strength.HARD, "measured")]
    edges = [Edge(*ends, written, "manifest")] if written else []
    [call] = find_calls(CHAIN.services, written=edges, known=earlier_run, measured=earlier_run)
    assert [each.kind for each in weaknesses.of_call(call, blocked("web", "db", response))] == kinds


def test_a_restart_of_the_caller_while_its_dependency_is_blocked_is_a_weakness() -> None:
    outcome = msgspec.structs.replace(blocked("web", "db", Response.DEGRADES), restarted=True)
    edges = [Edge("Deployment web", "Service db", Strength.SOFT, "manifest")]
    [call] = find_calls(CHAIN.services, written=edges, known=edges, measured=[])
    assert [each.kind for each in weaknesses.of_call(call, outcome)] == [WeaknessKind.RESTARTS]


def test_calls_that_shared_a_fault_in_which_the_locustfile_failed_are_blocked_again_alone() -> None:
    window = Window(start="", end="", duration_s=9, failed=90)
    outcomes = [blocked("web", "api", Response.UNKNOWN), blocked("api", "db", Response.FAILS)]
    result = experiment(target(9, kind="traffic", outage_windows=[window]), dependencies=outcomes)
    again = Findings().add_calls(CHAIN, PlannedFault(None, (), tuple(CHAIN.subjects())), result)
    assert again == [Subject("web", dependency="api")]
