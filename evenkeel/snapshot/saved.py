"""A snapshot in a file: compressed JSON of what was read, and of the evidence asked for."""

from __future__ import annotations

import gzip
import io
import zlib
from collections.abc import Collection
from datetime import UTC, datetime
from pathlib import Path
from typing import Any, Literal

import msgspec

from evenkeel.confidentiality import private_files, redact
from evenkeel.inputs import bounded_file
from evenkeel.inputs.limits import CLUSTER_MIB, MIB, OBJECTS
from evenkeel.kube import decode, loose
from evenkeel.kube.decode import Problem
from evenkeel.kube.kinds import ALL, by_key, key
from evenkeel.kube.objects.base import Object
from evenkeel.snapshot import gc_pause
from evenkeel.snapshot.redaction import Redaction
from evenkeel.snapshot.snapshot import Snapshot, Unreadable

SCHEMA: Literal["evenkeel.snapshot/v1"] = "evenkeel.snapshot/v1"
NAMESPACE_SCHEMA = "evenkeel.namespace-snapshot/v1"  # so that no older version takes it for a whole cluster
GZIP = b"\x1f\x8b"
SMALL, PACKED_TIMES = 16, 100
"""MiB that any file may unpack to, and how many times as long as it is a larger one may become. Snapshots of the
clusters of benchmarks/replay.py become 32 to 37 times as long, a file that was made to fill the memory a thousand
times.
"""


class SavedError(ValueError):
    """The file is no snapshot that this version reads; the text says why."""


class Answer(msgspec.Struct, kw_only=True, omit_defaults=True):
    """One piece of evidence: what the cluster said, or why it did not."""

    data: Any = None
    unreadable: str = ""


class Saved(msgspec.Struct, kw_only=True):
    """The file's content. Kinds are named as in `evenkeel.kube.kinds.key`."""

    schema: str = SCHEMA
    taken: datetime
    cluster: dict[str, Any] = {}
    objects: dict[str, list[msgspec.Raw]] = {}
    unreadable: dict[str, str] = {}
    problems: list[Problem] = []
    evidence: dict[str, Answer] = {}


def save(snapshot: Snapshot, path: Path, evidence: tuple[str, ...] = (), known: Collection[str] = ()) -> int:
    """Write a snapshot and the named evidence; returns the file's size in bytes. Secrets are names only, as they always
    are in a snapshot; of free text the `known` words stay, and the names of objects and metrics (`redaction`).
    """
    answers = {name: _asked(snapshot, name) for name in evidence}
    every = [each for found in snapshot.objects.values() for each in found]
    metrics = loose.texts(answers["prometheus"].data, "metrics") if "prometheus" in answers else []
    redaction = Redaction({*known, *metrics}, every)  # alerts are made of the names that Prometheus knows
    objects = {
        key(kind): [msgspec.Raw(msgspec.json.encode(redaction.of(each))) for each in snapshot.objects[kind.model]]
        for kind in ALL
        if snapshot.objects.get(kind.model)
    }
    content = Saved(
        schema=NAMESPACE_SCHEMA if snapshot.namespace else SCHEMA,
        taken=snapshot.taken,
        cluster=snapshot.cluster,
        objects=objects,
        unreadable={key(kind): snapshot.unreadable[kind.model] for kind in ALL if kind.model in snapshot.unreadable},
        problems=snapshot.problems,
        evidence=answers,
    )
    packed = gzip.compress(msgspec.json.encode(content), compresslevel=6)
    private_files.write(path, packed)
    return len(packed)


def _asked(snapshot: Snapshot, name: str) -> Answer:
    try:
        return Answer(data=_without_credentials(snapshot.ask(name)))
    except Unreadable as error:
        return Answer(unreadable=str(error))


def _without_credentials(said: Any) -> Any:
    """Evidence is numbers, names and addresses, and messages, which may repeat a token."""
    if isinstance(said, dict):
        return {key: _without_credentials(value) for key, value in said.items()}
    if isinstance(said, list):
        return [_without_credentials(value) for value in said]
    return redact.message(said) if isinstance(said, str) and (" " in said or "://" in said) else said


def load(path: Path) -> Snapshot:
    """Read a saved snapshot. Raises OSError, or `SavedError` for a file that isn't one."""
    content = _content(path)
    try:
        saved = msgspec.json.decode(content, type=Saved)
    except (msgspec.DecodeError, RecursionError) as error:
        raise SavedError(f"{path}: not a snapshot made by `evenkeel snapshot save`: {error}") from error
    if saved.schema not in (SCHEMA, NAMESPACE_SCHEMA):
        raise SavedError(f"{path}: schema {saved.schema!r}; this version reads {SCHEMA!r}")
    if sum(map(len, saved.objects.values())) > OBJECTS.value:
        raise SavedError(str(OBJECTS.passed(f"{path}: it holds more than")))
    problems = list(saved.problems)
    objects: dict[type[Object], list[Object]] = {}
    with gc_pause.paused():
        for name, raws in saved.objects.items():
            kind = by_key(name)
            if kind is not None:  # a kind of a newer version: no control of this one reads it
                objects[kind.model] = decode.each(kind, raws, problems.append)
    unreadable = {kind.model: why for name, why in saved.unreadable.items() if (kind := by_key(name)) is not None}
    return Snapshot(
        objects,
        source="saved",
        taken=saved.taken.astimezone(UTC),
        unreadable=unreadable,
        problems=problems,
        cluster=saved.cluster,
        ask=answers(saved.evidence),
    )


def _content(path: Path) -> bytes:
    """The file, unpacked. Raises like `load`."""
    most = CLUSTER_MIB.value * MIB
    packed = bounded_file.read(path, most)
    if packed is None:
        raise SavedError(str(CLUSTER_MIB.passed(f"{path}: longer than")))
    if packed[:2] != GZIP:
        return packed
    parts: list[bytes] = []
    size, source = 0, io.BytesIO(packed)
    try:
        with gzip.open(source) as file:
            while part := file.read(MIB):
                parts.append(part)
                size += len(part)
                if size > most:
                    raise SavedError(str(CLUSTER_MIB.passed(f"{path}: unpacked it is longer than")))
                if size > SMALL * MIB and size > PACKED_TIMES * source.tell():
                    raise SavedError(f"{path}: unpacked it is more than {PACKED_TIMES} times as long: no snapshot is")
    except (OSError, EOFError, zlib.error) as error:
        raise SavedError(f"{path}: damaged: {error}") from error
    return b"".join(parts)


def answers(evidence: dict[str, Answer]) -> Any:
    """An `ask` that only knows what was recorded."""

    def ask(name: str) -> Any:
        answer = evidence.get(name)
        if answer is None:
            raise Unreadable(f"the snapshot was saved without {name} evidence")
        if answer.unreadable:
            raise Unreadable(answer.unreadable)
        return answer.data

    return ask
