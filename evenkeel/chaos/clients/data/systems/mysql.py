"""The data check for MySQL and MariaDB: each write is one row in a table created for the run.

With several hosts, the first writable one is used: `mysql://USER:PASSWORD@HOST,HOST/DATABASE`. With `?ca=FILE` the
connection is encrypted, and the server's certificate must be signed by that CA.
"""

from __future__ import annotations

from collections.abc import Iterator
from typing import Any

from evenkeel.chaos.clients.data.system import (
    Connection,
    DataError,
    RefusedWriteError,
    System,
    connect_first,
    shutdown_socket,
)

PORT = 3306
READ_ONLY_MESSAGE = "can't write test data: the MySQL server is read-only"
IN_DOUBT_CODES = {1053, 1105, 1180, 1317, 1927}
"""Error codes that may occur after the commit: shutdown, unknown error, error during commit, interrupted statement and
killed connection. After any other server error the statement was rolled back.
"""


class MySQL(System):
    """A MySQL or MariaDB server or cluster."""

    schemes = ("mysql", "mariadb")
    extra = "mysql"
    advice = (
        "replicate semi-synchronously, with a timeout that outlasts any failover, or use Galera or group replication"
    )

    def __init__(self, url: str, run: str, clients: int, timeout_s: float) -> None:
        super().__init__(url, run, clients, timeout_s)
        import pymysql  # noqa: F401 - reports a missing library before any request

        self.options: dict[str, Any] = {
            "user": self.user or None,
            "password": self.password,
            "database": self.path,
            **dict.fromkeys(("connect_timeout", "read_timeout", "write_timeout"), timeout_s),
            "autocommit": True,
        }
        if not self.path:
            raise DataError(
                "the URL has no database: "
                "name a database in which a table may be created, as in mysql://USER@HOST/DATABASE"
            )
        if "ca" in self.query:
            self.options["ssl_ca"] = self.query["ca"]

    def connect(self) -> MySQLConnection:
        return connect_first(self.endpoints(PORT), lambda server: MySQLConnection(self, *server))


class MySQLConnection(Connection):
    """A connection to a writable MySQL server, for the run's table."""

    def __init__(self, system: MySQL, host: str, port: int) -> None:
        import pymysql

        self._server_error = pymysql.err.MySQLError
        self._streaming_cursor = pymysql.cursors.SSCursor
        self._name = f"evenkeel_{system.run}"
        self._connection: Any = pymysql.connect(host=host, port=port, **system.options)
        if self._execute("SELECT @@global.read_only")[0][0]:
            self.close()
            raise ConnectionError(READ_ONLY_MESSAGE)

    def _execute(self, statement: str, *values: int) -> list[tuple[Any, ...]]:
        """Execute a statement in its own transaction, and return its rows."""
        with self._connection.cursor() as cursor:
            try:
                cursor.execute(statement, values)
            except self._server_error as error:
                code = error.args[0] if error.args else 0
                if 1000 <= code < 2000 and code not in IN_DOUBT_CODES:  # codes from 2000 are client errors
                    raise RefusedWriteError(str(error)) from error
                raise
            return list(cursor.fetchall())

    def prepare(self) -> None:
        self._execute(
            f"CREATE TABLE {self._name} (id BIGINT AUTO_INCREMENT PRIMARY KEY, client BIGINT NOT NULL, "
            "number BIGINT NOT NULL) ENGINE = InnoDB"
        )

    def write(self, client: int, number: int) -> None:
        self._execute(f"INSERT INTO {self._name} (client, number) VALUES (%s, %s)", client, number)

    def stored_writes(self) -> Iterator[tuple[int, int]]:
        with self._connection.cursor(self._streaming_cursor) as rows:
            rows.execute(f"SELECT client, number FROM {self._name} ORDER BY client, id")
            yield from rows

    def remove(self) -> None:
        self._execute(f"DROP TABLE IF EXISTS {self._name}")

    def identity(self) -> str:
        """Return the ID of the Galera cluster or replication group. Other servers have no shared ID."""
        galera = self._execute("SHOW GLOBAL STATUS LIKE 'wsrep_cluster_state_uuid'")
        group = self._execute("SHOW GLOBAL VARIABLES LIKE 'group_replication_group_name'")
        return next((str(value) for _, value in (*galera, *group) if value), "")

    def interrupt(self) -> None:
        if self._connection.open:
            shutdown_socket(self._connection._sock.fileno())

    def close(self) -> None:
        self._connection.close()
