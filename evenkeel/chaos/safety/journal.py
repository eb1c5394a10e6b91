"""The rollback journal: each change's rollback is written to disk before the change is made.

The file consists of JSON lines, which are appended and fsynced. The first has the format's version. Then there is a
line for each process that uses the journal, a line before each change, and a line after each rollback. A line that a
crash has truncated is ignored. That is safe, because `record` had not returned, so the change had not begun.

If the journal is deleted while a process that has read it still runs, that process rewrites it from memory. So it does
with the lines that are missing after another process has done that, or has died in the middle of it.

An entry that the watchdog rolled back while the runner was only paused stays pending, because the runner may resume and
finish the change. It is rolled back again once the runner has resumed or died.
"""

from __future__ import annotations

import contextlib
import fcntl
import logging
import os
import socket
import threading
from collections.abc import Iterator, Mapping
from datetime import UTC, datetime
from pathlib import Path

import msgspec
from msgspec.structs import replace

from evenkeel.base.inputs import bounded_json
from evenkeel.chaos.safety import workers
from evenkeel.chaos.safety.journal_versions import VERSION, migrated
from evenkeel.chaos.safety.process import Process
from evenkeel.chaos.safety.rollback import Rollback
from evenkeel.chaos.safety.state import refuse_foreign

logger = logging.getLogger("evenkeel.journal")

RUNNER_ROLE = "runner"
WATCHDOG_ROLE = "watchdog"
HEAL_ROLE = "heal"
WATCHDOG_ROLLBACK_ROLE = "undoing"  # the watchdog, once the runner is gone
ENDING_ROLE = "ending"  # the runner, once it has been asked to end


class Version(msgspec.Struct, frozen=True, tag="version"):
    version: int


class Opened(msgspec.Struct, frozen=True, kw_only=True, tag="opened"):
    """A record of a process that may roll back this journal's entries. The runner's record also names the cluster."""

    role: str  # one of the roles above
    process: Process
    at: str
    cluster: dict[str, str] = {}  # `Cluster.reference()`


class Entry(msgspec.Struct, frozen=True, kw_only=True, tag="change"):
    id: int
    fault: str  # empty for the run's own objects: its namespace, its Lease and the prober's writes
    rollback: Rollback = msgspec.field(name="undo")
    at: str


class Undone(msgspec.Struct, frozen=True, kw_only=True, tag="undone"):
    id: int
    by: str
    at: str
    paused: bool = False  # the runner was paused, so it may still complete the change afterwards


class Dismissed(msgspec.Struct, frozen=True, kw_only=True, tag="dismissed"):
    """A change that a person gave up rolling back. It may still be in place."""

    id: int
    user_id: int = msgspec.field(name="uid")  # of the user who dismissed it
    host: str
    at: str
    reason: str = ""


Line = Version | Opened | Entry | Undone | Dismissed


class JournalError(Exception):
    """The journal can't be written, so nothing may be changed."""


_decoder = msgspec.json.Decoder(Line)


def _now() -> str:
    return datetime.now(UTC).isoformat(timespec="milliseconds")


class Journal:
    """The journal of one run. Several processes may append to it, so every query reads the file again."""

    def __init__(self, path: Path) -> None:
        self.path = path.absolute()
        self._cached = b""  # the file as it was last read or written here
        self._lock = threading.RLock()

    def open(self, role: str, cluster: Mapping[str, str] | None = None) -> None:
        """Record that this process uses the journal in `role`. Raises `JournalError` if the write fails."""
        self._append(Opened(role=role, process=Process.current(), at=_now(), cluster=dict(cluster or {})))

    def record(self, fault: str, rollback: Rollback) -> int:
        """Record a change before it is made, and return the entry's id once it is on disk. Raises `JournalError`."""
        with self._lock:
            entry_id = max((entry.id for entry in self.entries()), default=0) + 1
            if worker := workers.current():
                worker.entries.add(entry_id)
            self._append(Entry(id=entry_id, fault=fault, rollback=rollback, at=_now()))
        return entry_id

    def done(self, entry_id: int, by: str, *, paused: bool = False) -> None:
        self._append(Undone(id=entry_id, by=by, at=_now(), paused=paused))

    def dismiss(self, entry_id: int, reason: str) -> None:
        """Record that nobody is to roll this change back any more. Raises `JournalError`."""
        self._append(Dismissed(id=entry_id, user_id=os.getuid(), host=socket.gethostname(), at=_now(), reason=reason))

    def opened(self) -> list[Opened]:
        return [line for line in self._lines() if isinstance(line, Opened)]

    def entries(self) -> list[Entry]:
        return [line for line in self._lines() if isinstance(line, Entry)]

    def pending(self) -> list[Entry]:
        """Return the changes that are neither finally rolled back nor dismissed, in rollback order: newest first."""
        lines = self._lines()
        closed = {line.id for line in lines if isinstance(line, Undone) and not line.paused}
        closed |= {line.id for line in lines if isinstance(line, Dismissed)}
        return [line for line in reversed(lines) if isinstance(line, Entry) and line.id not in closed]

    def undone_by(self, entry_id: int) -> str | None:
        return next((line.by for line in self._lines() if isinstance(line, Undone) and line.id == entry_id), None)

    def _lines(self) -> list[Line]:
        """Return all records. Raises `StateError` if another user could have written the file."""
        lines = []
        with self._lock:
            content = self._read()
        for text in content.splitlines():
            with contextlib.suppress(msgspec.MsgspecError):  # empty, or cut off by a crash
                bounded_json.check_depth(text)
                lines.append(_decoder.decode(text))
        version = next((line.version for line in lines if isinstance(line, Version)), 0)
        return [
            replace(line, rollback=migrated(line.rollback, version)) if isinstance(line, Entry) else line
            for line in lines
        ]

    def _read(self) -> bytes:
        content = self._stored()
        if not content.startswith(self._cached):
            kept = set(content.splitlines())
            if lost := [line for line in self._cached.splitlines() if line and line not in kept]:
                logger.warning("undo journal %s was deleted; writing it again", self.path)
                self._write(restored := b"\n".join([b"", *lost, b""]))
                content += restored
        self._cached = content
        return content

    def _stored(self) -> bytes:
        try:
            file = os.open(self.path, os.O_RDONLY | os.O_NOFOLLOW | os.O_CLOEXEC)
        except FileNotFoundError:
            return b""
        except OSError:
            refuse_foreign(self.path, self.path.lstat())  # raises a clearer error for a symbolic link
            raise
        with os.fdopen(file, "rb") as opened:
            refuse_foreign(self.path, os.fstat(file))
            return opened.read()

    def _append(self, line: Line) -> None:
        data = b"\n" + msgspec.json.encode(line) + b"\n"  # a crash may have left half a line: ours stands alone
        with self._lock:
            if not self._read():  # which restores a deleted journal
                data = msgspec.json.encode(Version(VERSION)) + data
            self._write(data)
            self._cached += data

    def _write(self, data: bytes) -> None:
        try:
            self.path.parent.mkdir(parents=True, exist_ok=True, mode=0o700)
            flags = os.O_WRONLY | os.O_APPEND | os.O_CREAT | os.O_NOFOLLOW | os.O_CLOEXEC
            with _opened(self.path, flags) as file, _opened(self.path.parent, os.O_RDONLY) as folder:
                if os.write(file, data) != len(data):
                    raise OSError("only part of the journal entry was written; the disk is probably full")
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
