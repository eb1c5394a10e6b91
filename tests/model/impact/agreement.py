"""Checks that the commands say the same about one input as the failure matrix of `audit` does."""

from __future__ import annotations

from collections.abc import Iterator
from types import SimpleNamespace
from typing import cast

from evenkeel.base.profile import Profile
from evenkeel.base.result.base_types import Verdict
from evenkeel.base.result.matrix import Cell, Effect, Matrix, Scenario, TargetImpact
from evenkeel.base.result.prediction import Prediction
from evenkeel.chaos.context.settings import Settings
from evenkeel.chaos.prove.plan import estimation
from evenkeel.chaos.prove.plan.planner import Constraints, make_plan
from evenkeel.chaos.prove.plan.scope import Scope
from evenkeel.kube.objects.cluster import Node
from evenkeel.kube.objects.pod import Pod
from evenkeel.kube.snapshot.snapshot import Snapshot
from evenkeel.model.impact.prediction.predict import predict
from evenkeel.model.impact.prediction.targets import PredictionRequest

OK = TargetImpact(effect=Effect.OK)


def _predictions(snapshot: Snapshot, profile: Profile, scenario: Scenario) -> Iterator[tuple[str, Prediction]]:
    nodes = snapshot.list_objects(Node)
    kind = "Zone" if scenario is Scenario.ZONE else "Node"
    for name in sorted({node.zone if scenario is Scenario.ZONE else node.name for node in nodes} - {""}):
        yield f"{kind} {name}", predict(snapshot, profile, PredictionRequest(scenario, [name]))


def _impact(cell: Cell) -> TargetImpact:
    return TargetImpact(effect=cell.effect, possible=cell.possible, seconds=cell.seconds, share=cell.share)


def check_simulate(snapshot: Snapshot, profile: Profile, matrix: Matrix) -> None:
    """Check `simulate` on each node and zone: it shows the cell's `by_target`, and fails only with the cell."""
    if not snapshot.live or not snapshot.objects.get(Node):
        return
    nodes = {node.name for node in snapshot.list_objects(Node)}
    if any(pod.spec.node_name not in {"", *nodes} for pod in snapshot.objects.get(Pod, ())):
        return  # `simulate` can't name a node that the snapshot lacks
    for scenario in (Scenario.NODE, Scenario.DRAIN, Scenario.ZONE):
        cells = [(row, cell) for row in matrix.rows for cell in row.cells if cell.scenario is scenario]
        predictions = dict(_predictions(snapshot, profile, scenario)) if cells else {}
        for row, cell in cells:
            where = f"{row.name}, {scenario.label}"
            if cell.effect is Effect.UNKNOWN and not row.shared:
                assert any(predicted.verdict is not Verdict.PASS for predicted in predictions.values()), where
            if cell.fails:
                assert any(predicted.verdict is Verdict.FAIL for predicted in predictions.values()), where
            if row.shared and row.name != "DNS":
                continue  # the matrix assumes that a failed member of etcd is the leader, and has no `by_target`
            simulated = {
                target: service
                for target, prediction in predictions.items()
                for service in prediction.services
                if service.name == row.name
            }
            if not cell.blocked:
                assert any(service.cell.fails for service in simulated.values()) == cell.fails, where
            if cell.effect is Effect.UNKNOWN and cell.by_target is None:
                continue
            for target, prediction in predictions.items():
                expected = (cell.by_target or {}).get(target, OK)
                actual = _impact(simulated[target].cell) if target in simulated else OK
                is_blocked = expected.effect is Effect.STUCK and prediction.blockers
                has_no_pods = actual.effect is Effect.UNKNOWN and expected == OK  # the matrix skips an empty node
                # Races are sampled, and the samples depend on the simulations that came before.
                is_race = prediction.contested and (actual.possible or expected.possible)
                assert actual == expected or is_blocked or has_no_pods or is_race, f"{where}, {target}"


def check_prove(snapshot: Snapshot, profile: Profile, matrix: Matrix, namespace: str = "shop") -> None:
    """Check `prove --dry-run`: it plans for the same rows, and accounts for each cell that a fault can test."""
    rows = [row for row in matrix.rows if row.name.startswith(f"{namespace}/")]
    if not snapshot.live or not rows:
        return
    settings = SimpleNamespace(read_snapshot=lambda: snapshot, load_profile=lambda: profile, cluster="", environment="")
    application = estimation.estimate(cast("Settings", settings), Scope(namespaces=[namespace])).application
    planned = {name: service.row for name, service in application.services.items()}
    assert {row.name: planned.pop(row.name, None) for row in rows} == {row.name: row for row in rows}
    assert all(application.services[name].kind == "DaemonSet" and not row.cells for name, row in planned.items())
    plan = make_plan(application, application.tests(), Constraints())
    tests = [
        *(covered for fault in plan.faults for covered in fault.tests),
        *(untested.test for untested in plan.untested),
    ]
    accounted = {(test.service, test.scenario) for test in tests}
    assert accounted >= {(row.name, cell.scenario) for row in rows for cell in row.cells if cell.fault}
