"""A synthetic run of `evenkeel prove` on a cluster with one control-plane node. NOTHING IN IT WAS MEASURED."""

from __future__ import annotations

from typing import Any

from msgspec.structs import replace

from evenkeel.base.result import plan
from evenkeel.base.result.cause_codes import CauseCode
from evenkeel.base.result.matrix import Cause, Cell, Effect, Matrix, Row, Scenario
from evenkeel.base.result.measurement import with_measurements
from evenkeel.base.result.model import Cluster, Run, State, Verdict
from evenkeel.base.result.plan import Omission, PlannedTest, PlanResult, Untested, Weakness, WeaknessKind
from evenkeel.base.result.verdict import summarize
from tests.report.example_matrix import outage_cell
from tests.report.measurements import experiment, target

STARTED = "2026-01-31T09:30:00.000Z"
ONE_NODE = Cause(
    code=CauseCode.SINGLE_NODE, object="the control plane", what="has one node", remedy="Run three control-plane nodes"
)
CUT = Weakness(
    WeaknessKind.CUT_AT_SHUTDOWN,
    "shop/cart",
    "",
    "14 of 410 requests were reset within 0.2 s of a pod's SIGTERM",
    workload="Deployment shop/cart",
    fault="roll out shop/cart",
    experiments=[0],
    test_file="tests/test_cart_cut_at_shutdown.py",
    test='def test_cart(app):\n    with app.rollout("cart") as run:\n        pass\n    assert run.failed < 1\n',
)
STUCK = Weakness(WeaknessKind.NO_RECOVERY, "shop/web", "shop/db", "still fails", workload="Deployment shop/web")
SUSPECTED = replace(STUCK, doubt="a second fault did not show it")
NO_TIME = Untested(PlannedTest("shop/web", Scenario.POD), Omission.NO_TIME, "the time was up")


def planned(*weaknesses: Weakness, **fields: Any) -> Run:
    """Return a run with two tests that found `weaknesses`. `fields` are further ones of its `PlanResult`."""
    verdict = Verdict.FAIL if any(not weakness.accepted_by for weakness in weaknesses) else Verdict.PASS
    rollout = Cell(scenario=Scenario.ROLLOUT, fault="F-02", effect=Effect.OK, allowed_s=5)
    no_api = replace(outage_cell(Scenario.CONTROL_PLANE, None), causes=[ONE_NODE])
    rows = [
        Row(name="shop/cart", workloads=["Deployment shop/cart"], cells=[outage_cell(Scenario.NODE, 358), rollout]),
        Row(name="shop/web", workloads=["Deployment shop/web"], cells=[no_api, rollout]),
        Row(name="API", shared=True, probed_as="api-write", cells=[no_api]),
    ]
    experiments = [experiment(target(3), fault="F-02", target="Deployment shop/cart", verdict=verdict)]
    tested = [
        plan.Tested(test=PlannedTest(service, Scenario.ROLLOUT), at=STARTED, verdict=Verdict.PASS, revision="1")
        for service in ("shop/cart", "shop/web")
    ]
    run = Run(
        id="20260131T093000Z-4f1c",
        state=State.FINISHED,
        started=STARTED,
        cluster=Cluster(name="kind-kind"),
        experiments=experiments,
        matrix=with_measurements(Matrix(rows=rows, evaluated=False), experiments),
        plan=PlanResult(**{"tested": tested, "weaknesses": list(weaknesses)} | fields),
    )
    summarize(run, 0)
    return run
