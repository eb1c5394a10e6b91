"""Enters the results of a rehearsal into the estimated failure matrix.

A rehearsal exercises placement, evictions and the built-in controllers. The estimate also covers start-up time,
traffic, volume attachment, webhooks, leader elections and dependencies, and every placement that Kubernetes may choose.
So a rehearsal can confirm a cell or make it worse, but never makes it milder.

The source is the real cluster, and the copy is the local one. `severity.kind` orders impacts by what happens (ok,
partial outage, outage, stuck), whatever their duration.
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Collection, Mapping, Sequence
from dataclasses import dataclass, field

from msgspec.structs import replace

from evenkeel.audit.rehearsal.copying import workload_reference
from evenkeel.audit.rehearsal.outcome import Need, RehearsedDisruption, RehearsedImpact, Result
from evenkeel.base.result.cause_codes import CauseCode
from evenkeel.base.result.matrix import (
    Basis,
    Cause,
    Cell,
    Effect,
    Matrix,
    Row,
    Scenario,
    Severity,
    Strength,
    TargetImpact,
)
from evenkeel.kube.objects.cluster import Node
from evenkeel.kube.objects.pod import Pod
from evenkeel.kube.snapshot.snapshot import Snapshot

_NODE_FAILURES = (Scenario.NODE, Scenario.ZONE, Scenario.SPOT)
Observation = tuple[RehearsedDisruption, RehearsedImpact]


@dataclass(frozen=True)
class Difference:
    """A cell for which the rehearsal saw something other than the estimate."""

    row: str
    estimate: Cell
    disruption: RehearsedDisruption
    outcome: RehearsedImpact


@dataclass
class Comparison:
    """The matrix with its rehearsed cells, and the cells that turned out worse or milder than estimated."""

    matrix: Matrix
    worse: list[Difference] = field(default_factory=list)
    milder: list[Difference] = field(default_factory=list)


def apply_results(
    matrix: Matrix,
    snapshot: Snapshot,
    results: Sequence[Result],
    exclusions: Mapping[str, str],
    provided: Collection[Need] = (),
) -> Comparison:
    """Return the estimated `matrix` of `snapshot`, with the cells that the results confirm or refute as rehearsed.

    `exclusions` is the result of `find_exclusions`. `provided` is what the source's cloud or autoscaler would do for a
    waiting pod. The copy has neither, so what stays stuck there need not in the source.
    """
    comparison = Comparison(matrix)
    source = _Source(snapshot, provided)
    rows = []
    for row in matrix.rows:
        # Rows of shared services, such as the API and DNS, and of excluded workloads keep their estimate.
        excluded = row.shared or any(name in exclusions for name in (f"Service {row.name}", *row.workloads))
        cells = []
        for cell in row.cells:
            observations = [] if excluded else _observations(row, cell.scenario, results)
            cells.append(_compare(row, cell, observations, source, comparison) if observations else cell)
        rows.append(replace(row, cells=cells))
    comparison.matrix = replace(matrix, rows=_inherit_outages(rows, comparison.worse))
    return comparison


class _Source:
    """Knows which disruptions can affect a row, and where the source would behave unlike its copy."""

    def __init__(self, snapshot: Snapshot, provided: Collection[Need]) -> None:
        self._provided = provided
        self._nodes = {node.name: node for node in snapshot.list_objects(Node) if node.ready}
        self._control_plane = {node.name for node in snapshot.list_objects(Node) if node.control_plane}
        self._pods: dict[str, list[Pod]] = defaultdict(list)
        self._highest_priority: dict[str, int] = {}  # among the pods of each node that would move
        for pod in snapshot.list_objects(Pod):
            node = pod.spec.node_name
            if node in self._nodes and not pod.finished:
                reference = workload_reference(snapshot, pod)
                self._pods[reference].append(pod)
                if not pod.static and not reference.startswith("DaemonSet "):
                    priority = pod.spec.priority or 0
                    self._highest_priority[node] = max(priority, self._highest_priority.get(node, priority))

    def all_rehearsed(self, row: Row, scenario: Scenario, disruptions: Sequence[RehearsedDisruption]) -> bool:
        """Return whether the disruptions cover every way in which `scenario` can hit the service of `row`.

        For a pod failure or a rollout, that takes each of its workloads. Spot reclamation and an upgrade have only one
        case. Otherwise it takes each node or zone that runs a pod of the service, or a pod of higher priority, which
        could preempt one of the service's pods when it moves.
        """
        labels = {disruption.label for disruption in disruptions}
        pods = [pod for reference in row.workloads for pod in self._pods.get(reference, ())]
        if not pods:
            return False
        if scenario.traits.hits_one_workload:
            return labels.issuperset(row.workloads)
        if scenario in (Scenario.SPOT, Scenario.UPGRADE):
            return bool(disruptions)
        lowest_priority = min(pod.spec.priority or 0 for pod in pods)
        nodes = {pod.spec.node_name for pod in pods}
        nodes.update(node for node, priority in self._highest_priority.items() if priority > lowest_priority)
        if scenario is Scenario.ZONE:
            return labels.issuperset(f"Zone {self._nodes[node].zone}" for node in nodes if self._nodes[node].zone)
        return labels.issuperset(f"Node {node}" for node in nodes)

    def may_resolve(self, disruption: RehearsedDisruption, outcome: RehearsedImpact) -> bool:
        """Return whether the pod that is stuck in the copy waits for something that the source's cloud would do.

        That is to add a node or to delete a failed one. In an upgrade, any cloud or autoscaler is assumed to help,
        because it adds new nodes.
        """
        adds_nodes = disruption.scenario is Scenario.UPGRADE and bool(self._provided)
        return (
            outcome.effect is Effect.STUCK
            and outcome.need is not None
            and (adds_nodes or outcome.need in self._provided)
        )

    def stops_control_plane(self, disruption: RehearsedDisruption) -> bool:
        """Return whether the source would lose half of its control-plane nodes, which the copy does not notice."""
        lost = self._control_plane.intersection(disruption.targets) if disruption.scenario in _NODE_FAILURES else ()
        return bool(lost) and 2 * len(lost) >= len(self._control_plane)


def _observations(row: Row, scenario: Scenario, results: Sequence[Result]) -> list[Observation]:
    """Return the rehearsed disruptions of `scenario` that concern the row, each with its outcome for that row."""
    observations = []
    for result in results:
        disruption = result.disruption
        if disruption.scenario is not scenario or (
            scenario.traits.hits_one_workload and disruption.label not in row.workloads
        ):
            continue
        if row.probed_as:  # the row is a Service; otherwise it has only workloads
            outcome = result.services.get(row.name)
        else:
            outcomes = [result.workloads[name] for name in row.workloads if name in result.workloads]
            outcome = max(outcomes, key=lambda candidate: candidate.severity, default=None)
            if outcome is not None and outcome.effect is Effect.PART:  # background work goes on with fewer pods
                outcome = replace(outcome, effect=Effect.OK, share=None)
        if outcome is not None:
            observations.append((disruption, outcome))
    return observations


def _compare(row: Row, cell: Cell, observations: list[Observation], source: _Source, comparison: Comparison) -> Cell:
    """Return the estimated `cell`, refuted or confirmed by the `observations`, or else unchanged.

    An outcome that is worse than the estimate replaces it. An equal outcome confirms it, but only if the rehearsal can
    show this kind of outage, and has covered the estimated worst case or else every case. A milder outcome changes
    nothing. Worse and milder outcomes are also added to `comparison`. `source` describes the real cluster, of which the
    rehearsal used a copy.
    """
    # What is stuck in the copy does not count as stuck if the real cluster's cloud may resolve it.
    adjusted = [
        (disruption, _without_lasting_effect(outcome) if source.may_resolve(disruption, outcome) else outcome)
        for disruption, outcome in observations
    ]
    disruption, outcome = _worst(adjusted)
    # A termination race fails requests to a pod that has just stopped. A rehearsal sends no requests and sees only
    # which pods are Ready, so it should see no impact for such a cell.
    expected = Severity.of(Effect.OK) if cell.is_termination_race else cell.severity
    if outcome.severity.kind > expected.kind:
        comparison.worse.append(Difference(row.name, cell, disruption, outcome))
        return _refuted(row, cell, disruption, outcome, adjusted)
    # The copy does not notice the loss of the control plane, so such a disruption confirms nothing.
    faithful = [observation for observation in observations if not source.stops_control_plane(observation[0])]
    is_due_to_dependency = bool(cell.chain) or cell.dns_out
    if not faithful or is_due_to_dependency or cell.is_termination_race or cell.effect is Effect.UNKNOWN:
        return cell
    disruptions = [faithful_disruption for faithful_disruption, _ in faithful]
    worst_case_rehearsed = cell.effect is not Effect.OK and any(d.label == cell.worst_case_target for d in disruptions)
    if not worst_case_rehearsed and not source.all_rehearsed(row, cell.scenario, disruptions):
        return cell
    disruption, outcome = _worst(faithful)
    # An impact that was estimated as only `possible` need not occur, so its absence is not reported.
    if outcome.severity.kind < cell.severity.kind and not cell.possible:
        comparison.milder.append(Difference(row.name, cell, disruption, outcome))
    if outcome.severity.kind != cell.severity.kind:
        return cell
    evidence = [_cause(row, disruption, outcome)] if outcome.reason and cell.effect is Effect.STUCK else []
    return replace(cell, basis=Basis.REHEARSED, causes=[*cell.causes, *evidence])


def _worst(observations: Sequence[Observation]) -> Observation:
    return max(observations, key=lambda observation: observation[1].severity)


def _without_lasting_effect(outcome: RehearsedImpact) -> RehearsedImpact:
    return replace(outcome, effect=Effect.OUT if outcome.interrupted else Effect.OK, blocked=False)


def _refuted(
    row: Row, cell: Cell, disruption: RehearsedDisruption, outcome: RehearsedImpact, observations: list[Observation]
) -> Cell:
    """Return the cell of an outcome that is worse than estimated. It has no duration, because none was measured."""
    by_target = cell.by_target
    # If the cell lists the impact of each node or zone, update those for which the rehearsal saw a worse one.
    if by_target is not None:
        by_target = dict(by_target)
        for rehearsed, seen in observations:
            if (
                seen.severity.rank
                > Severity.of(by_target.get(rehearsed.label, TargetImpact(effect=Effect.OK)).effect).rank
            ):
                by_target[rehearsed.label] = TargetImpact(effect=seen.effect, share=seen.share)
    return Cell(
        scenario=cell.scenario,
        effect=outcome.effect,
        share=outcome.share,
        blocked=outcome.blocked,
        worst_case_target=disruption.label,
        allowed_s=cell.allowed_s,
        fault=cell.fault,
        causes=[_cause(row, disruption, outcome), *cell.causes],
        basis=Basis.REHEARSED,
        by_target=by_target,
    )


def _cause(row: Row, disruption: RehearsedDisruption, outcome: RehearsedImpact) -> Cause:
    effect = "lost some of its Ready pods" if outcome.effect is Effect.PART else "lost all of its Ready pods"
    what = f"in the rehearsal with {disruption.label}: {outcome.reason}" if outcome.reason else ""
    return Cause(
        code=CauseCode.SEEN_IN_REHEARSAL,
        object=row.workloads[0] if row.workloads else f"Service {row.name}",
        what=what or f"{effect} in the rehearsal with {disruption.label}",
        owner=row.owner,
    )


def _inherit_outages(rows: Sequence[Row], worse: Sequence[Difference]) -> list[Row]:
    """Return the rows with each outage that the estimate missed passed on to the services that depend on it.

    An outage spreads through all dependencies that are not soft, directly or indirectly, and replaces milder cells of
    the same scenario. Pod failures, rollouts and operations that are merely blocked are not passed on. The changed
    cells are marked as estimated, because the rehearsal did not observe them.
    """
    by_name = {row.name: row for row in rows}
    dependents = defaultdict(list)
    for row in rows:
        for dependency in row.depends_on:
            if dependency.strength is not Strength.SOFT:
                dependents[dependency.service].append((row.name, dependency.strength))
    pending = [
        (difference.row, difference.estimate.scenario)
        for difference in worse
        if not difference.estimate.scenario.traits.hits_one_workload
    ]
    while pending:
        name, scenario = pending.pop()
        failing_cell = next(cell for cell in by_name[name].cells if cell.scenario is scenario)
        if failing_cell.blocked:
            continue
        for dependent, strength in dependents[name]:
            cells = list(by_name[dependent].cells)
            for index, cell in enumerate(cells):
                if cell.scenario is scenario and cell.severity.kind < failing_cell.severity.kind:
                    cells[index] = replace(
                        failing_cell,
                        basis=Basis.ESTIMATED,
                        possible=failing_cell.possible or strength is Strength.INFERRED,
                        chain=[dependent, *(failing_cell.chain or [name])],
                        allowed_s=cell.allowed_s,
                        by_target=None,
                    )
                    by_name[dependent] = replace(by_name[dependent], cells=cells)
                    pending.append((dependent, scenario))
    return [by_name[row.name] for row in rows]
