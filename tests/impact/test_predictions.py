"""How benchmarks/predictions.py judges the failure matrix. Probes are made up here; on the lab they are real."""

from __future__ import annotations

import os
import signal
from collections.abc import Callable
from pathlib import Path
from types import SimpleNamespace
from typing import Any

import pytest

from benchmarks.predicted import judging, losing, manifests, page
from benchmarks.predicted.judging import Judged, Lost, Seen
from benchmarks.predicted.services import SERVICES, webhooks
from evenkeel.chaos.observing.sight import NEVER
from evenkeel.prober.config import Config, Target
from evenkeel.prober.prober import Prober
from evenkeel.prober.sample import Outcome, Sample
from evenkeel.result.matrix import Cell, Effect, Matrix, Row, Scenario
from tests.impact.clusters import estimated
from tests.lab.waiting import wait
from tests.prober.local_server import LocalServer

EVERY_S = 0.2
LOST = 10.0  # when, in seconds since the anchor


def probes(fails: Callable[[float, int], bool], until: float = 60.0) -> list[Sample]:
    """One every 0.2 s. `fails` says which: by its second since the loss, and its number."""
    made = []
    for number in range(int(until / EVERY_S)):
        at = number * EVERY_S
        outcome = Outcome.REFUSED if at > LOST and fails(at - LOST, number) else Outcome.OK
        made.append(Sample(number, at, at, at + 0.01, outcome))
    return made


def seen(fails: Callable[[float, int], bool], **rest: Any) -> Seen:
    return judging.seen(probes(fails), EVERY_S, since=LOST, until=60.0, **rest)


def test_an_outage_is_out_for_as_long_as_nobody_was_served() -> None:
    found = seen(lambda s, _: 1 < s < 9)
    assert (found.effect, found.seconds) == (Effect.OUT, pytest.approx(8, abs=0.4))


def test_a_share_of_failed_requests_is_no_outage_however_they_fall() -> None:
    found = seen(lambda s, number: s < 20 and number % 4 == 0)
    assert (found.effect, found.share) == (Effect.PART, pytest.approx(0.25, abs=0.02))
    assert found.seconds == pytest.approx(20, abs=1)


def test_who_is_out_until_the_end_is_stuck() -> None:
    assert seen(lambda s, _: s > 2).effect is Effect.STUCK


def test_a_moment_is_no_outage() -> None:
    assert seen(lambda s, _: s < 1).effect is Effect.OK


def test_what_stops_a_drain_is_stuck_though_it_serves() -> None:
    assert seen(lambda *_: False, held=True).effect is Effect.STUCK


def test_a_time_without_probes_is_no_success() -> None:
    samples = [sample for sample in probes(lambda *_: False) if not 12 < sample.scheduled < 20]
    found = judging.seen(samples, EVERY_S, since=LOST, until=60.0)
    assert found.effect is Effect.UNKNOWN
    assert "8." in found.trouble or "7." in found.trouble


def judged(cell: Cell, found: Seen) -> Judged:
    return Judged(service="shop/web", cell=cell, seen=found, what="Node a")


def test_seconds_are_near_within_a_factor_of_two() -> None:
    cell = Cell(loss=Scenario.NODE, effect=Effect.OUT, seconds=10)
    assert judged(cell, Seen(effect=Effect.OUT, seconds=19)).near
    assert judged(cell, Seen(effect=Effect.OUT, seconds=6)).near
    assert not judged(cell, Seen(effect=Effect.OUT, seconds=22)).near
    assert not judged(cell, Seen(effect=Effect.OUT, seconds=4)).near


def test_what_was_not_measured_counts_and_is_not_right() -> None:
    blind = judged(Cell(loss=Scenario.NODE, effect=Effect.OK), Seen(trouble="the prober ended"))
    record = page.Record(when="", command="", timings="", kubernetes="", machine="")
    total = page.Run(records=[record], cells=[blind]).total
    assert (total.cells, total.right, total.good) == (1, 0, False)


def test_a_cell_is_tested_by_the_loss_of_what_it_names() -> None:
    cells = [
        Cell(loss=Scenario.NODE, effect=Effect.OUT, worst="Node a"),
        Cell(loss=Scenario.ZONE, effect=Effect.OK),
    ]
    matrix = Matrix(rows=[Row(name="shop/web", cells=cells)])
    for loss, what, tested in (
        (Scenario.NODE, "Node a", [Scenario.NODE]),
        (Scenario.NODE, "Node b", []),
        (Scenario.MASTER, "Node a", [Scenario.NODE]),
        (Scenario.ZONE, "Zone east", [Scenario.ZONE]),
    ):
        lost = Lost(loss=loss, what=what, rows={"web": "shop/web"})
        found = judging.judged(matrix, lost, {"shop/web": Seen(effect=Effect.OK)})
        assert [one.cell.loss for one in found] == tested


@pytest.mark.parametrize(("proven", "killed"), [(False, False), (True, True), (True, False)])
def test_no_cell_is_right_where_nothing_was_lost_or_nobody_looked(tmp_path: Path, proven: bool, killed: bool) -> None:
    """With the real prober, and a service that nothing happens to."""
    with LocalServer() as server:
        target = Target(name="web", url=server.url, interval_s=0.02)
        prober = Prober(Config(targets=[target], samples=str(tmp_path / "samples")))
        prober.start()
        now = prober.recording().began
        clock = SimpleNamespace(now=lambda: now + 10)
        assert prober.pid
        wait("first probes", lambda: bool(prober.recording().samples["web"]), 5)
        if killed:
            os.kill(prober.pid, signal.SIGKILL)
        run: Any = SimpleNamespace(
            probing=prober, clock=clock, injected=now, proven=now if proven else NEVER, troubles=[]
        )
        fault: Any = SimpleNamespace(held=set(), namespace="shop")
        lost = losing.measured(run, fault, Lost(loss=Scenario.NODE, what="Node a", rows={"web": "shop/web"}))
        found = judging.every(lost, tmp_path)["shop/web"]
    assert found.effect is Effect.UNKNOWN
    assert found.trouble
    # the third: well, but for most of the time that was to be watched there are no probes
    assert proven or "not proven" in found.trouble


def test_each_service_is_a_row_of_the_matrix() -> None:
    certificates = dict.fromkeys(webhooks(SERVICES), (b"", b""))
    made = list(manifests.objects(list(SERVICES), range(30081, 30121), "shop", 1 << 34, certificates))
    for one in made:
        one["metadata"]["namespace"] = "shop"
    rows = {row.name for row in estimated(*made, live=False).rows}
    assert len(SERVICES) >= 25
    assert {f"shop/{name}" for name in SERVICES} <= rows
