"""Tells whether containers, and their liveness probes, have started. Until then, a fault can't show their weaknesses.

Source: Kubernetes documentation, "Configure Liveness, Readiness and Startup Probes".
"""

from __future__ import annotations

from collections.abc import Callable, Collection, Iterable, Iterator, Sequence
from contextlib import suppress

from evenkeel.base import progress
from evenkeel.base.timing import clock
from evenkeel.base.timing.waiting import attempts, wait_until
from evenkeel.chaos.context.experiment_context import ExperimentContext, desired_replicas, targeted
from evenkeel.kube.objects.pod import Container, ContainerStatus, Pod, Probe
from evenkeel.kube.rest import RestError
from evenkeel.kube.unstructured import parse_time

POLL_S = 0.5
START_TIMEOUT_S = 300.0  # for scheduling a pod, pulling its images and attaching its volumes


def failure_time_s(probe: Probe) -> float:
    # A probe that hangs for longer than its period delays the next one.
    return max(probe.period_seconds, probe.timeout_seconds) * probe.failure_threshold + probe.timeout_seconds


def slowest_failure_s(pods: Iterable[Pod]) -> float:
    containers = [container for pod in pods for container in _containers(pod)]
    probes = (probe for container in containers for probe in (container.liveness_probe, container.readiness_probe))
    return max(map(failure_time_s, filter(None, probes)), default=0.0)


def until_liveness_probes_s(pods: Iterable[Pod], now: float) -> float:
    """Return the seconds from the Unix time `now` until the kubelet runs each liveness probe of the Ready `pods`.

    Their startup and readiness probes have begun already.
    """
    return max([0.0, *(seconds for pod in pods if pod.ready for seconds in _remaining_delays_s(pod, now))])


def until_liveness_verdict_s(pod: Pod, now: float) -> float:
    """Return the seconds from the Unix time `now` by which a liveness probe that always fails has had its effect."""
    probes = filter(None, (container.liveness_probe for container in _containers(pod)))
    return max([0.0, *_remaining_delays_s(pod, now)]) + max(map(failure_time_s, probes), default=0.0)


def _remaining_delays_s(pod: Pod, now: float) -> Iterator[float]:
    running = {status.name: status.state.running for status in _statuses(pod)}
    for container in _containers(pod):
        if container.liveness_probe is not None:
            state = running.get(container.name)
            started = parse_time(state.started_at) if state else None
            age_s = max(0.0, now - started.timestamp()) if started else 0.0
            yield container.liveness_probe.initial_delay_seconds - age_s


def await_liveness_probes(read_pods: Callable[[], Sequence[Pod]], ready_within_s: float) -> bool:
    """Wait for the pods to be Ready, and then for their liveness probes to begin. Return whether they were Ready."""
    for _ in attempts(ready_within_s, POLL_S):
        pods = [pod for pod in read_pods() if not pod.metadata.deletion_timestamp]
        if pods and all(pod.ready for pod in pods):
            wait_out(until_liveness_probes_s(pods, clock.unix_time()))
            return True
    return False


def wait_out(delay_s: float) -> None:
    if delay_s:
        progress.report(f"waiting {delay_s:.0f} s for the liveness probes of young pods to begin")
        wait_until(lambda: False, delay_s)


def await_replacements(
    context: ExperimentContext, replaced: Collection[str], within_s: float, check: Callable[[], None]
) -> bool:
    """Return whether each application that the fault hits has all of its pods started again within `within_s`.

    `replaced` has the UIDs of the pods that were deleted. `check` is called meanwhile, and raises to end the wait.
    """
    for _ in attempts(within_s, POLL_S):
        check()
        with suppress(RestError):
            if _have_replacements_started(context, replaced):
                return True
    return False


def _have_replacements_started(context: ExperimentContext, replaced: Collection[str]) -> bool:
    for app_context in targeted(context):
        pods = (pod for pod in app_context.app_pods() if pod.metadata.uid not in replaced)
        started = sum(_has_started(pod) for pod in pods if not pod.metadata.deletion_timestamp)
        if started < desired_replicas(app_context.workload()):
            return False
    return True


def _has_started(pod: Pod) -> bool:
    """Return whether the pod's own program has run, or an init container keeps it waiting."""
    sidecars = {container.name for container in pod.spec.sidecars}
    inits = [status for status in pod.status.init_container_statuses or () if status.name not in sidecars]
    is_initializing = any(status.state.running or (status.state.waiting and status.restart_count) for status in inits)
    states = [(status.state, status.last_state) for status in pod.status.container_statuses or ()]
    has_run = bool(states) and all(now.running or now.terminated or last.terminated for now, last in states)
    return pod.ready or is_initializing or has_run


def _containers(pod: Pod) -> list[Container]:
    return [*pod.spec.sidecars, *(pod.spec.containers or ())]


def _statuses(pod: Pod) -> list[ContainerStatus]:
    return [*(pod.status.init_container_statuses or ()), *(pod.status.container_statuses or ())]
