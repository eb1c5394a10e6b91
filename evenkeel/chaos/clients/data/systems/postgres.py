"""The data check for PostgreSQL: each write is one row in a table created for the run.

The URL may contain anything that libpq accepts, such as several hosts or `options=-csynchronous_commit=remote_apply`.
Passwords are also read from ~/.pgpass and $PGPASSWORD.
"""

from __future__ import annotations

from collections.abc import Iterator
from typing import Any

from evenkeel.chaos.clients.data.system import Connection, RefusedWriteError, System, shutdown_socket

WRITABLE_SESSION_ATTRS = "read-write"  # selects the primary among several hosts, unless the URL overrides it


class Postgres(System):
    """A PostgreSQL server or cluster, given by a libpq URL."""

    schemes = ("postgres", "postgresql")
    extra = "postgres"
    advice = "name a standby in synchronous_standby_names and leave synchronous_commit on"
    registers = True

    def __init__(self, url: str, run: str, clients: int, timeout_s: float) -> None:
        super().__init__(url, run, clients, timeout_s)
        from psycopg.conninfo import conninfo_to_dict

        self.parameters: dict[str, Any] = {"target_session_attrs": WRITABLE_SESSION_ATTRS, **conninfo_to_dict(url)}
        self.parameters.setdefault("connect_timeout", max(2, round(timeout_s)))

    def connect(self) -> PostgresConnection:
        return PostgresConnection(self)


class PostgresConnection(Connection):
    """A connection to PostgreSQL, for the run's tables."""

    def __init__(self, system: Postgres) -> None:
        import psycopg

        self.name = f"evenkeel_{system.run}"
        self._errors = psycopg.Error
        # No prepared statements: a pooler may send each statement to another session.
        self._connection = psycopg.connect(autocommit=True, prepare_threshold=None, **system.parameters)
        self._descriptor = self._connection.fileno()

    def execute(self, statement: str, *values: int | None) -> list[tuple[int, ...]]:
        """Execute a statement in its own transaction, and return its rows, or else its row count.

        Raises:
            RefusedWriteError: The server reported an error that means that the statement was rolled back.
        """
        try:
            cursor = self._connection.execute(statement.encode(), values)
            return cursor.fetchall() if cursor.description else [(cursor.rowcount,)]
        except self._errors as error:
            if error.sqlstate and not error.sqlstate.startswith(IN_DOUBT_SQLSTATES):
                raise RefusedWriteError(str(error)) from error
            raise

    def prepare(self) -> None:
        self.execute(
            f"CREATE TABLE {self.name} "
            "(id bigint GENERATED ALWAYS AS IDENTITY PRIMARY KEY, client bigint NOT NULL, number bigint NOT NULL)"
        )
        self.execute(f"CREATE TABLE {self.name}_registers (register bigint PRIMARY KEY, value bigint NOT NULL)")

    def remove(self) -> None:
        self.execute(f"DROP TABLE IF EXISTS {self.name}, {self.name}_registers")

    def write(self, client: int, number: int) -> None:
        self.execute(f"INSERT INTO {self.name} (client, number) VALUES (%s, %s)", client, number)

    def stored_writes(self) -> Iterator[tuple[int, int]]:
        statement = f"COPY (SELECT client, number FROM {self.name} ORDER BY client, id) TO STDOUT"
        with self._connection.cursor().copy(statement.encode()) as rows:
            rows.set_types(["int8", "int8"])
            yield from rows.rows()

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

    def interrupt(self) -> None:
        shutdown_socket(self._descriptor)

    def close(self) -> None:
        self._connection.close()


IN_DOUBT_SQLSTATES = ("08", "57P", "40003", "XX")
"""SQLSTATE prefixes after which a statement may have been committed, such as a lost connection or a shutdown."""
