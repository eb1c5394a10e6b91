"""F-14: the member's process ends, its data directory is gone, and the others are told to forget it. Healing is what an
operator does: a new member is added as a learner, fills itself from the leader, and is promoted."""

from __future__ import annotations

from evenkeel.chaos.context import ExperimentContext
from evenkeel.chaos.faults import static_pods
from evenkeel.chaos.faults.etcd import member_replacement
from evenkeel.chaos.faults.fault import Evidence, Victim
from evenkeel.safety.undo import Undo, rollback


class EtcdMemberLoss(member_replacement.MemberLost):
    """A member of etcd is lost for good.

    Its data is gone and the others forget it. They must go on without it, and a new member take its place without
    anybody noticing.
    """

    id = "F-14"
    title = "lose a member of etcd for good"
    targets = {"follower": "one that follows", "leader": "the one that leads"}
    observe_s = (5, 20)
    healthy_within_s = 240
    needs = static_pods.NEEDS

    def rollback(self, context: ExperimentContext, victim: Victim) -> Undo:
        text, arguments = f"give etcd a new member on {victim.node}", member_replacement.arguments(victim)
        return rollback(member_replacement.replace_member, text, context.cluster, arguments)

    def evidence(self, context: ExperimentContext, victim: Victim) -> Evidence:
        """Also the directory that the member's log is in."""
        data = member_replacement.inode(context.cluster, victim.node)
        return {**super().evidence(context, victim), f"data of etcd on {victim.node}": data}

    def inject(self, context: ExperimentContext, victim: Victim) -> None:
        static_pods.hold(context.cluster, victim.node, static_pods.API_SERVER, "etcd")
        member_replacement.lose(context.cluster, victim.node)
        member_replacement.forget(context.cluster, victim.node, victim.uid)
