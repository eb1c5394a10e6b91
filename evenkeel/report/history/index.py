"""An SQLite index of the runs in a store. It is a cache and can be deleted at any time.

Each run file is read once, and again only after it has changed.
"""

from __future__ import annotations

import os
import re
import sqlite3
import zlib
from collections.abc import Iterator
from contextlib import closing, contextmanager, suppress
from pathlib import Path
from typing import NamedTuple

from msgspec import DecodeError, msgpack

from evenkeel.base.confidentiality import private_files
from evenkeel.base.inputs import bounded_json, work_tree
from evenkeel.base.result.model import Run
from evenkeel.report import points
from evenkeel.report.history.stores import Store
from evenkeel.report.points import SubjectResult
from evenkeel.report.runs import RUN_FILE, NoRunError, decode_run, is_run_directory

SCHEMA_VERSION = 10  # an index with another version is rebuilt
LOCK_TIMEOUT_S = 60  # how long to wait for another process that writes the same index
_END_OF_TIME = "9999"
CREATE_TABLE = """create table run
    (file text primary key, stamp text, problem text, points blob, id text, started text, cluster text, provider text,
    timings text)"""


class IndexedRun(NamedTuple):
    """The metadata of one indexed run."""

    file: str
    run: str
    started: str
    cluster: str
    provider: str
    timings: str


class Index:
    """The indexed runs of one store."""

    def __init__(self, connection: sqlite3.Connection, store: Store) -> None:
        self.connection = connection
        self.store = store

    def update(self) -> None:
        """Index new and changed files, and remove the entries of deleted ones.

        Raises:
            StoreError: The store cannot be listed.
        """
        indexed_stamps: dict[str, str] = dict(self.connection.execute("select file, stamp from run"))
        with self.connection:
            self.connection.execute("begin immediate")
            for file in self.store.files():
                if indexed_stamps.pop(file.name, None) != file.content_version:
                    row = (file.name, file.content_version, *self._columns(file.name))
                    self.connection.execute("insert or replace into run values (?, ?, ?, ?, ?, ?, ?, ?, ?)", row)
            self.connection.executemany("delete from run where file = ?", [(deleted,) for deleted in indexed_stamps])

    def _columns(self, file: str) -> tuple[str | bytes, ...]:
        """Return the column values for a file: its run's metadata and points, or the error from reading it."""
        content = b""
        try:
            content = self.store.read(file)
            run = decode_run(content, file, Run)
        except NoRunError as error:
            return str(error), b"", "", _start_of_damaged_run(file, content), "", "", ""
        packed = zlib.compress(msgpack.encode(points.extract(run)))
        return "", packed, run.id, run.started, run.cluster.label, run.cluster.provider, run.timings

    def runs(self) -> list[IndexedRun]:
        """Return the runs, oldest first. A run that is stored twice is listed once."""
        query = "select file, id, started, cluster, provider, timings from run where problem = '' order by started, id"
        entries = map(IndexedRun._make, self.connection.execute(query))
        return list({entry.run: entry for entry in entries}.values())

    def problems(self, after: str = "") -> list[str]:
        """Return an error message for each file that is unreadable or not a run, or for runs that may be `after`."""
        query = "select problem from run where problem != '' and started >= ? order by file"
        return [row[0] for row in self.connection.execute(query, (after,))]

    def points(self, entry: IndexedRun) -> list[SubjectResult]:
        """Return the data points of one run."""
        [packed] = self.connection.execute("select points from run where file = ?", (entry.file,)).fetchone()
        return msgpack.decode(zlib.decompress(packed), type=list[SubjectResult])

    def read(self, file: str) -> Run:
        """Read a complete run from the store.

        Raises:
            NoRunError: The file cannot be read or is not a run.
        """
        return decode_run(self.store.read(file), file, Run)


def _start_of_damaged_run(file: str, content: bytes) -> str:
    """Return the latest time at which the run in a file may have started, or "" if it is another program's JSON."""
    path = Path(file)
    if path.name != RUN_FILE and b"evenkeel.run/" not in content:
        with suppress(DecodeError):
            bounded_json.decode(content, object)
            return ""
    times = [match.decode() for match in re.findall(rb'"started":\s*"([-0-9T:.]+Z)"', content)[:1]]
    if is_run_directory(path.parent):
        times.append(re.sub(r"(....)(..)(..)T(..)(..)(..).*", r"\1-\2-\3T\4:\5:\6.999Z", path.parent.name))
    return max(times, default=_END_OF_TIME)


@contextmanager
def open_index(store: Store) -> Iterator[Index]:
    """Yield the up-to-date index of a store. It is kept in memory if its file is not writable or stays locked.

    Raises:
        StoreError: The store cannot be listed.
    """
    try:
        connection = _connect_and_update(store, store.index)
    except (OSError, sqlite3.DatabaseError) as error:
        if not isinstance(error, OSError | sqlite3.OperationalError):
            store.index.unlink(missing_ok=True)  # the file is corrupt; it is rebuilt next time
        connection = _connect_and_update(store, None)
    with closing(connection):
        yield Index(connection, store)


def _connect_and_update(store: Store, path: Path | None) -> sqlite3.Connection:
    if path is not None:
        private_files.make_directory(path.parent)
        os.close(
            work_tree.open_file(path, os.O_RDWR | os.O_CREAT, private_files.FILE_MODE)
        )  # owner-only, like the reports
    connection = sqlite3.connect(path or ":memory:", timeout=LOCK_TIMEOUT_S, isolation_level=None)
    try:
        with connection:
            connection.execute("begin immediate")
            if connection.execute("pragma user_version").fetchone() != (SCHEMA_VERSION,):
                connection.execute("drop table if exists run")
                connection.execute(CREATE_TABLE)
                connection.execute(f"pragma user_version = {SCHEMA_VERSION}")
        Index(connection, store).update()
    except BaseException:
        connection.close()
        raise
    return connection
