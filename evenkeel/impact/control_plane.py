"""What a loss costs what all services need: the API, and the controllers that replace lost pods.

Both functions raise `NotApplicable` where a provider runs the control plane or the loss can't touch it, and
`Unreadable` where it can't be seen.
"""

from __future__ import annotations

from collections import Counter

from evenkeel.audit.system import balancers
from evenkeel.impact.causes import of_cluster
from evenkeel.impact.estimate import NOTHING, Estimate, out, stuck, worst
from evenkeel.impact.world import World
from evenkeel.result.matrix import Cause, Scenario
from evenkeel.snapshot.snapshot import NotApplicable, Unreadable
from evenkeel.snapshot.views.control_plane import API_SERVER, CONTROLLER_MANAGER, ETCD, SCHEDULER, ControlPlane

ELECTION_S = 3.0
"""Until etcd's members have another leader, at most; 0.5 to 3.4 s were measured."""

TAKEOVER_S = 4.0
"""Until another load balancer has the address: VRRP waits for three advertisements, one a second, and a moment more."""


def api(loss: Scenario, world: World) -> Estimate:
    """Changes need a majority of etcd's members."""
    plane = ControlPlane(world.snapshot, world.profile)
    servers = [pod for pod in plane.pods(API_SERVER) if pod.ready]
    members = [pod for pod in plane.pods(ETCD) if pod.ready] or servers
    zones = _zones(plane, loss)
    match loss:
        case Scenario.POD:
            return out(ELECTION_S, f"Pod {servers[0].name}", _few(1)) if len(servers) == 1 else NOTHING
        case Scenario.ROLLOUT:
            raise NotApplicable("the API servers change with an upgrade")
        case Scenario.BALANCER:
            return _balanced(world)
        case Scenario.DRAIN:
            return NOTHING  # static pods stay
        case Scenario.ZONE:
            places = Counter(f"Zone {zones.get(pod.spec.node_name, '')}" for pod in members)
        case _:
            places = Counter(f"Node {pod.spec.node_name}" for pod in members)
    return worst(_lost(place, gone, len(members)) for place, gone in places.items())


def _zones(plane: ControlPlane, loss: Scenario) -> dict[str, str]:
    """By control-plane node."""
    zones = {node.name: node.zone for node in plane.nodes}
    if loss is Scenario.ZONE and len(set(zones.values())) < 2:
        raise NotApplicable("the control-plane nodes are in one zone")
    return zones


def _lost(place: str, gone: int, members: int) -> Estimate:
    if members - gone > members // 2:
        return out(ELECTION_S, place, of_cluster("etcd", "elects another leader, and takes no changes meanwhile"))
    if gone == 1:
        return stuck(place, _few(members))
    what, remedy = f"has most of its members in {place}", "Spread the control-plane nodes over three zones"
    return stuck(place, of_cluster("etcd", what, remedy, "SYS-14"))


def _few(members: int) -> Cause:
    what = f"has {members} member(s) of etcd: without one of them there is no majority"
    return of_cluster("the control plane", what, "Run three control-plane nodes", "SYS-01", "SYS-09")


def _balanced(world: World) -> Estimate:
    """One of the load balancers that clients go through. Raises `Unreadable` where none can be seen."""
    machines, serving = balancers.outside(world.snapshot)
    found = [serving] if machines else list(balancers.inside(world.snapshot).values())
    if not found:
        if "SYS-32" in world.profile.statements:
            return NOTHING
        raise Unreadable("the load balancer in front of the API servers can't be seen")
    fewest = min(found, key=len)
    if len(fewest) > 1:
        taken = of_cluster("another load balancer", "takes over the address after three missed advertisements")
        return out(TAKEOVER_S, f"Load balancer {fewest[0]}", taken)
    remedy = "Run two load balancers for the API, with a virtual IP address"
    alone = of_cluster("balancers", "in front of the API servers: there is only one", remedy, "SYS-32")
    return stuck(f"Load balancer {', '.join(fewest)}".strip(), alone)


def controllers(loss: Scenario, world: World) -> Estimate:
    """Where another controller-manager or scheduler takes over nobody notices: it does so within its Lease."""
    if loss in (Scenario.BALANCER, Scenario.ROLLOUT):
        raise NotApplicable("it does not change them")
    plane = ControlPlane(world.snapshot, world.profile)
    for component in (CONTROLLER_MANAGER, SCHEDULER):
        nodes = {pod.spec.node_name for pod in plane.pods(component) if pod.ready}
        zones = _zones(plane, loss)
        places = {zones[node] for node in nodes if node in zones} if loss is Scenario.ZONE else nodes
        if len(places) < 2 and loss not in (Scenario.POD, Scenario.DRAIN):  # after those it is soon there again
            what = "runs once: while it is gone no lost pod is replaced"
            alone = of_cluster(component, what, "Run three control-plane nodes", "SYS-01", "SYS-02")
            return stuck(f"Node {', '.join(nodes)}".strip(), alone)
    return NOTHING
