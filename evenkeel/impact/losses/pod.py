"""A pod ends without warning: killed, deleted, out of memory."""

from __future__ import annotations

from evenkeel.impact import causes, leaders
from evenkeel.impact.backend import LISTENS_S, Backend, Member
from evenkeel.impact.estimate import NOTHING, Estimate, out, part, stuck, worst
from evenkeel.impact.replacement import refused_by
from evenkeel.impact.world import World


def estimate(backend: Backend, world: World) -> Estimate:
    """The pod leaves its Services at once, and its controller makes another."""
    if len(backend.members) > 1 and backend.interchangeable:
        return NOTHING
    return worst(_of(member, backend, world) for member in backend.members)


def _of(member: Member, backend: Backend, world: World) -> Estimate:
    lost, count = f"Pod {member.name}" if member.pod is not None else "", len(backend.members)
    if count == 1:
        if member.workload is None:
            return stuck(lost, causes.unmanaged(member))
        if webhook := refused_by(member, world.snapshot):
            return stuck(lost, causes.needs_itself(webhook))
        return out(member.starts_s, lost, causes.alone(member))
    if (led := leaders.of(member, world.snapshot)) is not None:
        return led.one_killed(member, count, lost)
    if backend.local and not backend.checked and len(backend.by_node.get(member.node, ())) == 1:
        return part(member.starts_s, 1 / len(backend.by_node), lost, causes.unasked(member))
    if member.workload is not None and not member.probed:
        return part(LISTENS_S, 1 / count, lost, causes.unprobed(member))
    return NOTHING
