"""The life of a pod in a simulation: admission, scheduling, start and termination."""

from __future__ import annotations

from collections.abc import Callable, Iterable
from dataclasses import replace
from functools import partial

from evenkeel.model.scheduling import scheduler
from evenkeel.model.scheduling.pods import Pod, PodInfo
from evenkeel.model.scheduling.preemption import find_preemption
from evenkeel.model.scheduling.state import NodeInfo
from evenkeel.model.simulation.admission import Admission
from evenkeel.model.simulation.elections import LeaderElection
from evenkeel.model.simulation.event_loop import Process as Process
from evenkeel.model.simulation.model import (
    Cluster,
    Owner,
    SimulatedPod,
    Traffic,
    TrafficStep,
    Trigger,
    pods_on,
)
from evenkeel.model.simulation.pod_states import Phase, PodState, PodTracker
from evenkeel.model.simulation.scheduling_queue import FLUSH_S, SchedulingQueue
from evenkeel.model.simulation.timeline import Move, Obstacle, ObstacleKind, Timeline

TERMINATION_S = 0.001
"""The least time for which a deleted pod exists, so that a ReplicaSet's replacement is first tried beside it."""
MAX_EXPLANATIONS = 100
"""For how many unschedulable workloads of one simulation every node is examined to give the reason."""


class Controller:
    """What the controller of an owner does about its pods. By default it does nothing.

    One instance serves all owners of its kind, so it keeps no state.
    """

    has_scale = True  # whether a PodDisruptionBudget can read the desired number of pods
    evictable = True  # whether `kubectl drain` evicts its pods

    def on_cordon(self, simulation: Simulation, pod: SimulatedPod) -> None:
        """React to the cordon of the pod's node."""

    def on_unreachable(self, simulation: Simulation, pod: SimulatedPod) -> None:
        """React to the pod's node being marked unreachable."""

    def on_terminating(self, simulation: Simulation, pod: SimulatedPod) -> None:
        """React to the deletion of the pod by someone else."""

    def on_removed(self, simulation: Simulation, pod: SimulatedPod) -> None:
        """React to the disappearance of a pod that someone else deleted."""

    def roll_out(self, simulation: Simulation, owner: Owner) -> Process:
        """Replace all pods of the owner with pods of a new revision."""
        yield from ()

    def election(self, owner: Owner) -> LeaderElection | None:
        """Return the leader election among the owner's pods that this controller knows of.

        Raises:
            Unreadable: The pods take part in an election that cannot be described.
        """
        return None

    def scaling_remedy(self, owner: Owner) -> str:
        """Return how to give the owner more members safely, as sentences, or "" if this controller does not know."""
        return ""

    def assumption(self, owner: Owner) -> str:
        """Return what the estimates for the owner take for granted and no object shows, or "" if there is nothing."""
        return ""

    def synchronous_standbys(self, owner: Owner) -> tuple[SimulatedPod | None, int]:
        """Return the primary among the owner's pods, and how many of the others must acknowledge each write."""
        return None, 0

    def needs(self, owner: Owner, other: Owner) -> bool:
        """Return whether the owner's pods fail without those of `other`, which belongs to the same custom resource."""
        return False


class Simulation(PodTracker):
    """One run of the simulation. It changes `cluster.state`, so it must run inside a transaction.

    Variant 0 is the nominal one. Others order simultaneous events differently, and odd ones are also pessimistic about
    races. Unless it is `exhaustive`, the run ends as soon as nothing that may still happen can affect a service.

    `operations` are the drains, rollouts and upgrades that are under way. Setting `timeline.contested` says that the
    outcome may depend on chance, so that other variants are simulated too.
    """

    def __init__(
        self, cluster: Cluster, controller_for: Callable[[Owner], Controller], variant: int, exhaustive: bool
    ) -> None:
        super().__init__(cluster, variant, exhaustive)
        self.controller_for = controller_for
        self.admission = Admission(cluster, self.endpoints, self.assume_worst)
        self.queue = SchedulingQueue()
        self.failed_nodes: set[NodeInfo] = set()
        self.can_provision: Callable[[NodeInfo], bool] = lambda _: True  # whether a cloud has more nodes like this one
        self.drains_owner: Callable[[Owner], bool] = lambda _: True  # whether drains are simulated for its pods
        self._requested: list[SimulatedPod] = []
        self._bound: list[SimulatedPod] = []
        self._detached: set[Pod] = set()

    def run(self) -> Timeline:
        """Process events until none is left or none matters, and return the timeline."""
        while self._reconcile():
            if self.advance():
                continue
            self.explain_unschedulable()
            if not self.operations:
                break
            # No event is left, so what the operations wait for will never happen. Tell only the newest one, because an
            # older one may be waiting for it to end.
            self.resume(next(reversed(self.operations)), False)
        return self.timeline

    def _reconcile(self) -> bool:
        """Let processes, admission and the scheduler act until nothing changes. Return whether to go on."""
        revision = None
        while revision != self.revision:
            revision = self.revision
            self.resume_ready_processes()
            # End the run early if no operation is under way and no service is disrupted.
            if not (self.exhaustive or self.operations or self.endpoints.disrupted):
                return False
            if self._requested:
                self._requested = [pod for pod in self._requested if not self._try_admit(pod)]
            if self.queue.active:
                self._schedule_queue()
            if self._bound:
                self._bound = [pod for pod in self._bound if not self._try_start(pod)]
        return True

    def evictable_pods(self, nodes: Iterable[NodeInfo]) -> list[SimulatedPod]:
        """Return the pods on the nodes that a drain evicts, including those that are terminating."""
        pods = (pod for node in nodes for pod in pods_on(node) if self.drains_owner(pod.owner))
        return [pod for pod in pods if self.controller_for(pod.owner).evictable]

    def note(self, obstacle: Obstacle) -> None:
        """Record what holds up a pod."""
        if obstacle.kind is ObstacleKind.UNKNOWN_OPERATOR:
            reason = obstacle.detail or f"{obstacle.subject} manages its pods, and its operator is not modelled"
            self.timeline.unknown_operators[obstacle.pod.owner] = reason
        else:
            self.timeline.obstacles[obstacle.pod.owner] = obstacle

    def create(self, like: SimulatedPod, info: PodInfo | None = None, *, name: str = "") -> SimulatedPod:
        """Request a pod with the owner and role of `like`. It is retried until it is admitted.

        The role is the Services (`backends`) and budgets that select the pod. A pod with another `info` belongs to a
        new revision, and does not join the Services that select the old one.
        """
        info = info or like.replacement_info
        role = self.status(like)
        name = name or f"{like.owner.name}-new-{len(self._pods)}"
        # The start order "~" sorts after every timestamp, so the pod counts as the newest.
        pod = SimulatedPod(name, info, "~", owner=like.owner, lifecycle=like.lifecycle, replacement_info=info)
        same_revision = info is like.replacement_info
        backends = tuple(backend for backend in role.backends if same_revision or not backend.selects_revision)
        self._pods[pod] = PodState(Phase.REQUESTED, None, None, Traffic.NONE, backends, role.budgets)
        self._requested.append(pod)
        self.notify()
        return pod

    def recreate(self, pod: SimulatedPod, info: PodInfo | None = None, *, name: str = "") -> SimulatedPod:
        """Request the pod that replaces `pod`."""
        status = self.status(pod)
        status.successor = self.create(pod, info, name=name)
        self.status(status.successor).move = status.move
        return status.successor

    def delete(self, pod: SimulatedPod, trigger: Trigger, *, graceful: bool = True, replace: bool = True) -> None:
        """Delete a pod. On a failed node it stays Terminating. Unless `replace` is False, its controller reacts."""
        status = self.status(pod)
        phase = status.phase
        if phase in (Phase.TERMINATING, Phase.GONE):
            return
        status.phase = Phase.GONE if phase is Phase.REQUESTED else Phase.TERMINATING
        status.replace = replace
        self.queue.remove(pod)
        self.set_unready(pod)
        if status.node is not None:
            status.move = Move(pod, status.node.name, trigger)
            self.timeline.moves.append(status.move)
            self.state.mark_terminating(pod)
            self.queue.retry_related(pod.info)
        steps = pod.lifecycle.on_deletion if graceful else pod.lifecycle.on_kill
        self._play(pod, steps if status.traffic is Traffic.SERVING else (TrafficStep(0, Traffic.NONE),), trigger)
        if status.node not in self.failed_nodes:
            duration_s = pod.lifecycle.terminates_after_s if graceful and phase is Phase.RUNNING else 0
            self.after(duration_s + TERMINATION_S, partial(self.remove, pod))
        if replace:
            self.controller_for(pod.owner).on_terminating(self, pod)

    def remove(self, pod: SimulatedPod) -> None:
        """Remove a terminating pod, as its kubelet or the pod garbage collector does."""
        status = self.status(pod)
        if status.phase is Phase.GONE:
            return
        status.phase = Phase.GONE
        self.release_quota(pod)
        if (node := status.node) is not None:
            self.state.unbind(pod)
            self.queue.retry_related(pod.info)
            # Room on a cordoned or failed node helps no other pod. An anti-affinity or a ReadWriteOncePod claim may
            # have kept pods off other nodes too.
            exclusive = pod.info.anti_affinity or any(claim.single_pod for claim in pod.info.claims)
            if exclusive or not (node.cordoned or node in self.failed_nodes):
                self.retry_unschedulable(node)
        if status.replace:
            self.controller_for(pod.owner).on_removed(self, pod)

    def release_quota(self, pod: SimulatedPod) -> None:
        """Stop charging the pod to the quotas of its namespace."""
        self.admission.release(pod)
        self.notify()

    def detach_volumes(self, pod: SimulatedPod) -> None:
        """Detach the pod's volumes from its node, although the pod still exists."""
        self._detached.add(pod)
        self.notify()

    def retry_unschedulable(self, node: NodeInfo) -> None:
        """Queue the unschedulable pods again, because `node` has lost a pod or become available."""
        self.queue.retry_all()
        waiting = (pod for pod in self.cluster.pending_pods if self.status(pod).phase is Phase.PENDING)
        self.queue.add(pod for pod in waiting if scheduler.fits(pod.info, node, self.state))
        self.notify()

    def _try_admit(self, pod: SimulatedPod) -> bool:
        """Admit a requested pod unless it is rejected, and return whether it no longer waits."""
        status = self.status(pod)
        if status.phase is not Phase.REQUESTED:
            return True
        if obstacle := self.admission.admit(pod):
            self.note(obstacle)
            return False
        status.phase = Phase.PENDING
        self.queue.add([pod])
        return True

    def _schedule_queue(self) -> None:
        pods = list(self.queue.active)
        self.random.shuffle(pods)
        if not self._pessimistic:  # the scheduler is often faster than the controllers that fill its queue
            pods.sort(key=lambda pod: -pod.info.priority)
        for pod in pods:
            if pod in self.queue.active:
                self.schedule(pod)

    def schedule(self, pod: SimulatedPod) -> bool:
        """Try to bind a pending pod, by preemption if necessary, and return whether that succeeded."""
        self.queue.remove(pod)
        decision = scheduler.select_node(pod.info, self.state, self.random)
        self.timeline.contested |= decision.contested
        status = self.status(pod)
        node = decision.node
        if node is None and (preemption := find_preemption(pod.info, self.state, self._protected, self.random)):
            node = preemption.node
            status.victims = preemption.victims
        if node is None:
            self.queue.mark_unschedulable(pod)
            # The scheduler may overlook the change that a pod affinity waits for, so plan its periodic retry, once.
            if pod.info.affinity and not status.flushed:
                status.flushed = True
                self.after(FLUSH_S, partial(self._flush, pod))
            self.notify()
            return False
        # A preempting pod is bound at once, which reserves its room. It starts only after its victims are gone.
        self.state.bind(pod, node)
        status.phase = Phase.BOUND
        status.node = node
        if status.move is not None:
            status.move.destination = node.name
        for victim in status.victims:
            if isinstance(victim, SimulatedPod):
                self.delete(victim, Trigger.PREEMPTED)
                self.timeline.preemptors[victim.owner] = pod.owner
        self._bound.append(pod)
        self.queue.retry_related(pod.info, bound=True)
        self.notify()
        return True

    def _flush(self, pod: SimulatedPod) -> None:
        if pod in self.queue.unschedulable:
            self.queue.add([pod])

    def _try_start(self, pod: SimulatedPod) -> bool:
        """Start a bound pod unless it must wait, and return whether it no longer waits."""
        status = self.status(pod)
        if status.phase is not Phase.BOUND or status.node in self.failed_nodes:
            return True
        if not all(map(self.is_gone, status.victims)):
            return False
        if obstacle := self._volume_attached_elsewhere(pod):
            self.note(obstacle)
            return False
        for backend in pod.owner.starts_after:
            if not self.endpoints.is_up(backend):
                self.note(Obstacle(ObstacleKind.INIT_CONTAINER, pod, backend.key))
                return False
        status.phase = Phase.RUNNING
        self.restart(pod)
        return True

    def _volume_attached_elsewhere(self, pod: SimulatedPod) -> Obstacle | None:
        """Return an obstacle if a pod on another node still holds one of this pod's ReadWriteOnce claims, or else None.

        A pod that has not started (BOUND) holds no volume yet. The obstacle is `by_chance` if the scheduler could also
        have put this pod on the other pod's node.

        Source: Kubernetes documentation, "Persistent Volumes".
        """
        for claim in pod.info.claims:
            for other, node in self.state.pods_with_claim(claim) if claim.single_node else ():
                if other is pod or other in self._detached or not isinstance(other, SimulatedPod):
                    continue
                self.timeline.contested = True  # the scheduler does not consider where a volume is attached
                if node is not self.status(pod).node and self.status(other).phase is not Phase.BOUND:
                    with self.state.transaction():
                        self.state.unbind(pod)
                        avoidable = scheduler.fits(pod.info, node, self.state)
                    return Obstacle(ObstacleKind.VOLUME_ATTACHED, pod, claim.name, by_chance=avoidable)
        return None

    def explain_unschedulable(self, only: Owner | None = None) -> None:
        """Record why pods are unschedulable now, once for each owner or `only` for one."""
        pods = {pod.owner: pod for pod in self.queue.unschedulable if only in (None, pod.owner)}
        for index, pod in enumerate(pods.values()):
            reason = scheduler.explain(pod.info, self.state) if index < MAX_EXPLANATIONS else ""
            volume_bound = bool(pod.info.claims) and any(
                scheduler.feasible_nodes(replace(pod.info, claims=()), self.state)
            )
            self.note(Obstacle(ObstacleKind.UNSCHEDULABLE, pod, detail=reason, volume_bound=volume_bound))
