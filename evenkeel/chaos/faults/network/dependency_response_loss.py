"""F-54: a packet filter in a caller's pods drops the responses of a dependency, which still receives the requests."""

from __future__ import annotations

from evenkeel.base.result.dependency_outcomes import Impairment
from evenkeel.chaos.context.experiment_context import ExperimentContext
from evenkeel.chaos.faults.fault import Evidence, Fault
from evenkeel.chaos.faults.network import edge_filters
from evenkeel.chaos.faults.victim import Victim
from evenkeel.chaos.safety.rollback import Rollback
from evenkeel.kube.clusters.nodes import pod_filter


class DependencyResponseLoss(Fault):
    """A dependency does the work, but its responses are lost.

    For the first 10 s, requests arrive, but a TCP connection on which the dependency sends data receives nothing any
    more, as behind a NAT that has forgotten it. Other connections work afterwards, and the rollback resets the dead
    ones. The caller must not hang, and must recover by itself. If it retries, the dependency may do the work twice.
    """

    id = "F-54"
    title = "lose a dependency's responses to a caller"
    variants = {"edges": "the edges that --edge names"}
    requirements = edge_filters.REQUIREMENTS
    disruption = edge_filters.DISRUPTION
    timing = edge_filters.TIMING
    persistence = edge_filters.PERSISTENCE

    def select(self, context: ExperimentContext, variant: str) -> Victim:
        return edge_filters.select(context, Impairment.RESPONSE_LOSS)

    def inject(self, context: ExperimentContext, victim: Victim) -> None:
        edge_filters.inject(context, victim, pod_filter.response_loss_script)

    def evidence(self, context: ExperimentContext, victim: Victim) -> Evidence:
        return edge_filters.evidence(context, victim)

    def verify(self, victim: Victim, before: Evidence, after: Evidence) -> bool:
        return bool(after[edge_filters.FILTERED_PODS])

    def rollback(self, context: ExperimentContext, victim: Victim) -> Rollback:
        return edge_filters.removal(context, victim)
