"""One process of a container gets a signal. It comes from the node, so the image needs no shell."""

from __future__ import annotations

import time
from collections.abc import Iterator, Sequence
from contextlib import suppress
from dataclasses import dataclass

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
        """Return the chosen one of the processes in `place`, which are in order of age. Raises `NoVictimError`."""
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


class ProcessSignal(Fault):
    """One process of a container gets a signal. An instance runs once."""

    targets = {"any": "a Ready pod of the application"}
    application_targets = tuple(targets)
    aims = (NamedPod,)
    requirements = unresponsive.REQUIREMENTS
    disruption = unresponsive.DISRUPTION

    def __init__(self, signal: Signal, choice: ProcessChoice) -> None:
        self.id = "signal"
        self.title = f"send {signal} to a process"
        self._signal = signal
        self._choice = choice
        self._ended_at = NEVER
        if signal.stops:
            self.timing, self.observers = unresponsive.TIMING, unresponsive.OBSERVERS
            self.persistence = Persistence(lambda context, victim: self._state(context, victim) in (STOPPED, ENDED))
        else:
            self.timing = Timing(observe_s=(0, unresponsive.TIMING.healthy_within_s))
            self.observers = (unresponsive.STEPS, Until(self._has_settled))
            self.is_gradual = True  # the pod still looks healthy while its process shuts down

    def select(self, context: ExperimentContext, target: str) -> Victim:
        pod = app_pods.ready_pods(context, sort_key=lambda pod: (pod.restarts, pod.name))[0]
        container = self._choice.container or default_container(pod)
        victim = Victim.from_pods(pod)
        running = unresponsive.running_containers(pod)
        self._container_id = running.get(container, "")
        if not self._container_id:  # an empty id would match every process of the node
            raise NoVictimError(f"{victim} runs no container {container}; choose from {', '.join(running)}")
        processes = self._processes(context, victim, self._choice.process or "")
        self._process = self._choice.among(processes, f"container {container} of {victim}")
        self._main = processes[0]
        victim = Victim.from_pods(pod, container=container, reason=f"{self._process} in container {container}")
        self._receiver(processes, victim)
        return victim

    def inject(self, context: ExperimentContext, victim: Victim) -> None:
        processes = self._processes(context, victim)
        self._process = self._receiver(processes, victim)
        script = signals.send_script(self._process, self._signal)
        if not self._signal.stops:
            shell(context.cluster, victim.node, script)
            return
        name = process_freeze.timer_name(victim.uid)
        # A parent such as `su` stops itself when its child stops, so the rollback must continue it too.
        family = [process.identity for process in _with_ancestors(self._process, processes) if not process.is_stopped]
        script = freezing.record_script(name, family) + script
        context.cluster.change_node(victim.node, name, script, freezing.rollback_script(name))

    def evidence(self, context: ExperimentContext, victim: Victim) -> Evidence:
        is_handled = self._process.disposition(self._signal) is Disposition.HANDLED
        return {"process": self._state(context, victim), "handles the signal": is_handled}

    def verify(self, victim: Victim, before: Evidence, after: Evidence) -> bool:
        """Return whether the signal had its effect. One for a handler was delivered unless it is pending."""
        if self._signal.stops:
            return bool(after["process"] == STOPPED)
        return after["process"] in ((RUNNING, ENDED) if after["handles the signal"] else (ENDED,))

    def rollback(self, context: ExperimentContext, victim: Victim) -> Rollback | None:
        return process_freeze.ProcessFreeze().rollback(context, victim) if self._signal.stops else None

    def _processes(self, context: ExperimentContext, victim: Victim, command: str = "") -> list[Process]:
        return signals.parse(shell(context.cluster, victim.node, signals.list_script(self._container_id, command)))

    def _receiver(self, processes: Sequence[Process], victim: Victim) -> Process:
        """Return the chosen process as it is now. Raises `ClusterError` if the signal would do nothing to it."""
        process = _find(self._process, processes)
        if process is None or process.is_stopped:
            raise NoVictimError(f"the process of {victim} has ended or is stopped already; choose one that runs")
        if reason := _WITHOUT_EFFECT.get(process.disposition(self._signal)):
            raise UnprovenError(f"{self._signal} was not sent to {victim}: {reason}")
        return process

    def _state(self, context: ExperimentContext, victim: Victim) -> str:
        process = _find(self._process, self._processes(context, victim))
        if process is None:
            return ENDED
        if process.is_stopped:
            return STOPPED
        return PENDING if self._signal.is_in(process.pending) else RUNNING

    def _has_settled(self, observation: Observation) -> bool:
        """Return whether the pod is Ready after its reaction. A replacement is left to the wait for health."""
        victim = observation.victim
        with suppress(ClusterError):  # any request can fail in a disrupted cluster, and this is asked again
            pod = observation.context.pod(victim.namespace, victim.name)
            if pod is None or pod.metadata.uid != victim.uid or pod.finished:
                return True
            return pod.ready and self._has_reacted(observation, pod)
        return False

    def _has_reacted(self, observation: Observation, pod: Pod) -> bool:
        now = time.monotonic()
        processes = self._processes(observation.context, observation.victim)
        if not _find(self._main, processes):  # until the kubelet reports a new container, the pod's status is stale
            running_id = unresponsive.running_containers(pod).get(observation.victim.container)
            return running_id not in (None, self._container_id)
        if _find(self._process, processes):
            grace_s = pod.spec.grace_seconds if self._signal in SHUTDOWN_SIGNALS else 0
            return now - observation.injected >= max(grace_s, REACTION_S)
        self._ended_at = min(self._ended_at, now)
        return now - self._ended_at >= REACTION_S


def _find(wanted: Process, processes: Sequence[Process]) -> Process | None:
    return next((process for process in processes if process.identity == wanted.identity), None)


def _with_ancestors(process: Process | None, processes: Sequence[Process]) -> Iterator[Process]:
    by_pid = {other.pid: other for other in processes}
    while process is not None:
        yield process
        process = by_pid.pop(process.parent, None)


def _listed(processes: Sequence[Process]) -> str:
    return join_truncated([str(process) for process in processes])
