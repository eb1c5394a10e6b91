"""F-05: a worker reboots. Its pods either restart on it or are replaced in the meantime."""

from __future__ import annotations

from evenkeel.chaos.context.aim import NamedNode
from evenkeel.chaos.context.experiment_context import ExperimentContext
from evenkeel.chaos.faults import node_failures
from evenkeel.chaos.faults.fault import Evidence, Fault, Timing
from evenkeel.chaos.faults.observation import Observation
from evenkeel.chaos.faults.observers import Steps, Until
from evenkeel.chaos.faults.requirements import Requirements
from evenkeel.chaos.faults.victim import Victim
from evenkeel.chaos.safety.rollback import Rollback
from evenkeel.kube.clusters.cluster import Capability


def node_is_back(observation: Observation) -> bool:
    """A deleted node counts as back, because its replacement is awaited later in the experiment."""
    not_ready, ready = node_failures.readiness_steps(observation)
    deleted = observation.first_time(f"node/{observation.victim.node}", lambda state: state is None)
    return not_ready.at is None or ready.at is not None or deleted is not None


class NodeReboot(Fault):
    """A worker reboots.

    This is like node-power-cut, but power returns at once, so the node comes back by itself.
    """

    id = "F-05"
    title = "reboot a worker"
    variants = node_failures.WORKER_VARIANT
    application_variants = tuple(variants)
    aims = (NamedNode,)
    requirements = Requirements(capabilities={Capability.NODE_POWER})
    disruption = node_failures.POWER_DISRUPTION
    timing = Timing(observe_s=(8, 460))
    observers = (Steps(node_failures.failure_steps), Until(node_is_back))

    def select(self, context: ExperimentContext, variant: str) -> Victim:
        return node_failures.failing_node(context)

    def inject(self, context: ExperimentContext, victim: Victim) -> None:
        context.cluster.reboot(victim.node)

    def evidence(self, context: ExperimentContext, victim: Victim) -> Evidence:
        """Return the boot id, or "terminated" if the node group terminated the instance while it was off."""
        boot_ids = node_failures.boot_ids(context, victim)
        if "off" in boot_ids.values() and context.cluster.is_terminated(victim.node):
            return dict.fromkeys(boot_ids, "terminated")
        return boot_ids

    def verify(self, victim: Victim, before: Evidence, after: Evidence) -> bool:
        return node_failures.have_rebooted(before, after)

    def rollback(self, context: ExperimentContext, victim: Victim) -> Rollback:
        return node_failures.power_on_rollback(context, victim)
