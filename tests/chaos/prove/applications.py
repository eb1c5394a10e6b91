"""Builds small applications for the planner."""

from __future__ import annotations

from typing import Any

from evenkeel.base.result.matrix import Cell, Effect, Row, Scenario, TargetImpact
from evenkeel.chaos.prove.plan.model import Application, FaultKind, Plan, Service, ServiceCall
from evenkeel.chaos.prove.plan.planner import Constraints, make_plan

ZONES = {"a": "east", "b": "west", "c": "west", "master": "east"}
FAULTS = {
    Scenario.POD: "F-01",
    Scenario.NODE: "F-04",
    Scenario.ZONE: "F-09",
    Scenario.CONTROL_PLANE: "F-10",
    Scenario.DRAIN: "F-08",
    Scenario.ROLLOUT: "F-26",
}


def cell(scenario: Scenario, effect: Effect = Effect.OK, **fields: Any) -> Cell:
    return Cell(scenario=scenario, effect=effect, fault=FAULTS[scenario], **fields)


def outage(scenario: Scenario, seconds_by_target: dict[str, float], **fields: Any) -> Cell:
    by_target = {name: TargetImpact(effect=Effect.OUT, seconds=seconds) for name, seconds in seconds_by_target.items()}
    return cell(scenario, Effect.OUT, seconds=max(seconds_by_target.values()), by_target=by_target, **fields)


def service(name: str, *cells: Cell, nodes: str = "a b", kind: str = "Deployment", **fields: Any) -> Service:
    row = Row(name=name, workloads=[f"{kind} {name}"], cells=list(cells))
    defaults: dict[str, Any] = {"revision": "1", "aliases": frozenset([name])}
    return Service(row=row, nodes=frozenset(nodes.split()), **defaults | fields)


def worker(name: str) -> Service:
    """Return a workload without a Service."""
    return Service(row=Row(name=name, workloads=[f"Deployment {name}"], probed_as=""), nodes=frozenset("a"))


def application(*services: Service, calls: str = "", **fields: Any) -> Application:
    """Return an application. In `calls`, `web>db` is not measured, and `web~db` was measured as soft."""
    parsed = []
    for text in calls.split():
        caller, dependency = text.replace("~", ">").split(">")
        soft = "~" in text
        parsed.append(ServiceCall(caller, dependency, measured=soft, soft=soft, reference=f"Service {dependency}"))
    return Application(
        services={member.row.name: member for member in services},
        calls=parsed,
        zones=ZONES,
        control_planes=frozenset({"master"}),
        **fields,
    )


def plan(planned: Application, *kinds: FaultKind, **constraints: Any) -> Plan:
    """Return the plan for the subjects of these kinds, or for all."""
    tests = [test for test in planned.tests() if not kinds or test.kind in kinds]
    return make_plan(planned, tests, Constraints(**constraints))


def targets(made: Plan, kind: FaultKind) -> list[str]:
    """Return the targets of each fault of a kind, sorted."""
    return sorted(" ".join(fault.victims) for fault in made.faults if fault.kind is kind)
