"""F-50: a packet filter in a caller's pods delays their requests to one dependency, which stays fast for others."""

from __future__ import annotations

from evenkeel.base.result.dependency_outcomes import Impairment
from evenkeel.chaos.context.experiment_context import ExperimentContext
from evenkeel.chaos.faults.fault import Evidence, Fault
from evenkeel.chaos.faults.network import edge_filters
from evenkeel.chaos.faults.victim import Victim
from evenkeel.chaos.safety.rollback import Rollback
from evenkeel.kube.clusters.nodes import pod_filter


class DependencyDelay(Fault):
    """A dependency is slow for one caller.

    For 12 s, what the caller sends to the dependency over TCP arrives at least 0.5 s late. Its probes show whether it
    slows down or fails. It must not hang, and must recover by itself.
    """

    id = "F-50"
    title = "delay a caller's traffic to a dependency"
    variants = {"edges": "the edges that --edge names"}
    requirements = edge_filters.REQUIREMENTS
    disruption = edge_filters.DISRUPTION
    timing = edge_filters.TIMING
    persistence = edge_filters.PERSISTENCE

    def select(self, context: ExperimentContext, variant: str) -> Victim:
        return edge_filters.select(context, Impairment.DELAY)

    def inject(self, context: ExperimentContext, victim: Victim) -> None:
        edge_filters.inject(context, victim, pod_filter.delay_script)

    def evidence(self, context: ExperimentContext, victim: Victim) -> Evidence:
        return edge_filters.evidence(context, victim)

    def verify(self, victim: Victim, before: Evidence, after: Evidence) -> bool:
        return bool(after[edge_filters.FILTERED_PODS])

    def rollback(self, context: ExperimentContext, victim: Victim) -> Rollback:
        return edge_filters.removal(context, victim)
