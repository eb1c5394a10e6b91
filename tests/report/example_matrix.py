"""A synthetic failure matrix with every kind of cell. NOTHING IN IT WAS MEASURED."""

from __future__ import annotations

from msgspec.structs import replace

from evenkeel.base.result.cause_codes import CauseCode
from evenkeel.base.result.matrix import (
    Cause,
    Cell,
    Dependency,
    Effect,
    FixEstimate,
    Matrix,
    Patch,
    Row,
    Scenario,
    Strength,
    TargetImpact,
)

TWO_REPLICAS_PATCH = {
    "apiVersion": "apps/v1",
    "kind": "Deployment",
    "metadata": {"name": "cart", "namespace": "shop"},
    "spec": {"replicas": 2},
}
SINGLE_REPLICA = Cause(
    code=CauseCode.SINGLE_REPLICA,
    object="Deployment shop/cart",
    what="runs one pod",
    remedy="Run two pods",
    controls=["APP-01"],
    owner="payments",
    patch=Patch(manifest=TWO_REPLICAS_PATCH),
)
CLEARED = FixEstimate(changes=[SINGLE_REPLICA], clears=True)
BLOCKING_PDB = Cause(
    code=CauseCode.BUDGET_BLOCKS_EVICTIONS,
    object="PodDisruptionBudget shop/pay",
    what="allows no eviction",
    remedy="Let the disruption budget allow one eviction",
    controls=["APP-13"],
)
SLOW_NODE_DETECTION = Cause(
    code=CauseCode.SLOW_NODE_FAILURE_DETECTION,
    object="the control plane",
    what="sends requests to a dead node's pods for 50 s",
    controls=["SYS-30"],
)


FAULTS = {Scenario.POD: "F-01", Scenario.NODE: "F-04", Scenario.CONTROL_PLANE: "F-10", Scenario.DRAIN: "F-08"}


def _ok_cells(*overrides: Cell) -> list[Cell]:
    """Return one cell per scenario: the given cells, and `ok` for all other scenarios."""
    by_scenario = {cell.scenario: cell for cell in overrides}
    return [
        by_scenario.get(
            scenario, Cell(scenario=scenario, effect=Effect.OK, allowed_s=5, fault=FAULTS.get(scenario, ""))
        )
        for scenario in Scenario
    ]


def outage_cell(scenario: Scenario, seconds: float | None, *, possible: bool = False) -> Cell:
    worst_case = "Node worker-2" if scenario is Scenario.NODE else ""
    return Cell(
        scenario=scenario,
        effect=Effect.OUT,
        seconds=seconds,
        possible=possible,
        worst_case_target=worst_case,
        allowed_s=5,
        fault=FAULTS.get(scenario, ""),
        causes=[SINGLE_REPLICA],
    )


EXAMPLE = Matrix(
    rows=[
        Row(name="shop/web", backend_summary="4 pods", workloads=["Deployment shop/web"], cells=_ok_cells()),
        Row(
            name="shop/cart",
            backend_summary="1 pod",
            depends_on=[Dependency(service="shop/pay", strength=Strength.SOFT, evidence="env PAY_URL")],
            workloads=["Deployment shop/cart"],
            cells=_ok_cells(
                outage_cell(Scenario.POD, 4),
                *(replace(outage_cell(scenario, 358), fix=CLEARED) for scenario in (Scenario.NODE, Scenario.ZONE)),
            ),
        ),
        Row(
            name="shop/pay",
            backend_summary="3 pods",
            cells=_ok_cells(
                Cell(
                    scenario=Scenario.NODE,
                    effect=Effect.PART,
                    seconds=50,
                    share=0.333,
                    allowed_s=5,
                    causes=[SLOW_NODE_DETECTION],
                ),
                outage_cell(Scenario.ZONE, 358, possible=True),
                Cell(
                    scenario=Scenario.CONTROL_PLANE,
                    effect=Effect.UNKNOWN,
                    reason="nodes could not be read",
                    allowed_s=5,
                ),
                Cell(scenario=Scenario.DRAIN, effect=Effect.STUCK, allowed_s=5, causes=[BLOCKING_PDB]),
            ),
        ),
        Row(name="shop/new", backend_summary="0 of 2 pods", down_reason="no pod is Ready"),
        Row(
            name="API",
            backend_summary="changes",
            shared=True,
            probed_as="api-write",
            cells=_ok_cells(outage_cell(Scenario.CONTROL_PLANE, 3)),
        ),
    ],
    assumed_defaults=["--node-monitor-grace-period of kube-controller-manager: 50 s"],
)


def with_dependencies(namespace: str = "shop") -> list[Row]:
    """Return five services: web → orders → postgres, which runs one pod on node a, an optional cache, and a worker."""

    def needs(name: str, strength: Strength) -> Dependency:
        return Dependency(service=f"{namespace}/{name}", strength=strength, evidence=f"env {name.upper()}_HOST")

    def row(*chain: str, **fields: object) -> Row:
        names = [f"{namespace}/{name}" for name in chain]
        possible = chain[0] == "web"
        cell = replace(
            outage_cell(Scenario.NODE, 358, possible=possible),
            causes=[
                Cause(
                    code=CauseCode.SINGLE_REPLICA,
                    object=f"StatefulSet {namespace}/postgres",
                    what="runs one pod",
                    remedy="Add a standby",
                )
            ],
            chain=names if len(names) > 1 else [],
            by_target={"Node a": TargetImpact(effect=Effect.OUT, seconds=358, possible=possible)},
        )
        return Row(name=names[0], cells=_ok_cells(cell), **fields)

    cache = replace(outage_cell(Scenario.NODE, 358), by_target={"Node b": TargetImpact(effect=Effect.OUT, seconds=358)})
    web_needs = [needs("orders", Strength.INFERRED), needs("cache", Strength.SOFT)]
    return [
        row("web", "orders", "postgres", entry_point=True, depends_on=web_needs),
        row("orders", "postgres", depends_on=[needs("postgres", Strength.HARD)]),
        row("postgres"),
        Row(name=f"{namespace}/cache", cells=_ok_cells(cache)),
        Row(name=f"{namespace}/worker", cells=_ok_cells()),
    ]
