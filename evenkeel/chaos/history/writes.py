"""Decides which writes were lost or duplicated."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterable
from typing import TypeVar

Key = TypeVar("Key", int, str)

LOST = "acknowledged but lost"
DUPLICATED = "there more than once"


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
