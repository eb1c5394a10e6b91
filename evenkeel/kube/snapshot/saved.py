"""Saves and loads snapshots as gzip-compressed JSON, including the collected evidence."""

from __future__ import annotations

import gzip
import io
import re
import zlib
from collections.abc import Collection
from contextlib import suppress
from datetime import UTC, datetime
from pathlib import Path
from typing import Any, Literal

import msgspec

from evenkeel.base.confidentiality import own_files, redact
from evenkeel.base.inputs import bounded_file, bounded_json
from evenkeel.base.inputs.limits import MAX_OBJECTS, MAX_SNAPSHOT_MIB, MIB
from evenkeel.base.result.dependencies import DependencyGraph
from evenkeel.kube import decode, unstructured
from evenkeel.kube.decode import Problem
from evenkeel.kube.kinds import ALL_KINDS, by_key, by_model, key
from evenkeel.kube.objects.base import Object
from evenkeel.kube.objects.extension import CustomResourceDefinition
from evenkeel.kube.objects.meshes import MESH_POLICIES
from evenkeel.kube.snapshot import gc_pause
from evenkeel.kube.snapshot.redaction import Redaction
from evenkeel.kube.snapshot.snapshot import Snapshot, Unreadable
from evenkeel.kube.snapshot.usage import RecordedUsage

SCHEMA: Literal["evenkeel.snapshot/v1"] = "evenkeel.snapshot/v1"
NAMESPACE_SCHEMA = "evenkeel.namespace-snapshot/v1"  # so that no older version takes it for a whole cluster
_START = re.compile(rb'\A\s*\{\s*"schema":\s*"evenkeel\.(namespace-)?snapshot/')
GZIP_MAGIC = b"\x1f\x8b"
RATIO_CHECK_THRESHOLD_MIB = 16
MAX_COMPRESSION_RATIO = 100
"""The limit for files that decompress to more than `RATIO_CHECK_THRESHOLD_MIB`. Snapshots of the clusters in
benchmarks/replay.py have a ratio of 32 to 37, and a decompression bomb about 1,000.
"""


class SnapshotFileError(ValueError):
    """The file is not a snapshot that this version can read. The message says why."""


class RecordedEvidence(msgspec.Struct, kw_only=True, omit_defaults=True):
    """One saved piece of evidence: its data, or the reason why it could not be collected."""

    data: Any = None
    unreadable: str = ""


class SnapshotFile(msgspec.Struct, kw_only=True):
    """The content of a snapshot file. Kinds are keyed by `evenkeel.kube.kinds.key`."""

    schema: str = SCHEMA
    taken: datetime
    cluster: dict[str, Any] = {}
    objects: dict[str, list[msgspec.Raw]] = {}
    unreadable: dict[str, str] = {}
    beyond_namespace: list[str] = []
    problems: list[Problem] = []
    evidence: dict[str, RecordedEvidence] = {}
    dependencies: DependencyGraph | None = None
    usage: RecordedUsage | None = None
    has_mesh_policies: bool = False  # earlier versions did not read `MESH_POLICIES`


def save(
    snapshot: Snapshot,
    path: Path,
    evidence: tuple[str, ...] = (),
    known: Collection[str] = (),
    dependencies: DependencyGraph | None = None,
) -> int:
    """Write a snapshot and the named evidence to `path`, and return the file's size in bytes.

    Secrets have no data in any snapshot. Free text is redacted, except for the `known` words and the names of objects
    and metrics (see `redaction`). That also hides the addresses from which calls between services are detected, so pass
    the detected `dependencies` to save them too. Raises `OSError` if `path` holds anything but a snapshot.
    """
    recorded = {name: _record_evidence(snapshot, name) for name in evidence}
    all_objects = [obj for of_kind in snapshot.objects.values() for obj in of_kind]
    metrics = unstructured.texts(recorded["prometheus"].data, "metrics") if "prometheus" in recorded else []
    redaction = Redaction({*known, *metrics}, all_objects)  # alerting rules refer to metric names
    objects = {
        key(kind): [
            msgspec.Raw(msgspec.json.encode(redaction.redact_object(obj))) for obj in snapshot.objects[kind.model]
        ]
        for kind in ALL_KINDS
        if snapshot.objects.get(kind.model)
    }
    content = SnapshotFile(
        schema=NAMESPACE_SCHEMA if snapshot.namespace else SCHEMA,
        taken=snapshot.taken,
        cluster=snapshot.cluster,
        objects=objects,
        unreadable={
            key(kind): snapshot.unreadable[kind.model] for kind in ALL_KINDS if kind.model in snapshot.unreadable
        },
        beyond_namespace=[key(kind) for kind in ALL_KINDS if kind.model in snapshot.beyond_namespace],
        problems=snapshot.problems,
        evidence=recorded,
        dependencies=dependencies or snapshot.recorded_dependencies,
        usage=snapshot.recorded_usage,
        has_mesh_policies=True,
    )
    compressed = gzip.compress(msgspec.json.encode(content), compresslevel=6)
    own_files.Signature(_START.pattern).write_named(path, compressed)
    return len(compressed)


def _record_evidence(snapshot: Snapshot, name: str) -> RecordedEvidence:
    try:
        return RecordedEvidence(data=_without_credentials(snapshot.evidence(name)))
    except Unreadable as error:
        return RecordedEvidence(unreadable=str(error))


def _without_credentials(data: Any) -> Any:
    """Redact tokens from the messages and URLs in evidence."""
    if isinstance(data, dict):
        return {key: _without_credentials(value) for key, value in data.items()}
    if isinstance(data, list):
        return [_without_credentials(value) for value in data]
    return redact.message(data) if isinstance(data, str) and (" " in data or "://" in data) else data


def is_snapshot(path: Path) -> bool:
    """Return whether a path is a file that begins like a saved snapshot, compressed or not."""
    with suppress(OSError, zlib.error), bounded_file.open_regular_file(path) as file:
        head = file.read(4096)
        if head.startswith(GZIP_MAGIC):
            head = zlib.decompressobj(wbits=31).decompress(head, 100)
        return _START.match(head) is not None
    return False


def load(path: Path) -> Snapshot:
    """Read a saved snapshot.

    Raises:
        OSError: The file can't be read.
        SnapshotFileError: The file is not a valid snapshot, or exceeds a limit.
    """
    content = _read_decompressed(path)
    try:
        saved = bounded_json.decode(content, SnapshotFile)
    except msgspec.DecodeError as error:
        raise SnapshotFileError(f"{path}: not a snapshot made by `evenkeel cluster snapshot`: {error}") from error
    if saved.schema not in (SCHEMA, NAMESPACE_SCHEMA):
        raise SnapshotFileError(
            f"{path}: the snapshot has schema {saved.schema!r}, "
            f"but this version reads {SCHEMA!r}; save the snapshot again"
        )
    if sum(map(len, saved.objects.values())) > MAX_OBJECTS.value:
        raise SnapshotFileError(str(MAX_OBJECTS.exceeded(f"{path}: the snapshot holds more than")))
    problems = list(saved.problems)
    objects: dict[type[Object], list[Object]] = {}
    with gc_pause.paused():
        for name, documents in saved.objects.items():
            kind = by_key(name)
            if kind is not None:  # skip kinds that only a newer Evenkeel knows, because no control here reads them
                objects[kind.model] = decode.decode_each(kind, documents, problems.append)
    unreadable = {kind.model: reason for name, reason in saved.unreadable.items() if (kind := by_key(name)) is not None}
    if not saved.has_mesh_policies:
        unreadable |= _unsaved_mesh_policies(objects, unreadable)
    return Snapshot(
        objects,
        source="saved",
        taken=saved.taken.astimezone(UTC),
        unreadable=unreadable,
        beyond_namespace=frozenset(kind.model for kind in ALL_KINDS if key(kind) in saved.beyond_namespace),
        problems=problems,
        cluster=saved.cluster,
        evidence_source=replay_evidence(saved.evidence),
        recorded_dependencies=saved.dependencies,
        recorded_usage=saved.usage,
    )


def _unsaved_mesh_policies(
    objects: dict[type[Object], list[Object]], unreadable: Collection[type[Object]]
) -> dict[type[Object], str]:
    """Return those of `MESH_POLICIES` that the cluster of an older snapshot may have had, each with the reason."""
    defined = {definition.name for definition in objects.get(CustomResourceDefinition, ())}
    return {
        kind.model: "an earlier version saved the snapshot without them; save it again"
        for kind in map(by_model, MESH_POLICIES)
        if CustomResourceDefinition in unreadable or f"{kind.plural}.{kind.group}" in defined
    }


def _read_decompressed(path: Path) -> bytes:
    """Return the file's content, decompressed if it is gzip. Raises the same errors as `load`."""
    max_bytes = MAX_SNAPSHOT_MIB.value * MIB
    compressed = bounded_file.read(path, max_bytes)
    if compressed is None:
        raise SnapshotFileError(str(MAX_SNAPSHOT_MIB.exceeded(f"{path}: the snapshot file is larger than")))
    if compressed[:2] != GZIP_MAGIC:
        return compressed
    parts: list[bytes] = []
    size = 0
    source = io.BytesIO(compressed)
    try:
        with gzip.open(source) as file:
            while part := file.read(MIB):
                parts.append(part)
                size += len(part)
                if size > max_bytes:
                    raise SnapshotFileError(
                        str(MAX_SNAPSHOT_MIB.exceeded(f"{path}: the unpacked snapshot is larger than"))
                    )
                if size > RATIO_CHECK_THRESHOLD_MIB * MIB and size > MAX_COMPRESSION_RATIO * source.tell():
                    raise SnapshotFileError(
                        f"{path}: it unpacks to more than {MAX_COMPRESSION_RATIO} times its size, so it is not a "
                        "snapshot"
                    )
    except (OSError, EOFError, zlib.error) as error:
        raise SnapshotFileError(
            f"{path}: the snapshot file is damaged: {error}; copy or save the snapshot again"
        ) from error
    return b"".join(parts)


def replay_evidence(evidence: dict[str, RecordedEvidence]) -> Any:
    """Return an evidence source for `Snapshot` that serves only the recorded evidence.

    The source raises `Unreadable` for evidence that was not recorded, or was unreadable when it was saved.
    """

    def fetch(name: str) -> Any:
        recorded = evidence.get(name)
        if recorded is None:
            raise Unreadable(
                f"the snapshot was saved without {name} evidence; save it again, or audit the live cluster"
            )
        if recorded.unreadable:
            raise Unreadable(recorded.unreadable)
        return recorded.data

    return fetch
