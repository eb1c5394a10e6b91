"""Made-up nights. NOTHING IN THEM WAS MEASURED."""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from datetime import UTC, datetime, timedelta
from pathlib import Path

from evenkeel.history import index, stores, trends
from evenkeel.history.trends import History
from evenkeel.report import runs
from evenkeel.result.matrix import Cell, Effect, Matrix, Row, Scenario
from evenkeel.result.model import (
    Check,
    Cluster,
    Control,
    Experiment,
    Finding,
    Origin,
    Proof,
    Run,
    State,
    Target,
    Verdict,
    Waiver,
    timestamp,
)

FIRST = datetime(2026, 3, 1, 2, tzinfo=UTC)


def night(
    number: float,
    *,
    controls: Iterable[Control] = (),
    takeovers: Sequence[float] = (),
    out: bool | None = None,
    cluster: str = "shop",
) -> Run:
    """The run of one night: `takeovers` are seconds of a fault that was run so often; `out`: whether the cart goes down
    with its node."""
    at = FIRST + timedelta(days=number)
    run = Run(
        id=runs.new_id(at),
        state=State.FINISHED,
        started=timestamp(at),
        finished=timestamp(at + timedelta(minutes=5)),
        origin=Origin(operator="ann@laptop"),
        cluster=Cluster(name=cluster),
        controls=list(controls),
        experiments=[takeover(seconds) for seconds in takeovers],
    )
    if out is not None:
        cell = Cell(
            loss=Scenario.NODE, effect=Effect.OUT if out else Effect.OK, seconds=350 if out else None, allowed_s=5
        )
        run.matrix = Matrix(rows=[Row(name="shop/cart", owner="team-cart", cells=[cell])])
    run.summarize(exit_code=0)
    return run


def takeover(seconds: float, *, proven: bool = True) -> Experiment:
    return Experiment(
        name="controller-manager-kill",
        fault="F-12",
        verdict=Verdict.PASS,
        injected=timestamp(FIRST),
        proof=Proof(proven=proven),
        targets=[Target(name="api-write", verdict=Verdict.PASS, samples="api.samples")],
        checks=[Check(name="takeover", verdict=Verdict.PASS, seconds=seconds, budget_s=30)],
    )


def replicas(verdict: Verdict, *objects: str, waiver: Waiver | None = None) -> Control:
    """The control of replicas, with a finding for each of these objects."""
    findings = [
        Finding(object=each, path="spec.replicas", message="1 replica, 2 wanted", owner="team-shop", waiver=waiver)
        for each in objects
    ]
    return Control(id="APP-01", title="Every service runs two replicas", verdict=verdict, findings=findings)


def keep(place: Path, nights: Iterable[Run]) -> Path:
    """Each run in a directory of its own."""
    for run in nights:
        (place / run.id).mkdir(parents=True)
        runs.write_run(run, place / run.id)
    return place


def history(place: Path, nights: Iterable[Run] = (), **asked: object) -> History:
    with index.opened(stores.store(str(keep(place, nights)))) as found:
        told = trends.read(found, **asked)  # type: ignore[arg-type]
    assert told is not None
    return told
