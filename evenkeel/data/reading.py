"""Reads every write back, and adds what is there to the history."""

from __future__ import annotations

import time
from collections.abc import Iterable, Iterator
from contextlib import suppress
from pathlib import Path

from evenkeel.data import history
from evenkeel.data.catalogue import find
from evenkeel.data.client import REGISTER_S
from evenkeel.data.history import Asked, Found, Header, Outcome, Read, Reading, Recorder, Said, Wrote
from evenkeel.data.system import Connection, DataError, Refused, System, plain, within
from evenkeel.timing.waiting import attempts

WITHIN_S = 60.0
"""So long the system may take after a fault until it lets itself be read."""
LONGEST_S = 900.0  # one reading


def read_back(path: Path, url: str, within_s: float = WITHIN_S) -> None:
    """Read what is there, and then remove it. If that can't be done the history has no `Read` and says why.

    Whoever answers must first take one more write, and show it: a copy that is behind, or only reads, can't.
    Raises `HistoryError`, `DataError` and OSError when there is no history to go on with.
    """
    header, _ = history.read(path)
    system = find(url, header.run, header.clients)
    recorder = Recorder(path)
    why, number = "", 0
    try:
        for _ in attempts(within_s, 1.0):
            try:
                connection = system.connect()
            except Exception as error:
                why = plain(error)
                continue
            number += 1
            try:
                _read(connection, system, header, recorder, number)
                why = ""
                break
            except Exception as error:
                why = str(error) if isinstance(error, DataError) else plain(error)
            finally:
                with suppress(Exception):
                    connection.close()
        if why:
            recorder.add(Said(f"it could not be read back: {why}"))
    finally:
        try:
            system.clear()
        except Exception as error:
            recorder.add(Said(f"what was written could not be removed; look for {header.run}: {plain(error)}"))
        recorder.close()


def _read(connection: Connection, system: System, header: Header, recorder: Recorder, number: int) -> None:
    with within(system.timeout_s * 2, connection):
        _fence(connection, header, recorder, number)
    with within(LONGEST_S, connection):
        _find(connection, system, header, recorder, number)


def _fence(connection: Connection, header: Header, recorder: Recorder, number: int) -> None:
    """One more write, to the system that was written to and to no other."""
    recorder.add(Reading(header.since(time.monotonic())))
    began, outcome = time.monotonic(), Outcome.IN_DOUBT
    try:
        identity = connection.identity()
        if identity != header.identity:
            outcome = Outcome.REFUSED
            raise DataError(
                f"another system answers: it is {identity or 'unnamed'}, not {header.identity or 'unnamed'}"
            )
        connection.write(0, number)
        outcome = Outcome.ACKNOWLEDGED
    except Refused:
        outcome = Outcome.REFUSED
        raise
    finally:
        took = round((time.monotonic() - began) * 1e6)
        recorder.add(Wrote(0, number, outcome, header.since(began), took))


def _find(connection: Connection, system: System, header: Header, recorder: Recorder, number: int) -> None:
    shown = False
    for count, run in enumerate(_runs(connection.found())):
        shown = shown or (run.client == 0 and run.first <= number <= run.last)
        recorder.add(run)
        if count % 10_000 == 0:  # memory does not grow with the gaps
            recorder.flush()
    if not shown:
        raise DataError("the answer lacks what was written just before: it comes from a copy that is behind")
    if system.registers:
        for register in range(int(header.since(time.monotonic()) / 1e6 / REGISTER_S) + 1):
            began = time.monotonic()
            value = connection.read(register)
            took = round((time.monotonic() - began) * 1e6)
            recorder.add(Asked(register, 0, "read", value, None, True, header.since(began), took))
    recorder.add(Read(header.since(time.monotonic())))


def _runs(found: Iterable[tuple[int, int]]) -> Iterator[Found]:
    """Each client's numbers in the order found, those that follow each other as one record."""
    going: dict[int, tuple[int, int]] = {}
    for client, number in found:
        first, last = going.get(client, (number, number - 1))
        if number != last + 1:
            yield Found(client, first, last)
            first = number
        going[client] = (first, number)
    yield from (Found(client, *run) for client, run in going.items())
