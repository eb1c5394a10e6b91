"""`kubectl drain` and the eviction API.

A `Process` yields each condition that it waits for. In a drain or a rollout, the `yield` gives False if the simulation
runs out of events before the condition holds. `assume_worst()` stands for something that may go either way. It is true
only in the pessimistic runs of a simulation.

Source: Kubernetes documentation, "Safely Drain a Node" and "API-initiated Eviction".
"""

from __future__ import annotations

from collections.abc import Callable, Generator, Sequence
from itertools import filterfalse

from evenkeel.model.scheduling.state import NodeInfo
from evenkeel.model.simulation.engine import Simulation
from evenkeel.model.simulation.event_loop import Condition, Process
from evenkeel.model.simulation.model import SimulatedPod, Trigger
from evenkeel.model.simulation.pod_states import Phase
from evenkeel.model.simulation.timeline import AtDeadline, Deadline, Obstacle, ObstacleKind

OwnRefusal = Callable[[SimulatedPod], Obstacle | None]
"""Returns why the program that drains does not ask for a pod's eviction, or None if it does."""


def kubectl_refusal(pod: SimulatedPod) -> Obstacle | None:
    """Return an obstacle for a pod without a controller. kubectl needs --force for it, and then the pod is lost."""
    return Obstacle(ObstacleKind.UNMANAGED, pod) if pod.owner.kind == "Pod" else None


def drain(
    simulation: Simulation,
    nodes: Sequence[NodeInfo],
    deadline: Deadline | None = None,
    own_refusal: OwnRefusal = lambda _: None,
    ignores: Callable[[SimulatedPod], bool] = lambda _: False,
) -> Process:
    """Cordon the nodes and evict all of their pods at once. Retry refused evictions until the `deadline`, if any.

    DaemonSet pods, static pods and the pods for which `ignores` returns true stay on their nodes. If a pod cannot be
    evicted, its owner is recorded as blocked.

    `own_refusal` returns a reason, other than a PodDisruptionBudget, for which the draining program does not evict a
    pod.
    """
    timeline = simulation.timeline
    for node in nodes:
        simulation.state.set_cordoned(node, True)
    pods = list(filterfalse(ignores, simulation.evictable_pods(nodes)))
    simulation.random.shuffle(pods)
    for pod in pods:
        simulation.controller_for(pod.owner).on_cordon(simulation, pod)
    is_overdue: dict[SimulatedPod, Condition] = {}
    while refusals := [refusal for pod in pods if (refusal := _evict(simulation, pod, own_refusal))]:
        # These owners now depend on a new pod becoming Ready. If the order of the evictions matters, `contested` has
        # other orders simulated too.
        timeline.awaited.update(refusal.pod.owner for refusal in refusals)
        timeline.contested = timeline.contested or _order_matters(simulation, refusals)
        if deadline is not None and not is_overdue:
            is_overdue = {refusal.pod: simulation.sleep(deadline.seconds_for(refusal.pod)) for refusal in refusals}
        # The retries for a pod end when its deadline has passed, or when nothing in the cluster changes any more.
        ended = [refusal for refusal in refusals if is_overdue and is_overdue[refusal.pod]()]
        if not ended and not (yield simulation.next_change()):
            ended = refusals
        for refusal in ended:
            _stop_retrying(simulation, refusal._replace(deadline=deadline))
        pods = [refusal.pod for refusal in refusals if refusal not in ended]


def empty(
    simulation: Simulation,
    node: NodeInfo,
    deadline: Deadline | None = None,
    own_refusal: OwnRefusal = lambda _: None,
    ignores: Callable[[SimulatedPod], bool] = lambda _: False,
) -> Generator[Condition, bool, bool]:
    """Drain the node, wait until its pods are gone, and return True. Return False if one did not leave in time.

    Some deadlines also limit how long evicted pods may take to terminate. If a pod is still there at such a deadline,
    the result is False only if the deadline's action is to give up.
    """
    began_s = simulation.now
    pods = list(filterfalse(ignores, simulation.evictable_pods([node])))
    yield from drain(simulation, [node], deadline, own_refusal, ignores)
    if not all(map(simulation.is_deleted, pods)):
        return False
    all_gone = simulation.all_gone(pods)
    if deadline is not None and deadline.limits_termination:
        remaining_s = max(0, began_s + deadline.seconds - simulation.now)
        if slow := [pod for pod in pods if pod.lifecycle.terminates_after_s > remaining_s]:
            is_overdue = simulation.sleep(remaining_s)
            yield lambda: all_gone() or is_overdue()
            if late := list(filterfalse(simulation.is_gone, slow)):
                _end_termination(simulation, late, deadline)
                if deadline.action is AtDeadline.GIVE_UP:
                    return False
    yield all_gone
    return True


def _end_termination(simulation: Simulation, pods: Sequence[SimulatedPod], deadline: Deadline) -> None:
    """Handle pods that are still terminating at the deadline: record them as blocking the drain, or end them now."""
    for pod in pods:
        if deadline.action is AtDeadline.GIVE_UP:
            obstacle = Obstacle(ObstacleKind.SLOW_TERMINATION, pod, deadline=deadline)
            simulation.timeline.blocked.setdefault(pod.owner, obstacle)
        else:
            simulation.stop_serving(pod, Trigger.EVICTED)
            simulation.remove(pod)


def _stop_retrying(simulation: Simulation, refusal: Obstacle) -> None:
    """Apply the deadline's action to a pod whose eviction is still refused.

    Without a deadline, or if the provider gives up, the pod's owner is recorded as blocked. With POSTPONE, nothing
    happens. Otherwise the pod is deleted or killed despite the refusal.
    """
    action = refusal.deadline.action if refusal.deadline else AtDeadline.GIVE_UP
    if action is AtDeadline.GIVE_UP:
        simulation.timeline.blocked.setdefault(refusal.pod.owner, refusal)
        # Record now why a replacement is unschedulable. The node is uncordoned next, and the pod may then fit.
        if refusal.deadline:
            simulation.explain_unschedulable(refusal.pod.owner)
    elif action is not AtDeadline.POSTPONE:
        simulation.timeline.forced.setdefault(refusal.pod.owner, refusal)
        graceful = action is AtDeadline.DELETE
        simulation.delete(refusal.pod, Trigger.EVICTED if graceful else Trigger.KILLED, graceful=graceful)
        # Only the pod's preStop hook could keep it serving until a replacement is Ready, and it is not known how long
        # that takes. In the worst case, the pod therefore stops at once.
        if refusal.deadline and refusal.deadline.includes_grace and simulation.assume_worst():
            simulation.stop_serving(refusal.pod, Trigger.EVICTED)


def _order_matters(simulation: Simulation, refusals: Sequence[Obstacle]) -> bool:
    """Return whether a different pod under the same budget has already left, so that the order may matter.

    That pod may have used up the disruption that a refused pod needed. Pods with the same `info` are interchangeable.
    """
    refused = {refusal.budget: refusal.pod for refusal in refusals}
    return any(
        budget in refused and move.pod.info is not refused[budget].info
        for move in simulation.timeline.moves
        for budget in move.pod.budgets
    )


def _evict(simulation: Simulation, pod: SimulatedPod, own_refusal: OwnRefusal) -> Obstacle | None:
    """Evict the pod and return None, or return why the eviction is refused."""
    if simulation.is_deleted(pod):
        return None
    refusal = (
        own_refusal(pod)
        or simulation.admission.webhook_refusal(pod, "pods/eviction")
        or budget_refusal(simulation, pod)
    )
    if refusal is None:
        simulation.delete(pod, Trigger.EVICTED)
    return refusal


def budget_refusal(simulation: Simulation, pod: SimulatedPod) -> Obstacle | None:
    """Return why a PodDisruptionBudget forbids the pod's eviction now, or None if none does.

    Source: Kubernetes documentation, "Specifying a Disruption Budget for your Application".
    """
    status = simulation.status(pod)
    if not status.budgets or status.phase is not Phase.RUNNING:
        return None
    budget = status.budgets[0]
    if len(status.budgets) > 1:  # the eviction API refuses a pod that has several budgets
        names = " and ".join(other.object.name for other in status.budgets)
        return Obstacle(ObstacleKind.BUDGET_OVERLAP, pod, budget.object.reference, names, budget=budget)
    healthy = simulation.healthy(budget)
    if not simulation.is_ready(pod):
        # A pod that is not Ready may be evicted if the budget always allows that, or if enough other pods are healthy.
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
