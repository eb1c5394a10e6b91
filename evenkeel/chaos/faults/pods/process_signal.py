"""One process of a container gets a signal. It comes from the node, so the image needs no shell."""

from __future__ import annotations

from collections.abc import Sequence
from contextlib import suppress
from dataclasses import dataclass

from evenkeel.base.timing import clock
from evenkeel.base.wording import join_truncated
from evenkeel.chaos.context.aim import NamedPod
from evenkeel.chaos.context.experiment_context import ExperimentContext
from evenkeel.chaos.faults.fault import Evidence, Fault, Persistence, Timing, UnprovenError
from evenkeel.chaos.faults.node_files import shell
from evenkeel.chaos.faults.observation import Observation
from evenkeel.chaos.faults.observers import Until
from evenkeel.chaos.faults.pods import app_pods, process_freeze, unresponsive
from evenkeel.chaos.faults.pods.container_kill import default_container
from evenkeel.chaos.faults.victim import NoVictimError, Victim
from evenkeel.chaos.history.poll_history import NEVER
from evenkeel.chaos.safety.rollback import Rollback
from evenkeel.kube.clusters.cluster import ClusterError
from evenkeel.kube.clusters.nodes import freezing, signals
from evenkeel.kube.clusters.nodes.signals import Disposition, Process, Signal
from evenkeel.kube.objects.pod import Pod

REACTION_S = 2.0  # for a handler to end its process, and for a parent to exit after its child
SHUTDOWN_SIGNALS = (Signal.TERM, Signal.INT, Signal.QUIT)  # their handlers get the pod's grace period instead
RUNNING, PENDING, STOPPED, ENDED = "running", "running, with the signal pending", "stopped", "ended"
_WITHOUT_EFFECT = {
    Disposition.IGNORED: "it ignores that signal; choose another",
    Disposition.DROPPED_FOR_INIT: "it shows no handler, without which the kernel drops a signal to process 1; send "
    "SIGKILL or SIGSTOP, or name its child with process= if it is an init such as tini",
}


@dataclass(frozen=True)
class ProcessChoice:
    """Which process of a pod is meant. `Chaos.signal` describes the fields."""

    container: str | None = None
    process: str | None = None
    nth: int | None = None

    def __post_init__(self) -> None:
        if self.process is not None and not (self.process.strip() and self.process.isprintable()):
            raise ValueError(f"process={self.process!r}: give a name, or a part of a command line")

    def among(self, processes: Sequence[Process], place: str) -> Process:
        """Return the chosen one of the processes in `place`, which are in order of age. Raises `NoVictimError`.

        An exact name wins over a match of the command line. If several processes match, `nth` must pick one. Without
        `process` and `nth`, the result is the oldest process.
        """
        matching = list(processes)
        if self.process is not None:
            named = [process for process in processes if process.name == self.process]
            matching = named or [process for process in processes if process.matches_command]
            if len(matching) > 1 and self.nth is None:
                raise NoVictimError(
                    f"several processes of {place} match: {_listed(matching)}; add nth=0 for the oldest, or nth=-1"
                )
        try:
            return matching[self.nth or 0]
        except IndexError:
            raise NoVictimError(f"{place} has no such process; it runs {_listed(processes) or 'none'}") from None


@dataclass(eq=False)
class HitContainer:
    """A running container in which one process, the `receiver`, gets a signal, and what has become of that process."""

    pod: Victim
    name: str
    runtime_id: str
    main: Process | None = None
    receiver: Process | None = None
    ended_at: float = NEVER  # when the receiver was first seen to have ended

    @classmethod
    def of(cls, pod: Pod, name: str) -> HitContainer:
        victim, running = Victim.from_pods(pod), unresponsive.running_containers(pod)
        if not running.get(name):  # an empty id would match every process of the node
            raise NoVictimError(f"{victim} runs no container {name}; choose from {', '.join(running)}")
        return cls(victim, name, running[name])

    def __str__(self) -> str:
        return f"container {self.name} of {self.pod}"

    def processes(self, context: ExperimentContext, command: str = "") -> list[Process]:
        """Return its processes, the main one first. Raises `ClusterError`."""
        return signals.parse(shell(context.cluster, self.pod.node, signals.list_script(self.runtime_id, command)))

    def state(self, context: ExperimentContext, signal: Signal) -> str:
        process = _find(self.receiver, self.processes(context))
        if process is None:
            return ENDED
        if process.is_stopped:
            return STOPPED
        return PENDING if signal.is_in(process.pending) else RUNNING

    def has_settled(self, observation: Observation, signal: Signal) -> bool:
        """Return whether the container has reacted to the signal, and its pod is Ready.

        The result is also True if the pod is gone or has finished, because the later wait for a healthy cluster covers
        its replacement.
        """
        with suppress(ClusterError):  # any request can fail in a disrupted cluster, and this is asked again
            pod = observation.context.pod(self.pod.namespace, self.pod.name)
            if pod is None or pod.metadata.uid != self.pod.uid or pod.finished:
                return True
            return pod.ready and self._has_reacted(observation, pod, signal)
        return False

    def _has_reacted(self, observation: Observation, pod: Pod, signal: Signal) -> bool:
        """Return whether the container has restarted, or has had enough time to react to the signal.

        If the receiver still runs, that time starts at the injection, and is at least the pod's grace period for a
        shutdown signal. If only the receiver has ended, the main process gets `REACTION_S` from then on to exit.
        """
        now = clock.now()
        processes = self.processes(observation.context)
        # If the main process has exited, the pod may still look Ready. Wait until the kubelet reports a new container.
        if not _find(self.main, processes):
            return unresponsive.running_containers(pod).get(self.name) not in (None, self.runtime_id)
        if _find(self.receiver, processes):
            grace_s = pod.spec.grace_seconds if signal in SHUTDOWN_SIGNALS else 0
            return now - observation.injected >= max(grace_s, REACTION_S)
        self.ended_at = min(self.ended_at, now)
        return now - self.ended_at >= REACTION_S


class ProcessSignal(Fault):
    """One process of a container gets a signal. An instance runs once."""

    variants = {"any": "a Ready pod of the application"}
    application_variants = tuple(variants)
    aims = (NamedPod,)
    requirements = unresponsive.REQUIREMENTS
    disruption = unresponsive.KILL_DISRUPTION

    def __init__(self, signal: Signal, choice: ProcessChoice) -> None:
        """Set up the fault. A stop signal lasts until the rollback. Any other is observed until the pod has reacted."""
        self.id = "signal"
        self.title = f"send {signal} to a process"
        self._signal = signal
        self._choice = choice
        if signal.stops:
            self.disruption = unresponsive.DISRUPTION
            self.timing, self.observers = unresponsive.TIMING, unresponsive.OBSERVERS
            self.persistence = Persistence(
                lambda context, _: self._container.state(context, signal) in (STOPPED, ENDED)
            )
        else:
            self.timing = Timing(observe_s=(0, unresponsive.TIMING.healthy_within_s))
            self.observers = (unresponsive.STEPS, Until(self._has_settled))
            self.is_gradual = True  # the pod still looks healthy while its process shuts down

    def select(self, context: ExperimentContext, variant: str) -> Victim:
        pod = app_pods.ready_pods(context, sort_key=lambda pod: (pod.restarts, pod.name))[0]
        container = self._choice.container or default_container(pod)
        self._container = HitContainer.of(pod, container)
        processes = self._container.processes(context, self._choice.process or "")
        self._process = self._choice.among(processes, str(self._container))
        self._container.main, self._container.receiver = processes[0], self._process
        victim = Victim.from_pods(pod, container=container, reason=f"{self._process} in container {container}")
        self._receiver(processes, victim)  # raises if the signal would have no effect
        return victim

    def inject(self, context: ExperimentContext, victim: Victim) -> None:
        """Send the signal. For a stop signal, also start a timer on the node that lets the process continue later."""
        processes = self._container.processes(context)
        self._process = self._receiver(processes, victim)
        script = signals.send_script(self._process, self._signal)
        if not self._signal.stops:
            shell(context.cluster, victim.node, script)
            return
        name = process_freeze.timer_name(victim.uid)
        # A parent such as `su` stops itself when its child stops, so the rollback must continue it too.
        family = [
            process.identity for process in signals.with_ancestors(self._process, processes) if not process.is_stopped
        ]
        script = freezing.record_script(name, family) + script
        context.cluster.change_node(victim.node, name, script, freezing.rollback_script(name))

    def evidence(self, context: ExperimentContext, victim: Victim) -> Evidence:
        is_handled = self._process.disposition(self._signal) is Disposition.HANDLED
        return {"process": self._container.state(context, self._signal), "handles the signal": is_handled}

    def verify(self, victim: Victim, before: Evidence, after: Evidence) -> bool:
        if self._signal.stops:
            return bool(after["process"] == STOPPED)
        return after["process"] in ((RUNNING, ENDED) if after["handles the signal"] else (ENDED,))

    def rollback(self, context: ExperimentContext, victim: Victim) -> Rollback | None:
        return process_freeze.ProcessFreeze().rollback(context, victim) if self._signal.stops else None

    def _receiver(self, processes: Sequence[Process], victim: Victim) -> Process:
        """Return the chosen process as it is now. Raises `ClusterError` if the signal would do nothing to it."""
        process = _find(self._process, processes)
        if process is None or process.is_stopped:
            raise NoVictimError(f"the process of {victim} has ended or is stopped already; choose one that runs")
        if reason := _WITHOUT_EFFECT.get(process.disposition(self._signal)):
            raise UnprovenError(f"{self._signal} was not sent to {victim}: {reason}")
        return process

    def _has_settled(self, observation: Observation) -> bool:
        return self._container.has_settled(observation, self._signal)


def _find(wanted: Process | None, processes: Sequence[Process]) -> Process | None:
    return next((process for process in processes if wanted and process.identity == wanted.identity), None)


def _listed(processes: Sequence[Process]) -> str:
    return join_truncated([str(process) for process in processes])
