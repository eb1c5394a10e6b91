"""F-47: the network link of the leader's node goes down. The old leader keeps running, unaware of a successor.

Writes that only the old leader acknowledged would be lost when it rejoins. Clients are on the side of the other members
here, so their writes must reach the new leader.
"""

from __future__ import annotations

from evenkeel.chaos.context.experiment_context import ExperimentContext
from evenkeel.chaos.faults.fault import Evidence, Fault, Persistence
from evenkeel.chaos.faults.fault_checks import Eventually
from evenkeel.chaos.faults.network.partition import link_evidence, link_up_rollback
from evenkeel.chaos.faults.requirements import Requirements
from evenkeel.chaos.faults.systems import leader_node_failure, stateful
from evenkeel.chaos.faults.victim import Victim
from evenkeel.chaos.safety.rollback import Rollback
from evenkeel.kube.clusters.cluster import Capability


class LeaderCutOff(Fault):
    """A stateful system's leader is cut off from the network.

    The link of its node goes down. Another member must take over, and the old leader must follow it when the link is up
    again.
    """

    id = "F-47"
    title = "cut a stateful system's leader off"
    variants = stateful.VARIANTS
    requirements = Requirements(
        capabilities={Capability.NODE_LINK},
        permissions=stateful.PERMISSIONS,
        why_not_applicable=stateful.why_not_applicable,
    )
    disruption = leader_node_failure.DISRUPTION
    timing = stateful.TIMING
    observers = leader_node_failure.OBSERVERS
    checks = (Eventually(leader_node_failure.check_members_rejoin, "return"), *stateful.CHECKS)
    persistence = Persistence(lambda context, victim: not context.cluster.link_is_up(victim.node))

    def select(self, context: ExperimentContext, variant: str) -> Victim:
        return stateful.select_leader(context, variant)

    def inject(self, context: ExperimentContext, victim: Victim) -> None:
        context.cluster.link_down(victim.node)

    def evidence(self, context: ExperimentContext, victim: Victim) -> Evidence:
        return {**stateful.leader_evidence(context), **link_evidence(context, victim)}

    def verify(self, victim: Victim, before: Evidence, after: Evidence) -> bool:
        return leader_node_failure.leader_node_changed(victim, before, after)

    def rollback(self, context: ExperimentContext, victim: Victim) -> Rollback:
        return link_up_rollback(context, victim)
