"""F-09: what a zone is, the provider says. In the worst one the leaders fall together with a part of the application,
so that nobody notices the dead worker before there is a new controller-manager."""

from __future__ import annotations

from collections import defaultdict

from evenkeel.chaos.context import ExperimentContext
from evenkeel.chaos.faults.etcd import etcd
from evenkeel.chaos.faults.fault import NoVictimError, Victim
from evenkeel.chaos.faults.workers import MastersHit, PowerCut, masters, with_replicas


class ZoneOutage(MastersHit, PowerCut):
    """A zone loses power.

    Every node of it at once, masters and workers. Target leader is the zone of the master that leads etcd, target
    follower another one.
    """

    id = "F-09"
    title = "cut the power of a zone"
    targets = {
        "leader": "the zone of the master that leads etcd",
        "follower": "of the others, the one that runs most pods of the application",
    }
    observe_s = (8, 460)
    healthy_within_s = 240
    soaks = True
    replaced_in_time = False

    def choose(self, context: ExperimentContext, target: str) -> Victim:
        zones: dict[str, list[str]] = defaultdict(list)
        for node in context.cluster.nodes():
            if node.zone:
                zones[node.zone].append(node.name)
        if len(zones) < 2:
            raise NoVictimError(
                f"{context.cluster.name} has {len(zones)} zone(s): losing the only one loses everything"
            )
        leader = etcd.leadership(context).leader
        wanted = {zone: sorted(nodes) for zone, nodes in zones.items() if (leader in nodes) == (target == "leader")}
        if not wanted:
            raise NoVictimError(f"etcd is led by {leader!r}, which is in none of the zones {', '.join(sorted(zones))}")
        found = [
            with_replicas(context, masters(context, nodes, leader, "Zone", zone)) for zone, nodes in wanted.items()
        ]
        return min(found, key=lambda victim: (-victim.replicas, victim.name))
