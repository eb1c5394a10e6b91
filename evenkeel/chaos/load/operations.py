"""Compares acknowledged operations with stored ones, to find those that were lost or duplicated."""

from __future__ import annotations

from collections.abc import Sequence
from pathlib import Path

import msgspec

from evenkeel.base.inputs import bounded_json
from evenkeel.chaos.history.writes import DUPLICATED, LOST, anomalies


class Operation(msgspec.Struct, frozen=True, kw_only=True):
    """The outcome of one operation as its client saw it: a line of the ledger of loadtests/users/orders.py."""

    key: str
    acknowledged: bool
    attempts: int = msgspec.field(default=1, name="tries")
    seconds: float = 0.0


class LedgerError(Exception):
    """A line of the ledger can't be decoded."""


def read(ledger: Path) -> list[Operation]:
    """Return the operations in a ledger file. An unreadable last line, as left by a killed process, is ignored.

    Raises:
        LedgerError: Another line can't be decoded, so a lost operation could go unnoticed.
    """
    operations = []
    lines = ledger.read_bytes().splitlines() if ledger.exists() else []
    for number, line in enumerate(lines, 1):
        try:
            operations.append(bounded_json.decode(line, Operation))
        except msgspec.MsgspecError as error:
            if number < len(lines):
                raise LedgerError(f"{ledger}: line {number} of {len(lines)} can't be read: {error}") from error
    return operations


def count_outcomes(operations: Sequence[Operation], stored_keys: Sequence[str]) -> dict[str, float]:
    """`stored_keys` has the key of each stored operation, once for every copy."""
    acknowledged = [operation for operation in operations if operation.acknowledged]
    found = anomalies((operation.key for operation in acknowledged), stored_keys)
    return {
        "acknowledged": len(acknowledged),
        "given-up": len(operations) - len(acknowledged),
        "retried": sum(operation.attempts > 1 for operation in operations),
        "lost": len(found[LOST]),
        "doubled": len(found[DUPLICATED]),
        # The seconds that the slowest operation took, with all its attempts.
        "longest": max((operation.seconds for operation in acknowledged), default=0.0),
    }
