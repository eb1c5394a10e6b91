"""Tracks the phase, readiness and traffic of each pod in a simulation, and their effect on PodDisruptionBudgets."""

from __future__ import annotations

from collections import Counter, defaultdict
from collections.abc import Sequence
from dataclasses import dataclass
from enum import Enum, auto
from functools import cached_property, partial
from math import inf
from random import Random

from evenkeel.base.result.cause_codes import CauseCode
from evenkeel.model.scheduling.pods import Pod, PodInfo
from evenkeel.model.scheduling.state import NodeInfo
from evenkeel.model.simulation.endpoints import Endpoints
from evenkeel.model.simulation.event_loop import Condition, EventLoop
from evenkeel.model.simulation.model import (
    Backend,
    Budget,
    Cluster,
    Lifecycle,
    SimulatedPod,
    Traffic,
    TrafficStep,
    Trigger,
)
from evenkeel.model.simulation.timeline import EndpointChange, Move, Obstacle, ObstacleKind, Timeline

SLOW_START_MARGIN_S = 10.0
"""In a pessimistic variant, a start takes twice as long, and at least this much longer: images may not be cached."""


def slow_start_s(lifecycle: Lifecycle) -> float:
    """Return the seconds until such a pod is Ready in a pessimistic variant."""
    return lifecycle.ready_after_s + max(lifecycle.ready_after_s, SLOW_START_MARGIN_S)


class Phase(Enum):
    """Where a pod is in its life."""

    REQUESTED = auto()  # its controller wants it, but it is not admitted yet
    PENDING = auto()
    BOUND = auto()  # it waits for its volumes, or for the pods that it preempted
    RUNNING = auto()
    TERMINATING = auto()
    GONE = auto()


@dataclass(slots=True)
class PodState:
    """What the simulation changes about a pod."""

    phase: Phase
    node: NodeInfo | None
    ready_since_s: float | None
    traffic: Traffic
    backends: tuple[Backend, ...]
    budgets: tuple[Budget, ...]
    replace: bool = True  # False if its controller deleted it on purpose
    successor: SimulatedPod | None = None
    move: Move | None = None  # the move that this pod begins, or as a replacement completes
    victims: Sequence[Pod] = ()
    flushed: bool = False  # whether its periodic retry by the scheduler has been planned
    generation: int = 0  # increases to cancel the pending steps of the pod's start or end


class PodTracker(EventLoop):
    """Keeps the endpoints and PodDisruptionBudgets in step with the pods. `Simulation` adds what moves pods.

    Each `variant` is one run of the same disruption with other random choices, and the odd ones are pessimistic. A
    pod's `generation` increases whenever it is made unready, which cancels the steps that were planned for it. A
    backend is the set of pods behind the same Services.
    """

    def __init__(self, cluster: Cluster, variant: int, exhaustive: bool) -> None:
        super().__init__()
        self.cluster = cluster
        self.state = cluster.state
        self.exhaustive = exhaustive
        self.timeline = Timeline()
        self.endpoints = Endpoints(self.timeline)
        self._variant = variant
        self._pessimistic = variant % 2 == 1
        self._pods: dict[SimulatedPod, PodState] = {}
        self._healthy_change: dict[Budget, int] = defaultdict(int)

    @cached_property
    def random(self) -> Random:
        """The source of all arbitrary choices, seeded by the variant."""
        return Random(self._variant)

    def assume_worst(self) -> bool:
        """Return whether this variant takes the worse side of something that may go either way.

        The call also marks the timeline as `contested`, so that the other variants are simulated too.
        """
        self.timeline.contested = True
        return self._pessimistic

    def status(self, pod: SimulatedPod) -> PodState:
        """Return the current state of a pod."""
        status = self._pods.get(pod)
        if status is None:
            phase = Phase.PENDING if pod.node is None else Phase.RUNNING
            ready_since_s, traffic = (-inf, Traffic.SERVING) if pod.ready else (None, Traffic.NONE)
            status = self._pods[pod] = PodState(phase, pod.node, ready_since_s, traffic, pod.backends, pod.budgets)
        return status

    def latest(self, pod: SimulatedPod) -> SimulatedPod:
        """Return the pod, or the last of the pods that replaced it."""
        while (successor := self.status(pod).successor) is not None:
            pod = successor
        return pod

    def is_ready(self, pod: SimulatedPod) -> bool:
        """Return whether the pod is Ready and not terminating."""
        return self.status(pod).ready_since_s is not None

    def is_available(self, pod: SimulatedPod) -> bool:
        """Return whether the pod has been Ready for its owner's minReadySeconds."""
        since_s = self.status(pod).ready_since_s
        return since_s is not None and self.now >= since_s + pod.owner.min_ready_s

    def is_deleted(self, pod: SimulatedPod) -> bool:
        """Return whether the pod is terminating or gone."""
        return self.status(pod).phase in (Phase.TERMINATING, Phase.GONE)

    def is_gone(self, pod: Pod) -> bool:
        """Return whether the pod no longer exists."""
        return isinstance(pod, SimulatedPod) and self.status(pod).phase is Phase.GONE

    def all_gone(self, pods: Sequence[SimulatedPod]) -> Condition:
        """Return a condition that holds once none of the pods exists."""
        return lambda: all(map(self.is_gone, pods))

    def all_available(self, pods: Sequence[SimulatedPod]) -> Condition:
        """Return a condition that holds once all the pods, or their replacements, are available."""
        return lambda: all(self.is_available(self.latest(pod)) for pod in pods)

    def healthy(self, budget: Budget) -> int:
        """Return the number of Ready pods under the budget."""
        return budget.healthy + self._healthy_change[budget]

    def set_unready(self, pod: SimulatedPod) -> None:
        """Take away the pod's Ready condition, and cancel the remaining steps of its start."""
        status = self.status(pod)
        status.generation += 1
        self.notify()
        if status.ready_since_s is not None:
            status.ready_since_s = None
            for budget in status.budgets:
                self._healthy_change[budget] -= 1
        # Replacing this pod may still fail requests or preempt other pods, so the simulation must not end early.
        if pod.has_side_effects or self.may_preempt(pod.replacement_info):
            self.exhaustive = True

    def stop_serving(self, pod: SimulatedPod, trigger: Trigger) -> None:
        """End the pod's containers together with its node, whatever they were about to do."""
        self.set_unready(pod)
        self.set_traffic(pod, Traffic.NONE, trigger)

    def set_ready(self, pod: SimulatedPod) -> None:
        """Give the pod the Ready condition. Traffic follows as its lifecycle says."""
        status = self.status(pod)
        status.ready_since_s = self.now
        self.notify()
        for budget in status.budgets:
            self._healthy_change[budget] += 1
        if status.move is not None:
            status.move.ready_s = self.now
        if pod.owner.min_ready_s:
            self.after(pod.owner.min_ready_s, self.notify)
        self._play(pod, pod.lifecycle.on_ready, Trigger.STARTED)

    def restart(self, pod: SimulatedPod) -> None:
        """Start a bound pod. After its startup time it becomes Ready, unless `_setback` prevents that."""
        status = self.status(pod)
        generation = status.generation
        delay_s = pod.lifecycle.ready_after_s
        if self._pessimistic:
            delay_s = slow_start_s(pod.lifecycle)
            is_awaited = any(self.endpoints.serving(backend) < backend.required for backend in status.backends)
            # If a service needs this pod and its startup time is only assumed, nothing shows that the old pod's preStop
            # sleep lasts long enough. Let the start take longer than that pod's termination.
            if is_awaited and pod.lifecycle.startup_is_assumed:
                delay_s = max(delay_s, pod.lifecycle.terminates_after_s + SLOW_START_MARGIN_S)

        def finish() -> None:
            if status.generation != generation:
                return
            obstacle = self._setback(pod)
            if obstacle is None:
                self.set_ready(pod)
                return
            self.timeline.obstacles[pod.owner] = obstacle
            if obstacle.setback is not None and obstacle.setback.gets_requests:
                self.set_traffic(pod, Traffic.FAILING, Trigger.STARTED)

        self.after(delay_s, finish)

    def _setback(self, pod: SimulatedPod) -> Obstacle | None:
        """Return why a pod that has started never serves, or None.

        A pod that comes back sealed or cannot rejoin never serves. A volume with a single copy matters only after a
        node failure. A cold-start deadlock occurs if no peer is Ready, or too few to form a quorum with this pod.
        """
        for setback in pod.owner.setbacks:
            is_certain = setback.code in (CauseCode.COMES_BACK_SEALED, CauseCode.CANNOT_REJOIN)
            applies = is_certain
            if setback.code is CauseCode.SINGLE_COPY_VOLUME:  # the copy may be on any node
                move = self.status(pod).move
                applies = move is not None and move.trigger is Trigger.NODE_FAILED
            elif setback.code is CauseCode.COLD_START_DEADLOCK:
                ready_peers = sum(self.is_ready(self.latest(peer)) for peer in pod.owner.pods)
                applies = ready_peers < max([2, *(backend.required for backend in self.status(pod).backends)]) - 1
            if applies:
                return Obstacle(ObstacleKind.SETBACK, pod, by_chance=not is_certain, setback=setback)
        return None

    def set_traffic(self, pod: SimulatedPod, traffic: Traffic, trigger: Trigger) -> None:
        """Change what happens to the requests at the pod."""
        status = self.status(pod)
        # A Ready pod that the load balancer has not registered still gets no traffic, but the timeline must show why.
        if traffic is not status.traffic or trigger is Trigger.NOT_REGISTERED:
            self.endpoints.apply(self._change(pod, status.traffic, traffic, trigger), status.backends)
            status.traffic = traffic

    def set_role(self, pod: SimulatedPod, backends: tuple[Backend, ...], budgets: tuple[Budget, ...]) -> None:
        """Relabel a pod so that other Services and PodDisruptionBudgets select it."""
        status = self.status(pod)
        left = [backend for backend in status.backends if backend not in backends]
        joined = [backend for backend in backends if backend not in status.backends]
        self.endpoints.apply(self._change(pod, status.traffic, Traffic.NONE, Trigger.FAILOVER), left)
        self.endpoints.apply(self._change(pod, Traffic.NONE, status.traffic, Trigger.FAILOVER), joined)
        if self.is_ready(pod):
            for budget in status.budgets:
                self._healthy_change[budget] -= 1
            for budget in budgets:
                self._healthy_change[budget] += 1
        status.backends = backends
        status.budgets = budgets

    def _change(self, pod: SimulatedPod, old: Traffic, new: Traffic, trigger: Trigger) -> EndpointChange:
        node = self.status(pod).node
        self.notify()
        return EndpointChange(self.now, pod, node.name if node is not None else "", old, new, trigger)

    def _play(self, pod: SimulatedPod, steps: Sequence[TrafficStep], trigger: Trigger) -> None:
        """Apply the first step of the pod's traffic now, and plan each further step for its time."""
        generation = self.status(pod).generation
        self.set_traffic(pod, steps[0].traffic, steps[0].trigger or trigger)
        for step in steps[1:]:
            self.after(step.after_s, partial(self._play_step, pod, generation, step, trigger))

    def _play_step(self, pod: SimulatedPod, generation: int, step: TrafficStep, trigger: Trigger) -> None:
        if self.status(pod).generation == generation:
            self.set_traffic(pod, step.traffic, step.trigger or trigger)

    def may_preempt(self, pod: PodInfo) -> bool:
        """Return whether the cluster has pods that such a pod could preempt."""
        return pod.may_preempt and pod.priority > self.state.lowest_priority

    def _protected(self, pods: Sequence[Pod]) -> set[Pod]:
        """Return the pods whose deletion, in this order, would exceed what their PodDisruptionBudgets allow."""
        deleted: Counter[Budget] = Counter()
        protected: set[Pod] = set()
        for pod in pods:
            for budget in self.status(pod).budgets if isinstance(pod, SimulatedPod) else ():
                deleted[budget] += 1
                if budget.problem or self.healthy(budget) - deleted[budget] < budget.desired_healthy:
                    protected.add(pod)
        return protected
