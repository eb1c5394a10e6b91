"""F-04: a worker loses power. All its processes stop at once, and no connection is closed."""

from __future__ import annotations

from evenkeel.chaos.context.aim import NamedNode
from evenkeel.chaos.context.experiment_context import ExperimentContext
from evenkeel.chaos.faults import node_failures
from evenkeel.chaos.faults.fault import Evidence, Fault, Timing
from evenkeel.chaos.faults.observation import Observation
from evenkeel.chaos.faults.observers import Steps, Until
from evenkeel.chaos.faults.requirements import Requirements
from evenkeel.chaos.faults.victim import NoVictimError, Victim
from evenkeel.chaos.safety.rollback import Rollback
from evenkeel.kube.clusters.cluster import Capability


def is_noticed(observation: Observation) -> bool:
    """If the node ran replicas, the experiment awaits their replacement, which shows that the failure was noticed."""
    return observation.victim.replicas > 0 or node_failures.all_nodes_became_not_ready(observation)


class NodePowerCut(Fault):
    """A worker loses power.

    It is the worker with most pods of the application. Load balancers must stop using it at once, and its pods must be
    replaced on other nodes once the cluster has detected the failure.
    """

    id = "F-04"
    title = "cut the power of a worker"
    variants = node_failures.WORKER_VARIANT
    application_variants = tuple(variants)
    aims = (NamedNode,)
    requirements = Requirements(capabilities={Capability.NODE_POWER})
    disruption = node_failures.POWER_DISRUPTION
    timing = Timing(observe_s=(8, 460))
    observers = (Steps(node_failures.failure_steps), Until(is_noticed))
    persistence = node_failures.POWERED_OFF

    def select(self, context: ExperimentContext, variant: str) -> Victim:
        if isinstance(context.on, NamedNode) and node_failures.is_control_plane(context, context.on.name):
            raise NoVictimError(f"{context.on.name} is a control-plane node; use the fault master-power-cut")
        return node_failures.chosen_node(context)

    def inject(self, context: ExperimentContext, victim: Victim) -> None:
        node_failures.power_off(context, victim)

    def evidence(self, context: ExperimentContext, victim: Victim) -> Evidence:
        return node_failures.boot_ids(context, victim)

    def rollback(self, context: ExperimentContext, victim: Victim) -> Rollback:
        return node_failures.power_on_rollback(context, victim)
