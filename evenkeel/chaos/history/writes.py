"""Writes and their read-back: which were lost, duplicated or reordered, and whether they can show a loss at all."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterable, Mapping, Sequence

from msgspec import Struct

from evenkeel.chaos.history.calls import Call
from evenkeel.chaos.history.poll_history import NEVER

LOST = "acknowledged but lost"
DUPLICATED = "there more than once"
OUT_OF_ORDER = "out of order"
REFUSED_BUT_STORED = "refused, but there"
NONE_ACKNOWLEDGED = "no write was acknowledged, so none could be lost"


class RegisterOperation(Struct, frozen=True, array_like=True):
    """One operation on a register, which is a single value that several clients read and change."""

    register: int
    kind: str  # read, write or swap
    value: int | None  # what was read, or was to be written; None: the register was empty
    expected: int | None  # the value that a swap replaces
    done: bool | None  # whether the operation succeeded; None: there was no response
    start: float
    end: float = NEVER


class DataWrites(Struct, frozen=True, kw_only=True):
    """The writes to the system of `--data`. One that has failed and was not refused may or may not be stored."""

    address: str  # without credentials
    advice: str  # how to configure the system so that it keeps its writes
    writers: Sequence[Sequence[Call]]  # the calls of each writer; writers take turns at the numbers 0, 1, 2, ...
    refused: Sequence[int]  # rejected or never sent
    stored: Sequence[int] | None  # in the system's order; None: they were not read back
    read_problem: str
    operations: Sequence[RegisterOperation]
    problems: Sequence[str]  # why a client has stopped early

    def by_writer(self) -> list[dict[int, Call]]:
        return [
            {index * len(self.writers) + writer: call for index, call in enumerate(calls)}
            for writer, calls in enumerate(self.writers)
        ]


class ApiWrites(Struct, frozen=True):
    """What was read back of the writes of the probe `api-write`."""

    stored: Sequence[int]  # their sequence numbers, in the order of their resourceVersions
    was_restored: bool = False  # the fault returned etcd to a snapshot
    problem: str = ""  # why they could not be read


def anomalies[Key: (int, str)](acknowledged: Iterable[Key], stored: Iterable[Key]) -> dict[str, list[Key]]:
    """Return the sorted keys of the `LOST` and of the `DUPLICATED` writes. `stored` has a key once for each copy."""
    copies = Counter(stored)
    return {
        LOST: sorted(set(acknowledged) - copies.keys()),
        DUPLICATED: sorted(key for key, count in copies.items() if count > 1),
    }


def out_of_order(writes: Mapping[int, Call], stored: Iterable[int]) -> list[int]:
    """Return the numbers of the writes that are stored after a write which began only after they were acknowledged."""
    overtaken, latest_start = [], -NEVER
    for number in dict.fromkeys(stored):
        if write := writes.get(number):
            if write.ok and write.end <= latest_start:
                overtaken.append(number)
            latest_start = max(latest_start, write.start)
    return overtaken


def why_inconclusive(writes: Iterable[Call], injected: float, healed: float) -> str:
    """Return why the writes prove nothing about a fault between these times, or an empty string."""
    seen = {(write.end <= injected, write.start >= healed) for write in writes if write.ok}
    if not seen:
        return NONE_ACKNOWLEDGED
    if not any(before for before, _ in seen):
        return "no write was acknowledged before the fault, so none could be lost"
    if not any(after for _, after in seen):
        return "no write was acknowledged after the fault was over, so it is not known whether writes succeed again"
    return ""
