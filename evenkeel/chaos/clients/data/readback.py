"""Reads every write back from the system, and appends the results to the history."""

from __future__ import annotations

import time
from collections.abc import Iterable, Iterator
from contextlib import suppress
from pathlib import Path

from evenkeel.base.timing.waiting import attempts
from evenkeel.chaos.clients.data import history
from evenkeel.chaos.clients.data.catalogue import find
from evenkeel.chaos.clients.data.client import REGISTER_LIFETIME_S
from evenkeel.chaos.clients.data.history import (
    ErrorRecord,
    Header,
    Outcome,
    ReadBackEnd,
    ReadBackStart,
    Recorder,
    RegisterOperation,
    StoredRange,
    WriteRecord,
)
from evenkeel.chaos.clients.data.system import (
    Connection,
    DataError,
    RefusedWriteError,
    System,
    describe_error,
    interrupt_after,
)

RETRY_TIMEOUT_S = 60.0
"""The seconds that the system may take to become readable after a fault."""
READ_TIMEOUT_S = 900.0  # for one attempt to read everything back


def read_back(path: Path, url: str, within_s: float = RETRY_TIMEOUT_S) -> None:
    """Read the run's data back into the history, and then remove it from the system.

    The server must first accept one more write and return it, which a stale or read-only replica can't. If no attempt
    succeeds within `within_s` seconds, the history gets the error instead of a `ReadBackEnd`.

    Raises:
        HistoryError: The file is not a history.
        DataError: The URL can't be used.
        OSError: The history can't be read or written.
    """
    header, _ = history.read(path)
    system = find(url, header.run, header.clients)
    recorder = Recorder(path)
    failure = ""
    attempt = 0
    try:
        for _ in attempts(within_s, 1.0):
            try:
                connection = system.connect()
            except Exception as error:
                failure = describe_error(error)
                continue
            attempt += 1
            try:
                _read(connection, system, header, recorder, attempt)
                failure = ""
                break
            except Exception as error:
                failure = str(error) if isinstance(error, DataError) else describe_error(error)
            finally:
                with suppress(Exception):
                    connection.close()
        if failure:
            recorder.add(ErrorRecord(f"it could not be read back: {failure}"))
    finally:
        try:
            system.clear()
        except Exception as error:
            recorder.add(
                ErrorRecord(f"what was written could not be removed; look for {header.run}: {describe_error(error)}")
            )
        recorder.close()


def _read(connection: Connection, system: System, header: Header, recorder: Recorder, attempt: int) -> None:
    with interrupt_after(system.timeout_s * 2, connection):
        _fence(connection, header, recorder, attempt)
    with interrupt_after(READ_TIMEOUT_S, connection):
        _record_stored_writes(connection, system, header, recorder, attempt)


def _fence(connection: Connection, header: Header, recorder: Recorder, attempt: int) -> None:
    """Check that this is the system that was written to, and make one more write."""
    recorder.add(ReadBackStart(header.elapsed_us(time.monotonic())))
    began = time.monotonic()
    outcome = Outcome.IN_DOUBT
    try:
        identity = connection.identity()
        if identity != header.identity:
            outcome = Outcome.REFUSED
            raise DataError(
                f"the URL reaches another system, {identity or 'unnamed'}, instead of {header.identity or 'unnamed'}; "
                "check that the URL still points to the system that was written to"
            )
        connection.write(0, attempt)
        outcome = Outcome.ACKNOWLEDGED
    except RefusedWriteError:
        outcome = Outcome.REFUSED
        raise
    finally:
        duration_us = round((time.monotonic() - began) * 1e6)
        recorder.add(WriteRecord(0, attempt, outcome, header.elapsed_us(began), duration_us))


def _record_stored_writes(
    connection: Connection, system: System, header: Header, recorder: Recorder, attempt: int
) -> None:
    fence_seen = False
    for count, stored in enumerate(_stored_ranges(connection.stored_writes())):
        fence_seen = fence_seen or (stored.client == 0 and stored.first <= attempt <= stored.last)
        recorder.add(stored)
        if count % 10_000 == 0:  # bounds the memory use if there are many gaps
            recorder.flush()
    if not fence_seen:
        raise DataError(
            "can't verify the writes: "
            "the data that was read back lacks the latest write, so it comes from a stale replica"
        )
    if system.registers:
        for register in range(int(header.elapsed_us(time.monotonic()) / 1e6 / REGISTER_LIFETIME_S) + 1):
            began = time.monotonic()
            value = connection.read(register)
            duration_us = round((time.monotonic() - began) * 1e6)
            recorder.add(
                RegisterOperation(register, 0, "read", value, None, True, header.elapsed_us(began), duration_us)
            )
    recorder.add(ReadBackEnd(header.elapsed_us(time.monotonic())))


def _stored_ranges(writes: Iterable[tuple[int, int]]) -> Iterator[StoredRange]:
    """Yield each client's stored writes in the order read, with consecutive numbers merged into one range."""
    open_ranges: dict[int, tuple[int, int]] = {}
    for client, number in writes:
        first, last = open_ranges.get(client, (number, number - 1))
        if number != last + 1:
            yield StoredRange(client, first, last)
            first = number
        open_ranges[client] = (first, number)
    yield from (StoredRange(client, *bounds) for client, bounds in open_ranges.items())
