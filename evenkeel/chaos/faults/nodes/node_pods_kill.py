"""F-03: all pods of the application on one healthy node are killed at once, as by `pod-kill`."""

from __future__ import annotations

from evenkeel.chaos.context.aim import NamedNode
from evenkeel.chaos.context.experiment_context import ExperimentContext
from evenkeel.chaos.faults import node_failures, pod_deletion, replacements
from evenkeel.chaos.faults.disruption import FaultDisruption
from evenkeel.chaos.faults.fault import Evidence, Fault
from evenkeel.chaos.faults.observers import Steps
from evenkeel.chaos.faults.pods import app_pods
from evenkeel.chaos.faults.requirements import Requirements
from evenkeel.chaos.faults.victim import NoVictimError, Victim
from evenkeel.chaos.safety.preflight import Refusal


def require_unexhausted_budgets(context: ExperimentContext, victim: Victim) -> list[Refusal]:
    """Return a refusal for each of the application's budgets that allows no disruption now.

    The fault simulates an involuntary disruption, so it may exceed a budget, as a node failure would. If it kills every
    Ready pod, nothing is refused here: that needs the user's consent to an outage, which overrides a budget.
    """
    pods = context.app_pods()
    return [] if app_pods.includes_all_ready_pods(victim, pods) else app_pods.exhausted_budgets(context, pods)


class NodePodsKill(Fault):
    """All pods of the application on one node are killed.

    The pods on the worker that runs most of them are killed at once, as by `pod-kill`. The other pods must keep
    serving, and replacements must be Ready soon.
    """

    id = "F-03"
    title = "kill all pods of the application on one node"
    variants = {"kill": "with no time to shut down, on the worker that runs most of them"}
    application_variants = tuple(variants)
    aims = (NamedNode,)
    requirements = Requirements(permissions=pod_deletion.APP_PERMISSIONS, dry_run=pod_deletion.dry_run)
    disruption = FaultDisruption(safeguards=(require_unexhausted_budgets,))
    observers = (Steps(replacements.replacement_steps),)

    def select(self, context: ExperimentContext, variant: str) -> Victim:
        worker = node_failures.chosen_node(context)
        pods = [pod for pod in app_pods.ready_pods(context) if pod.spec.node_name == worker.name]
        if not pods:
            raise NoVictimError(f"{worker.name} runs no Ready pod of {context.app}; name another node or application")
        return Victim.from_pods(*pods, reason=f"{worker.name} {worker.reason}")

    def inject(self, context: ExperimentContext, victim: Victim) -> None:
        pod_deletion.delete_pods(context, victim)

    def evidence(self, context: ExperimentContext, victim: Victim) -> Evidence:
        return pod_deletion.pod_uids(context, victim)
