"""F-03: processes and objects of the pods are gone at once, while their node is well."""

from __future__ import annotations

from evenkeel.chaos.context import ExperimentContext
from evenkeel.chaos.faults import workers
from evenkeel.chaos.faults.fault import Victim
from evenkeel.chaos.faults.killed_pods import PodsKill
from evenkeel.chaos.faults.pods import app_pods
from evenkeel.safety.preflight import Refusal


class NodePodsKill(PodsKill):
    """All pods of the application on one node are killed.

    Those on the worker that runs most of them, at once and without grace. The others serve meanwhile, and replacements
    are Ready soon.
    """

    id = "F-03"
    title = "kill all pods of the application on one node"
    targets = {"kill": "without grace, on the worker that runs most of them"}
    soaks = True

    def choose(self, context: ExperimentContext, target: str) -> Victim:
        worker = workers.busiest(context)
        here = [pod for pod in app_pods.ready(context) if pod.spec.node_name == worker.name]
        return Victim.of(*here, why=f"{worker.name} {worker.why}")

    def blast(self, context: ExperimentContext, victim: Victim) -> list[Refusal]:
        """A budget speaks of what is done on purpose, and this plays an accident: it may exceed one, as a node that
        dies would, but not when one is spent already."""
        pods = context.app_pods()
        return [] if app_pods.takes_all(victim, pods) else app_pods.spent(context, pods)
