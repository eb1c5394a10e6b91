"""How the results of a rehearsal enter the failure matrix."""

from __future__ import annotations

from typing import Any

import pytest

from evenkeel.audit.rehearsal.matrix import Comparison, apply_results
from evenkeel.audit.rehearsal.outcome import Need, RehearsedDisruption, RehearsedImpact, Result
from evenkeel.base.result.matrix import Basis, Cell, Dependency, Effect, Matrix, Row, Scenario, Strength
from tests.audit.rehearsal.objects import Manifest, node, running_pod, snapshot

CLUSTER = (node("a1"), node("b1"), node("c1"), running_pod("web", "a1"), running_pod("web", "b1"))
OK = RehearsedImpact(effect=Effect.OK)
BLOCKED = RehearsedImpact(effect=Effect.STUCK, blocked=True, reason="eviction refused")
UNSCHEDULABLE = RehearsedImpact(effect=Effect.STUCK, interrupted=True, reason="Insufficient cpu", need=Need.NEW_NODE)


def row(name: str, cell: Cell, **fields: Any) -> Row:
    return Row(name=f"shop/{name}", workloads=[f"StatefulSet shop/{name}"], cells=[cell], **fields)


def drain_cell(effect: Effect = Effect.OK, **fields: Any) -> Cell:
    return Cell(scenario=Scenario.DRAIN, effect=effect, allowed_s=0, **fields)


def results(scenario: Scenario, outcomes: dict[str, RehearsedImpact]) -> list[Result]:
    return [
        Result(
            disruption=RehearsedDisruption(scenario, (name,), f"Node {name}"),
            services={"shop/web": outcome},
            workloads={},
        )
        for name, outcome in outcomes.items()
    ]


def compare(
    cell: Cell, cluster: tuple[Manifest, ...] = CLUSTER, provided: tuple[Need, ...] = (), **outcomes: RehearsedImpact
) -> Comparison:
    matrix = Matrix(rows=[row("web", cell)])
    return apply_results(matrix, snapshot(*cluster), results(cell.scenario, outcomes), {}, provided)


def only_cell(comparison: Comparison) -> Cell:
    return comparison.matrix.rows[0].cells[0]


def test_ok_is_rehearsed_once_every_node_of_the_service_was_drained() -> None:
    assert only_cell(compare(drain_cell(), a1=OK, c1=OK)).basis is Basis.ESTIMATED
    assert only_cell(compare(drain_cell(), a1=OK, b1=OK)).basis is Basis.REHEARSED


def test_ok_also_needs_the_nodes_whose_pods_could_preempt_the_service() -> None:
    cluster = (*CLUSTER, running_pod("urgent", "c1", priority=1000))
    assert only_cell(compare(drain_cell(), cluster, a1=OK, b1=OK)).basis is Basis.ESTIMATED
    assert only_cell(compare(drain_cell(), cluster, a1=OK, b1=OK, c1=OK)).basis is Basis.REHEARSED


@pytest.mark.parametrize("estimate", [Effect.OK, Effect.UNKNOWN, Effect.OUT])
def test_one_worse_outcome_replaces_the_estimate_and_gives_the_reason(estimate: Effect) -> None:
    comparison = compare(drain_cell(estimate), b1=BLOCKED)
    cell = only_cell(comparison)
    assert (cell.effect, cell.blocked, cell.basis) == (Effect.STUCK, True, Basis.REHEARSED)
    assert cell.worst_case_target == "Node b1"
    assert "eviction refused" in cell.causes[0].what
    assert cell.exceeds_limit
    assert len(comparison.worse) == 1


@pytest.mark.parametrize("estimate", [Effect.UNKNOWN, Effect.PART, Effect.OUT, Effect.STUCK])
def test_a_rehearsal_never_makes_a_cell_milder(estimate: Effect) -> None:
    cell = drain_cell(estimate, worst_case_target="Node a1")
    assert only_cell(compare(cell, a1=OK, b1=OK, c1=OK)) == cell


def test_a_confirmed_outage_keeps_its_estimated_duration() -> None:
    estimate = drain_cell(Effect.OUT, seconds=8, worst_case_target="Node a1")
    cell = only_cell(compare(estimate, a1=RehearsedImpact(effect=Effect.OUT)))
    assert (cell.basis, cell.seconds) == (Basis.REHEARSED, 8)


def test_an_inherited_outage_is_not_rehearsed() -> None:
    estimate = drain_cell(Effect.OUT, chain=["shop/web", "shop/db"], worst_case_target="Node a1")
    assert only_cell(compare(estimate, a1=RehearsedImpact(effect=Effect.OUT), b1=OK)) == estimate


def test_a_failure_that_stops_the_control_plane_confirms_nothing() -> None:
    cluster = (node("a1", **{"node-role.kubernetes.io/control-plane": ""}), *CLUSTER[1:])
    estimate = Cell(scenario=Scenario.NODE, effect=Effect.OUT, worst_case_target="Node a1")
    assert only_cell(compare(estimate, cluster, a1=RehearsedImpact(effect=Effect.OUT))) == estimate


def test_a_pod_that_an_autoscaler_could_place_is_not_stuck() -> None:
    estimate = drain_cell(Effect.OUT, seconds=120, worst_case_target="Node a1")
    assert only_cell(compare(estimate, a1=UNSCHEDULABLE)).effect is Effect.STUCK
    assert only_cell(compare(estimate, provided=(Need.NEW_NODE,), a1=UNSCHEDULABLE)) == estimate


def test_an_excluded_workload_keeps_its_estimate() -> None:
    matrix = Matrix(rows=[row("web", drain_cell())])
    observed = results(Scenario.DRAIN, {"a1": BLOCKED, "b1": OK})
    assert apply_results(matrix, snapshot(*CLUSTER), observed, {"StatefulSet shop/web": "operator"}).matrix == matrix


def test_services_that_depend_on_a_refuted_cell_do_not_stay_ok() -> None:
    def needs(name: str, strength: Strength) -> list[Dependency]:
        return [Dependency(service=f"shop/{name}", strength=strength, evidence="env")]

    rows = [
        row("web", drain_cell()),
        row("orders", drain_cell(), depends_on=needs("web", Strength.HARD)),
        row("front", drain_cell(), depends_on=needs("orders", Strength.INFERRED)),
        row("stats", drain_cell(), depends_on=needs("web", Strength.SOFT)),
    ]
    observed = results(Scenario.DRAIN, {"a1": UNSCHEDULABLE})
    _, orders, front, stats = (
        r.cells[0] for r in apply_results(Matrix(rows=rows), snapshot(*CLUSTER), observed, {}).matrix.rows
    )
    assert (orders.effect, orders.possible, orders.basis) == (Effect.STUCK, False, Basis.ESTIMATED)
    assert (front.possible, front.chain) == (True, ["shop/front", "shop/orders", "shop/web"])
    assert stats.effect is Effect.OK
