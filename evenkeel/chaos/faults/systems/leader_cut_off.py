"""F-47: the old leader lives on, and may still believe that it leads. What it acknowledges after the cut, and the
others never see, would be lost when it joins them again. Clients are on the others' side here, so their writes must
reach its successor."""

from __future__ import annotations

from evenkeel.chaos.context import ExperimentContext
from evenkeel.chaos.faults.fault import Evidence, Victim
from evenkeel.chaos.faults.network.partition import cable, plugged_in
from evenkeel.chaos.faults.systems.leader_node_lost import LeaderNodeLost
from evenkeel.clusters.cluster import Capability
from evenkeel.safety.undo import Undo


class LeaderCutOff(LeaderNodeLost):
    """A stateful system's leader is cut off from the network.

    The cable of its node is pulled. Another member must take over, and the old leader must follow it when the cable is
    plugged in again.
    """

    id = "F-47"
    title = "cut a stateful system's leader off"
    needs = {Capability.NODE_LINK}

    def rollback(self, context: ExperimentContext, victim: Victim) -> Undo:
        return plugged_in(context, victim)

    def evidence(self, context: ExperimentContext, victim: Victim) -> Evidence:
        return {**self.led_by(context), **cable(context, victim)}

    def inject(self, context: ExperimentContext, victim: Victim) -> None:
        context.cluster.link_down(victim.node)
