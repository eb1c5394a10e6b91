"""The patch that keeps a deleted pod serving until its clients have stopped using it.

Source: Kubernetes documentation, "Container Lifecycle Hooks" and "Sidecar Containers".
"""

from __future__ import annotations

from math import ceil
from typing import Any

from evenkeel.base.result.matrix import Patch
from evenkeel.kube.objects.pod import Container
from evenkeel.kube.snapshot.snapshot import Snapshot
from evenkeel.kube.snapshot.views.ports import ISTIO_AUTO_IMAGE, serving_containers
from evenkeel.kube.snapshot.views.shutdown import SHELLS, shutdown_config
from evenkeel.kube.snapshot.views.workloads import Workload
from evenkeel.kube.unstructured import get_nested
from evenkeel.model.impact.cluster_version import cluster_minor
from evenkeel.model.impact.patches import DEFAULT_GRACE_S, SHUTDOWN_DELAY_S, patch_pod_spec

SLEEP_ACTION_SINCE_MINOR = 30
"""The minor version of Kubernetes since which the kubelet itself can sleep in a hook, without a feature gate."""
MIN_DRAIN_S = 10
"""The seconds that the grace period leaves at least for open requests, after the sleep."""


def shutdown_delay(workload: Workload, seconds: float) -> Patch | None:
    """Return a patch for preStop sleeps of at least `seconds`, and for a grace period that covers them.

    All regular containers get one, because they get SIGTERM at once, and a request may need one that declares no port,
    such as a database proxy. Sidecar containers stop after them anyway. A hook that does something else is never
    replaced. There is no patch if a serving container has such a hook, or if a container has no way to sleep.
    """
    containers = [container for container in workload.spec.containers or () if container.image != ISTIO_AUTO_IMAGE]
    serving = {container.name for _, container in serving_containers(workload)}
    configs = {container.name: shutdown_config(container) for container in containers}
    longest_s = max((config.serves_after_deletion_s for name, config in configs.items() if name in serving), default=0)
    required_s = max(seconds, longest_s)  # no container may stop while another one still serves
    sleep_s = ceil(required_s)
    too_early = [container for container in containers if configs[container.name].serves_after_deletion_s < required_s]
    if not serving or any(container.name in serving and _has_other_hook(container) for container in too_early):
        return None
    is_native = has_native_sleep(workload.snapshot)
    hooks = {
        container.name: _sleep(container, sleep_s, is_native=is_native)
        for container in too_early
        if not _has_other_hook(container)
    }
    if not hooks or None in hooks.values():
        return None
    spec: dict[str, Any] = {
        "containers": [{"name": name, "lifecycle": {"preStop": hook}} for name, hook in hooks.items()]
    }
    changed = [configs[name] for name in hooks]
    needed_s = sleep_s + max((config.shutdown_delay_s or 0) + (config.drain_timeout_s or 0) for config in changed)
    grace_s = workload.spec.grace_seconds
    # The sleep counts towards the grace period, so the period is extended by at least the sleep. The default period is
    # left alone if the sleep is short and still leaves time for open requests.
    default_suffices = grace_s == DEFAULT_GRACE_S and sleep_s <= SHUTDOWN_DELAY_S and needed_s + MIN_DRAIN_S <= grace_s
    if not default_suffices:
        spec["terminationGracePeriodSeconds"] = max(grace_s + sleep_s, ceil(needed_s) + MIN_DRAIN_S)
    return patch_pod_spec(workload, spec)


def has_native_sleep(snapshot: Snapshot) -> bool:
    """Return whether the API server and all kubelets support the sleep action. An unknown version counts as current."""
    return (snapshot.derive(cluster_minor) or SLEEP_ACTION_SINCE_MINOR) >= SLEEP_ACTION_SINCE_MINOR


def has_sleep_action(patch: Patch) -> bool:
    """Return whether a patch adds a hook with the sleep action."""
    containers = get_nested(patch.manifest, "spec.template.spec.containers") or ()
    return any(get_nested(container, "lifecycle.preStop.sleep") for container in containers)


def _has_other_hook(container: Container) -> bool:
    """Return whether the container has a preStop hook that is not the sleep action."""
    hook = container.lifecycle.pre_stop if container.lifecycle is not None else None
    return hook is not None and hook.sleep is None


def _sleep(container: Container, seconds: int, *, is_native: bool) -> dict[str, Any] | None:
    """Return a preStop hook that sleeps for `seconds`, or None if the container has no known way to sleep.

    Without the native sleep action, the hook needs a shell that the container's command or probes already use. In an
    image without a shell, such as a distroless image, the hook would fail and the container would stop at once.
    """
    if is_native:
        return {"sleep": {"seconds": seconds}}
    probes = (container.startup_probe, container.readiness_probe, container.liveness_probe)
    commands = [container.command, *(probe.exec.command for probe in probes if probe and probe.exec)]
    shell = next((command[0] for command in commands if command and command[0].rpartition("/")[2] in SHELLS), None)
    return {"exec": {"command": [shell, "-c", f"sleep {seconds}"]}} if shell else None
