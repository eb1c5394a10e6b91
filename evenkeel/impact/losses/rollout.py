"""A new version is rolled out, or the pods are restarted in turn."""

from __future__ import annotations

from evenkeel.audit.application import singletons
from evenkeel.audit.application.rollout import rollout
from evenkeel.impact import causes
from evenkeel.impact.backend import LISTENS_S, Backend, Member
from evenkeel.impact.estimate import NOTHING, Estimate, out, part, stuck, worst
from evenkeel.impact.replacement import after_eviction, fits
from evenkeel.impact.world import World
from evenkeel.kube.quantities import Malformed
from evenkeel.snapshot.views.workloads import Workload


def estimate(backend: Backend, world: World) -> Estimate:
    """Of several workloads behind one Service only one is updated at a time."""
    return worst(_updated(members[-1], workload, backend, world) for workload, members in backend.makers.items())


def _updated(member: Member, workload: Workload, backend: Backend, world: World) -> Estimate:
    count = len(backend.members)
    try:
        plan = rollout(workload)
    except Malformed:
        plan = None  # as of kinds without one
    if plan is not None and plan.surge and not plan.unavailable and not fits(member, world.snapshot):
        return stuck("", causes.no_room_beside(member))
    own = len(backend.makers[workload])
    if own == count:
        if plan is not None and plan.wrong and plan.unavailable >= plan.replicas:
            harmful = plan.replicas == 1 and singletons.harm(workload)
            why = causes.stops_the_only_one(member, plan) if harmful else causes.stops_all(member, plan.wrong)
            recreated = plan.path == "spec.strategy.type"
            return out(member.starts_s, "", why) if recreated else after_eviction([member], "", why)
        if count == 1 and workload.kind in ("StatefulSet", "DaemonSet"):
            return out(member.starts_s, "", causes.alone(member))
    if workload.kind == "DaemonSet" and backend.local and not backend.checked:
        return part(member.starts_s * own, 1 / count, "", causes.unasked(member))
    if member.probed:
        return NOTHING
    late = causes.unprobed(member)
    return out(LISTENS_S, "", late) if count == 1 else part(LISTENS_S, 1 / count, "", late)
