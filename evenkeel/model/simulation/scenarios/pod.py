"""A pod is killed, is deleted without a grace period, or runs out of memory."""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import dataclass

from evenkeel.base.result.matrix import Scenario
from evenkeel.model.simulation.engine import Simulation
from evenkeel.model.simulation.model import Cluster, SimulatedPod, Trigger
from evenkeel.model.simulation.simulate import ScenarioModel


@dataclass(frozen=True)
class PodFailure:
    """The sudden end of one pod."""

    pod: SimulatedPod

    @property
    def target(self) -> str:
        return f"Pod {self.pod.qualified_name}"

    def inject(self, simulation: Simulation) -> None:
        simulation.delete(self.pod, Trigger.KILLED, graceful=False)


def _disruptions(cluster: Cluster) -> Iterator[PodFailure]:
    """Yield the failure of one Ready pod for each owner and set of Services (`backends`) that select it.

    If one of those Services has no pod to spare, every pod is yielded, because it may then matter which one fails.
    """
    for owner in cluster.owners:
        seen = set()
        for pod in owner.pods:
            if not pod.ready or not pod.backends or _is_redundant(pod, cluster):
                continue
            if pod.backends not in seen or any(backend.serving <= backend.required for backend in pod.backends):
                seen.add(pod.backends)
                yield PodFailure(pod)


def _is_redundant(pod: SimulatedPod, cluster: Cluster) -> bool:
    """Return whether the loss of the pod is sure to go unnoticed, so that it need not be simulated.

    That needs a built-in workload that is fully known, and whose replacement neither fails requests nor preempts a pod.
    Each of its Services (`backends`) must have a pod to spare, and neither a leader nor unclear replication (`doubt`).
    """
    owner = pod.owner
    return (
        owner.workload is not None
        and not (owner.operator or owner.unmodelled or owner.workload.replicas_doubt or pod.has_side_effects)
        and pod.replacement_info.priority <= cluster.state.lowest_priority
        and all(
            backend.serving > backend.pods_for_load and not (backend.election or backend.doubt)
            for backend in pod.backends
        )
    )


SCENARIOS = {Scenario.POD: ScenarioModel(_disruptions, "F-01", cluster_wide=False)}
