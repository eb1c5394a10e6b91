"""F-01: one pod of the application is deleted, by default with a grace period of zero."""

from __future__ import annotations

from collections.abc import Sequence

from evenkeel.chaos.context.experiment_context import ExperimentContext
from evenkeel.chaos.faults import pod_deletion, replacements
from evenkeel.chaos.faults.disruption import Disruption
from evenkeel.chaos.faults.fault import Evidence, Fault
from evenkeel.chaos.faults.observers import FaultObserver, Steps
from evenkeel.chaos.faults.pods import app_pods
from evenkeel.chaos.faults.requirements import Requirements
from evenkeel.chaos.faults.victim import Victim

KILL_TARGET = "kill"


class PodKill(Fault):
    """A pod of the application is killed.

    The other pods must keep serving, and a replacement must be Ready soon. The target `kill` deletes the pod without a
    grace period, and the target `delete` deletes it as a rolling update would.
    """

    id = "F-01"
    title = "kill a pod"
    targets = {
        KILL_TARGET: "without a grace period, as in a crash",
        pod_deletion.GRACEFUL_DELETE_TARGET: "with its own grace period",
    }
    application_targets = tuple(targets)
    requirements = Requirements(permissions=pod_deletion.APP_PERMISSIONS)
    disruption = Disruption(safeguards=(app_pods.require_allowed_disruption,), soak_safe=True)
    observers: Sequence[FaultObserver] = (Steps(replacements.replacement_steps),)

    def select(self, context: ExperimentContext, target: str) -> Victim:
        ready = app_pods.ready_pods(context)
        manner = "without grace" if target == KILL_TARGET else "gracefully"
        return Victim.from_pods(ready[0], reason=f"one of {len(ready)} Ready, {manner}", target=target)

    def inject(self, context: ExperimentContext, victim: Victim) -> None:
        pod_deletion.delete_pods(context, victim)

    def evidence(self, context: ExperimentContext, victim: Victim) -> Evidence:
        return pod_deletion.pod_uids(context, victim)
