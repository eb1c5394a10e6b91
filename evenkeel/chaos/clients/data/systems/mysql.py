"""The adapter for MySQL and MariaDB: each write is one row in a table created for the run.

With several hosts, the first writable one is used: `mysql://USER:PASSWORD@HOST,HOST/DATABASE`. With `?ca=FILE` the
connection is encrypted, and the server's certificate must be signed by that CA.
"""

from __future__ import annotations

from collections.abc import Iterator
from typing import Any

from evenkeel.chaos.clients.data.system import (
    TIMEOUT_S,
    DataError,
    RefusedWriteError,
    System,
    connect_first,
)

PORT = 3306
READ_ONLY_MESSAGE = "can't write test data: the MySQL server is read-only"
IN_DOUBT_CODES = {1053, 1105, 1180, 1317, 1927}
"""Error codes that may occur after the commit: shutdown, unknown error, error during commit, interrupted statement and
killed connection. After any other server error the statement was rolled back.
"""


class MySQL(System):
    schemes = ("mysql", "mariadb")
    extra = "mysql"
    advice = (
        "replicate semi-synchronously, with a timeout that outlasts any failover, or use Galera or group replication"
    )

    def __init__(self, url: str, run: str) -> None:
        super().__init__(url, run)
        import pymysql

        self._library: Any = pymysql
        self._name = f"evenkeel_{run}"
        self.options: dict[str, Any] = {
            "user": self.user or None,
            "password": self.password,
            "database": self.path,
            **dict.fromkeys(("connect_timeout", "read_timeout", "write_timeout"), TIMEOUT_S),
            "autocommit": True,
        }
        if not self.path:
            raise DataError(
                "the URL has no database: "
                "name a database in which a table may be created, as in mysql://USER@HOST/DATABASE"
            )
        if "ca" in self.query:
            self.options["ssl_ca"] = self.query["ca"]

    def connect(self) -> None:
        connect_first(self.endpoints(PORT), self._connect)

    def _connect(self, host: str, port: int) -> None:
        self._connection = self._library.connect(host=host, port=port, **self.options)
        if self._execute("SELECT @@global.read_only")[0][0]:
            self.close()
            raise ConnectionError(READ_ONLY_MESSAGE)

    def _execute(self, statement: str, *values: int) -> list[tuple[Any, ...]]:
        with self._connection.cursor() as cursor:
            try:
                cursor.execute(statement, values)
            except self._library.MySQLError as error:
                code = error.args[0] if error.args else 0
                if 1000 <= code < 2000 and code not in IN_DOUBT_CODES:  # codes from 2000 are client errors
                    raise RefusedWriteError(str(error)) from error
                raise
            return list(cursor.fetchall())

    def prepare(self) -> None:
        self._execute(
            f"CREATE TABLE {self._name} (id BIGINT AUTO_INCREMENT PRIMARY KEY, number BIGINT NOT NULL) ENGINE = InnoDB"
        )

    def write(self, number: int) -> None:
        self._execute(f"INSERT INTO {self._name} (number) VALUES (%s)", number)

    def stored_writes(self) -> Iterator[int]:
        with self._connection.cursor(self._library.cursors.SSCursor) as rows:
            rows.execute(f"SELECT number FROM {self._name} ORDER BY id")
            yield from (number for (number,) in rows)

    def remove(self) -> None:
        self._execute(f"DROP TABLE IF EXISTS {self._name}")

    def identity(self) -> str:
        """Return the ID of the Galera cluster or replication group. Other servers have no shared ID."""
        galera = self._execute("SHOW GLOBAL STATUS LIKE 'wsrep_cluster_state_uuid'")
        group = self._execute("SHOW GLOBAL VARIABLES LIKE 'group_replication_group_name'")
        return next((str(value) for _, value in (*galera, *group) if value), "")

    def close(self) -> None:
        self._connection.close()
