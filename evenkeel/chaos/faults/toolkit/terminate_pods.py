"""F-60: `terminate_pods` of chaostoolkit-kubernetes deletes one pod of the application."""

from __future__ import annotations

import re

from evenkeel.chaos.context.aim import NamedPod
from evenkeel.chaos.context.experiment_context import ExperimentContext
from evenkeel.chaos.faults import pod_deletion, replacements
from evenkeel.chaos.faults.disruption import FaultDisruption
from evenkeel.chaos.faults.experiment import Action
from evenkeel.chaos.faults.fault import Evidence, Fault, Timing
from evenkeel.chaos.faults.fault_checks import Ending
from evenkeel.chaos.faults.observers import Steps
from evenkeel.chaos.faults.pods import app_pods
from evenkeel.chaos.faults.requirements import Requirements
from evenkeel.chaos.faults.toolkit import shipped
from evenkeel.chaos.faults.victim import NoVictimError, Victim
from evenkeel.chaos.safety import overlap
from evenkeel.chaos.safety.rollback import Rollback


class TerminatePods(Fault):
    """Chaos Toolkit terminates a pod of the application.

    The pod gets its grace period. The other pods must keep serving, and a replacement must be Ready soon.
    """

    id = "F-60"
    title = "terminate a pod with Chaos Toolkit"
    variants = {"one": "one Ready pod"}
    application_variants = tuple(variants)
    aims = (NamedPod,)
    requirements = Requirements(permissions=pod_deletion.APP_PERMISSIONS)
    disruption = FaultDisruption(safeguards=(app_pods.require_allowed_disruption,))
    timing = Timing(verify_timeout_s=120)
    observers = (Steps(replacements.replacement_steps),)
    checks = (Ending(shipped.finish),)
    toolkit_action = Action(
        "chaosk8s.pod.actions",
        "terminate_pods",
        {"ns": "${app_namespace}", "name_pattern": "${pod_pattern}"},
    )

    def select(self, context: ExperimentContext, variant: str) -> Victim:
        ready = app_pods.ready_pods(context)
        if ready[0].spec.grace_seconds == 0 and (shared := overlap.shared_with_successor(ready[0])):
            raise NoVictimError(
                f"Pod {ready[0].namespace}/{ready[0].name} and its replacement may both use {', '.join(shared)}, "
                "because its terminationGracePeriodSeconds is 0; use pod-kill, which lets it stop first"
            )
        return shipped.tagged(Victim.from_pods(ready[0], reason=f"one of {len(ready)} Ready"))

    def inject(self, context: ExperimentContext, victim: Victim) -> None:
        shipped.start(self, context, victim, pod_pattern=rf"^{re.escape(victim.name)}\Z")

    def evidence(self, context: ExperimentContext, victim: Victim) -> Evidence:
        return pod_deletion.pod_uids(context, victim)

    def rollback(self, context: ExperimentContext, victim: Victim) -> Rollback:
        return shipped.undo(context, victim)
