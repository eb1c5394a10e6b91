"""F-48: all pods of a stateful system are deleted, and are recreated with their volumes."""

from __future__ import annotations

from evenkeel.chaos.context.experiment_context import ExperimentContext
from evenkeel.chaos.faults import pod_deletion
from evenkeel.chaos.faults.disruption import FaultDisruption
from evenkeel.chaos.faults.fault import Evidence, Fault, Timing
from evenkeel.chaos.faults.observers import Steps
from evenkeel.chaos.faults.requirements import Requirements
from evenkeel.chaos.faults.systems import stateful
from evenkeel.chaos.faults.victim import NoVictimError, Victim


class MembersKill(Fault):
    """All members of a stateful system are killed.

    They are killed at once, as by `pod-kill`. The system must serve again without help, and no acknowledged
    write may be missing.
    """

    id = "F-48"
    title = "kill all members of a stateful system"
    variants = stateful.VARIANTS
    requirements = Requirements(permissions=stateful.PERMISSIONS, why_not_applicable=stateful.why_not_applicable)
    disruption = FaultDisruption(total_loss="every member of the system: it is unavailable until they are recreated")
    timing = Timing(observe_s=(10.0, 180.0), verify_timeout_s=60.0)
    observers = (*stateful.OBSERVERS, Steps(stateful.member_replacement_steps))
    checks = stateful.CHECKS

    def select(self, context: ExperimentContext, variant: str) -> Victim:
        system = stateful.victim_system(context)
        pods = system.pods()
        if not pods or not all(pod.ready for pod in pods):
            ready = sum(pod.ready for pod in pods)
            raise NoVictimError(f"{ready} of {len(pods)} members of {system.title} are Ready: wait until all are")
        return Victim.from_pods(*pods, reason=f"all members of {system.title}", variant=variant)

    def inject(self, context: ExperimentContext, victim: Victim) -> None:
        pod_deletion.delete_pods(context, victim)

    def evidence(self, context: ExperimentContext, victim: Victim) -> Evidence:
        return pod_deletion.pod_uids(context, victim)
