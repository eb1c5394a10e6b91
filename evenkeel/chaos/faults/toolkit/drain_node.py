"""F-61: `drain_nodes` of chaostoolkit-kubernetes drains one worker."""

from __future__ import annotations

from itertools import chain

from evenkeel.chaos.context.aim import NamedNode
from evenkeel.chaos.context.experiment_context import ExperimentContext
from evenkeel.chaos.faults import node_failures
from evenkeel.chaos.faults.disruption import FaultDisruption
from evenkeel.chaos.faults.experiment import Action
from evenkeel.chaos.faults.fault import Evidence, Fault, Timing
from evenkeel.chaos.faults.fault_checks import Ending
from evenkeel.chaos.faults.nodes.eviction import evictable
from evenkeel.chaos.faults.nodes.node_drain import NodeDrain, eviction_footprints, require_drainable
from evenkeel.chaos.faults.observers import Steps
from evenkeel.chaos.faults.pods import app_pods
from evenkeel.chaos.faults.requirements import Requirements
from evenkeel.chaos.faults.toolkit import shipped
from evenkeel.chaos.faults.victim import Victim
from evenkeel.chaos.safety.preflight import Permission, Refusal, budget_violations, read_budgets
from evenkeel.chaos.safety.rollback import Rollback


def require_evictable_at_once(context: ExperimentContext, victim: Victim) -> list[Refusal]:
    """Return a refusal for each budget that would reject an eviction, because the action does not try again."""
    pods = evictable(context.rest, victim.node)
    namespaces = sorted({pod.namespace for pod in pods})
    budgets = [budget for namespace in namespaces for budget in read_budgets(context.rest, namespace)]
    advice = "Chaos Toolkit evicts all pods at once: use node-drain, which waits for the budget"
    return [Refusal(refusal.object, refusal.observed, advice) for refusal in budget_violations(budgets, pods)]


class DrainNode(Fault):
    """Chaos Toolkit drains a worker.

    All pods of the worker are evicted at once, also those with emptyDir volumes, so their disruption budgets must allow
    that. `node-drain` waits for the budgets instead.
    """

    id = "F-61"
    title = "drain a worker with Chaos Toolkit"
    variants = {"worker": "a worker that runs the application, and whose pods can be evicted at once"}
    application_variants = tuple(variants)
    aims = (NamedNode,)
    requirements = Requirements(permissions=(*NodeDrain.requirements.permissions, Permission("get", "pods")))
    disruption = FaultDisruption(
        safeguards=(node_failures.require_spare_nodes, require_drainable, require_evictable_at_once),
        footprints=eviction_footprints,
    )
    timing = Timing(healthy_within_s=240)
    observers = (Steps(node_failures.untimed_failure_steps),)
    checks = (Ending(shipped.finish),)
    persistence = NodeDrain.persistence
    toolkit_action = Action(
        "chaosk8s.node.actions", "drain_nodes", {"name": "${node}", "delete_pods_with_local_storage": True}
    )

    def select(self, context: ExperimentContext, variant: str) -> Victim:
        if context.on is not None:
            return shipped.tagged(node_failures.chosen_node(context))
        busiest = node_failures.busiest_worker(context)
        hosts = {pod.spec.node_name for pod in app_pods.ready_pods(context)}
        workers = [node.name for node in context.nodes() if node.name in hosts and node.is_worker]
        others = (
            node_failures.with_lost_replica_count(context, Victim("Node", name, nodes=(name,))) for name in workers
        )
        possible = (worker for worker in chain([busiest], others) if not require_evictable_at_once(context, worker))
        return shipped.tagged(next(possible, busiest))

    def inject(self, context: ExperimentContext, victim: Victim) -> None:
        shipped.start(self, context, victim, node=victim.node)

    def evidence(self, context: ExperimentContext, victim: Victim) -> Evidence:
        return NodeDrain().evidence(context, victim)

    def verify(self, victim: Victim, before: Evidence, after: Evidence) -> bool:
        return NodeDrain().verify(victim, before, after)

    def rollback(self, context: ExperimentContext, victim: Victim) -> Rollback:
        return shipped.undo(context, victim, nodes=victim.nodes)
