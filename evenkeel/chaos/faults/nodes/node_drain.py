"""F-08: a voluntary disruption, in which budgets are respected and pods terminate gracefully.

Pods with emptyDir volumes are evicted too, and lose the data in them.
"""

from __future__ import annotations

from evenkeel.chaos.context.experiment_context import ExperimentContext
from evenkeel.chaos.faults import node_failures, replacements
from evenkeel.chaos.faults.disruption import Disruption
from evenkeel.chaos.faults.fault import Evidence, Fault, Persistence, Timing, all_changed
from evenkeel.chaos.faults.nodes.eviction import cordon, evict_all, evictable, uncordon
from evenkeel.chaos.faults.observation import Observation, Step
from evenkeel.chaos.faults.observers import Steps
from evenkeel.chaos.faults.pods import app_pods
from evenkeel.chaos.faults.requirements import Requirements
from evenkeel.chaos.faults.victim import Victim
from evenkeel.chaos.safety.blast_radius import Footprint
from evenkeel.chaos.safety.preflight import Permission, Refusal
from evenkeel.chaos.safety.rollback import Rollback, rollback

DRAIN_TIMEOUT_S = 180.0


def require_drainable(context: ExperimentContext, victim: Victim) -> list[Refusal]:
    """Return a refusal for each budget that allows no eviction now, and for each pod without a controller."""
    pods = evictable(context.rest, victim.node)
    advice = "an eviction would delete it permanently: move it or delete it by hand"
    unmanaged = [pod for pod in pods if pod.controller is None]
    return [
        *app_pods.exhausted_budgets(context, pods),
        *(Refusal(f"Pod {pod.namespace}/{pod.name}", "belongs to no controller", advice) for pod in unmanaged),
    ]


def eviction_footprints(context: ExperimentContext, victim: Victim) -> list[Footprint]:
    """Return one footprint with the node's evictable pods and the budgets that limit their eviction."""
    pods = evictable(context.rest, victim.node)
    namespaces = sorted({pod.namespace for pod in pods})
    budgets = [budget for namespace in namespaces for budget in app_pods.binding_budgets(context.rest, namespace)]
    return [Footprint(uids={pod.metadata.uid for pod in pods}, budgets=budgets)]


def node_emptied_steps(observation: Observation) -> list[Step]:
    """Return the optional step in which the last pod of the application leaves the node."""
    emptied = replacements.event_times(observation).get(replacements.ALL_PODS_DELETED_EVENT)
    return [Step("acted", emptied, "node-emptied", f"the last pod of the application left {observation.victim.node}")]


def is_cordoned(context: ExperimentContext, victim: Victim) -> bool:
    """Return whether the node takes no new pods. An autoscaler may have removed it."""
    return all(node.spec.unschedulable for node in context.nodes() if node.name == victim.node)


class NodeDrain(Fault):
    """A worker is drained.

    The worker with most pods of the application is cordoned, and its pods are evicted as their disruption budgets
    allow. No request may fail.
    """

    id = "F-08"
    title = "drain a worker"
    targets = node_failures.WORKER_TARGET
    application_targets = tuple(targets)
    requirements = Requirements(
        permissions=(
            Permission("patch", "nodes"),
            Permission("list", "pods"),
            Permission("create", "pods/eviction"),
            Permission("list", "poddisruptionbudgets", "policy"),
        )
    )
    disruption = Disruption(
        safeguards=(node_failures.require_spare_nodes, require_drainable),
        footprints=eviction_footprints,
        soak_safe=True,
    )
    timing = Timing(healthy_within_s=240)
    # The budgets set the pace of the evictions, so the replacement has no time limit.
    observers = (Steps(node_failures.untimed_failure_steps), Steps(node_emptied_steps))
    persistence = Persistence(is_cordoned)

    def select(self, context: ExperimentContext, target: str) -> Victim:
        return node_failures.busiest_worker(context)

    def inject(self, context: ExperimentContext, victim: Victim) -> None:
        """Cordon and drain the node, and return when it is empty."""
        cordon(context.rest, victim.node, unschedulable=True)
        evict_all(context.rest, victim.node, DRAIN_TIMEOUT_S)

    def evidence(self, context: ExperimentContext, victim: Victim) -> Evidence:
        node = next((node for node in context.nodes() if node.name == victim.node), None)
        cordoned = node is None or node.spec.unschedulable  # an autoscaler may remove it as soon as it is empty
        pods = sorted(pod.name for pod in evictable(context.rest, victim.node))
        return {
            f"{victim.node} takes new pods": "no" if cordoned else "yes",
            f"evictable pods on {victim.node}": ", ".join(pods) or "none",
        }

    def verify(self, victim: Victim, before: Evidence, after: Evidence) -> bool:
        return all_changed(before, after, to=["no", "none"])

    def rollback(self, context: ExperimentContext, victim: Victim) -> Rollback:
        arguments = {"node": victim.node}
        if provider_id := next((node.spec.provider_id for node in context.nodes() if node.name == victim.node), ""):
            arguments["provider_id"] = provider_id
        return rollback(uncordon, f"uncordon {victim.node}", context.cluster, arguments)
