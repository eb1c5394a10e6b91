"""Synthetic nightly runs. NOTHING IN THEM WAS MEASURED."""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from datetime import UTC, datetime, timedelta
from pathlib import Path

from evenkeel.base.result.matrix import Cell, Effect, Matrix, Row, Scenario
from evenkeel.base.result.model import (
    Check,
    Cluster,
    Control,
    Experiment,
    Finding,
    Origin,
    Proof,
    RequestResult,
    Run,
    State,
    Verdict,
    Waiver,
    timestamp,
)
from evenkeel.base.result.verdict import summarize
from evenkeel.report import runs
from evenkeel.report.history import index, series, stores
from evenkeel.report.history.series import History

FIRST_START = datetime(2026, 3, 1, 2, tzinfo=UTC)


def nightly_run(
    day: float,
    *,
    controls: Iterable[Control] = (),
    takeovers: Sequence[float] = (),
    out: bool | None = None,
    cluster: str = "shop",
) -> Run:
    """Return the run that started `day` days after the first one.

    `takeovers` adds one experiment per entry, with that takeover time in seconds. `out` says whether a node failure
    takes shop/cart down. If it is None, the run has no failure matrix.
    """
    started = FIRST_START + timedelta(days=day)
    run = Run(
        id=runs.new_id(started),
        state=State.FINISHED,
        started=timestamp(started),
        finished=timestamp(started + timedelta(minutes=5)),
        origin=Origin(operator="ann@laptop"),
        cluster=Cluster(name=cluster),
        controls=list(controls),
        experiments=[takeover(seconds) for seconds in takeovers],
    )
    if out is not None:
        cell = Cell(
            scenario=Scenario.NODE, effect=Effect.OUT if out else Effect.OK, seconds=350 if out else None, allowed_s=5
        )
        run.matrix = Matrix(rows=[Row(name="shop/cart", owner="team-cart", cells=[cell])])
    summarize(run, 0)
    return run


def takeover(seconds: float, *, proven: bool = True) -> Experiment:
    return Experiment(
        name="controller-manager-kill",
        fault="F-12",
        verdict=Verdict.PASS,
        injected=timestamp(FIRST_START),
        proof=Proof(proven=proven),
        targets=[RequestResult(name="api-write", verdict=Verdict.PASS, samples="api.samples")],
        checks=[Check(name="takeover", verdict=Verdict.PASS, seconds=seconds, budget_s=30)],
    )


def replica_control(verdict: Verdict, *objects: str, waiver: Waiver | None = None) -> Control:
    """Return a result of the replica control APP-01 with one finding for each of `objects`."""
    findings = [
        Finding(object=name, path="spec.replicas", message="1 replica, 2 wanted", owner="team-shop", waiver=waiver)
        for name in objects
    ]
    return Control(id="APP-01", title="Every service runs two replicas", verdict=verdict, findings=findings)


def write_runs(directory: Path, nightly_runs: Iterable[Run]) -> Path:
    """Write each run into its own subdirectory of `directory`, and return `directory`."""
    for run in nightly_runs:
        (directory / run.id).mkdir(parents=True)
        runs.write_run(run, directory / run.id)
    return directory


def history(directory: Path, nightly_runs: Iterable[Run] = (), **options: object) -> History:
    """Write the runs into `directory` and return their history. `options` are passed to `series.read`."""
    with index.open_index(stores.open_store(str(write_runs(directory, nightly_runs)))) as run_index:
        run_history = series.read(run_index, **options)  # type: ignore[arg-type]
    assert run_history is not None
    return run_history
