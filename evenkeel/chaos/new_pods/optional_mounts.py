"""Tells an `optional` ConfigMap or Secret that a pod has never had from one that was deleted, which the API does not.

The kubelet keeps the files of such a volume in a hidden directory, whose name is the time of their last change.

Source: Kubernetes, pkg/volume/util/atomic_writer.go.
"""

from __future__ import annotations

import re
from datetime import UTC, datetime

from evenkeel.chaos.new_pods import configuration, images
from evenkeel.chaos.result import parse_timestamp
from evenkeel.kube import pod_stream
from evenkeel.kube.client import Client
from evenkeel.kube.objects.pod import Pod
from evenkeel.kube.snapshot.views.references import env_references, mounted_references

TIMEOUT_S = 10.0
_DIRECTORY = re.compile(r"^\.\.(\d{4}(?:_\d\d){5})\.\d+$", re.MULTILINE)


def has_started_without(client: Client, pod: Pod, source: str) -> bool:
    """Return whether the volumes of `pod` show that it has never read the absent `source`. Variables show nothing."""
    states = {status.name: status.state for status in images.statuses(pod)}
    starts: list[str | None] = []
    volumes: dict[str, list[str]] = {}  # the listings of each
    for _, container in pod.spec.all_containers:
        if source in map(configuration.source_name, env_references(container)):
            return False
        for _, mount, reference in mounted_references(container, pod.spec):
            if configuration.source_name(reference) == source:
                state = states.get(container.name)
                run = (state.running or state.terminated) if state else None
                starts.append(run.started_at if run else None)
                listings = volumes.setdefault(mount.name, [])
                if state and state.running:
                    listings.append(_listing(client, pod, container.name, mount.mount_path))
    start = min((parse_timestamp(each) if each else 0.0 for each in starts), default=0.0)
    projected = {volume.name for volume in pod.spec.volumes or () if volume.projected}
    return bool(volumes) and all(
        any(is_empty_since(listing, start, has_other_sources=name in projected) for listing in listings)
        for name, listings in volumes.items()
    )


def is_empty_since(listing: str, start: float, *, has_other_sources: bool) -> bool:
    """The kubelet removes the files of a deleted object only after a minute or so."""
    changes = [datetime.strptime(at, "%Y_%m_%d_%H_%M_%S").replace(tzinfo=UTC) for at in _DIRECTORY.findall(listing)]
    has_files = not all(name.startswith("..") for name in listing.splitlines())
    return bool(changes) and max(changes).timestamp() <= start and (has_other_sources or not has_files)


def _listing(client: Client, pod: Pod, container: str, path: str) -> str:
    try:
        code, output, _ = pod_stream.run(client, pod.namespace, pod.name, container, ["ls", "-A", path], TIMEOUT_S)
    except pod_stream.StreamError:
        return ""
    return output if code == 0 else ""
