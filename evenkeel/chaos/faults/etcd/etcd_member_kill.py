"""F-13: SIGKILL to the process of the static pod, in its node."""

from __future__ import annotations

from evenkeel.chaos.context import ExperimentContext
from evenkeel.chaos.faults import restarts, static_pods
from evenkeel.chaos.faults.etcd import members
from evenkeel.chaos.faults.fault import Evidence, Observation, Step, Victim
from evenkeel.chaos.observing.observer import Watched
from evenkeel.clusters.cluster import Capability


class EtcdMemberKill(members.MemberHit):
    """A member of etcd is killed.

    The one that leads, unless told otherwise. The others elect another leader, and the kubelet restarts the one that
    was killed.
    """

    id = "F-13"
    title = "kill a member of etcd"
    targets = {"leader": "the one that leads", "follower": "one that follows"}
    needs = {Capability.NODE_EXEC}
    watches_leaders = True

    def watches(self, context: ExperimentContext) -> list[Watched]:
        return [members.watched(context)]

    def evidence(self, context: ExperimentContext, victim: Victim) -> Evidence:
        seen = members.leadership(context.cluster, avoid=victim.nodes)
        process = members.process(context.cluster, victim.node)
        return {f"etcd's process on {victim.node}": process, "etcd leader": seen.leader, "etcd term": seen.term}

    def proven(self, victim: Victim, before: Evidence, after: Evidence) -> bool:
        """The process must be another; and where it led, somebody must lead in a later term."""
        process = f"etcd's process on {victim.node}"
        led, leads = before["etcd leader"] == victim.node, after["etcd leader"] != members.NOBODY
        elected = leads and after["etcd term"] > before["etcd term"]
        return bool(after[process] != before[process] and (elected or not led))

    def inject(self, context: ExperimentContext, victim: Victim) -> None:
        static_pods.kill(context.cluster, victim, "etcd")

    def steps(self, seen: Observation) -> list[Step]:
        must = members.WATCHED if seen.victim.leads else ""
        what = "etcd has elected a leader"
        election = Step("acted", members.elected(seen), "takeover", what, subject="etcd", looks=must)
        return [election, *restarts.of_static_pod(seen)]
