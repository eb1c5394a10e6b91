"""Builders for synthetic write histories and register operations."""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from pathlib import Path

from evenkeel.chaos.checks import data_writes
from evenkeel.chaos.clients.data.history import (
    Header,
    Outcome,
    ReadBackEnd,
    ReadBackStart,
    Record,
    Recorder,
    RegisterOperation,
    StoredRange,
    WriteRecord,
    WriterEnd,
    load,
)

HEADER = Header(
    system="Redis",
    address="redis://cache",
    run="r",
    clients=2,
    monotonic_ns=5_000_000_000,
    wall_ns=1_700_000_000 * 10**9,
)
SECOND = 1_000_000


def writes(outcomes: Sequence[Outcome], client: int = 1) -> list[WriteRecord]:
    """Return one write per second, starting at 1 s. Each takes half a second."""
    return [WriteRecord(client, n, outcome, (n + 1) * SECOND, SECOND // 2) for n, outcome in enumerate(outcomes)]


def acknowledged(count: int, client: int = 1) -> list[WriteRecord]:
    return writes([Outcome.ACKNOWLEDGED] * count, client)


def stored(numbers: Iterable[int], client: int = 1) -> list[Record]:
    """Return the records of a read-back that found the writes with these numbers."""
    return [ReadBackStart(0), *(StoredRange(client, number, number) for number in numbers), ReadBackEnd(0)]


def history(folder: Path, *parts: Iterable[Record], ended: bool = True, name: str = "one") -> Path:
    """Write a history file and return its path. The first part holds the writer's records, the rest the reader's."""
    path = folder / f"{name}.data.gz"
    writer = Recorder(path, HEADER)
    for record in parts[0] if parts else ():
        writer.add(record)
    if ended:
        writer.add(WriterEnd(0))
    writer.close()
    reader = Recorder(path)
    for part in parts[1:]:
        for record in part:
            reader.add(record)
    reader.close()
    return path


def evaluate(path: Path, **fault_times: float) -> data_writes.WriteSummary:
    return data_writes.evaluate(load(path), **fault_times)


def read(value: int | None, began: int, ended: int) -> RegisterOperation:
    return RegisterOperation(0, 1, "read", value, None, True, began, ended - began)


def write(value: int, began: int, ended: int, done: bool | None = True) -> RegisterOperation:
    return RegisterOperation(0, 2, "write", value, None, done, began, ended - began)


def swap(expected: int, value: int, began: int, ended: int, done: bool | None = True) -> RegisterOperation:
    return RegisterOperation(0, 3, "swap", value, expected, done, began, ended - began)
