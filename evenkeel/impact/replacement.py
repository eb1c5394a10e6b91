"""When somebody else serves for a pod whose node is gone."""

from __future__ import annotations

from collections.abc import Collection, Sequence
from math import isinf

from msgspec.structs import replace

from evenkeel.audit.system.capacity import homeless, load, requests
from evenkeel.audit.system.webhooks import blocks_its_own_pods
from evenkeel.impact import causes
from evenkeel.impact.backend import Member
from evenkeel.impact.estimate import FOR_EVER, NOTHING, Estimate, out
from evenkeel.impact.world import DETACHED_S, World
from evenkeel.kube import selectors
from evenkeel.kube.objects.storage import PersistentVolume, PersistentVolumeClaim
from evenkeel.result.matrix import Cause
from evenkeel.snapshot.snapshot import Snapshot, Unreadable

ANYWHERE = {"ReadWriteMany", "ReadOnlyMany"}
SLOW_START_S = 10.0  # a drain starts many pods at once, perhaps on nodes that must pull their images


def after_node(member: Member, lost: Collection[str], world: World) -> tuple[float, Cause | None]:
    """Seconds since the nodes died, and what takes longest; `FOR_EVER` when somebody has to mend it first."""
    if member.workload is None:
        return FOR_EVER, causes.unmanaged(member)
    if member.kind == "DaemonSet":
        return FOR_EVER, causes.daemon(member)
    if member.kind == "StatefulSet":
        return FOR_EVER, causes.stateful(member)
    tolerated = world.tolerated_s(member.spec)
    if isinf(tolerated):
        return FOR_EVER, causes.tolerated_long(member, tolerated)
    volume, local = claimed(member, world.snapshot)
    if local:
        return FOR_EVER, causes.on_the_node(member, volume)
    # One namespace does not show free capacity. It is an outage either way, and `World.assumed` says so.
    if not world.snapshot.namespace and id(member.pod) in stranded(world.snapshot, lost):
        return FOR_EVER, causes.no_room(member)
    if webhook := refused_by(member, world.snapshot):
        return FOR_EVER, causes.needs_itself(webhook)
    seconds = world.noticed_s(lost) + tolerated + member.starts_s
    if volume:
        return seconds + DETACHED_S, causes.attached(member, volume)
    return seconds, causes.tolerated_long(member, tolerated) if tolerated else None


def after_eviction(members: Sequence[Member], lost: str, cause: Cause) -> Estimate:
    """Estimate the outage between the graceful deletion of a service's last pods and its first Ready replacement.

    A pod that serves while it terminates can bridge the gap. That is a race, so it is `ok` only with a wide margin.
    """
    gap = out(min(member.starts_s - _overlap_s(member) for member in members), lost, cause)
    if gap is not NOTHING or any(map(_outlasts_a_slow_start, members)):
        return gap
    return replace(out(min(member.starts_s for member in members), lost, cause), possible=True)


def _overlap_s(member: Member) -> float:
    """A StatefulSet creates the replacement when the old pod is gone; other controllers do so at once."""
    return 0 if member.kind in ("", "StatefulSet") else member.serves_on_s


def _outlasts_a_slow_start(member: Member) -> bool:
    return _overlap_s(member) >= max(2 * member.starts_s, member.starts_s + SLOW_START_S)


def refused_by(member: Member, snapshot: Snapshot) -> str:
    """The webhook that must agree to each such pod, and is served by nobody else; empty where none can be seen."""
    if member.workload is None:
        return ""
    try:
        known = snapshot.derive(blocks_its_own_pods)
    except Unreadable:
        return ""
    for service in member.workload.services:
        found = known.get((service.namespace, service.name))
        if found is not None and selectors.matches_all(found[1].object_selector, member.workload.pod_labels):
            return found[0].reference
    return ""


def fits(member: Member, snapshot: Snapshot) -> bool:
    """Whether some node has room for one more such pod beside those that run. True where that can't be seen."""
    if member.pod is None:
        return True
    pod, needs = member.pod, requests(member.pod)
    return any(room.takes(pod, needs) for room in snapshot.derive(load).rooms.values())


def stranded(snapshot: Snapshot, lost: Collection[str]) -> frozenset[int]:
    """Pods that fit on no node that is left, by identity."""
    known = snapshot.derive(_stranded)
    key = frozenset(lost)
    if key not in known:
        known[key] = frozenset(map(id, homeless(snapshot, *lost)))
    return known[key]


def _stranded(snapshot: Snapshot) -> dict[frozenset[str], frozenset[int]]:
    """What `stranded` has found so far."""
    snapshot.derive(load)  # all of it is made from this, also for whoever asks later
    return {}


def claimed(member: Member, snapshot: Snapshot) -> tuple[str, bool]:
    """A volume that only one node at a time can have, and whether it lives on that node; "" for none."""
    if member.workload is None:
        return "", False
    for volume in member.workload.spec.volumes or ():
        if volume.persistent_volume_claim is None:
            continue
        name = volume.persistent_volume_claim.claim_name
        claim = snapshot.named(PersistentVolumeClaim, member.workload.namespace, name)
        if claim is None or ANYWHERE.intersection(claim.spec.access_modes or ()):
            continue
        found = snapshot.named(PersistentVolume, "", claim.spec.volume_name)
        return volume.name, found is not None and (found.spec.local is not None or found.spec.host_path is not None)
    return "", False
