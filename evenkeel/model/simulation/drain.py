"""`kubectl drain` and the eviction API.

Source: Kubernetes documentation, "Safely Drain a Node" and "API-initiated Eviction".
"""

from __future__ import annotations

from collections.abc import Sequence

from evenkeel.model.scheduling.state import NodeInfo
from evenkeel.model.simulation.engine import Process, Simulation
from evenkeel.model.simulation.model import SimulatedPod, Trigger, pods_on
from evenkeel.model.simulation.pod_states import Phase
from evenkeel.model.simulation.timeline import Obstacle, ObstacleKind


def drain(simulation: Simulation, nodes: Sequence[NodeInfo]) -> Process:
    """Cordon the nodes and evict their pods all at once, retrying those that are refused for as long as that helps.

    Pods of DaemonSets and static pods stay. The owners of pods that cannot be evicted are recorded as blocked.
    """
    for node in nodes:
        simulation.state.set_cordoned(node, True)
    pods = [pod for node in nodes for pod in pods_on(node) if simulation.controller_for(pod.owner).evictable]
    simulation.random.shuffle(pods)
    for pod in pods:
        simulation.controller_for(pod.owner).on_cordon(simulation, pod)
    while refusals := [refusal for pod in pods if (refusal := evict(simulation, pod))]:
        pods = [refusal.pod for refusal in refusals]
        simulation.timeline.awaited.update(pod.owner for pod in pods)
        simulation.timeline.contested |= _order_matters(simulation, refusals)
        if not (yield simulation.next_change()):
            for refusal in refusals:
                simulation.timeline.blocked.setdefault(refusal.pod.owner, refusal)
            return


def _order_matters(simulation: Simulation, refusals: Sequence[Obstacle]) -> bool:
    """Return whether another pod could have used up the disruptions that a refused one needed."""
    refused = {refusal.budget: refusal.pod for refusal in refusals}
    return any(
        budget in refused and move.pod.info is not refused[budget].info
        for move in simulation.timeline.moves
        for budget in move.pod.budgets
    )


def evict(simulation: Simulation, pod: SimulatedPod) -> Obstacle | None:
    """Evict the pod and return None, or return why the eviction is refused."""
    if simulation.is_deleted(pod):
        return None
    if pod.owner.kind == "Pod":  # kubectl refuses without --force, and with it the pod is lost
        return Obstacle(ObstacleKind.UNMANAGED, pod)
    refusal = simulation.admission.webhook_refusal(pod, "pods/eviction") or _budget_refusal(simulation, pod)
    if refusal is None:
        simulation.delete(pod, Trigger.EVICTED)
    return refusal


def _budget_refusal(simulation: Simulation, pod: SimulatedPod) -> Obstacle | None:
    """Apply the rules of the eviction subresource.

    Source: Kubernetes documentation, "Specifying a Disruption Budget for your Application".
    """
    status = simulation.status(pod)
    if not status.budgets or status.phase is not Phase.RUNNING:
        return None
    budget = status.budgets[0]
    if len(status.budgets) > 1:
        names = " and ".join(other.object.name for other in status.budgets)
        return Obstacle(ObstacleKind.BUDGET_OVERLAP, pod, budget.object.reference, names, budget=budget)
    healthy = simulation.healthy(budget)
    if not simulation.is_ready(pod):
        always = budget.object.spec.unhealthy_pod_eviction_policy == "AlwaysAllow"
        if always or healthy >= budget.desired_healthy > 0:
            return None
    problem = budget.problem
    if not problem and budget.problem_at_minimum and simulation.assume_worst():
        problem = f"at the autoscaler's minimum, {budget.problem_at_minimum}"
    if not problem and healthy > budget.desired_healthy:
        return None
    detail = problem or f"it needs {budget.desired_healthy} healthy pod(s) to stay, and has {healthy}"
    return Obstacle(ObstacleKind.BUDGET, pod, budget.object.reference, detail, budget=budget)
