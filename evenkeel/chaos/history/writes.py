"""Decides which writes were lost or duplicated, and whether they can show a loss at all."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterable
from typing import TypeVar

from evenkeel.chaos.history.calls import Call

Key = TypeVar("Key", int, str)

LOST = "acknowledged but lost"
DUPLICATED = "there more than once"
NONE_ACKNOWLEDGED = "no write was acknowledged, so none could be lost"


def anomaly_of(*, acknowledged: bool, copies: int) -> str:
    """Return `LOST`, `DUPLICATED` or an empty string. A write that was not acknowledged may or may not be stored."""
    if copies > 1:
        return DUPLICATED
    return LOST if acknowledged and not copies else ""


def anomalies(acknowledged: Iterable[Key], stored: Iterable[Key]) -> dict[str, list[Key]]:
    """Return the sorted keys of the `LOST` and of the `DUPLICATED` writes. `stored` has a key once for each copy."""
    expected, copies = set(acknowledged), Counter(stored)
    found: dict[str, list[Key]] = {LOST: [], DUPLICATED: []}
    for key in sorted(expected | copies.keys()):
        if kind := anomaly_of(acknowledged=key in expected, copies=copies[key]):
            found[kind].append(key)
    return found


def why_inconclusive(writes: Iterable[Call], injected: float, healed: float) -> str:
    """Return why the writes prove nothing about a fault between these monotonic times, or an empty string."""
    seen = {(write.end <= injected, write.start >= healed) for write in writes if write.ok}
    if not seen:
        return NONE_ACKNOWLEDGED
    if not any(before for before, _ in seen):
        return "no write was acknowledged before the fault, so none could be lost"
    if not any(after for _, after in seen):
        return "no write was acknowledged after the fault was over, so it is not known whether writes succeed again"
    return ""
