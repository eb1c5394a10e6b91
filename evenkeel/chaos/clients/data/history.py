"""Reads and writes the history of a data check: every write with its outcome, and then what was read back.

The file is gzipped JSON Lines (`zcat FILE`): a header, then one array for each record. The writer's records come first,
and finish with `end` if it was stopped regularly. The reader's follow, between `reading` and `read`. A write takes 6 to
11 bytes. Times are microseconds on the monotonic clock since the header; the wall clock is only for display.
"""

from __future__ import annotations

import gzip
import os
import time
import zlib
from array import array
from collections import defaultdict
from collections.abc import Iterator
from contextlib import suppress
from enum import StrEnum
from pathlib import Path
from typing import Annotated

import msgspec

from evenkeel.base.confidentiality import private_files
from evenkeel.chaos.history.calls import Call

FORMAT = "evenkeel.data/v1"
SUFFIX = ".data.gz"
MAX_LINE_BYTES = 2**16


class HistoryError(Exception):
    """The file is not a history, or was modified after it was written."""


Count = Annotated[int, msgspec.Meta(ge=0)]


class Outcome(StrEnum):
    """The outcome of a write, as its client saw it."""

    ACKNOWLEDGED = "ok"
    IN_DOUBT = "doubt"  # sent without a response: it may or may not be stored
    REFUSED = "no"  # rejected or never sent: it must not be stored


class Header(msgspec.Struct, frozen=True, kw_only=True):
    """The first line of a history file."""

    system: str  # the name of its `System` class
    address: str  # without credentials
    run: str  # part of every name that the check creates in the system
    clients: Count  # the number of writing clients; client 0 only writes before and after them
    identity: str = ""  # of the system, if it has one that survives a failover
    monotonic_ns: int
    wall_ns: int  # the same instant
    format: str = FORMAT

    def elapsed_us(self, monotonic_s: float) -> int:
        """Convert a `time.monotonic()` value to history time: microseconds since this header."""
        return round(monotonic_s * 1e6) - self.monotonic_ns // 1000

    def format_time(self, at_us: int) -> str:
        """Format a history time as a UTC time of day, such as 09:30:00.123Z."""
        wall_us = self.wall_ns // 1000 + at_us
        return time.strftime("%H:%M:%S", time.gmtime(wall_us // 10**6)) + f".{wall_us // 1000 % 1000:03}Z"


class WriteRecord(msgspec.Struct, frozen=True, array_like=True, tag="w"):
    """The record of one write. Each client numbers its writes from 0 and sends one at a time."""

    client: Count
    number: Count
    outcome: Outcome
    began_us: Count
    took_us: Count


class RegisterOperation(msgspec.Struct, frozen=True, array_like=True, tag="r"):
    """The record of one operation on a register, which is a single value that several clients read and change."""

    register: Count
    client: Count
    kind: str  # read, write or swap
    value: int | None  # what was read, or was to be written; None: the register was empty
    expected: int | None  # the value that a swap replaces
    done: bool | None  # whether the operation succeeded; None: there was no response
    began_us: Count
    took_us: Count


class ErrorRecord(msgspec.Struct, frozen=True, array_like=True, tag="said"):
    """The record of an error message. Each distinct message of the clients is recorded once."""

    text: str


class WriterEnd(msgspec.Struct, frozen=True, array_like=True, tag="end"):
    """The record that the writer was stopped regularly, so that all its writes are in the history."""

    at_us: Count


class ReadBackStart(msgspec.Struct, frozen=True, array_like=True, tag="reading"):
    """The record that an attempt to read the data back has started. It discards the results of earlier attempts."""

    at_us: Count


class StoredRange(msgspec.Struct, frozen=True, array_like=True, tag="f"):
    """The record that a client's writes `first` to `last` were read back consecutively and in order."""

    client: Count
    first: Count
    last: Count


class ReadBackEnd(msgspec.Struct, frozen=True, array_like=True, tag="read"):
    """The record that all data was read back."""

    at_us: Count


Record = WriteRecord | RegisterOperation | ErrorRecord | WriterEnd | ReadBackStart | StoredRange | ReadBackEnd
_DECODER = msgspec.json.Decoder(Record)
_ENCODER = msgspec.json.Encoder()


class Recorder:
    """A buffered writer of a history file. Any thread may call `add`, but only one may call `flush`."""

    def __init__(self, path: Path, header: Header | None = None) -> None:
        """Create a new history if there is a `header`; otherwise append to an existing one.

        Raises:
            OSError: The file can't be opened or written.
        """
        flags = os.O_WRONLY | os.O_APPEND | os.O_NOFOLLOW | os.O_CLOEXEC
        flags |= os.O_CREAT | os.O_EXCL if header else 0
        self._file = os.open(path, flags, private_files.FILE_MODE)
        self._pending = [_ENCODER.encode(header)] if header else []
        self.flush()

    def add(self, record: Record) -> None:
        """Buffer a record until the next flush."""
        self._pending.append(_ENCODER.encode(record))

    def flush(self) -> None:
        """Write the buffered records as a complete gzip member, which stays readable if this process is killed.

        Raises:
            OSError: The file can't be written.
        """
        pending = self._pending[:]
        del self._pending[: len(pending)]  # other threads go on adding to the same list
        if pending:
            compressed = gzip.compress(b"\n".join(pending) + b"\n", 1, mtime=0)
            while compressed:
                compressed = compressed[os.write(self._file, compressed) :]

    def close(self) -> None:
        """Flush and close the file.

        Raises:
            OSError: Not all records could be written.
        """
        try:
            self.flush()
        finally:
            os.close(self._file)


class ClientWrites:
    """The writes of one client by their number. There may be millions, so they become calls only when iterated."""

    def __init__(self, header: Header) -> None:
        self.outcomes: list[Outcome] = []
        self.began_us, self.took_us = array("Q"), array("Q")
        self.stored: list[range] = []  # the numbers that the last attempt has read back, in their order
        self._zero_us = header.monotonic_ns // 1000

    def __iter__(self) -> Iterator[Call]:
        for outcome, began_us, took_us in zip(self.outcomes, self.began_us, self.took_us, strict=True):
            error = "" if outcome is Outcome.ACKNOWLEDGED else outcome
            yield Call("write", (self._zero_us + began_us) / 1e6, took_us / 1e6, error)


class WriteHistory(msgspec.Struct):
    """The content of a history file."""

    header: Header
    clients: dict[int, ClientWrites]
    registers: dict[int, list[RegisterOperation]] = {}
    errors: list[str] = []
    writer_stopped: bool = False
    is_read_back: bool = False


def load(path: Path) -> WriteHistory:
    """Read a whole history. Raises `HistoryError` or `OSError`, as `read` does."""
    header, records = read(path)
    history = WriteHistory(header, defaultdict(lambda: ClientWrites(header)))
    for record in records:
        match record:
            case WriteRecord():
                writes = history.clients[record.client]
                if record.number != len(writes.outcomes) or (record.number and record.began_us < writes.began_us[-1]):
                    raise HistoryError(
                        f"{path} was changed after it was written, or the clock went back: client {record.client}'s "
                        f"write {record.number} follows write {len(writes.outcomes) - 1}"
                    )
                writes.outcomes.append(record.outcome)
                writes.began_us.append(record.began_us)
                writes.took_us.append(record.took_us)
            case StoredRange():
                history.clients[record.client].stored.append(range(record.first, record.last + 1))
            case RegisterOperation():
                history.registers.setdefault(record.register, []).append(record)
            case ReadBackStart():
                history.is_read_back = False
                for writes in history.clients.values():
                    writes.stored.clear()
            case ReadBackEnd():
                history.is_read_back = True
            case WriterEnd():
                history.writer_stopped = True
            case ErrorRecord():
                history.errors.append(record.text)
    return history


def read(path: Path) -> tuple[Header, Iterator[Record]]:
    """Return a history's header and an iterator over its records. If the writer died, there is no `WriterEnd`.

    Raises:
        HistoryError: The file is not a history or was modified. The iterator may raise this too.
        OSError: The file can't be read.
    """
    lines = _lines(path)
    try:
        header = msgspec.json.decode(next(lines, b""), type=Header)
    except msgspec.MsgspecError as error:
        raise HistoryError(
            f"{path} is not a history file ({error}); use one written by `evenkeel prove --data`"
        ) from error
    if header.format != FORMAT:
        raise HistoryError(
            f"{path} has the format {header.format!r}, wanted {FORMAT!r}: use the version of Evenkeel that wrote it"
        )
    return header, _records(path, lines)


def _records(path: Path, lines: Iterator[bytes]) -> Iterator[Record]:
    for number, line in enumerate(lines, 2):
        try:
            yield _DECODER.decode(line)
        except msgspec.MsgspecError as error:
            raise HistoryError(f"{path}: line {number} was changed after it was written: {error}") from error


def _lines(path: Path) -> Iterator[bytes]:
    """Yield the complete lines of the file, ignoring a last one that a killed process left unfinished."""
    line = b""
    with gzip.open(path) as file, suppress(EOFError):
        try:
            while (line := file.readline(MAX_LINE_BYTES)).endswith(b"\n"):
                yield line
        except (gzip.BadGzipFile, zlib.error) as error:
            raise HistoryError(f"{path} is not a history file, or was changed after it was written: {error}") from error
    if len(line) == MAX_LINE_BYTES:
        raise HistoryError(f"{path} is not a history file: it has a line of more than {MAX_LINE_BYTES} characters")
