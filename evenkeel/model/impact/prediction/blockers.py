"""Finds what keeps a drain from starting or from ending."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Sequence

from evenkeel.base.result.matrix import Scenario
from evenkeel.base.result.prediction import Blocker, DrainFlag
from evenkeel.model.impact import diagnosis
from evenkeel.model.simulation.builders.pods import NODE_BOUND_KINDS
from evenkeel.model.simulation.model import Cluster, Owner, SimulatedPod
from evenkeel.model.simulation.timeline import Obstacle, ObstacleKind, Timeline


def find_blockers(timelines: Sequence[Timeline], pods: Sequence[SimulatedPod], cluster: Cluster) -> list[Blocker]:
    """Return the workloads of all namespaces that block the drain in any of its variants, the certain ones first.

    `timelines` has one simulation for each variant, which is another order of events or choice of nodes. `pods` are
    those on the drained nodes. A workload also counts if the provider forces its pods out after a deadline. It is only
    a `possible` blocker if some variant avoids it, or if it depends on something unknown.
    """
    pods_by_owner: dict[Owner, list[SimulatedPod]] = defaultdict(list)
    for pod in pods:
        pods_by_owner[pod.owner].append(pod)
    blockers: dict[Owner, Blocker] = {}
    for timeline in timelines:
        moved = {move.pod for move in timeline.moves}
        for owner, obstacle in (timeline.forced | timeline.blocked).items():
            if owner in blockers:
                continue
            blocks_every_variant = all(owner in other.blocked or owner in other.forced for other in timelines)
            forced = owner not in timeline.blocked
            not_evicted = [pod for pod in pods_by_owner[owner] if forced or pod not in moved]
            blockers[owner] = Blocker(
                workload=owner.reference,
                pods=sorted(pod.qualified_name for pod in not_evicted or pods_by_owner[owner]),
                forced=forced,
                possible=not blocks_every_variant or _rests_on_unknowns(obstacle, timeline, cluster),
                causes=diagnosis.blockage_causes(obstacle, timeline, Scenario.DRAIN),
            )
    return sorted(blockers.values(), key=lambda blocker: (blocker.possible, blocker.workload))


def _rests_on_unknowns(obstacle: Obstacle, timeline: Timeline, cluster: Cluster) -> bool:
    """Return whether the blockage depends on something that is not modelled or not read, and so may not happen."""
    owner = obstacle.pod.owner
    replacement = timeline.obstacles.get(owner)
    unschedulable = replacement is not None and replacement.kind is ObstacleKind.UNSCHEDULABLE
    return owner in timeline.unknown_operators or (unschedulable and bool(owner.unmodelled or cluster.unknown_nodes))


def find_drain_flags(pods: Sequence[SimulatedPod]) -> list[DrainFlag]:
    """Return the flags that `kubectl drain` needs for these pods. Static pods need none, because it skips them.

    Source: Kubernetes documentation, "kubectl drain".
    """
    evicted = [pod for pod in pods if pod.owner.kind not in NODE_BOUND_KINDS]
    pods_by_flag = {
        "--force": [pod for pod in evicted if pod.owner.kind == "Pod"],
        "--delete-emptydir-data": [pod for pod in evicted if _has_empty_dir(pod)],
        "--ignore-daemonsets": [pod for pod in pods if pod.owner.kind == "DaemonSet"],
    }
    return [
        DrainFlag(flag=flag, pods=sorted(pod.qualified_name for pod in affected))
        for flag, affected in pods_by_flag.items()
        if affected
    ]


def _has_empty_dir(pod: SimulatedPod) -> bool:
    return any(volume.empty_dir is not None for volume in pod.info.spec.volumes or ())
