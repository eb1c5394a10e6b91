"""The undo journal: how to undo a change is written to disk before the change is made.

JSON lines, appended and fsynced: who writes it, an entry before its change, its end after it was taken back. A line cut
off by a crash is ignored: its change was never begun, for `record` had not returned.

If the journal is deleted while a process that has read it still runs, that process writes it again from memory.

An entry that the watchdog undid while the runner was only paused stays pending: the runner may wake up and finish the
change it had begun. It is undone once more when the runner is awake, or dead.
"""

from __future__ import annotations

import contextlib
import fcntl
import logging
import os
import socket
from collections.abc import Iterator, Mapping
from datetime import UTC, datetime
from pathlib import Path

import msgspec

from evenkeel.safety.process import Process
from evenkeel.safety.state import refuse_foreign
from evenkeel.safety.undo import Undo

logger = logging.getLogger("evenkeel.journal")

RUNNER, WATCHDOG, HEAL = "runner", "watchdog", "heal"
UNDOING = "undoing"  # the watchdog, once the runner is gone


class Opened(msgspec.Struct, frozen=True, kw_only=True, tag="opened"):
    """A process that may undo what is in this journal, and for the runner's: the cluster that it changes."""

    role: str  # RUNNER, WATCHDOG, UNDOING or HEAL
    process: Process
    at: str
    cluster: dict[str, str] = {}  # `Cluster.reference()`


class Entry(msgspec.Struct, frozen=True, kw_only=True, tag="change"):
    """A change about to be made."""

    id: int
    fault: str  # empty for what a run makes for itself: its namespace, its Lease, what its prober writes
    undo: Undo
    at: str


class Undone(msgspec.Struct, frozen=True, kw_only=True, tag="undone"):
    """A change taken back, and by whom."""

    id: int
    by: str
    at: str
    paused: bool = False  # the runner lived and did not move: what it had begun may still be done after this


class Dismissed(msgspec.Struct, frozen=True, kw_only=True, tag="dismissed"):
    """A change that a person gave up rolling back. It may still be in place."""

    id: int
    uid: int  # of the user who dismissed it
    host: str
    at: str
    reason: str = ""


Line = Opened | Entry | Undone | Dismissed


class JournalError(Exception):
    """The journal can't be written: nothing may be changed."""


_line = msgspec.json.Decoder(Line)


def _now() -> str:
    return datetime.now(UTC).isoformat(timespec="milliseconds")


class Journal:
    """One run's journal. Several processes may append to it; each reads it anew when it asks."""

    def __init__(self, path: Path) -> None:
        self.path = path.absolute()
        self._known = b""  # the file as it was last read or written here

    def open(self, role: str, cluster: Mapping[str, str] | None = None) -> None:
        """Write down that this process takes part in `role`. Raises `JournalError`."""
        self._append(Opened(role=role, process=Process.this(), at=_now(), cluster=dict(cluster or {})))

    def record(self, fault: str, undo: Undo) -> int:
        """Write down a change about to be made; returns its id once it is on disk. Raises `JournalError`."""
        number = max((e.id for e in self.entries()), default=0) + 1
        self._append(Entry(id=number, fault=fault, undo=undo, at=_now()))
        return number

    def done(self, number: int, by: str, *, paused: bool = False) -> None:
        """Write down that a change was undone. `paused`: the runner was paused meanwhile. Raises `JournalError`."""
        self._append(Undone(id=number, by=by, at=_now(), paused=paused))

    def dismiss(self, number: int, reason: str) -> None:
        """Record that nobody is to roll this change back any more. Raises `JournalError`."""
        self._append(Dismissed(id=number, uid=os.getuid(), host=socket.gethostname(), at=_now(), reason=reason))

    def opened(self) -> list[Opened]:
        """Who took part, in order."""
        return [line for line in self._lines() if isinstance(line, Opened)]

    def entries(self) -> list[Entry]:
        return [line for line in self._lines() if isinstance(line, Entry)]

    def pending(self) -> list[Entry]:
        """Changes neither taken back for good nor dismissed, newest first: the order to undo them in."""
        lines = self._lines()
        over = {line.id for line in lines if isinstance(line, Undone) and not line.paused}
        over |= {line.id for line in lines if isinstance(line, Dismissed)}
        return [line for line in reversed(lines) if isinstance(line, Entry) and line.id not in over]

    def undone_by(self, number: int) -> str | None:
        """Who took a change back first; None while nobody has."""
        return next((line.by for line in self._lines() if isinstance(line, Undone) and line.id == number), None)

    def _lines(self) -> list[Line]:
        """Raises `StateError` when others could have written the file."""
        lines = []
        for text in self._read().splitlines():
            with contextlib.suppress(msgspec.MsgspecError):  # empty, or cut off by a crash
                lines.append(_line.decode(text))
        return lines

    def _read(self) -> bytes:
        try:
            file = os.open(self.path, os.O_RDONLY | os.O_NOFOLLOW | os.O_CLOEXEC)
        except FileNotFoundError:
            if self._known:
                logger.warning("undo journal %s was deleted; writing it again", self.path)
                self._write(self._known)
            return self._known
        except OSError:
            refuse_foreign(self.path, self.path.lstat())  # says that it is a symbolic link
            raise
        with os.fdopen(file, "rb") as opened:
            refuse_foreign(self.path, os.fstat(file))
            self._known = opened.read()
        return self._known

    def _append(self, line: Line) -> None:
        self._read()  # a journal that was deleted is there again afterwards
        data = b"\n" + msgspec.json.encode(line) + b"\n"  # a crash may have left half a line: ours stands alone
        self._write(data)
        self._known += data

    def _write(self, data: bytes) -> None:
        try:
            self.path.parent.mkdir(parents=True, exist_ok=True, mode=0o700)
            flags = os.O_WRONLY | os.O_APPEND | os.O_CREAT | os.O_NOFOLLOW | os.O_CLOEXEC
            with _opened(self.path, flags) as file, _opened(self.path.parent, os.O_RDONLY) as folder:
                if os.write(file, data) != len(data):
                    raise OSError("only part of the line was written; the disk is probably full")
                os.fsync(file)
                os.fsync(folder)
                if hasattr(fcntl, "F_FULLFSYNC"):  # on macOS, fsync leaves the data in the drive's cache
                    with contextlib.suppress(OSError):  # network file systems lack it
                        fcntl.fcntl(file, fcntl.F_FULLFSYNC)
        except OSError as error:
            raise JournalError(
                f"undo journal {self.path} can't be written ({error}); nothing was changed. Free the disk or set "
                "EVENKEEL_STATE to a writable directory"
            ) from error


@contextlib.contextmanager
def _opened(path: Path, flags: int) -> Iterator[int]:
    file = os.open(path, flags, 0o600)
    try:
        yield file
    finally:
        os.close(file)
