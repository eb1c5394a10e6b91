"""F-08: a voluntary disruption, in which budgets are respected and pods terminate gracefully."""

from __future__ import annotations

from msgspec.structs import replace

from evenkeel.chaos.clients.probes import placements
from evenkeel.chaos.context.aim import NamedNode
from evenkeel.chaos.context.experiment_context import ExperimentContext
from evenkeel.chaos.faults import node_failures, replacements
from evenkeel.chaos.faults.disruption import FaultDisruption
from evenkeel.chaos.faults.fault import Evidence, Fault, Persistence, Timing, all_changed
from evenkeel.chaos.faults.nodes.eviction import cordon, evict_all, evict_once, evictable, uncordon
from evenkeel.chaos.faults.observation import Observation
from evenkeel.chaos.faults.observers import Poll, Steps
from evenkeel.chaos.faults.pods import app_pods
from evenkeel.chaos.faults.requirements import Requirements
from evenkeel.chaos.faults.victim import Victim
from evenkeel.chaos.history.observer import Poller
from evenkeel.chaos.history.recovery_step import RecoveryStep
from evenkeel.chaos.safety.blast_radius import Footprint
from evenkeel.chaos.safety.preflight import Permission, Refusal
from evenkeel.chaos.safety.rollback import Rollback, rollback

DRAIN_TIMEOUT_S = 180.0
BLOCKED_VARIANT = "blocked"
POLLER_NAME = "evictable-pods"
_REFUSED = "evictions that a budget refused"


def require_drainable(context: ExperimentContext, victim: Victim) -> list[Refusal]:
    """For the variant `blocked`, the rule for budgets is reversed: the drain is refused unless one would block it."""
    pods = evictable(context.rest, victim.node)
    refusals = app_pods.exhausted_budgets(context, pods)
    if victim.variant == BLOCKED_VARIANT:
        observed = "no PodDisruptionBudget would block its drain"
        refusals = [] if refusals else [Refusal(f"Node {victim.node}", observed, "see `kubectl get pdb -A`")]
    advice = "an eviction would delete it permanently: move it or delete it by hand"
    # Evenkeel's own probe pods and relay are exempt. They hold no data, and a plan moves them before its drain.
    unmanaged = [pod for pod in pods if pod.controller is None and placements.RUN_ID_LABEL not in pod.labels]
    return [
        *refusals,
        *(Refusal(f"Pod {pod.namespace}/{pod.name}", "belongs to no controller", advice) for pod in unmanaged),
    ]


def eviction_footprints(context: ExperimentContext, victim: Victim) -> list[Footprint]:
    pods = evictable(context.rest, victim.node)
    namespaces = sorted({pod.namespace for pod in pods})
    budgets = [budget for namespace in namespaces for budget in app_pods.binding_budgets(context.rest, namespace)]
    # The test may relax or delete the budgets that block the drain, so don't count on those to protect any pod.
    if victim.variant == BLOCKED_VARIANT:
        budgets = [budget for budget in budgets if not app_pods.is_exhausted(budget)]
    return [Footprint(uids={pod.metadata.uid for pod in pods}, budgets=budgets)]


def retry_evictions(context: ExperimentContext, victim: Victim) -> Evidence:
    """Budgets are read to confirm each refusal, because an overloaded API server also responds with status 429."""
    held = [pod for pod in evict_once(context.rest, victim.node) if app_pods.exhausted_budgets(context, [pod])]
    return {_REFUSED: ", ".join(f"{pod.namespace}/{pod.name}" for pod in held)}


def blocked_drain_poller(context: ExperimentContext) -> Poller | None:
    if context.variant != BLOCKED_VARIANT:
        return None
    node = node_failures.chosen_node(context).node
    return Poller(POLLER_NAME, lambda: {f"evictable/{node}": len(evictable(context.rest, node))}, 0.5)


def node_emptied_steps(observation: Observation) -> list[RecoveryStep]:
    """The step is required only for a blocked drain. Otherwise `inject` has already waited for an empty node."""
    node = observation.victim.node
    if observation.victim.variant == BLOCKED_VARIANT:
        at = observation.first_time(f"evictable/{node}", lambda count: count == 0)
        return [RecoveryStep("acted", at, "node-emptied", f"the last pod left {node}", poller=POLLER_NAME, timed=False)]
    emptied = replacements.event_times(observation).get(replacements.ALL_PODS_DELETED_EVENT)
    return [RecoveryStep("acted", emptied, "node-emptied", f"the last pod of the application left {node}")]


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
    variants = {
        **node_failures.WORKER_VARIANT,
        BLOCKED_VARIANT: "only in `chaos.fault`: a budget must refuse an eviction, which is retried during the block",
    }
    application_variants = tuple(variants)
    aims = (NamedNode,)
    retried_variants = {BLOCKED_VARIANT: retry_evictions}
    requirements = Requirements(
        permissions=(
            Permission("patch", "nodes"),
            Permission("list", "pods"),
            Permission("create", "pods/eviction"),
            Permission("list", "poddisruptionbudgets", "policy"),
        )
    )
    disruption = FaultDisruption(
        safeguards=(node_failures.require_spare_nodes, require_drainable),
        footprints=eviction_footprints,
    )
    timing = Timing(healthy_within_s=240)
    # The budgets set the pace of the evictions, so the replacement has no time limit.
    observers = (Poll(blocked_drain_poller), Steps(node_failures.untimed_failure_steps), Steps(node_emptied_steps))
    persistence = Persistence(is_cordoned, keeps_disrupting=False)

    def select(self, context: ExperimentContext, variant: str) -> Victim:
        return replace(node_failures.chosen_node(context), variant=variant)

    def inject(self, context: ExperimentContext, victim: Victim) -> None:
        """Cordon and drain the node, and return when it is empty. A blocked drain leaves that to its retries."""
        cordon(context.rest, victim.node)
        if victim.variant != BLOCKED_VARIANT:
            evict_all(context.rest, victim.node, DRAIN_TIMEOUT_S)

    def evidence(self, context: ExperimentContext, victim: Victim) -> Evidence:
        node = next((node for node in context.nodes() if node.name == victim.node), None)
        cordoned = node is None or node.spec.unschedulable  # an autoscaler may remove it as soon as it is empty
        pods = sorted(pod.name for pod in evictable(context.rest, victim.node))
        return {
            _cordon_key(victim): "no" if cordoned else "yes",
            f"evictable pods on {victim.node}": ", ".join(pods) or "none",
        }

    def verify(self, victim: Victim, before: Evidence, after: Evidence) -> bool:
        if victim.variant == BLOCKED_VARIANT:
            key = _cordon_key(victim)
            return (before[key], after[key]) == ("yes", "no") and bool(after.get(_REFUSED))
        return all_changed(before, after, to=["no", "none"])

    def rollback(self, context: ExperimentContext, victim: Victim) -> Rollback:
        arguments = {"node": victim.node}
        if provider_id := next((node.spec.provider_id for node in context.nodes() if node.name == victim.node), ""):
            arguments["provider_id"] = provider_id
        return rollback(uncordon, f"uncordon {victim.node}", context.cluster, arguments)


def _cordon_key(victim: Victim) -> str:
    return f"{victim.node} takes new pods"
