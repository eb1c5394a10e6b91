"""Describes what container probes check and how long they take. All times are in seconds."""

from __future__ import annotations

import re
from collections.abc import Iterator

from evenkeel.kube.objects.pod import Container, PodSpec, Probe

_READINESS_PATH = re.compile(r"read(y|iness)|/actuator/health/?$", re.IGNORECASE)
_JVM_VARIABLE = re.compile(r"(^|_)(JAVA|JVM|SPRING)_")


def probes_by_field(container: Container) -> Iterator[tuple[str, Probe]]:
    """Yield each probe of the container with its field name, such as "readinessProbe"."""
    for field, probe in (
        ("startupProbe", container.startup_probe),
        ("livenessProbe", container.liveness_probe),
        ("readinessProbe", container.readiness_probe),
    ):
        if probe is not None:
            yield field, probe


def probe_port(probe: Probe) -> int | str | None:
    """Return the pod's port that the probe connects to, or None for an exec probe or a request to another host."""
    if any(action is not None and action.host for action in (probe.http_get, probe.tcp_socket)):
        return None
    action = probe.http_get or probe.tcp_socket or probe.grpc
    return action.port if action is not None else None


def probe_signature(probe: Probe, container: Container) -> tuple[object, ...]:
    """Return a comparable description of what the probe checks, with port names resolved and without timing."""
    http_get = probe.http_get
    action = http_get or probe.tcp_socket
    port = action.port if action is not None else None
    port_number = next(
        (declared.container_port for declared in container.ports or () if declared.name and declared.name == port), port
    )
    return (
        port_number,
        probe.exec,
        probe.grpc,
        http_get and (http_get.host, http_get.path or "/", http_get.scheme or "HTTP"),
    )


def checks_readiness(probe: Probe) -> bool:
    """Return whether the probe requests a path that by convention also fails when a dependency does."""
    return probe.http_get is not None and _READINESS_PATH.search(probe.http_get.path) is not None


def may_start_slower(container: Container, seconds: float) -> bool:
    """Return whether something shows that the container may need more than `seconds` to start."""
    readiness = container.readiness_probe
    if readiness is not None and readiness.initial_delay_seconds > seconds:
        return True
    return any(_JVM_VARIABLE.search(variable.name) for variable in container.env or ())


def period_s(probe: Probe) -> int:
    """Return the probe's periodSeconds, which is 10 by default.

    Source: Kubernetes documentation, "Configure Liveness, Readiness and Startup Probes".
    """
    return probe.period_seconds or 10  # 0 means the default, as in the API server


def failure_threshold(probe: Probe) -> int:
    """Return the probe's failureThreshold, which is 3 by default.

    Source: Kubernetes documentation, "Configure Liveness, Readiness and Startup Probes".
    """
    return probe.failure_threshold or 3


def failure_detection_s(probe: Probe) -> int:
    """Return the longest time in seconds until the probe detects a failure.

    In the worst case the failure begins just after a successful probe, and the last probe times out (1 s by default).

    Source: Kubernetes documentation, "Configure Liveness, Readiness and Startup Probes".
    """
    return period_s(probe) * failure_threshold(probe) + (probe.timeout_seconds or 1)


def startup_allowance_s(spec: PodSpec) -> int:
    """Return the seconds that the startup and readiness probes allow for a pod's start, or 0 if they set none."""
    seconds = 0
    for container in spec.running_containers:
        startup = container.startup_probe
        readiness = container.readiness_probe
        if startup is not None:
            seconds = max(seconds, startup.initial_delay_seconds + period_s(startup) * failure_threshold(startup))
        if readiness is not None:
            seconds = max(seconds, readiness.initial_delay_seconds)
    return seconds
