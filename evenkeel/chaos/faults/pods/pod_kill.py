"""F-01: one pod of the application is deleted, by default with the shortest safe grace period."""

from __future__ import annotations

from msgspec.structs import replace

from evenkeel.chaos.context.aim import LabelledPods, NamedPod, NamedWorkloads
from evenkeel.chaos.context.experiment_context import ExperimentContext, targeted
from evenkeel.chaos.faults import pod_deletion, replacements
from evenkeel.chaos.faults.disruption import FaultDisruption
from evenkeel.chaos.faults.fault import Evidence, Fault
from evenkeel.chaos.faults.observation import Observation
from evenkeel.chaos.faults.observers import Poll, Steps
from evenkeel.chaos.faults.pods import app_pods
from evenkeel.chaos.faults.requirements import Requirements
from evenkeel.chaos.faults.victim import Victim
from evenkeel.chaos.history.observer import Poller, pod_states
from evenkeel.chaos.history.outside_changes import Scaling
from evenkeel.chaos.history.recovery_step import RecoveryStep

KILL_VARIANT = "kill"


def other_pods_poller(context: ExperimentContext) -> Poller | None:
    """Poll the applications after the first, which every experiment polls already."""
    selectors = [(app_context, app_context.workload().spec.selector) for app_context in targeted(context)[1:]]
    if not selectors:
        return None
    return Poller(
        "other-pods",
        lambda: {
            f"pods/{app_context.app_name}": pod_states(app_context.app_pods(selector))
            for app_context, selector in selectors
        },
    )


def replacement_steps(observation: Observation) -> list[RecoveryStep]:
    contexts = targeted(observation.context)
    return [
        replace(step, component=app_context.app_name) if len(contexts) > 1 else step
        for app_context in contexts
        for step in replacements.replacement_steps(replace(observation, context=app_context))
    ]


class PodKill(Fault):
    """A pod of the application is killed.

    The other pods must keep serving, and a replacement must be Ready soon. The target `kill` deletes the pod without a
    grace period, or with one second if its successor would share its volume or its StatefulSet identity. The target
    `delete` deletes it as a rolling update would.
    """

    id = "F-01"
    title = "kill a pod"
    variants = {
        KILL_VARIANT: "with no time to shut down; it still gets SIGTERM, so test a crash with container-kill",
        pod_deletion.GRACEFUL_DELETE_VARIANT: "with its own grace period",
    }
    application_variants = tuple(variants)
    aims = (NamedPod, LabelledPods, NamedWorkloads)
    requirements = Requirements(permissions=pod_deletion.APP_PERMISSIONS, dry_run=pod_deletion.dry_run)
    replaces_pods = True
    allowed_scaling = (Scaling.UP,)
    disruption = FaultDisruption(safeguards=(app_pods.require_allowed_disruption,))
    observers = (Poll(other_pods_poller), Steps(replacement_steps))

    def select(self, context: ExperimentContext, variant: str) -> Victim:
        if isinstance(context.on, LabelledPods):
            return app_pods.labelled_victim(context, context.on.labels, variant)
        ready, *others = [app_pods.leaders_first(app_context) for app_context in targeted(context)]
        manner = "abruptly" if variant == KILL_VARIANT else "gracefully"
        share = "each workload" if others else f"{len(ready)} Ready"
        chosen = [pods[0] for pods in (ready, *others)]
        victim = Victim.from_pods(*chosen, reason=f"one of {share}, {manner}", variant=variant)
        return replace(victim, name=", ".join(victim.names))

    def inject(self, context: ExperimentContext, victim: Victim) -> None:
        pod_deletion.delete_pods(context, victim)

    def evidence(self, context: ExperimentContext, victim: Victim) -> Evidence:
        return pod_deletion.pod_uids(context, victim)
