"""The index of a place's runs: an SQLite file that can be deleted at any time; it is made again from the runs.

A file is read once, and again only when it has changed.
"""

from __future__ import annotations

import os
import sqlite3
import zlib
from collections.abc import Iterator
from contextlib import closing, contextmanager
from pathlib import Path
from typing import NamedTuple

from msgspec import msgpack

from evenkeel.confidentiality import private_files
from evenkeel.history.stores import Store
from evenkeel.report import points
from evenkeel.report.points import Point
from evenkeel.report.runs import NoRunError, decoded
from evenkeel.result.model import Run

VERSION = 3  # of the table; an index of another one is made anew
PATIENCE_S = 60  # for another process that writes the same index
TABLE = """create table run
    (file text primary key, stamp text, problem text, points blob, id text, started text, cluster text, provider text,
    timings text)"""


class Entry(NamedTuple):
    """One run of the index."""

    file: str
    run: str
    started: str
    cluster: str
    provider: str
    timings: str


class Index:
    """The runs of one place."""

    def __init__(self, connection: sqlite3.Connection, store: Store) -> None:
        self.connection, self.store = connection, store

    def update(self) -> None:
        """Read what is new or has changed, and forget what is gone. Raises `StoreError`."""
        known: dict[str, str] = dict(self.connection.execute("select file, stamp from run"))
        with self.connection:
            self.connection.execute("begin immediate")
            for file in self.store.files():
                if known.pop(file.name, None) != file.stamp:
                    row = (file.name, file.stamp, *self._about(file.name))
                    self.connection.execute("insert or replace into run values (?, ?, ?, ?, ?, ?, ?, ?, ?)", row)
            self.connection.executemany("delete from run where file = ?", [(gone,) for gone in known])

    def _about(self, file: str) -> tuple[str | bytes, ...]:
        """What is wrong with a file, else what is to be known of its run."""
        try:
            run = self.read(file)
        except NoRunError as error:
            return str(error), b"", "", "", "", "", ""
        packed = zlib.compress(msgpack.encode(points.of(run)))
        return "", packed, run.id, run.started, run.cluster.label, run.cluster.provider, run.timings

    def runs(self) -> list[Entry]:
        """Oldest first. One that is there twice counts once."""
        wanted = "select file, id, started, cluster, provider, timings from run where problem = '' order by started, id"
        entries = map(Entry._make, self.connection.execute(wanted))
        return list({entry.run: entry for entry in entries}.values())

    def problems(self) -> list[str]:
        """Of files that are no runs, or could not be read."""
        return [row[0] for row in self.connection.execute("select problem from run where problem != '' order by file")]

    def points(self, entry: Entry) -> list[Point]:
        """What one run says."""
        [packed] = self.connection.execute("select points from run where file = ?", (entry.file,)).fetchone()
        return msgpack.decode(zlib.decompress(packed), type=list[Point])

    def read(self, file: str) -> Run:
        """The run itself. Raises `NoRunError`."""
        return decoded(self.store.read(file), file, Run)


@contextmanager
def opened(store: Store) -> Iterator[Index]:
    """The index of a place, up to date; in memory where no file can be kept, or another process does not let go of it.
    Raises `StoreError`.
    """
    try:
        connection = _updated(store, store.index)
    except (OSError, sqlite3.DatabaseError) as error:
        if not isinstance(error, OSError | sqlite3.OperationalError):
            store.index.unlink(missing_ok=True)  # no index, or half of one: the next run makes it again
        connection = _updated(store, None)
    with closing(connection):
        yield Index(connection, store)


def _updated(store: Store, path: Path | None) -> sqlite3.Connection:
    if path is not None:
        path.parent.mkdir(mode=private_files.DIRECTORY, parents=True, exist_ok=True)
        os.close(os.open(path, os.O_RDWR | os.O_CREAT, private_files.FILE))  # for its owner, as the reports are
    connection = sqlite3.connect(path or ":memory:", timeout=PATIENCE_S, isolation_level=None)
    try:
        with connection:
            connection.execute("begin immediate")
            if connection.execute("pragma user_version").fetchone() != (VERSION,):
                connection.execute("drop table if exists run")
                connection.execute(TABLE)
                connection.execute(f"pragma user_version = {VERSION}")
        Index(connection, store).update()
    except BaseException:
        connection.close()
        raise
    return connection
