"""The ConfigMaps, Secrets and claims of a pod: whether they exist, and whether they have changed since it started."""

from __future__ import annotations

import math
from collections.abc import Iterable, Mapping, Sequence
from http import HTTPStatus
from typing import Any, NamedTuple

import msgspec

from evenkeel.chaos.result import parse_timestamp
from evenkeel.kube import field_managers
from evenkeel.kube.objects.pod import Pod
from evenkeel.kube.objects.storage import PersistentVolumeClaim
from evenkeel.kube.rest import Rest, RestError, resource_path
from evenkeel.kube.snapshot.views.references import Reference, env_references, mounted_references

_DATA_FIELDS = ("f:data", "f:binaryData", "f:stringData")


class _Stored(msgspec.Struct):
    """The values of a ConfigMap or Secret are not decoded."""

    metadata: dict[str, Any]
    data: dict[str, msgspec.Raw] = {}


class Source(NamedTuple):
    """An object that a pod reads when it starts."""

    name: str  # such as "Secret db"
    missing: str = ""  # how it keeps a pod from starting
    created: float = 0.0  # Unix times, which are 0 for a claim
    edited: float = 0.0  # not by Evenkeel, which restores what it edits
    keys: frozenset[str] = frozenset()
    is_readable: bool = True
    is_absent: bool = False  # although that keeps no pod from starting, because it is optional
    version: int = 0  # these two change with any write, also of a label
    written: float = 0.0

    @property
    def content(self) -> Source:
        return self._replace(version=0, written=0.0)


def read(rest: Rest, pod: Pod) -> list[Source]:
    """Raises `RestError`."""
    uses: dict[str, list[Reference]] = {}
    for _, container in pod.spec.all_containers:
        for reference in (*env_references(container), *(use[2] for use in mounted_references(container, pod.spec))):
            uses.setdefault(source_name(reference), []).append(reference)
    return [_read(rest, pod.namespace, references) for _, references in sorted(uses.items())]


def source_name(reference: Reference) -> str:
    return f"{reference.kind.__name__} {reference.name}"


def _read(rest: Rest, namespace: str, references: Sequence[Reference]) -> Source:
    kind, name = references[0].kind, references[0].name
    source = Source(source_name(references[0]))
    try:
        stored = rest.find(resource_path(f"{kind.__name__.lower()}s", namespace, name), _Stored)
    except RestError as error:
        if error.status != HTTPStatus.FORBIDDEN:
            raise
        return source._replace(is_readable=False)
    required = [reference for reference in references if not reference.optional]
    if stored is None:
        return source._replace(missing="was deleted") if required else source._replace(is_absent=True)
    if kind is PersistentVolumeClaim:  # only the running pod still holds it
        return source._replace(missing="is being deleted" if stored.metadata.get("deletionTimestamp") else "")
    lacking = sorted({reference.key for reference in required if reference.key} - stored.data.keys())
    created = stored.metadata.get("creationTimestamp")
    writes = [entry for entry in stored.metadata.get("managedFields", ()) if entry.get("time", created) != created]
    edits = [
        entry
        for entry in writes
        if entry.get("manager") != field_managers.EVENKEEL
        if any(field in entry.get("fieldsV1", {}) for field in _DATA_FIELDS)
    ]
    return source._replace(
        missing=f"has no key {', '.join(lacking)}" if lacking else "",
        created=parse_timestamp(created) if created else 0.0,
        edited=_latest(edits),
        keys=frozenset(stored.data),
        version=version_of(stored.metadata),
        written=_latest(writes),
    )


def _latest(writes: Iterable[field_managers.Entry]) -> float:
    return max((parse_timestamp(entry["time"]) for entry in writes), default=0.0)


def version_of(metadata: Mapping[str, Any]) -> int:
    version = str(metadata.get("resourceVersion", ""))
    return int(version) if version.isdigit() else 0


def changes(sources: Iterable[Source], pods: Iterable[Pod], version: int = 0) -> list[str]:
    """Describe the `sources` that differ from what one of `pods` has read. `version` is one's `resourceVersion`.

    Timestamps have whole seconds. An edit in the second of a start may have followed it. The removal of a key leaves no
    timestamp, and shows only in a version that is higher than the pod's, because all objects share one counter.
    """
    started = min(filter(None, map(_start, pods)), default=math.inf)
    return [
        f"{source.name} {source.missing or 'was changed'}"
        for source in sources
        if source.missing
        or source.created > started
        or source.edited >= started
        or (0 < version < source.version and max(source.created, source.written) < started < math.inf)
    ]


def after(changed: Sequence[str], observed: str) -> str:
    """Return what was observed, behind its likely causes, so that a shortened text still names them."""
    return f"{' and '.join(changed)} since the running pods started, and {observed}" if changed else observed


def _start(pod: Pod) -> float | None:
    """Return when the pod first read its configuration. It may have waited for it since its creation."""
    statuses = pod.status.container_statuses or ()
    starts = [running.started_at for status in statuses if (running := status.state.running) and running.started_at]
    is_first_start = starts and not pod.restarts and not pod.spec.init_containers
    at = min(starts) if is_first_start else pod.metadata.creation_timestamp
    return parse_timestamp(at) if at else None
