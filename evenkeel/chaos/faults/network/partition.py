"""F-17: packets vanish, so nothing is refused: every client waits until a timeout of its own. Who was cut off still
believes to lead until it can't renew its Lease, and must have stopped by the time that somebody else begins."""

from __future__ import annotations

from collections.abc import Mapping

import msgspec

from evenkeel.chaos.context import ExperimentContext
from evenkeel.chaos.faults import workers
from evenkeel.chaos.faults.etcd import etcd
from evenkeel.chaos.faults.fault import Evidence, NoVictimError, Victim
from evenkeel.clusters.cluster import Capability, Cluster, Direction
from evenkeel.safety.undo import Undo, rollback, undoes

CABLE = "Cable"  # the kind of a victim that is one node, unplugged
DIRECTIONS: Mapping[str, Direction] = {"Network": Direction.BOTH, "Inbound": Direction.IN}


class Partition(workers.MastersHit):
    """A part of the network is cut off.

    A worker, a master, the leading master or a whole zone: packets to and from it vanish, or those of one direction.
    Nobody may be missed for long, nobody may lead twice, and everything must be as before when the packets flow again.
    """

    id = "F-17"
    title = "cut a part of the network off"
    targets = {
        "worker": "the worker that runs most pods of the application: its cable is pulled",
        "leader": "the master that leads etcd, from everybody else",
        "minority-master": "a master that does not lead etcd, from everybody else",
        "halves": "the zone of the master that leads etcd, from the other zones; its nodes go on talking to each other",
        "one-way": "the master that leads etcd: what it sends arrives, what is sent to it does not",
    }
    observe_s = (8, 120)
    healthy_within_s = 60
    settle_s = 12
    needs = {Capability.NODE_LINK, Capability.PARTITION}

    def choose(self, context: ExperimentContext, target: str) -> Victim:
        if target == "worker":
            return msgspec.structs.replace(workers.busiest(context), kind=CABLE)
        master = workers.master(context, leads=target != "minority-master")
        if target == "halves":
            return workers.masters(context, _zone(context, master.name), master.name, "Network")
        return msgspec.structs.replace(master, kind="Inbound" if target == "one-way" else "Network")

    def rollback(self, context: ExperimentContext, victim: Victim) -> Undo:
        if victim.kind == CABLE:
            return plugged_in(context, victim)
        return rollback(rejoin, f"let {victim.name} talk to the others again", context.cluster)

    def evidence(self, context: ExperimentContext, victim: Victim) -> Evidence:
        """Of a cable: whether it is plugged in. Else what the rules swallowed, and whom the others follow now.

        Only the others are asked, before the cut as well: right after it nothing has been swallowed yet, and a member
        that is cut off answers neither yes nor no until the time for a proof is over.
        """
        if victim.kind == CABLE:
            return cable(context, victim)
        return {_swallowed(victim): context.cluster.vanished(), **etcd.evidence(context, avoid=victim.nodes)}

    def proven(self, victim: Victim, before: Evidence, after: Evidence) -> bool:
        """Packets must have vanished; and where etcd's leader was cut off, the others must follow another one."""
        if victim.kind == CABLE:
            return super().proven(victim, before, after)
        swallowed = _swallowed(victim)
        return after[swallowed] > before[swallowed] and etcd.follows_another(before, after, victim.nodes)

    def inject(self, context: ExperimentContext, victim: Victim) -> None:
        if victim.kind == CABLE:
            context.cluster.link_down(victim.node)
        else:
            context.cluster.isolate(victim.nodes, DIRECTIONS[victim.kind])


def cable(context: ExperimentContext, victim: Victim) -> Evidence:
    return {f"cable of {victim.node}": "plugged in" if context.cluster.link_is_up(victim.node) else "pulled"}


def plugged_in(context: ExperimentContext, victim: Victim) -> Undo:
    return rollback(plug_in, f"plug {victim.node} in again", context.cluster, {"node": victim.node})


def _swallowed(victim: Victim) -> str:
    return f"packets swallowed around {victim.node}"


def _zone(context: ExperimentContext, master: str) -> list[str]:
    """Every node of a master's zone. Raises `NoVictimError` where there is no other zone."""
    everyone = context.cluster.nodes()
    zone = next(n.zone for n in everyone if n.name == master)
    inside = sorted(n.name for n in everyone if n.zone == zone)
    if not zone or len(inside) == len(everyone):
        raise NoVictimError(f"{context.cluster.name} has no second zone that {master}'s could be cut off from")
    return inside


@undoes
def plug_in(cluster: Cluster, node: str) -> None:
    """Plug the node's cable in; plugged in already is fine."""
    cluster.link_up(node)


@undoes
def rejoin(cluster: Cluster) -> None:
    """Let everybody talk to everybody; nobody cut off is fine."""
    cluster.rejoin()
