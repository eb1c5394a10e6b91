"""Causes one loss under the product's own safety layer, and measures all services meanwhile."""

from __future__ import annotations

import secrets
from collections import Counter
from collections.abc import Collection, Mapping
from pathlib import Path

import msgspec

from benchmarks.predicted.judging import Lost, short
from benchmarks.predicted.losses import BY_LOSS, Aimed, zone
from benchmarks.predicted.stage import PROBED_EVERY_S, Stage
from evenkeel.chaos import measurement, runner
from evenkeel.chaos.experiment import Experiment
from evenkeel.chaos.experiment_run import ExperimentRun
from evenkeel.chaos.faults.fault import Victim
from evenkeel.chaos.interrupt import Interrupted, ending_in_order
from evenkeel.chaos.observing.sight import NEVER
from evenkeel.chaos.procedure import baseline, ending, injection, measuring, preparation, recovery
from evenkeel.prober.config import REFERENCE, Config
from evenkeel.prober.prober import Prober
from evenkeel.prober.sample import SamplesError
from evenkeel.result.matrix import Cell, Effect, Matrix, Scenario

LONGER = 1.15  # than the longest estimate: whoever is still out then counts as stuck
SETTLES_S = 10.0
UPDATED_WITHIN_S = 90.0
SHARED = {"app": "reference/web"}
"""What the product's experiments always probe, and the row of the matrix that it shows."""

Key = tuple[str, Scenario]


def aim(loss: Scenario, matrix: Matrix, stage: Stage, done: Collection[Key]) -> Victim | None:
    """What most cells name that no loss has tested yet; None when there is nothing left to test."""
    mark = secrets.token_hex(3)
    rows = [row for row in matrix.rows if row.name in rows_of(loss, stage)]
    cells = [(row.name, cell) for row in rows for cell in row.cells if cell.loss is loss]
    left = [(name, cell) for name, cell in cells if (short(name), loss) not in done]
    if not left:
        return None
    match loss:
        case Scenario.POD:
            pods = [_pod(name, cell, stage) for name, cell in left]
            return Victim(kind="Pods", name=",".join(pods), namespace=stage.namespace, mark=mark)
        case Scenario.ROLLOUT:
            return Victim(kind="Workloads", name="all", namespace=stage.namespace, mark=mark)
    named = Counter(cell.worst for _, cell in left)
    what = max(_places(loss, stage), key=lambda place: named[place])
    if not named[what] and any(tested is loss for _, tested in done):
        return None
    kind, _, where = what.partition(" ")
    return Victim(kind=kind, name=where, node=",".join(zone(stage.lab, where)) if kind == "Zone" else where)


def _places(loss: Scenario, stage: Stage) -> list[str]:
    """What may go, named as cells do. The loss of a master is one for itself, and the loss of a node too."""
    nodes = stage.lab.nodes()
    if loss is Scenario.ZONE:
        return sorted({f"Zone {node.zone}" for node in nodes})
    roles = {Scenario.NODE: ["worker"], Scenario.MASTER: ["control-plane"]}.get(loss, ["worker", "control-plane"])
    return [f"Node {node.name}" for role in roles for node in nodes if node.role == role]


def rows_of(loss: Scenario, stage: Stage) -> Mapping[str, str]:
    """The rows of the matrix that this loss hits, by the name of the prober's target."""
    own = {door.name: door.name for door in stage.doors()}
    match loss:
        case Scenario.POD | Scenario.ROLLOUT:
            return own
        case Scenario.DRAIN:
            return {**own, "app": SHARED["app"]}
    return {**own, **SHARED}


def _pod(service: str, cell: Cell, stage: Stage) -> str:
    """The pod that the cell names, or any of the service's."""
    if cell.worst:
        return cell.worst.rpartition("/")[2]
    return stage.pods_of(service)[0]


def lose(loss: Scenario, victim: Victim, matrix: Matrix, stage: Stage, folder: Path) -> Lost:
    """Everything is undone when this returns. The prober's samples are in `folder`."""
    rows = rows_of(loss, stage)
    fault = BY_LOSS[loss](victim, stage.doors(), stage.namespace)
    settings = runner.settings_for(stage.lab, accept_outage=True, run_directory=str(folder))
    run = preparation.open_run(_experiment(loss, fault, matrix, rows), settings, fault)
    lost = Lost(loss=loss, what=f"{victim.kind} {victim.name}", rows=rows, trouble="nothing was measured")
    with ending_in_order():
        try:
            preparation.check(run)
            preparation.guard(run)
            _start(run, fault)
            injection.prepare(run)
            injection.inject(run)
            injection.prove(run)
            run.experiment = _from_the_end(run)
            recovery.observe(run)
            lost = measured(run, fault, lost)
        except Interrupted:
            raise
        except Exception as error:
            lost = msgspec.structs.replace(lost, trouble=str(error) or type(error).__name__)
        finally:
            for step in (recovery.heal, ending.tidy):
                try:
                    step(run)
                except Exception as error:
                    run.troubles.append(f"{type(error).__name__}: {error}")
    return lost


def _experiment(loss: Scenario, fault: Aimed, matrix: Matrix, rows: Mapping[str, str]) -> Experiment:
    """Watched until everybody serves again, or for longer than any estimate that has an end."""
    cells = [cell for row in matrix.rows if row.name in rows.values() for cell in row.cells if cell.loss is loss]
    parts = [cell.seconds or 0 for cell in cells if cell.effect is Effect.PART]
    longest = LONGER * max((cell.seconds or 0 for cell in cells), default=0) + SETTLES_S
    longest += UPDATED_WITHIN_S if loss is Scenario.ROLLOUT else 0
    least = max(parts, default=0) + SETTLES_S / 2
    return Experiment(name=f"predictions-{loss}", fault=fault.id, target="", observe_s=(least, max(least, longest)))


def _start(run: ExperimentRun, fault: Aimed) -> None:
    """Only the prober, and of what it usually asks only what is judged here: the services need the machine. Raises
    `NotMeasuredError`, `ProberError`."""
    asked = [one for one in measuring.targets(run) if one.name in SHARED or one.kind == REFERENCE]
    slower = [msgspec.structs.replace(one, interval_s=PROBED_EVERY_S) for one in asked]
    run.prober = Prober(Config(targets=[*slower, *fault.doors], samples=str(run.samples_path)))
    run.prober.start()
    baseline.find(run)


def _from_the_end(run: ExperimentRun) -> Experiment:
    """Some losses take a minute to cause: the last service to be hit is watched for as long as the first."""
    took = run.in_place - run.injected
    least, longest = run.experiment.observe_s
    return msgspec.structs.replace(run.experiment, observe_s=(least + took, longest + took))


def measured(run: ExperimentRun, fault: Aimed, lost: Lost) -> Lost:
    """Ends the measurement before anything is undone. Of a loss that is not proven, and of a prober that ended early,
    nothing counts.
    """
    run.probed_until = run.clock.now()
    run.probing.stop()
    try:
        recording = run.probing.recording()
    except (OSError, SamplesError) as error:
        return msgspec.structs.replace(lost, trouble=str(error))
    doubts = measurement.doubts(run, recording)
    if run.proven == NEVER:
        doubts = ["the loss is not proven to have happened", *run.troubles]
    return msgspec.structs.replace(
        lost,
        since=run.injected,
        until=run.probed_until,
        samples=run.probing.path.name,
        held=[f"{fault.namespace}/{service}" for service in sorted(fault.held)],
        trouble="; ".join(doubts),
    )
