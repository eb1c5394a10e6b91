"""The data check for Redis: each client appends its writes to its own list.

With `?wait=N`, a write is acknowledged only when WAIT reports that N replicas have it.
`redis+sentinel://HOST:26379,HOST:26379/SERVICE/0` asks the sentinels for the primary. The URL's user and password are
those of Redis; the query option `sentinel_password` is that of the sentinels.
"""

from __future__ import annotations

from collections.abc import Iterator
from typing import Any
from urllib.parse import urlencode, urlsplit

from evenkeel.chaos.clients.data.system import Connection, DataError, RefusedWriteError, System

PAGE_SIZE = 10_000
SENTINEL_SCHEME = "redis+sentinel"


class Redis(System):
    """A Redis primary, given by its address or discovered through Sentinel."""

    schemes = ("redis", "rediss", SENTINEL_SCHEME)
    extra = "redis"
    advice = "set min-replicas-to-write and appendfsync always, and let clients WAIT for a replica (?wait=1 in the URL)"

    def __init__(self, url: str, run: str, clients: int, timeout_s: float) -> None:
        super().__init__(url, run, clients, timeout_s)
        import redis
        from redis.backoff import NoBackoff
        from redis.retry import Retry

        timeouts = {"socket_timeout": timeout_s, "socket_connect_timeout": timeout_s}
        # By default the library retries after an error, which could store a write twice.
        self._options: dict[str, Any] = {**timeouts, "retry": Retry(NoBackoff(), 0)}
        self._sentinels: Any = None
        self.replicas = int(self.query.pop("wait", "0"))
        if self.scheme != SENTINEL_SCHEME:
            redis_url = urlsplit(url)._replace(query=urlencode(self.query)).geturl()
            self._pool = redis.ConnectionPool.from_url(redis_url, **self._options)
            return
        self._service, _, database = self.path.strip("/").partition("/")
        if not self._service:
            raise DataError(
                "the URL is incomplete: name the service that the sentinels monitor, "
                "as in redis+sentinel://HOST:26379/mymaster/0"
            )
        self._options |= {"db": int(database or 0), "username": self.user or None, "password": self.password or None}
        sentinel_auth = {"password": self.query["sentinel_password"]} if "sentinel_password" in self.query else {}
        self._sentinels = redis.Sentinel(self.endpoints(26379), sentinel_kwargs={**timeouts, **sentinel_auth})

    def connect(self) -> RedisConnection:
        import redis

        if self._sentinels is None:
            # Bypass the pool, which counts every connection that it created and stops at a hundred.
            return RedisConnection(self, self._pool.connection_class(**self._pool.connection_kwargs))
        host, port = self._sentinels.discover_master(self._service)
        connection: Any = redis.Connection
        return RedisConnection(self, connection(host=host, port=port, **self._options))


class RedisConnection(Connection):
    """A connection to the Redis primary, for the run's lists."""

    def __init__(self, system: Redis, connection: Any) -> None:
        import redis

        self._response_error = redis.ResponseError
        self._connection = connection
        self._connection.connect()
        self._replicas = system.replicas
        self._wait_timeout_ms = round(system.timeout_s * 900)
        self._list_keys = [f"evenkeel:{system.run}:{client}" for client in range(system.clients + 1)]

    def _command(self, *command: str | int) -> Any:
        self._connection.send_command(*command)
        return self._connection.read_response()

    def write(self, client: int, number: int) -> None:
        push = ("RPUSH", self._list_keys[client], number)
        try:
            if not self._replicas:
                self._command(*push)
                return
            wait = ("WAIT", self._replicas, self._wait_timeout_ms)
            self._connection.send_packed_command(self._connection.pack_commands([push, wait]))
            self._connection.read_response()
        except self._response_error as error:
            raise RefusedWriteError(str(error)) from error
        if (replicated := self._connection.read_response()) < self._replicas:
            raise TimeoutError(
                f"only {replicated} of {self._replicas} Redis replicas "
                f"acknowledged the write within {self._wait_timeout_ms} ms"
            )

    def stored_writes(self) -> Iterator[tuple[int, int]]:
        for client, name in enumerate(self._list_keys):
            start = 0
            while page := self._command("LRANGE", name, start, start + PAGE_SIZE - 1):
                yield from ((client, int(number)) for number in page)
                start += len(page)

    def remove(self) -> None:
        self._command("UNLINK", *self._list_keys)

    def close(self) -> None:
        self._connection.disconnect()
