"""Run one scenario under Evenkeel's safety layer while all services are probed."""

from __future__ import annotations

import secrets
from collections import Counter
from collections.abc import Mapping, Sequence
from pathlib import Path

import msgspec

from benchmarks.predicted.evaluation import CellResult, ScenarioRun, cell_for_target, short_name
from benchmarks.predicted.faults import FAULT_BY_SCENARIO, TargetedFault, zone
from benchmarks.predicted.services import SERVICES
from benchmarks.predicted.testbed import PROBE_INTERVAL_S, Testbed
from evenkeel.base.result.matrix import Cell, Effect, Matrix, Scenario
from evenkeel.base.timing import clock
from evenkeel.chaos.clients.prober.config import Config
from evenkeel.chaos.clients.prober.prober import Prober
from evenkeel.chaos.clients.probes import user_probes
from evenkeel.chaos.experiment import runner
from evenkeel.chaos.experiment.block import Block
from evenkeel.chaos.experiment.conclusion import probe_history
from evenkeel.chaos.experiment.experiment_run import ExperimentRun
from evenkeel.chaos.experiment.measuring import baseline, cluster_probes, probe_status
from evenkeel.chaos.experiment.steps import preparation
from evenkeel.chaos.faults.experiment import Experiment
from evenkeel.chaos.faults.victim import Victim
from evenkeel.chaos.history.poll_history import NEVER
from evenkeel.chaos.history.probe import REFERENCE
from evenkeel.chaos.history.sample import SamplesError
from evenkeel.chaos.safety.interrupt import Interrupted

OBSERVATION_FACTOR = 1.5  # times the longest estimate; a service that is still out then counts as stuck
SETTLE_S = 10.0
ROLLOUT_TIMEOUT_S = 30.0
SHARED_TARGETS = {"app": "reference/web"}
"""The probe targets that every experiment has, mapped to their rows in the matrix."""


def select_victim(scenario: Scenario, matrix: Matrix, testbed: Testbed, results: Sequence[CellResult]) -> Victim | None:
    """Return the next victim, given the `results` of the scenario so far, or None if nothing is left to test."""
    tag = secrets.token_hex(3)
    rows = affected_rows(scenario, testbed).values()
    cells = {
        row.name: cell for row in matrix.rows if row.name in rows for cell in row.cells if cell.scenario is scenario
    }
    measured = [result for result in results if result.measured]
    if not cells or (measured and scenario in (Scenario.POD, Scenario.ROLLOUT)):
        return None
    # A service whose worst case is inherited is left alone, so that only its dependency can be the cause.
    own_cells = {name: cell for name, cell in cells.items() if not cell.chain}
    if scenario is Scenario.POD:
        pods = tuple(_pod(name, cell, testbed) for name, cell in own_cells.items())
        return Victim(kind="Pods", name=",".join(pods), members=pods, namespace=testbed.namespace, tag=tag)
    if scenario is Scenario.ROLLOUT:
        services = tuple(map(short_name, own_cells))
        return Victim(kind="Workloads", name=",".join(services), members=services, namespace=testbed.namespace, tag=tag)
    tested = {result.service for result in measured if result.cell.effect is not Effect.OK}
    votes = Counter(
        target
        for name, cell in cells.items()
        if short_name(name) not in tested
        for target, impact in (cell.by_target or {}).items()
        if impact.effect is cell.effect
    )
    worst = max(_candidates(scenario, testbed), key=lambda target: votes[target])
    if measured and not votes[worst]:
        return None
    kind, _, location = worst.partition(" ")
    return Victim(kind=kind, name=location, nodes=tuple(zone(testbed.lab, location)) if kind == "Zone" else (location,))


def _candidates(scenario: Scenario, testbed: Testbed) -> list[str]:
    """Return the possible victims, named as in cells. A control-plane node's failure also tests the node scenario."""
    nodes = testbed.lab.nodes()
    if scenario is Scenario.ZONE:
        return sorted({f"Zone {node.zone}" for node in nodes})
    roles = {Scenario.NODE: ["worker"], Scenario.CONTROL_PLANE: ["control-plane"]}.get(
        scenario, ["worker", "control-plane"]
    )
    return [f"Node {node.name}" for role in roles for node in nodes if node.role == role]


def affected_rows(scenario: Scenario, testbed: Testbed) -> Mapping[str, str]:
    """Return the rows of the matrix that this scenario affects, by the name of their probe target."""
    service_rows = {probe.name: probe.name for probe in testbed.further_probes()}
    match scenario:
        case Scenario.POD:
            return service_rows
        case Scenario.ROLLOUT:
            return {name: name for name in service_rows if SERVICES[short_name(name)][1].kind != "Pod"}
        case Scenario.DRAIN:
            return {**service_rows, "app": SHARED_TARGETS["app"]}
    return {**service_rows, **SHARED_TARGETS}


def _pod(service: str, cell: Cell, testbed: Testbed) -> str:
    """Return the pod that the cell names, or else any pod of the service."""
    if cell.worst_case_target:
        return cell.worst_case_target.rpartition("/")[2]
    return testbed.pods_of(service)[0]


def run_scenario(scenario: Scenario, victim: Victim, matrix: Matrix, testbed: Testbed, folder: Path) -> ScenarioRun:
    """Run the scenario and roll it back. The prober's samples are saved in `folder`."""
    rows = affected_rows(scenario, testbed)
    fault = FAULT_BY_SCENARIO[scenario](victim, testbed.further_probes(), testbed.namespace)
    settings = runner.settings_for(testbed.lab, accept_outage=True, run_directory=str(folder))
    run = preparation.open_run(_experiment(scenario, fault, matrix, rows), settings, fault)
    scenario_run = ScenarioRun(
        loss=scenario, what=f"{victim.kind} {victim.name}", rows=rows, trouble="nothing was measured"
    )
    block = Block(run)
    with block.opened():
        try:
            block.prepare()
            with Prober(_config(run, fault)) as prober:
                baseline.Baseline(prober, list, baseline.MAX_SAMPLE_AGE_S).wait(
                    run.experiment.baseline_s, baseline.TIMEOUT_S
                )
                block.start()
                stopped = fault.disruption.stopped_probes
                block.wait_for_recovery(until=lambda: not probe_status.last_failures([prober.recording()], stopped))
                scenario_run = finish_measurement(run, prober, fault, scenario_run)
        except Exception as error:
            scenario_run = msgspec.structs.replace(scenario_run, trouble=str(error) or type(error).__name__)
    if run.interrupted:
        raise Interrupted(run.problems[-1])
    return scenario_run


def _experiment(scenario: Scenario, fault: TargetedFault, matrix: Matrix, rows: Mapping[str, str]) -> Experiment:
    """Return an experiment that observes until all services recover, or longer than every finite estimate."""
    cells = [
        cell_for_target(cell, f"{fault.victim.kind} {fault.victim.name}") or cell
        for row in matrix.rows
        if row.name in rows.values()
        for cell in row.cells
        if cell.scenario is scenario
    ]
    parts = [cell.seconds or 0 for cell in cells if cell.effect is Effect.PART]
    longest = OBSERVATION_FACTOR * max((cell.seconds or 0 for cell in cells), default=0) + SETTLE_S
    longest += ROLLOUT_TIMEOUT_S if scenario is Scenario.ROLLOUT else 0
    least = max(parts, default=0) + SETTLE_S / 2
    return Experiment(
        name=f"predictions-{scenario}", fault=fault.id, variant="", observe_s=(least, max(least, longest))
    )


def _config(run: ExperimentRun, fault: TargetedFault) -> Config:
    """Probe only the targets that are evaluated here, to leave the CPU to the services."""
    usual = (*cluster_probes.probes(run), *user_probes.from_options(run.context, run.settings))
    probes = [probe for probe in usual if probe.name in SHARED_TARGETS or probe.kind == REFERENCE]
    slower = [msgspec.structs.replace(probe, interval_s=PROBE_INTERVAL_S) for probe in probes]
    return Config(probes=[*slower, *fault.further_probes], samples=str(run.samples_path))


def finish_measurement(
    run: ExperimentRun, prober: Prober, fault: TargetedFault, scenario_run: ScenarioRun
) -> ScenarioRun:
    """Stop measuring before the rollback. An unverified fault or a prober that ended early invalidates the result."""
    until = clock.now()
    prober.stop()
    try:
        recording = prober.recording()
    except (OSError, SamplesError) as error:
        return msgspec.structs.replace(scenario_run, trouble=str(error))
    problems = probe_history.recording_problems(prober, recording)
    if run.times.proven == NEVER:
        problems = ["the fault is not proven to have happened", *run.problems]
    return msgspec.structs.replace(
        scenario_run,
        since=run.times.injected,
        until=until,
        samples=prober.path.name,
        held=[f"{fault.namespace}/{service}" for service in sorted(fault.held)],
        trouble="; ".join(problems),
    )
