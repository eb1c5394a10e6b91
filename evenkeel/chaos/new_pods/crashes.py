"""Notices a new pod that crashes or runs another image."""

from __future__ import annotations

from collections.abc import Sequence
from contextlib import suppress

from evenkeel.base.confidentiality import free_text
from evenkeel.chaos.new_pods import configuration, images
from evenkeel.chaos.new_pods.obstacle import MAKE_THEM_WORK
from evenkeel.kube.clusters.cluster import ClusterError
from evenkeel.kube.objects.pod import ContainerStatus, Pod
from evenkeel.kube.rest import Rest, RestError, resource_path

FAILURES = ("CrashLoopBackOff", "CreateContainerConfigError", *images.PULL_FAILURES)
"""The reasons of a waiting container that show a bad release. Being unschedulable is not among them, because a good pod
may have to wait for an old pod to end, or for a new node.
"""
INIT_RETRIES = 3  # an init container may wait for something by failing
LOG_LINES = "20"
LOG_BYTES = "10000"


class NewPodError(ClusterError):
    """A new pod does not do the work of the old ones, so no healthy pod of its workload may be replaced."""


def require_same_work(rest: Rest, pods: Sequence[Pod], older: Sequence[Pod]) -> None:
    """Raise `NewPodError` if one of `pods` that is not among the `older` ones has crashed, or runs another image."""
    uids = {pod.metadata.uid for pod in older}
    for pod in (pod for pod in pods if pod.metadata.uid not in uids and not pod.metadata.deletion_timestamp):
        moved = _moved_tags(pod, older)
        if problem := crash(rest, pod) or (moved and "runs another image"):
            changes = [*_likely_changes(rest, pod, older), *moved]
            observed = configuration.after(changes, f"the new Pod {pod.namespace}/{pod.name} {problem}")
            raise NewPodError(f"{observed}; {MAKE_THEM_WORK}")


def crash(rest: Rest, pod: Pod) -> str:
    """Describe how a container of the pod has crashed or can't start, or return an empty string."""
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
    with suppress(RestError):  # the crash is reported anyway
        return configuration.changes(configuration.read(rest, pod), older)
    return []


def _moved_tags(pod: Pod, older: Sequence[Pod]) -> list[str]:
    """A colleague's release changes the name of an image too, and is left out."""
    earlier = {container.image for other in older for _, container in other.spec.all_containers}
    containers = [container for _, container in pod.spec.all_containers]
    return images.differences(pod, older, containers) if {each.image for each in containers} == earlier else []
