"""The adapter for PostgreSQL: each write is one row in a table created for the run.

The URL may contain anything that libpq accepts, such as several hosts or `options=-csynchronous_commit=remote_apply`.
Passwords are also read from ~/.pgpass and $PGPASSWORD.
"""

from __future__ import annotations

import os
import socket
import threading
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from typing import Any

from evenkeel.chaos.clients.data.system import (
    BULK_TIMEOUT_S,
    SETUP_TIMEOUT_S,
    TIMEOUT_S,
    RefusedWriteError,
    System,
)

WRITABLE_SESSION_ATTRS = "read-write"  # selects the primary among several hosts, unless the URL overrides it
IN_DOUBT_SQLSTATES = ("08", "57P", "40003", "XX")
"""SQLSTATE prefixes after which a statement may have been committed, such as a lost connection or a shutdown."""


class Postgres(System):
    schemes = ("postgres", "postgresql")
    extra = "postgres"
    advice = "name a standby in synchronous_standby_names and leave synchronous_commit on"
    registers = True

    def __init__(self, url: str, run: str) -> None:
        super().__init__(url, run)
        import psycopg.conninfo

        self._library = psycopg
        self.name = f"evenkeel_{run}"
        self.parameters: dict[str, Any] = {
            "target_session_attrs": WRITABLE_SESSION_ATTRS,
            **psycopg.conninfo.conninfo_to_dict(url),
        }
        self.parameters.setdefault("connect_timeout", round(TIMEOUT_S))

    def connect(self) -> None:
        # No prepared statements: a pooler may send each statement to another session.
        self._connection = self._library.connect(autocommit=True, prepare_threshold=None, **self.parameters)
        self._socket = socket.socket(fileno=os.dup(self._connection.fileno()))

    @contextmanager
    def _timeout(self, seconds: float) -> Iterator[None]:
        """Break the connection if the block takes too long, because libpq would wait for a response forever."""
        timer = threading.Timer(seconds, self._interrupt)
        timer.daemon = True
        timer.start()
        try:
            yield
        finally:
            timer.cancel()

    def _interrupt(self) -> None:
        with suppress(OSError):
            self._socket.shutdown(socket.SHUT_RDWR)

    def execute(self, statement: str, *values: int | None, timeout_s: float = TIMEOUT_S) -> list[tuple[int, ...]]:
        """Return the rows, or else the row count. Raises `RefusedWriteError` if the statement was rolled back."""
        try:
            with self._timeout(timeout_s):
                cursor = self._connection.execute(statement.encode(), values)
            return cursor.fetchall() if cursor.description else [(cursor.rowcount,)]
        except self._library.Error as error:
            if error.sqlstate and not error.sqlstate.startswith(IN_DOUBT_SQLSTATES):
                raise RefusedWriteError(str(error)) from error
            raise

    def prepare(self) -> None:
        for table in (
            f"{self.name} (id bigint GENERATED ALWAYS AS IDENTITY PRIMARY KEY, number bigint NOT NULL)",
            f"{self.name}_registers (register bigint PRIMARY KEY, value bigint NOT NULL)",
        ):
            self.execute(f"CREATE TABLE {table}", timeout_s=SETUP_TIMEOUT_S)

    def remove(self) -> None:
        self.execute(f"DROP TABLE IF EXISTS {self.name}, {self.name}_registers", timeout_s=BULK_TIMEOUT_S)

    def write(self, number: int) -> None:
        self.execute(f"INSERT INTO {self.name} (number) VALUES (%s)", number)

    def stored_writes(self) -> Iterator[int]:
        rows = self.execute(f"SELECT number FROM {self.name} ORDER BY id", timeout_s=BULK_TIMEOUT_S)
        return (number for (number,) in rows)

    def identity(self) -> str:
        """Return the cluster's system identifier, which a standby shares with its primary."""
        try:
            return str(self.execute("SELECT system_identifier FROM pg_control_system()")[0][0])
        except RefusedWriteError:  # the user may lack the permission
            return ""

    def read(self, register: int) -> int | None:
        rows = self.execute(f"SELECT value FROM {self.name}_registers WHERE register = %s", register)
        return rows[0][0] if rows else None

    def set(self, register: int, value: int) -> None:
        insert = f"INSERT INTO {self.name}_registers VALUES (%s, %s)"
        self.execute(f"{insert} ON CONFLICT (register) DO UPDATE SET value = excluded.value", register, value)

    def compare_and_swap(self, register: int, expected: int | None, value: int) -> bool:
        statement = f"UPDATE {self.name}_registers SET value = %s WHERE register = %s AND value = %s"
        return self.execute(statement, value, register, expected)[0][0] == 1

    def close(self) -> None:
        self._socket.close()
        self._connection.close()
