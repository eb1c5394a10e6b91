"""F-49: a packet filter in a caller's pods cuts them off from one dependency, which stays up for all others."""

from __future__ import annotations

from evenkeel.base.result.dependency_outcomes import Impairment
from evenkeel.base.timing import clock
from evenkeel.chaos.context.experiment_context import ExperimentContext
from evenkeel.chaos.faults.fault import Evidence, Fault
from evenkeel.chaos.faults.fault_checks import Ending
from evenkeel.chaos.faults.network import edge_filters
from evenkeel.chaos.faults.victim import Victim
from evenkeel.chaos.result import Check, checked
from evenkeel.chaos.safety.rollback import Rollback
from evenkeel.kube.clusters.nodes import pod_filter

RESET_VARIANT = "reset"
RESET_REFUSAL_S = 1.0


def _reset(context: ExperimentContext, victim: Victim) -> Check:
    edge_filters.reset_connections(context, victim)
    clock.sleep(RESET_REFUSAL_S)
    return checked("connections-reset", True, f"the connections of {victim} were reset")


class DependencyBlock(Fault):
    """A caller can't reach a dependency.

    Its packets to the dependency are dropped for 12 s. Then its connections are reset, and new ones are refused for
    3 s. Its probes show whether the dependency is hard or soft. It must not hang, and must recover by itself.
    """

    id = "F-49"
    title = "block a caller's traffic to a dependency"
    variants = {
        "edges": "the edges that --edge names",
        RESET_VARIANT: "the same, and a block of a test ends by resetting their connections too",
    }
    requirements = edge_filters.REQUIREMENTS
    disruption = edge_filters.DISRUPTION
    timing = edge_filters.TIMING
    persistence = edge_filters.PERSISTENCE
    checks = (Ending(_reset, variants=[RESET_VARIANT]),)

    def select(self, context: ExperimentContext, variant: str) -> Victim:
        return edge_filters.select(context, Impairment.BLOCK)

    def inject(self, context: ExperimentContext, victim: Victim) -> None:
        edge_filters.inject(context, victim, pod_filter.block_script)

    def evidence(self, context: ExperimentContext, victim: Victim) -> Evidence:
        return edge_filters.evidence(context, victim)

    def verify(self, victim: Victim, before: Evidence, after: Evidence) -> bool:
        return bool(after[edge_filters.FILTERED_PODS])

    def rollback(self, context: ExperimentContext, victim: Victim) -> Rollback:
        return edge_filters.removal(context, victim)
