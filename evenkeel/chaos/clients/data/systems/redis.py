"""The adapter for Redis: each write is appended to one list.

With `?wait=N`, a write is acknowledged only when WAIT reports that N replicas have it.
`redis+sentinel://HOST:26379,HOST:26379/SERVICE/0` asks the sentinels for the primary. The URL's user and password are
those of Redis; the query option `sentinel_password` is that of the sentinels.
"""

from __future__ import annotations

from collections.abc import Iterator
from typing import Any
from urllib.parse import urlencode, urlsplit

from evenkeel.chaos.clients.data.system import (
    TIMEOUT_S,
    DataError,
    RefusedWriteError,
    System,
)

WAIT_TIMEOUT_MS = round(TIMEOUT_S * 900)
PAGE_SIZE = 10_000
SENTINEL_SCHEME = "redis+sentinel"


class Redis(System):
    schemes = ("redis", "rediss", SENTINEL_SCHEME)
    extra = "redis"
    advice = "set min-replicas-to-write and appendfsync always, and let clients WAIT for a replica (?wait=1 in the URL)"

    def __init__(self, url: str, run: str) -> None:
        super().__init__(url, run)
        import redis
        from redis.backoff import NoBackoff
        from redis.retry import Retry

        self._library: Any = redis
        self._key = f"evenkeel:{run}"
        timeouts = {"socket_timeout": TIMEOUT_S, "socket_connect_timeout": TIMEOUT_S}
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

    def connect(self) -> None:
        if self._sentinels is None:
            # Bypass the pool, which counts every connection that it created and stops at a hundred.
            self._connection: Any = self._pool.connection_class(**self._pool.connection_kwargs)
        else:
            host, port = self._sentinels.discover_master(self._service)
            self._connection = self._library.Connection(host=host, port=port, **self._options)
        self._connection.connect()

    def _command(self, *command: str | int) -> Any:
        self._connection.send_command(*command)
        return self._connection.read_response()

    def write(self, number: int) -> None:
        """Only an error response to RPUSH is a refusal. If too few replicas confirm the write, it may still
        be stored.
        """
        push = ("RPUSH", self._key, number)
        try:
            if not self.replicas:
                self._command(*push)
                return
            wait = ("WAIT", self.replicas, WAIT_TIMEOUT_MS)
            self._connection.send_packed_command(self._connection.pack_commands([push, wait]))
            self._connection.read_response()
        except self._library.ResponseError as error:
            raise RefusedWriteError(str(error)) from error
        if (replicated := self._connection.read_response()) < self.replicas:
            raise TimeoutError(
                f"only {replicated} of {self.replicas} Redis replicas "
                f"acknowledged the write within {WAIT_TIMEOUT_MS} ms"
            )

    def stored_writes(self) -> Iterator[int]:
        start = 0
        while page := self._command("LRANGE", self._key, start, start + PAGE_SIZE - 1):
            yield from map(int, page)
            start += len(page)

    def remove(self) -> None:
        self._command("UNLINK", self._key)

    def close(self) -> None:
        self._connection.disconnect()
