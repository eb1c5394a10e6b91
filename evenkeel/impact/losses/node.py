"""Nodes lose power: one, a whole zone of them, or a control-plane node."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Collection, Iterable, Mapping, Sequence

from msgspec.structs import replace

from evenkeel.audit.application.spread import one_a_node, rules
from evenkeel.impact import causes, leaders
from evenkeel.impact.backend import Backend, Member, zones_of_nodes
from evenkeel.impact.estimate import FOR_EVER, NOTHING, Estimate, out, part, stuck, worst
from evenkeel.impact.replacement import after_node
from evenkeel.impact.world import World
from evenkeel.kube.objects.cluster import Node
from evenkeel.snapshot.snapshot import NotApplicable, Snapshot
from evenkeel.snapshot.views.workloads import Workload


def estimate(backend: Backend, world: World) -> Estimate:
    """The node whose loss hurts most. Until it counts as lost its pods are sent requests; then they are replaced."""
    if not world.snapshot.live:
        return _planned(backend, world, "node")
    places = _candidates(backend.by_node, world.leading, backend)
    return worst(_lost("node", node, [node], members, backend, world) for node, members in places)


def of_zone(backend: Backend, world: World) -> Estimate:
    """The zone whose loss hurts most."""
    if not world.snapshot.live:
        return _planned(backend, world, "zone")
    zones = world.snapshot.derive(_nodes_by_zone)
    if len(zones) < 2:
        raise NotApplicable("the cluster has fewer than two zones")
    places = _candidates(backend.by_zone, world.snapshot.derive(zones_of_nodes).get(world.leading, ""), backend)
    return worst(_lost("zone", zone, zones[zone], members, backend, world) for zone, members in places)


def of_master(backend: Backend, world: World) -> Estimate:
    """Only pods on control-plane nodes go with one."""
    masters = world.snapshot.derive(_masters)
    if not masters:
        raise NotApplicable("there is no control-plane node to be seen")
    places = ((node, members) for node, members in backend.by_node.items() if node in masters)
    return worst(_lost("node", node, [node], members, backend, world) for node, members in places)


def _candidates(
    places: Mapping[str, list[Member]], leading: str, backend: Backend
) -> Iterable[tuple[str, list[Member]]]:
    """The nodes or zones whose loss may hurt most. Of interchangeable pods that is the one with most of them, unless
    the leading controller-manager is in one: that loss is noticed later.
    """
    if places and backend.interchangeable and leading not in places:
        return [max(places.items(), key=lambda place: len(place[1]))]
    return places.items()


def _nodes_by_zone(snapshot: Snapshot) -> dict[str, set[str]]:
    found: dict[str, set[str]] = defaultdict(set)
    for node in snapshot.of(Node):
        if node.zone:
            found[node.zone].add(node.name)
    return found


def _masters(snapshot: Snapshot) -> set[str]:
    return {node.name for node in snapshot.of(Node) if node.control_plane} if snapshot.live else set()


def _lost(
    place: str, name: str, gone: Collection[str], members: Sequence[Member], backend: Backend, world: World
) -> Estimate:
    """These members go with their node or zone. Without a name: on manifests, which don't show where pods will be."""
    lost, first, count = f"{place.capitalize()} {name}" if name else "", members[0], len(backend.members)
    led = leaders.of(first, world.snapshot)
    if len(members) < count and (led is None or led.agree(count - len(members), count)):
        noticed_s = world.profile.access_detection_s if backend.local else world.noticed_s(gone)
        unheard = part(noticed_s, len(members) / count, lost, causes.noticed_late(noticed_s))
        return unheard if led is None else worst([unheard, led.silent(first, lost)])
    seconds, why = min((after_node(member, gone, world) for member in members), key=lambda found: found[0])
    if len(members) < count:
        shared = causes.without_majority(first)
    elif count == 1:
        shared = causes.alone(first)
    else:
        shared = causes.together(first, place) if name else causes.unspread(first, place)
    found = [shared, *([why] if why else [])]
    return stuck(lost, *found) if seconds == FOR_EVER else out(seconds, lost, *found)


def _planned(backend: Backend, world: World, place: str) -> Estimate:
    """On manifests: what the scheduler may do. It keeps to a soft rule as long as there is room."""
    if len(backend.members) > 1 and any(_apart(workload, place) for workload in backend.workloads):
        return _lost(place, "", (), backend.members[:1], backend, world)
    if not backend.members:
        return NOTHING
    return replace(_lost(place, "", (), backend.members, backend, world), possible=len(backend.members) > 1)


def _apart(workload: Workload, place: str) -> bool:
    """Whether something keeps its pods from all being on one node, or in one zone."""
    if workload.kind == "DaemonSet" or (place == "node" and one_a_node(workload)):
        return True
    return any(rule.own and rule.term.topology_key == causes.KEYS[place] for rule in rules(workload))
