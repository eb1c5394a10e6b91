"""The history of a check: every write with its outcome, then what was read back.

It is gzipped text (`zcat FILE`): one header, then one JSON array a line. First come the writer's lines, up to `end` if
the writer was told to stop. Behind them come the reader's, between `reading` and `read`. A write takes 6 to 11 bytes.
Times are microseconds on the monotonic clock since the header was made; the wall clock is only there to be printed.
"""

from __future__ import annotations

import gzip
import os
import time
import zlib
from collections.abc import Iterator
from contextlib import suppress
from enum import StrEnum
from pathlib import Path
from typing import Annotated

import msgspec

from evenkeel.confidentiality import private_files

FORMAT = "evenkeel.data/v1"
SUFFIX = ".data.gz"
LONGEST_LINE = 2**16


class HistoryError(Exception):
    """The file is no history, or not as it was written; the text says what was found."""


Count = Annotated[int, msgspec.Meta(ge=0)]


class Outcome(StrEnum):
    """What became of a write, as its client saw it."""

    ACKNOWLEDGED = "ok"
    IN_DOUBT = "doubt"  # sent, but no answer came: it may be there or not
    REFUSED = "no"  # the system said no, or could not be reached: it must not be there


class Header(msgspec.Struct, frozen=True, kw_only=True):
    """The first line."""

    system: str  # the name of its module
    address: str  # without credentials
    run: str  # part of every name that the check makes in the system
    clients: Count  # that write; client 0 writes only before the first and after the last of them
    identity: str = ""  # of the system, if it has one that survives a failover
    monotonic_ns: int
    wall_ns: int  # the same instant
    format: str = FORMAT

    def since(self, monotonic_s: float) -> int:
        """A reading of `time.monotonic()` on this machine as the records have it."""
        return round(monotonic_s * 1e6) - self.monotonic_ns // 1000

    def clock(self, at_us: int) -> str:
        """A record's time as people read it, in UTC."""
        wall_us = self.wall_ns // 1000 + at_us
        return time.strftime("%H:%M:%S", time.gmtime(wall_us // 10**6)) + f".{wall_us // 1000 % 1000:03}Z"


class Wrote(msgspec.Struct, frozen=True, array_like=True, tag="w"):
    """One write. A client numbers its writes from 0 and sends one at a time."""

    client: Count
    number: Count
    outcome: Outcome
    began_us: Count
    took_us: Count


class Asked(msgspec.Struct, frozen=True, array_like=True, tag="r"):
    """One operation on a register, a single value that several clients read and change."""

    register: Count
    client: Count
    kind: str  # read, write or swap
    value: int | None  # what was read, or was to be written; None: there was none yet
    expected: int | None  # the value that a swap replaces
    done: bool | None  # whether the swap was made; None: no answer came
    began_us: Count
    took_us: Count


class Said(msgspec.Struct, frozen=True, array_like=True, tag="said"):
    """An error that a client met, once each."""

    text: str


class End(msgspec.Struct, frozen=True, array_like=True, tag="end"):
    """The writer was told to stop, and everything before is complete."""

    at_us: Count


class Reading(msgspec.Struct, frozen=True, array_like=True, tag="reading"):
    """An attempt to read everything back begins; what an earlier one found does not count."""

    at_us: Count


class Found(msgspec.Struct, frozen=True, array_like=True, tag="f"):
    """A client's writes from `first` to `last`, found one after the other in this order."""

    client: Count
    first: Count
    last: Count


class Read(msgspec.Struct, frozen=True, array_like=True, tag="read"):
    """Everything was read."""

    at_us: Count


Record = Wrote | Asked | Said | End | Reading | Found | Read
_DECODER = msgspec.json.Decoder(Record)
_ENCODER = msgspec.json.Encoder()


class Recorder:
    """Appends records to a history. Any thread may add; one writes. Memory does not grow with the history."""

    def __init__(self, path: Path, header: Header | None = None) -> None:
        """With a header a new history begins, without one an existing history goes on. Raises OSError."""
        flags = os.O_WRONLY | os.O_APPEND | os.O_NOFOLLOW | os.O_CLOEXEC
        flags |= os.O_CREAT | os.O_EXCL if header else 0
        self._file = os.open(path, flags, private_files.FILE)
        self._pending = [_ENCODER.encode(header)] if header else []
        self.flush()

    def add(self, record: Record) -> None:
        self._pending.append(_ENCODER.encode(record))

    def flush(self) -> None:
        """Write what was added until now, so that it can be read whatever happens to this process. Raises OSError."""
        pending = self._pending[:]
        del self._pending[: len(pending)]  # other threads go on adding to the same list
        if pending:
            packed = gzip.compress(b"\n".join(pending) + b"\n", 1, mtime=0)
            while packed:
                packed = packed[os.write(self._file, packed) :]

    def close(self) -> None:
        """Raises OSError when not all could be written."""
        try:
            self.flush()
        finally:
            os.close(self._file)


def read(path: Path) -> tuple[Header, Iterator[Record]]:
    """The header, and the records one by one. A history that its writer could not finish ends without `End`.

    Raises `HistoryError`, also while the records are read, when the file is something else or was changed; OSError.
    """
    lines = _lines(path)
    try:
        header = msgspec.json.decode(next(lines, b""), type=Header)
    except msgspec.MsgspecError as error:
        raise HistoryError(f"{path} is no history of `evenkeel data check` or `--data` ({error})") from error
    if header.format != FORMAT:
        raise HistoryError(f"{path} has the format {header.format!r}, wanted {FORMAT!r}: use the version that wrote it")
    return header, _records(path, lines)


def _records(path: Path, lines: Iterator[bytes]) -> Iterator[Record]:
    for number, line in enumerate(lines, 2):
        try:
            yield _DECODER.decode(line)
        except msgspec.MsgspecError as error:
            raise HistoryError(f"{path}: line {number} was changed after it was written: {error}") from error


def _lines(path: Path) -> Iterator[bytes]:
    """Whole lines. What a killed process left half-written at the end is left out."""
    line = b""
    with gzip.open(path) as file, suppress(EOFError):
        try:
            while (line := file.readline(LONGEST_LINE)).endswith(b"\n"):
                yield line
        except (gzip.BadGzipFile, zlib.error) as error:
            raise HistoryError(f"{path} is no history, or was changed after it was written: {error}") from error
    if len(line) == LONGEST_LINE:
        raise HistoryError(f"{path} is no history: it has a line of more than {LONGEST_LINE} characters")
