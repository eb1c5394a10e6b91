"""A made-up failure matrix with every kind of cell. NOTHING IN IT WAS MEASURED."""

from __future__ import annotations

from evenkeel.result.matrix import Cause, Cell, Effect, Matrix, Patch, Row, Scenario

TWO = {
    "apiVersion": "apps/v1",
    "kind": "Deployment",
    "metadata": {"name": "cart", "namespace": "shop"},
    "spec": {"replicas": 2},
}
ALONE = Cause(
    object="Deployment shop/cart",
    what="runs one pod",
    remedy="Run two pods",
    controls=["APP-01"],
    owner="payments",
    patch=Patch(manifest=TWO),
)
BUDGET = Cause(
    object="PodDisruptionBudget shop/pay",
    what="lets no pod go",
    remedy="Let the disruption budget allow one pod to go",
    controls=["APP-13"],
)
LATE = Cause(object="the control plane", what="sends requests to a dead node's pods for 50 s", controls=["SYS-30"])


FAULTS = {Scenario.POD: "F-01", Scenario.NODE: "F-04", Scenario.MASTER: "F-10", Scenario.DRAIN: "F-08"}


def _calm(*but: Cell) -> list[Cell]:
    """Every loss is `ok` but these."""
    given = {cell.loss: cell for cell in but}
    return [
        given.get(loss, Cell(loss=loss, effect=Effect.OK, allowed_s=5, fault=FAULTS.get(loss, ""))) for loss in Scenario
    ]


def out(loss: Scenario, seconds: float | None, *, possible: bool = False) -> Cell:
    where = "Node worker-2" if loss is Scenario.NODE else ""
    return Cell(
        loss=loss,
        effect=Effect.OUT,
        seconds=seconds,
        possible=possible,
        worst=where,
        allowed_s=5,
        fault=FAULTS.get(loss, ""),
        causes=[ALONE],
    )


EXAMPLE = Matrix(
    rows=[
        Row(name="shop/web", about="4 pods", workloads=["Deployment shop/web"], cells=_calm()),
        Row(
            name="shop/cart",
            about="1 pod",
            workloads=["Deployment shop/cart"],
            cells=_calm(out(Scenario.POD, 4), out(Scenario.NODE, 358), out(Scenario.ZONE, 358)),
        ),
        Row(
            name="shop/pay",
            about="3 pods",
            cells=_calm(
                Cell(loss=Scenario.NODE, effect=Effect.PART, seconds=50, share=0.333, allowed_s=5, causes=[LATE]),
                out(Scenario.ZONE, 358, possible=True),
                Cell(loss=Scenario.MASTER, effect=Effect.UNKNOWN, reason="nodes could not be read", allowed_s=5),
                Cell(loss=Scenario.DRAIN, effect=Effect.STUCK, allowed_s=5, causes=[BUDGET]),
            ),
        ),
        Row(name="shop/new", about="0 of 2 pods", down="no pod is Ready"),
        Row(name="API", about="changes", shared=True, probed_as="api-write", cells=_calm(out(Scenario.MASTER, 3))),
    ],
    assumed=["--node-monitor-grace-period of kube-controller-manager: 50 s"],
)
