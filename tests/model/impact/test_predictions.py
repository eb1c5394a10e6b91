"""How benchmarks/predictions.py scores the failure matrix, tested with synthetic probe results."""

from __future__ import annotations

import os
import signal
from collections.abc import Callable
from pathlib import Path
from types import SimpleNamespace
from typing import Any

import pytest

from benchmarks.predicted import evaluation, manifests, page, runner
from benchmarks.predicted.evaluation import CellResult, MeasuredImpact, ScenarioRun
from benchmarks.predicted.services import SERVICES, webhooks, with_callees
from evenkeel.base.result.matrix import Cell, Dependency, Effect, Matrix, Row, Scenario, Strength, TargetImpact
from evenkeel.chaos.clients.prober.config import Config
from evenkeel.chaos.clients.prober.prober import Prober
from evenkeel.chaos.history.fault_times import FaultTimes
from evenkeel.chaos.history.poll_history import NEVER
from evenkeel.chaos.history.probe import Probe
from evenkeel.chaos.history.sample import ProbeOutcome, Sample
from tests.chaos.clients.prober.local_server import LocalServer
from tests.lab.waiting import wait
from tests.model.impact.clusters import estimate_matrix

INTERVAL_S = 0.2
INJECTED_S = 10.0  # seconds since the start of the recording


def probes(fails: Callable[[float, int], bool], until: float = 60.0) -> list[Sample]:
    """Return one sample every 0.2 s. `fails(seconds since the injection, sample number)` selects the failed ones."""
    samples = []
    for number in range(int(until / INTERVAL_S)):
        at = number * INTERVAL_S
        outcome = ProbeOutcome.REFUSED if at > INJECTED_S and fails(at - INJECTED_S, number) else ProbeOutcome.OK
        samples.append(Sample.of("probe", number, at, at, at + 0.01, outcome))
    return samples


def seen(fails: Callable[[float, int], bool], **rest: Any) -> MeasuredImpact:
    return evaluation.measure_impact(probes(fails), INTERVAL_S, since=INJECTED_S, until=60.0, **rest)


def test_an_outage_lasts_as_long_as_all_requests_fail() -> None:
    observed = seen(lambda s, _: 1 < s < 9)
    assert (observed.effect, observed.seconds) == (Effect.OUT, pytest.approx(8, abs=0.4))


def test_a_share_of_failed_requests_is_a_partial_failure() -> None:
    observed = seen(lambda s, number: s < 20 and number % 4 == 0)
    assert (observed.effect, observed.share) == (Effect.PART, pytest.approx(0.25, abs=0.02))
    assert observed.seconds == pytest.approx(20, abs=1)


def test_an_outage_that_lasts_until_the_end_is_stuck() -> None:
    assert seen(lambda s, _: s > 2).effect is Effect.STUCK


def test_an_interruption_of_less_than_a_second_is_ok() -> None:
    assert seen(lambda s, _: s < 1).effect is Effect.OK


def test_a_service_that_blocks_a_drain_is_stuck_even_if_it_serves() -> None:
    assert seen(lambda *_: False, held=True).effect is Effect.STUCK


def test_a_gap_in_the_probes_gives_unknown() -> None:
    samples = [sample for sample in probes(lambda *_: False) if not 12 < sample.scheduled < 20]
    observed = evaluation.measure_impact(samples, INTERVAL_S, since=INJECTED_S, until=60.0)
    assert observed.effect is Effect.UNKNOWN
    assert "8." in observed.trouble or "7." in observed.trouble


def judged(cell: Cell, observed: MeasuredImpact) -> CellResult:
    return CellResult(service="shop/web", cell=cell, seen=observed, what="Node a")


def test_durations_agree_within_a_factor_of_two() -> None:
    cell = Cell(scenario=Scenario.NODE, effect=Effect.OUT, seconds=10)
    assert judged(cell, MeasuredImpact(effect=Effect.OUT, seconds=19)).near
    assert judged(cell, MeasuredImpact(effect=Effect.OUT, seconds=6)).near
    assert not judged(cell, MeasuredImpact(effect=Effect.OUT, seconds=22)).near
    assert not judged(cell, MeasuredImpact(effect=Effect.OUT, seconds=4)).near


def test_an_unmeasured_cell_is_counted_and_is_not_correct() -> None:
    unmeasured = judged(Cell(scenario=Scenario.NODE, effect=Effect.OK), MeasuredImpact(trouble="the prober ended"))
    record = page.Record(when="", command="", timings="", kubernetes="", machine="")
    total = page.Run(records=[record], cells=[unmeasured]).total
    assert (total.cells, total.right, total.good) == (1, 0, False)


@pytest.mark.parametrize(
    ("scenario", "victim", "estimates"),
    [
        (Scenario.NODE, "Node a", [(Scenario.NODE, Effect.OUT)]),
        (Scenario.NODE, "Node b", [(Scenario.NODE, Effect.PART)]),
        (Scenario.NODE, "Node c", [(Scenario.NODE, Effect.OK)]),
        (Scenario.CONTROL_PLANE, "Node a", [(Scenario.NODE, Effect.OUT)]),
        (Scenario.ZONE, "Zone east", [(Scenario.ZONE, Effect.OK)]),
        (Scenario.DRAIN, "Node b", []),  # only its worst case is known
    ],
)
def test_a_measurement_is_compared_with_the_estimate_for_the_victim_that_was_hit(
    scenario: Scenario, victim: str, estimates: list[tuple[Scenario, Effect]]
) -> None:
    by_target = {"Node a": TargetImpact(effect=Effect.OUT), "Node b": TargetImpact(effect=Effect.PART)}
    cells = [
        Cell(scenario=Scenario.NODE, effect=Effect.OUT, worst_case_target="Node a", by_target=by_target),
        Cell(scenario=Scenario.ZONE, effect=Effect.OK),
        Cell(scenario=Scenario.DRAIN, effect=Effect.OUT, worst_case_target="Node a"),
    ]
    matrix = Matrix(rows=[Row(name="shop/web", cells=cells)])
    scenario_run = ScenarioRun(loss=scenario, what=victim, rows={"web": "shop/web"})
    results = evaluation.evaluate_cells(matrix, scenario_run, {"shop/web": MeasuredImpact(effect=Effect.OK)})
    assert [(result.cell.scenario, result.cell.effect) for result in results] == estimates


def test_a_possible_outage_need_not_happen() -> None:
    cell = Cell(scenario=Scenario.NODE, effect=Effect.OUT, seconds=10, possible=True)
    unaffected = MeasuredImpact(effect=Effect.OK)
    assert judged(cell, unaffected).right
    assert not judged(cell, MeasuredImpact(effect=Effect.STUCK)).right
    assert not judged(cell, MeasuredImpact(trouble="the prober ended")).right


@pytest.mark.parametrize(("store_effect", "right"), [(Effect.OUT, False), (Effect.OK, True)])
def test_an_inherited_outage_must_happen_if_that_of_the_dependency_does(store_effect: Effect, right: bool) -> None:
    cells = [Cell(scenario=Scenario.DRAIN, effect=Effect.OUT, seconds=10, possible=True)]
    store = Dependency(service="store", strength=Strength.INFERRED, evidence="")
    matrix = Matrix(rows=[Row(name="web", cells=cells, depends_on=[store]), Row(name="store", cells=cells)])
    impacts = {"web": MeasuredImpact(effect=Effect.OK), "store": MeasuredImpact(effect=store_effect, seconds=10)}
    results = evaluation.evaluate_cells(matrix, ScenarioRun(loss=Scenario.DRAIN, what="Node a", rows={}), impacts)
    assert [result.right for result in results] == [right, True]


def test_the_caller_of_a_stuck_service_must_be_out_until_the_end() -> None:
    cell = Cell(scenario=Scenario.NODE, effect=Effect.OUT, chain=["shop/web", "shop/db"])
    assert judged(cell, MeasuredImpact(effect=Effect.STUCK)).right
    assert not judged(cell, MeasuredImpact(effect=Effect.OUT, seconds=9)).right


def test_a_false_ok_is_not_hidden_by_other_results_of_its_cell() -> None:
    outage = MeasuredImpact(effect=Effect.OUT, seconds=9)
    false_ok = judged(Cell(scenario=Scenario.NODE, effect=Effect.OK), outage)
    other = judged(Cell(scenario=Scenario.NODE, effect=Effect.PART, seconds=9), outage)
    assert list(evaluation.one_result_per_cell([other, false_ok, other]).values()) == [false_ok]


@pytest.mark.parametrize(("proven", "killed"), [(False, False), (True, True), (True, False)])
def test_the_result_is_unknown_if_the_fault_is_unproven_or_probes_are_missing(
    request, tmp_path: Path, proven: bool, killed: bool
) -> None:
    """Uses the real prober against a service that stays healthy."""
    with LocalServer() as server:
        probe = Probe(name="web", url=server.url, interval_s=0.02)
        prober = Prober(Config(probes=[probe], samples=str(tmp_path / "samples")))
        prober.start()
        now = prober.recording().began
        assert prober.pid
        wait("first probes", lambda: bool(prober.recording().samples["web"]), 5)
        if killed:
            os.kill(prober.pid, signal.SIGKILL)
        run: Any = SimpleNamespace(times=FaultTimes(injected=now, proven=now if proven else NEVER), problems=[])
        fault: Any = SimpleNamespace(held=set(), namespace="shop")
        request.getfixturevalue("manual_clock").time = now + 10
        lost = runner.finish_measurement(
            run,
            prober,
            fault,
            ScenarioRun(loss=Scenario.NODE, what="Node a", rows={"web": "shop/web"}),
        )
        observed = evaluation.measure_impacts(lost, tmp_path)["shop/web"]
    assert observed.effect is Effect.UNKNOWN
    assert observed.trouble
    # In the third case the prober is healthy, but its samples cover only a small part of the observation period.
    assert proven or "not proven" in observed.trouble


def estimate_services(names: list[str]) -> dict[str, Row]:
    certificates = dict.fromkeys(webhooks(names), (b"", b""))
    objects = list(manifests.objects(names, range(30081, 30121), "shop", 1 << 34, certificates))
    for manifest in objects:
        manifest["metadata"]["namespace"] = "shop"
    return {row.name: row for row in estimate_matrix(*objects, live=False).rows}


def test_each_service_is_a_row_of_the_matrix() -> None:
    assert len(SERVICES) >= 25
    assert {f"shop/{name}" for name in SERVICES} <= estimate_services(list(SERVICES)).keys()


def test_the_callers_inherit_the_outage_of_the_store_unless_they_tolerate_it() -> None:
    rows = estimate_services(with_callees(["front", "hard", "soft"]))
    cells = {name: cell for name, row in rows.items() for cell in row.cells if cell.scenario is Scenario.POD}
    assert cells["shop/front"].chain == ["shop/front", "shop/middle", "shop/store"]
    assert (cells["shop/front"].effect, cells["shop/front"].possible) == (Effect.OUT, True)
    assert (cells["shop/hard"].effect, cells["shop/hard"].possible) == (Effect.OUT, False)
    assert cells["shop/soft"].effect is Effect.OK
