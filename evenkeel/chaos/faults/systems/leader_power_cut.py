"""F-46: the leader's node loses power. A write that is not yet on its disk survives only on another member."""

from __future__ import annotations

import dataclasses

from evenkeel.chaos.context.experiment_context import ExperimentContext
from evenkeel.chaos.faults import node_failures
from evenkeel.chaos.faults.fault import Evidence, Fault
from evenkeel.chaos.faults.fault_checks import Eventually
from evenkeel.chaos.faults.requirements import Requirements
from evenkeel.chaos.faults.systems import leader_node_failure, stateful
from evenkeel.chaos.faults.victim import Victim
from evenkeel.chaos.safety.rollback import Rollback
from evenkeel.kube.clusters.cluster import Capability


class LeaderPowerCut(Fault):
    """The node of a stateful system's leader loses power.

    Another member must take over, with every acknowledged write. The node comes back afterwards, and its member must
    rejoin.
    """

    id = "F-46"
    title = "cut the power of a stateful system's leader"
    variants = stateful.VARIANTS
    requirements = Requirements(
        capabilities={Capability.NODE_POWER},
        permissions=stateful.PERMISSIONS,
        why_not_applicable=stateful.why_not_applicable,
    )
    disruption = dataclasses.replace(leader_node_failure.DISRUPTION, footprints=node_failures.power_footprints)
    timing = stateful.TIMING
    observers = leader_node_failure.OBSERVERS
    checks = (Eventually(leader_node_failure.check_members_rejoin, "return"), *stateful.CHECKS)
    persistence = node_failures.POWERED_OFF

    def select(self, context: ExperimentContext, variant: str) -> Victim:
        return stateful.select_leader(context, variant)

    def inject(self, context: ExperimentContext, victim: Victim) -> None:
        context.cluster.power_off(victim.node)

    def evidence(self, context: ExperimentContext, victim: Victim) -> Evidence:
        return {**stateful.leader_evidence(context), **node_failures.boot_ids(context, victim)}

    def verify(self, victim: Victim, before: Evidence, after: Evidence) -> bool:
        return leader_node_failure.leader_node_changed(victim, before, after)

    def rollback(self, context: ExperimentContext, victim: Victim) -> Rollback:
        return node_failures.power_on_rollback(context, victim)
