"""F-08: done on purpose and with all politeness, so nothing at all may be noticed: budgets are honoured, and pods end
gracefully. Pods with emptyDir volumes move too and lose what is in them, as everywhere."""

from __future__ import annotations

from evenkeel.chaos.context import ExperimentContext
from evenkeel.chaos.faults import replacements
from evenkeel.chaos.faults.fault import Evidence, Observation, Step, Victim
from evenkeel.chaos.faults.nodes.eviction import cordon, evict_all, evictable, uncordon
from evenkeel.chaos.faults.pods import app_pods
from evenkeel.chaos.faults.workers import NodesHit
from evenkeel.safety.blast_radius import Footprint
from evenkeel.safety.preflight import Permission, Refusal, budgets
from evenkeel.safety.undo import Undo, rollback

DRAINED_WITHIN_S = 180.0


class NodeDrain(NodesHit):
    """A worker is drained.

    The worker with most pods of the application is cordoned, and its pods are evicted as their disruption budgets
    allow. Not one request may fail.
    """

    id = "F-08"
    title = "drain a worker"
    healthy_within_s = 240
    soaks = True
    proof = ("no", "none")
    replaced_in_time = False  # it is the budgets' business: one pod after the other, each Ready before the next may go
    permissions = (
        Permission("patch", "nodes"),
        Permission("list", "pods"),
        Permission("create", "pods/eviction"),
        Permission("list", "poddisruptionbudgets", "policy"),
    )

    def blast(self, context: ExperimentContext, victim: Victim) -> list[Refusal]:
        pods = evictable(context.rest, victim.node)
        advice = "evicted it would be lost for good: move it or delete it by hand"
        lost = [p for p in pods if p.controller is None]
        refusals = super().blast(context, victim) + app_pods.spent(context, pods)
        return refusals + [Refusal(f"Pod {p.namespace}/{p.name}", "belongs to no controller", advice) for p in lost]

    def footprints(self, context: ExperimentContext, victim: Victim) -> list[Footprint]:
        pods = evictable(context.rest, victim.node)
        namespaces = sorted({pod.namespace for pod in pods})
        honoured = [budget for namespace in namespaces for budget in budgets(context.rest, namespace)]
        return [Footprint(uids={pod.metadata.uid for pod in pods}, budgets=honoured)]

    def rollback(self, context: ExperimentContext, victim: Victim) -> Undo:
        arguments = {"node": victim.node}
        if provider_id := next((n.spec.provider_id for n in context.nodes() if n.name == victim.node), ""):
            arguments["provider_id"] = provider_id
        return rollback(uncordon, f"let pods onto {victim.node} again", context.cluster, arguments)

    def evidence(self, context: ExperimentContext, victim: Victim) -> Evidence:
        node = next((n for n in context.nodes() if n.name == victim.node), None)
        closed = node is None or node.spec.unschedulable  # an autoscaler may remove it as soon as it is empty
        here = sorted(p.name for p in evictable(context.rest, victim.node))
        return {
            f"{victim.node} takes new pods": "no" if closed else "yes",
            f"evictable pods on {victim.node}": ", ".join(here) or "none",
        }

    def inject(self, context: ExperimentContext, victim: Victim) -> None:
        """Returns when the node is empty: an outage on the way is an outage of the drain."""
        cordon(context.rest, victim.node, unschedulable=True)
        evict_all(context.rest, victim.node, DRAINED_WITHIN_S)

    def steps(self, seen: Observation) -> list[Step]:
        emptied = replacements.happened(seen).get(replacements.GONE)
        what = f"the last pod of the application left {seen.victim.node}"
        return [*super().steps(seen), Step("acted", emptied, "node-emptied", what)]
