"""F-46: the others hear nothing more of the leader. What it had acknowledged and not yet written to its disk is gone,
unless another member has it."""

from __future__ import annotations

from evenkeel.chaos.context import ExperimentContext
from evenkeel.chaos.faults import workers
from evenkeel.chaos.faults.fault import Evidence, Victim
from evenkeel.chaos.faults.systems.leader_node_lost import LeaderNodeLost
from evenkeel.clusters.cluster import Capability
from evenkeel.safety.undo import Undo


class LeaderPowerCut(LeaderNodeLost):
    """The node of a stateful system's leader loses power.

    Another member must take over, with everything that was acknowledged. The node comes back afterwards, and the member
    on it must join the others again.
    """

    id = "F-46"
    title = "cut the power of a stateful system's leader"
    needs = {Capability.NODE_POWER}

    def rollback(self, context: ExperimentContext, victim: Victim) -> Undo:
        return workers.switched_on(context, victim)

    def evidence(self, context: ExperimentContext, victim: Victim) -> Evidence:
        return {**self.led_by(context), **workers.boots(context, victim)}

    def inject(self, context: ExperimentContext, victim: Victim) -> None:
        context.cluster.power_off(victim.node)
