"""F-55: the largest child process of a container gets SIGKILL, and the container's main process is left alone."""

from __future__ import annotations

from functools import partial

from msgspec.structs import replace

from evenkeel.base.timing.waiting import run_concurrently
from evenkeel.chaos.context.aim import NamedPod, NamedWorkloads
from evenkeel.chaos.context.experiment_context import ExperimentContext, targeted
from evenkeel.chaos.faults import restarts
from evenkeel.chaos.faults.fault import Evidence, Fault, Timing
from evenkeel.chaos.faults.observation import Observation
from evenkeel.chaos.faults.observers import Poll, Steps, Until
from evenkeel.chaos.faults.pods import app_pods, unresponsive
from evenkeel.chaos.faults.pods.container_kill import default_container
from evenkeel.chaos.faults.pods.pod_kill import other_pods_poller
from evenkeel.chaos.faults.pods.process_signal import ENDED, HitContainer
from evenkeel.chaos.faults.victim import NoVictimError, Victim
from evenkeel.chaos.history.recovery_step import RecoveryStep
from evenkeel.kube.clusters.cluster import ClusterError
from evenkeel.kube.clusters.nodes import signals
from evenkeel.kube.clusters.nodes.signals import Process, Signal
from evenkeel.kube.objects.pod import Pod

MAX_ATTEMPTS = 3  # a short-lived process may end between the choice and the signal


class _Pods(Victim, frozen=True):
    """The pods with their containers. The processes are chosen only at the injection, because they come and go."""

    containers: tuple[HitContainer, ...] = ()


def has_child_process(context: ExperimentContext) -> bool:
    """Return whether the main process has a descendant in the pod that the fault would choose. This only reads.

    Raises:
        ClusterError: No pod is Ready, or the API server or the node did not respond.
    """
    return signals.largest_descendant(_container_of(_chosen_pod(context)).processes(context)) is not None


def _chosen_pod(context: ExperimentContext) -> Pod:
    return app_pods.ready_pods(context, sort_key=lambda pod: (pod.restarts, pod.name))[0]


def _container_of(pod: Pod) -> HitContainer:
    return HitContainer.of(pod, default_container(pod))


def _containers(victim: Victim) -> tuple[HitContainer, ...]:
    return victim.containers if isinstance(victim, _Pods) else ()


def _choose(context: ExperimentContext, container: HitContainer) -> tuple[Process, Process]:
    """Return the container's main process and the process to kill."""
    processes = container.processes(context)
    if (largest := signals.largest_descendant(processes)) is None:
        raise NoVictimError(f"the main process in {container} has no child process; use container-kill")
    return processes[0], largest


def _kill(context: ExperimentContext, container: HitContainer) -> None:
    for _ in range(MAX_ATTEMPTS):
        main, largest = _choose(context, container)
        result = context.cluster.exec(container.pod.node, ["sh", "-c", signals.send_script(largest, Signal.KILL)])
        if not result.returncode:
            container.main, container.receiver = main, largest
            return
        if result.returncode != signals.ENDED_EXIT_CODE:
            break
    raise ClusterError(f"can't kill {largest} in {container}: {result.stderr.strip()}; run the fault again")


def _state(context: ExperimentContext, container: HitContainer) -> str:
    return f"{container.receiver}: {container.state(context, Signal.KILL)}" if container.receiver else "none"


def _steps(observation: Observation) -> list[RecoveryStep]:
    """All steps are optional and untimed: a container need not restart when a child dies, and it may back off."""
    return [replace(step, poller="", timed=False) for step in restarts.app_pod_steps(observation)]


def _have_settled(observation: Observation) -> bool:
    containers = _containers(observation.victim)
    return all(run_concurrently(lambda container: container.has_settled(observation, Signal.KILL), containers).values())


class ProcessKill(Fault):
    """A child process of the application is killed.

    As in an OOM kill, the childless descendant of a container's main process with the most resident memory gets
    SIGKILL. Its parent must replace it, or exit so that the container restarts. The other pods must keep serving.
    """

    id = "F-55"
    title = "kill a child process in a container"
    variants = {"any": "the default container, as for kubectl, of the application's Ready pod with the fewest restarts"}
    application_variants = tuple(variants)
    aims = (NamedPod, NamedWorkloads)
    requirements = unresponsive.REQUIREMENTS
    disruption = unresponsive.KILL_DISRUPTION
    timing = Timing(observe_s=(0, unresponsive.TIMING.healthy_within_s))
    observers = (Poll(other_pods_poller), Steps(_steps), Until(_have_settled))
    is_gradual = True  # the pod still looks healthy until its main process reacts

    def select(self, context: ExperimentContext, variant: str) -> Victim:
        """Return the pod with the fewest restarts of each workload. A dry run does not look at their processes."""
        pods = [_chosen_pod(app_context) for app_context in targeted(context)]
        containers = () if context.cluster.dry_run else tuple(map(_container_of, pods))
        run_concurrently(partial(_choose, context), containers)
        reason = "one of each workload" if len(pods) > 1 else f"container {default_container(pods[0])}"
        return _Pods.from_pods(*pods, reason=reason, containers=containers)

    def inject(self, context: ExperimentContext, victim: Victim) -> None:
        run_concurrently(partial(_kill, context), _containers(victim))

    def evidence(self, context: ExperimentContext, victim: Victim) -> Evidence:
        states = run_concurrently(partial(_state, context), _containers(victim))
        return {f"killed process in {container.pod.name}": state for container, state in states.items()}

    def verify(self, victim: Victim, before: Evidence, after: Evidence) -> bool:
        return bool(after) and all(state.endswith(ENDED) for state in after.values())
