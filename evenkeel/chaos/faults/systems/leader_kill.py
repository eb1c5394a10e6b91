"""F-27: the leader's pod is deleted with a grace period of one second. Its StatefulSet recreates it.

The kubelet still allows up to two seconds, in which a fast preStop hook can hand over. F-46 leaves no time for that.
"""

from __future__ import annotations

from evenkeel.chaos.context.experiment_context import ExperimentContext
from evenkeel.chaos.faults import pod_deletion
from evenkeel.chaos.faults.disruption import FaultDisruption
from evenkeel.chaos.faults.fault import Evidence, Fault
from evenkeel.chaos.faults.observers import Steps
from evenkeel.chaos.faults.requirements import Requirements
from evenkeel.chaos.faults.systems import stateful
from evenkeel.chaos.faults.victim import Victim


class LeaderKill(Fault):
    """The leader of a stateful system is killed.

    The system is in the application's namespace: your own database, or one that `evenkeel lab add` deployed.
    Another member must take over soon, and the killed one must rejoin.
    """

    id = "F-27"
    title = "kill the leader of a stateful system"
    variants = stateful.VARIANTS
    requirements = Requirements(permissions=stateful.PERMISSIONS, why_not_applicable=stateful.why_not_applicable)
    disruption = FaultDisruption(safeguards=(stateful.require_majority,))
    timing = stateful.TIMING
    observers = (*stateful.OBSERVERS, Steps(stateful.takeover_steps), Steps(stateful.member_replacement_steps))
    checks = stateful.CHECKS

    def select(self, context: ExperimentContext, variant: str) -> Victim:
        return stateful.select_leader(context, variant)

    def inject(self, context: ExperimentContext, victim: Victim) -> None:
        pod_deletion.delete_pods(context, victim)

    def evidence(self, context: ExperimentContext, victim: Victim) -> Evidence:
        pod = context.pod(victim.namespace, victim.name)
        uid = pod.metadata.uid if pod is not None and pod.ready else "gone"
        return {**stateful.leader_evidence(context), f"UID of {victim.name}": uid}

    def verify(self, victim: Victim, before: Evidence, after: Evidence) -> bool:
        """Return whether the victim was the leader until the injection, and its process has ended.

        The deletion of the pod's API object does not show that the process has ended. A new leader or a Ready
        replacement pod does.
        """
        old_leader, old_uid = before.values()
        leader, uid = after.values()
        return bool(old_leader == victim.name and uid != old_uid and (leader != old_leader or uid != "gone"))
