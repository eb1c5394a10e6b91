"""A node is emptied for maintenance: its pods are evicted, as far as disruption budgets let them go."""

from __future__ import annotations

from collections.abc import Sequence

from msgspec.structs import replace

from evenkeel.impact import causes
from evenkeel.impact.backend import LISTENS_S, Backend, Member
from evenkeel.impact.estimate import NOTHING, Estimate, part, stuck, worst
from evenkeel.impact.replacement import after_eviction, claimed, stranded
from evenkeel.impact.world import World
from evenkeel.kube.objects.policy import PodDisruptionBudget
from evenkeel.kube.quantities import Malformed
from evenkeel.result.matrix import Cause, Effect
from evenkeel.snapshot.snapshot import Snapshot, remembered
from evenkeel.snapshot.views import budgets
from evenkeel.snapshot.views.workloads import Workload


def estimate(backend: Backend, world: World) -> Estimate:
    """The node whose drain hurts most. On manifests all pods may be on one."""
    count, snapshot = len(backend.members), world.snapshot
    if len(backend.by_node) > 1 and backend.interchangeable and not any(map(_blocking, backend.makers)):
        return NOTHING
    if snapshot.live:
        return worst(_drained(node, members, count, snapshot) for node, members in backend.by_node.items())
    found = _drained("", backend.members, count, snapshot)
    return replace(found, possible=found.possible or (count > 1 and found.effect is Effect.OUT))


def _drained(node: str, members: Sequence[Member], count: int, snapshot: Snapshot) -> Estimate:
    members = [member for member in members if member.kind != "DaemonSet"]  # `kubectl drain` leaves them where they are
    if not members:
        return NOTHING
    lost, first = f"Node {node}" if node else "", members[0]
    for member in members:
        if member.workload is not None and (blocking := _blocking(member.workload)):
            return stuck(lost, blocking)
    if len(members) < count:
        for member in members:
            if not member.probed:
                return part(LISTENS_S, len(members) / count, lost, causes.unprobed(member))
        return NOTHING
    if any(member.workload is None for member in members):
        return stuck(lost, causes.unmanaged(first))
    for member in members:
        volume, local = claimed(member, snapshot)
        if local:
            return stuck(lost, causes.on_the_node(member, volume))
    if node and not snapshot.namespace and all(id(member.pod) in stranded(snapshot, [node]) for member in members):
        return stuck(lost, causes.no_room(first))
    if any(_keeps_some(budget, snapshot) for m in members if m.workload is not None for budget in m.workload.budgets):
        snapshot.require_cluster()  # harmless only if the replacements fit
        return NOTHING
    why = causes.alone(first) if count == 1 else causes.unguarded(first)
    return after_eviction(members, lost, why)


@remembered
def _blocking(workload: Workload) -> Cause | None:
    """The disruption budget that blocks every eviction of the workload's pods, if there is one."""
    for budget in workload.budgets:
        room = workload.snapshot.derive(budgets.room, budget)
        if room is not None and room.wrong:
            return causes.keeps_all(budget, room.wrong)
    return None


def _keeps_some(budget: PodDisruptionBudget, snapshot: Snapshot) -> bool:
    """Whether a pod may only go when enough others are Ready: with one pod and maxUnavailable 1 it may at once."""
    try:
        return budgets.desired_healthy(budget, snapshot.derive(budgets.replicas, budget)) > 0
    except Malformed:
        return True
