"""Reads from a timeline where each pod goes, and why some are never replaced."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterator, Sequence
from dataclasses import replace

from evenkeel.base.result.matrix import Scenario
from evenkeel.base.result.prediction import PodMove
from evenkeel.model.impact import diagnosis
from evenkeel.model.simulation.model import Owner, SimulatedPod, Trigger
from evenkeel.model.simulation.registry import controller_for
from evenkeel.model.simulation.timeline import Move, Obstacle, ObstacleKind, Timeline


def read_moves(
    timeline: Timeline, pods: Sequence[SimulatedPod], scenario: Scenario, *, destinations_known: bool
) -> list[PodMove]:
    """Return where each displaced pod goes: pods without a Ready replacement first, then the slowest.

    The timeline must come from a simulation with `exhaustive=True`, which follows every pod to its replacement. `pods`
    are those on the disrupted nodes. The pods of DaemonSets and static pods appear only if they are preempted.
    """
    moves = {move.pod: move for move in _final_moves(timeline)}
    # After a failure, a pod that is never deleted from its dead node has no move in the timeline, but is lost too.
    if not scenario.traits.maintenance:
        for pod in pods:
            if pod.node is not None:
                moves.setdefault(pod, Move(pod, pod.node.name, Trigger.NODE_FAILED))
    described = [
        _describe(move, timeline, scenario, destinations_known)
        for move in moves.values()
        if move.trigger is Trigger.PREEMPTED or controller_for(move.pod.owner).evictable
    ]
    return sorted(described, key=lambda move: (move.ready_s is not None, -(move.ready_s or 0), move.pod))


def _final_moves(timeline: Timeline) -> Iterator[Move]:
    """Yield one move for each displaced pod that was on a node before the disruption.

    If the pod's replacement is displaced too, as in an upgrade, the moves are joined into one that ends where the last
    replacement runs.
    """
    moves = []
    arrivals: dict[tuple[Owner, str], list[Move]] = defaultdict(list)
    for move in timeline.moves:
        # Only a pod that ran before the disruption has a `node`. Any other may be the replacement from an earlier move,
        # which `arrivals` finds by its owner and the node on which it arrived.
        if move.pod.node is not None:
            joined = replace(move)
            moves.append(joined)
        elif earlier := arrivals[move.pod.owner, move.source]:
            joined = earlier.pop()
            joined.destination = move.destination
            joined.ready_s = move.ready_s
        else:
            continue  # the pod was Pending before the disruption
        arrivals[move.pod.owner, move.destination].append(joined)
    yield from moves


def _describe(move: Move, timeline: Timeline, scenario: Scenario, destinations_known: bool) -> PodMove:
    """Return the report's entry for a displaced pod: where and when its replacement is Ready, or why it never is."""
    owner = move.pod.owner
    obstacle = timeline.obstacles.get(owner)
    replaced = move.ready_s is not None
    unschedulable = obstacle is not None and obstacle.kind is ObstacleKind.UNSCHEDULABLE
    preemptor = timeline.preemptors.get(owner) if move.trigger is Trigger.PREEMPTED else None
    return PodMove(
        pod=move.pod.qualified_name,
        workload=owner.reference,
        source=move.source,
        destination=move.destination if destinations_known else "",
        ready_s=None if move.ready_s is None else round(move.ready_s, 1),
        pending=unschedulable and not replaced and not move.destination,
        reason="" if replaced else _reason(obstacle, scenario),
        preempted_by=preemptor.reference if preemptor is not None else "",
    )


def _reason(obstacle: Obstacle | None, scenario: Scenario) -> str:
    """Return why a pod has no Ready replacement."""
    if obstacle is None:
        return "nothing replaces it"
    if obstacle.kind is ObstacleKind.UNSCHEDULABLE:
        return obstacle.detail or "fits on no node"
    cause = diagnosis.obstacle_cause(obstacle, scenario)
    return cause.what if cause.object == obstacle.pod.owner.reference else f"{cause.object} {cause.what}"
