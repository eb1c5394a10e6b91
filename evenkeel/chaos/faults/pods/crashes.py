"""Notices a new pod that crashes, and finds what it may have read that the older pods have not."""

from __future__ import annotations

from collections.abc import Collection, Iterable, Iterator, Sequence
from contextlib import suppress
from http import HTTPStatus
from typing import Any

import msgspec

from evenkeel.base.confidentiality import free_text
from evenkeel.chaos.result import parse_timestamp
from evenkeel.kube.clusters.cluster import ClusterError
from evenkeel.kube.objects.cluster import ConfigMap, Secret
from evenkeel.kube.objects.pod import ContainerStatus, Pod
from evenkeel.kube.rest import Rest, RestError, resource_path
from evenkeel.kube.snapshot.views.references import env_references, mounted_references

FAILURES = (
    "CrashLoopBackOff",
    "CreateContainerConfigError",
    "ErrImageNeverPull",
    "ImagePullBackOff",
    "InvalidImageName",
)
"""The reasons of a waiting container that show a bad release. Being unschedulable is not among them, because a good pod
may have to wait for an old pod to end, or for a new node.
"""
INIT_RETRIES = 3  # an init container may wait for something by failing
LOG_LINES = "20"
LOG_BYTES = "10000"


class NewPodError(ClusterError):
    """A new pod does not work, so no healthy pod of its workload may be replaced."""


class _Written(msgspec.Struct):
    """Of a ConfigMap or Secret, only the metadata is decoded."""

    metadata: dict[str, Any]


def raise_if_crashed(rest: Rest, pods: Sequence[Pod], old: Collection[str]) -> None:
    for pod in pods:
        if pod.metadata.uid not in old and (crash := _crash(rest, pod)):
            changes = _likely_changes(rest, pod, [other for other in pods if other.metadata.uid in old])
            cause = f"; since the older pods started, {' and '.join(changes)}" if changes else ""
            raise NewPodError(
                f"the new Pod {pod.namespace}/{pod.name} {crash}{cause}. "
                "Make new pods work before anything replaces the others"
            )


def _crash(rest: Rest, pod: Pod) -> str:
    if pod.metadata.deletion_timestamp:
        return ""
    retried = (status for status in pod.status.init_container_statuses or () if not _is_retrying(status))
    for status in (*retried, *(pod.status.container_statuses or ())):
        ended = status.state.terminated or status.last_state.terminated
        if ended is not None:
            reason = "" if ended.reason in ("", "Error", "Completed") else f", {ended.reason}"
            log = "".join(f" ({line})" for line in _end_of_log(rest, pod, status.name))
            return f"has crashed: its container {status.name} exited with code {ended.exit_code}{reason}{log}"
        if failure := start_failure(status):
            return f"can't start: its container {status.name} is in {failure}"
    return ""


def start_failure(status: ContainerStatus) -> str:
    waiting = status.state.waiting
    return waiting.reason if waiting is not None and waiting.reason in FAILURES else ""


def _is_retrying(init: ContainerStatus) -> bool:
    """Return whether an init container has ended, but not so often that it counts as a crash."""
    ended = init.state.terminated or init.last_state.terminated
    return ended is not None and (ended.exit_code == 0 or init.restart_count < INIT_RETRIES)


def _end_of_log(rest: Rest, pod: Pod, container: str) -> list[str]:
    """Return the last line of a crashed container's log, or where the end of that log is kept."""
    for previous in ("true", "false"):  # the kubelet may have restarted it since the status was written
        with suppress(RestError):
            query = {"container": container, "previous": previous, "tailLines": LOG_LINES, "limitBytes": LOG_BYTES}
            log = rest.request("GET", resource_path("pods", pod.namespace, pod.name, "log"), query, timeout_s=3)
            lines = log.decode(errors="replace").strip().splitlines()
            return free_text.quote_lines(lines, f"log of {pod.name}")[-1:]
    return []


def _likely_changes(rest: Rest, pod: Pod, older: Sequence[Pod]) -> list[str]:
    changes: list[str] = []
    with suppress(ClusterError):  # the crash is reported anyway
        if oldest := min(older, key=lambda other: other.metadata.creation_timestamp or "", default=None):
            changes += changed_configuration(rest, oldest)
            new_images, old_images = _images(rest, pod), _images(rest, oldest)
            moved = (name for name, image in new_images.items() if old_images.get(name, image) != image)
            changes += [f"the image of container {name} has changed" for name in moved]
    return changes


def _images(rest: Rest, pod: Pod) -> dict[str, str]:
    manifest = rest.get(resource_path("pods", pod.namespace, pod.name), dict)
    statuses = manifest.get("status", {}).get("containerStatuses", ())
    return {status["name"]: status["imageID"] for status in statuses if status.get("imageID")}


def changed_configuration(rest: Rest, pod: Pod) -> Iterator[str]:
    """Describe each readable ConfigMap and Secret of `pod` that was written or deleted after the pod's creation."""
    used = {
        (reference.kind.__name__, reference.name, reference.optional)
        for _, container in pod.spec.all_containers
        for reference in (*env_references(container), *(use[2] for use in mounted_references(container, pod.spec)))
        if reference.kind in (ConfigMap, Secret)
    }
    for kind, name, is_optional in sorted(used):
        try:
            source = rest.find(resource_path(f"{kind.lower()}s", pod.namespace, name), _Written)
        except RestError as error:
            if error.status != HTTPStatus.FORBIDDEN:
                raise
            continue
        if source is None and not is_optional:
            yield f"{kind} {name} was deleted"
        elif source is not None and _is_newer(source.metadata, pod):
            yield f"{kind} {name} was changed"


def _is_newer(metadata: dict[str, Any], pod: Pod) -> bool:
    """Timestamps have whole seconds. An edit in the second of the pod's creation may have followed it."""
    created, pod_created = metadata.get("creationTimestamp"), pod.metadata.creation_timestamp
    if not created or not pod_created:
        return False
    writes: Iterable[str] = (entry.get("time", created) for entry in metadata.get("managedFields", ()))
    edits = [parse_timestamp(at) for at in writes if at != created]
    started = parse_timestamp(pod_created)
    return parse_timestamp(created) > started or any(at >= started for at in edits)
