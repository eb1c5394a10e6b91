"""Estimates how long pods take to start and to stop, and what happens to their requests during that time."""

from __future__ import annotations

import re
from collections.abc import Iterable
from functools import cache
from statistics import median_low
from typing import NamedTuple

from evenkeel.kube.objects.pod import Container, Pod, PodSpec
from evenkeel.kube.snapshot.views.ports import is_metrics_port_name
from evenkeel.kube.snapshot.views.shutdown import shutdown_config
from evenkeel.kube.snapshot.views.software import image_name
from evenkeel.kube.unstructured import parse_time
from evenkeel.model.simulation.builders.load_balancers import (
    DEREGISTRATION_S,
    REGISTRATION_S,
    SLOW_REGISTRATION_S,
    Registration,
)
from evenkeel.model.simulation.model import Lifecycle, Traffic, TrafficStep, Trigger
from evenkeel.model.software.traits import Trait, has_trait

TIMESTAMP_RESOLUTION_S = 1.0  # a pod that was Ready in the second of its creation still took time to start
ENDPOINT_PROPAGATION_S = 1.0
"""The seconds until every node routes to a newly Ready pod. By default kube-proxy syncs at most once a second.

Source: Kubernetes documentation, "Virtual IPs and Service Proxies".
"""
ENDPOINT_REMOVAL_S = 2.0
"""The assumed seconds from a pod's deletion until kube-proxy, ingress controllers and sidecars have all noticed it."""
ASSUMED_STARTUP_S = 5.0
"""The assumed startup time in seconds, before probe delays, of a pod whose start has not been observed."""
MAX_OBSERVED_STARTUP_S = 3600.0
"""A pod that became Ready later than this after its creation is taken to have been unready in between."""
ASSUMED_LISTEN_DELAY_S = 2.0
"""The assumed seconds from the start of a container without probes until it can serve requests."""
_MESH_PROXY_DRAIN_S = {"istio-proxy": 5.0}
"""For how long a proxy keeps serving after SIGTERM by default.

Source: Istio documentation, `terminationDrainDuration`.
"""


class _Shutdown(NamedTuple):
    """The seconds after its deletion for which a pod can serve, and for which its application keeps trying."""

    serves_s: float
    exits_s: float
    cut_short_of_s: float  # as in `Lifecycle`


def build_lifecycle(
    spec: PodSpec,
    observed: Iterable[Pod],
    registration: Registration,
    sigterm_delay_s: float | None = None,
    deregistration_delay_s: float = 0,
    *,
    listens: bool = True,
) -> Lifecycle:
    """Return the lifecycle of pods with this spec, which are known to serve for `sigterm_delay_s` after SIGTERM.

    The startup time is the median of the `observed` Ready pods where possible, and otherwise follows from the initial
    delays of the probes. Of two medians the lower counts, because a failed readiness probe makes a start look longer.
    Unless a pod `listens`, no request can reach it before it is able to serve.
    """
    probed = has_probe(spec) and not unprobed_behind_proxy(spec)
    listen_delay_s = 0 if probed or not listens else ASSUMED_LISTEN_DELAY_S
    durations = [seconds for pod in observed if (seconds := _observed_startup_s(pod)) is not None]
    if durations:
        ready_after_s = max(median_low(durations), TIMESTAMP_RESOLUTION_S) + ENDPOINT_PROPAGATION_S
    else:
        ready_after_s = ASSUMED_STARTUP_S + max(map(_probe_delay_s, spec.containers or ()), default=0) - listen_delay_s
        ready_after_s += REGISTRATION_S if registration is Registration.GATED else 0
    shutdown = _shutdown(spec, sigterm_delay_s)
    return _lifecycle(
        ready_after_s, listen_delay_s, not (durations and probed), shutdown, registration, deregistration_delay_s
    )


def has_probe(spec: PodSpec) -> bool:
    """Return whether a container that may get requests has a probe that delays the pod's readiness."""
    serving = [*(spec.containers or ())[:1], *filter(_accepts_requests, spec.running_containers)]
    return any(container.readiness_probe or container.startup_probe for container in serving)


def unprobed_behind_proxy(spec: PodSpec) -> list[Container]:
    """Return the application containers that run beside a proxy, if no readiness or startup probe checks any of them.

    A probe of the proxy does not count. A proxy listens immediately, and a manifest does not show whether it forwards
    the probe's request to the application.
    """
    containers = spec.running_containers
    if len(containers) < 2 or not any(map(_is_proxy, containers)):
        return []
    applications = [
        container for container in containers if not _is_proxy(container) and not _only_drains_proxy(container)
    ]
    applications = [
        container for container in applications if container is containers[0] or _accepts_requests(container)
    ]
    if any(container.readiness_probe or container.startup_probe for container in applications):
        return []
    # The containers of a pod share their network, so another container's probe may check an application's port.
    ports = {port.container_port for container in applications for port in container.ports or ()}
    probes = (
        probe for container in containers for probe in (container.readiness_probe, container.startup_probe) if probe
    )
    actions = (action for probe in probes for action in (probe.http_get, probe.tcp_socket, probe.grpc) if action)
    return [] if any(action.port in ports for action in actions) else applications


@cache  # most workloads have the same few
def _lifecycle(
    ready_after_s: float,
    listen_delay_s: float,
    is_assumed: bool,
    shutdown: _Shutdown,
    registration: Registration,
    deregistration_delay_s: float,
) -> Lifecycle:
    """Return the lifecycle, with the steps that a pod's traffic takes after it is Ready, deleted or killed.

    A Ready pod serves at once, unless a cloud load balancer has yet to register it (`UNGATED`: no readiness gate waits
    for that) or its process does not listen yet. `race_s` is the time in which requests may still reach a deleted pod
    that has stopped. `cut_short_of_s` is 0 unless the grace period ends before the shutdown does.
    """
    on_ready: tuple[TrafficStep, ...] = (TrafficStep(0, Traffic.SERVING),)
    if registration is Registration.UNGATED:
        on_ready = (
            TrafficStep(0, Traffic.NONE, Trigger.NOT_REGISTERED),
            TrafficStep(SLOW_REGISTRATION_S, Traffic.SERVING),
        )
    elif listen_delay_s and registration is not Registration.GATED:
        on_ready = (
            TrafficStep(0, Traffic.FAILING, Trigger.NOT_LISTENING),
            TrafficStep(listen_delay_s, Traffic.SERVING),
        )
    serves_s, exits_s, cut_short_of_s = shutdown
    on_deletion = _shutdown_steps(serves_s, exits_s, registration)
    on_kill = _shutdown_steps(0, 0, registration)
    # A process that is killed drops its open requests and connections, however long it has served before.
    race_s = ENDPOINT_REMOVAL_S if cut_short_of_s else max(0, ENDPOINT_REMOVAL_S - serves_s)
    # A load balancer keeps its connections for the deregistration delay. If the pod stops even before it is
    # deregistered, `on_deletion` already has a step in which requests fail.
    if serves_s >= DEREGISTRATION_S:
        race_s = max(race_s, deregistration_delay_s - serves_s)
    return Lifecycle(
        ready_after_s,
        exits_s,
        on_ready,
        on_deletion,
        on_kill,
        race_s,
        cut_short_of_s,
        is_assumed,
        deregistration_delay_s,
        is_balancer_target=registration is not Registration.NONE,
    )


def _shutdown_steps(serves_s: float, exits_s: float, registration: Registration) -> tuple[TrafficStep, ...]:
    """Return the traffic of a deleted pod that serves for `serves_s` seconds and whose last container ends later.

    kube-proxy routes to a terminating pod while there is no Ready one. A cloud load balancer does not, but it keeps the
    pod as a target until it is deregistered.

    Source: Kubernetes documentation, "EndpointSlices" and "Pod Lifecycle".
    """
    steps = []
    if registration in (Registration.GATED, Registration.UNGATED):
        if serves_s:
            steps.append(TrafficStep(0, Traffic.SERVING))
        if serves_s < DEREGISTRATION_S:
            steps.append(TrafficStep(serves_s, Traffic.FAILING, Trigger.STILL_REGISTERED))
        return (*steps, TrafficStep(DEREGISTRATION_S, Traffic.NONE))
    if serves_s:
        steps.append(TrafficStep(0, Traffic.DRAINING))
    if exits_s > serves_s:
        steps.append(TrafficStep(serves_s, Traffic.FAILING, Trigger.PROXY_EXITED))
    return (*steps, TrafficStep(exits_s, Traffic.NONE))


def _shutdown(spec: PodSpec, sigterm_delay_s: float | None) -> _Shutdown:
    """Return for how long a deleted pod still serves, and whether its grace period cuts its shutdown short.

    All regular containers get SIGTERM at once, after their own preStop hooks. Sidecar containers stop after them. The
    pod therefore serves until its first application or proxy container stops, or until the grace period ends. If a
    container is killed at that point, the result also has the time that the containers would have needed.

    Source: Kubernetes documentation, "Sidecar Containers".
    """
    containers = spec.containers or []
    proxies = [container for container in containers[1:] if _is_proxy(container)]
    if len(containers) > 1 and containers[0].name in _MESH_PROXY_DRAIN_S:  # injected first, to start first
        proxies.append(containers[0])
    applications = [container for container in containers if container not in proxies]
    serving = [container for container in applications if container.ports] or applications[:1]
    applications_s = [_serves_after_deletion_s(container, sigterm_delay_s) for container in serving]
    proxies_s = [_serves_after_deletion_s(container, sigterm_delay_s) for container in proxies]
    application_s = min(spec.grace_seconds, min(applications_s, default=0))
    wanted_s = max([*applications_s, *proxies_s], default=0)
    is_killed = spec.grace_seconds <= max(applications_s, default=0) or spec.grace_seconds < wanted_s
    return _Shutdown(min([application_s, *proxies_s]), application_s, wanted_s if is_killed else 0)


def _accepts_requests(container: Container) -> bool:
    """Return whether the container is a proxy or has a port that is not for metrics. Other probes prove nothing."""
    is_exporter = re.search("exporter|metrics", f"{container.name} {image_name(container.image)}") is not None
    has_port = any(not is_metrics_port_name(port.name) for port in container.ports or ())
    return _is_proxy(container) or (has_port and not is_exporter)


def _only_drains_proxy(container: Container) -> bool:
    """Return whether the container is Contour's shutdown manager, which runs beside Envoy and gets no requests."""
    return image_name(container.image) == "contour" and "shutdown-manager" in container.command_words


def _is_proxy(container: Container) -> bool:
    return container.name in _MESH_PROXY_DRAIN_S or has_trait(image_name(container.image), Trait.SIDECAR_PROXY)


def _serves_after_deletion_s(container: Container, sigterm_delay_s: float | None) -> float:
    if container.name in _MESH_PROXY_DRAIN_S:
        return shutdown_config(container).serves_after_deletion_s + _MESH_PROXY_DRAIN_S[container.name]
    return shutdown_config(container, sigterm_delay_s).serves_after_deletion_s


def _probe_delay_s(container: Container) -> int:
    return sum(probe.initial_delay_seconds for probe in (container.startup_probe, container.readiness_probe) if probe)


def _observed_startup_s(pod: Pod) -> float | None:
    """Return the seconds from the pod's creation until it was Ready, or None if unknown, such as after a restart."""
    if pod.restarts or not pod.ready:
        return None
    created_at = parse_time(pod.metadata.creation_timestamp) or parse_time(pod.status.start_time)
    ready = pod.status.condition("Ready")
    ready_at = parse_time(ready.last_transition_time) if ready is not None else None
    if created_at is None or ready_at is None:
        return None
    seconds = max(0.0, (ready_at - created_at).total_seconds())
    return seconds if seconds <= MAX_OBSERVED_STARTUP_S else None
