"""Temporary storage for numbered writes in a database or queue."""

from __future__ import annotations

import itertools
import json
import logging
import secrets
import subprocess
import sys
import threading
import time
from collections.abc import Callable, Iterator
from contextlib import closing, contextmanager, suppress
from typing import Self, cast

from evenkeel.base.confidentiality import free_text
from evenkeel.base.timing import clock
from evenkeel.chaos.clients.data.catalogue import find
from evenkeel.chaos.clients.data.system import (
    BULK_TIMEOUT_S,
    SETUP_TIMEOUT_S,
    TIMEOUT_S,
    DataError,
    RefusedWriteError,
    System,
    display_url,
)
from evenkeel.chaos.clients.functions.caller import Caller
from evenkeel.chaos.safety.cancellation import environment_outside_job

logger = logging.getLogger("evenkeel.data")

FIRST_MARKER = 10**11  # numbers from here on are markers, which the store writes to check the server


class Session:
    """The connection of one client. It is opened again after any error, because the primary may have moved."""

    def __init__(self, system: System) -> None:
        self._system = system
        self._lock = threading.Lock()  # a call that has timed out may still use the connection
        self._is_connected = self._is_closed = False

    @contextmanager
    def connected(self) -> Iterator[System]:
        """Yield the connected system. Raises `RefusedWriteError` if there is no connection, so nothing was sent."""
        with self._lock:
            if not (self._is_connected or self._is_closed):
                try:
                    self._system.connect()
                except Exception as error:
                    raise RefusedWriteError(free_text.with_message(error)) from error
                self._is_connected = True
            try:
                if self._is_closed:
                    raise RefusedWriteError("the data store is closed")
                yield self._system
            except Exception:
                self._disconnect()
                raise

    def close(self, within_s: float = 0.0) -> None:
        """Refuse further requests, and disconnect if the one in flight ends within that many seconds."""
        self._is_closed = True
        if self._lock.acquire(timeout=max(0.0, within_s)):
            self._disconnect()
            self._lock.release()

    def _disconnect(self) -> None:
        if self._is_connected:
            self._is_connected = False
            with suppress(Exception):  # the connection is discarded anyway
                self._system.close()


class DataStore:
    """A temporary table, topic, queue or key prefix, with the `write` and `read_back` that `Chaos.writes` needs.

    `with DataStore(url) as store` creates it under a new name that starts with `evenkeel`, and raises an error if it
    can't be written to. It is deleted at the end of the block, even if the test's process is killed. The URL is one
    that `--data` accepts: PostgreSQL, MySQL, Redis, RabbitMQ, Kafka, etcd or S3.
    """

    def __init__(self, url: str) -> None:
        self._url = url
        self._run = f"{time.strftime('%Y%m%d_%H%M%S', time.gmtime())}_{secrets.token_hex(3)}"
        self._markers = itertools.count(FIRST_MARKER)
        self._identity = ""
        self._cleaner: subprocess.Popen[str] | None = None
        self._sessions: list[Session] = []
        self._writer = new_session(self)

    def __enter__(self) -> Self:
        try:
            call_within(4 * SETUP_TIMEOUT_S, self._create)
        except BaseException as error:
            self.__exit__(type(error))
            if isinstance(error, Exception):
                raise DataError(f"{display_url(self._url)} does not accept writes: {error}") from None
            raise
        return self

    def _create(self) -> None:
        with self._writer.connected() as system:
            self._cleaner = subprocess.Popen(
                [sys.executable, "-P", "-m", "evenkeel.chaos.clients.data.cleaner"],
                stdin=subprocess.PIPE,
                stdout=subprocess.DEVNULL,
                stderr=subprocess.PIPE,
                text=True,
                env=environment_outside_job(),
                start_new_session=True,  # it must survive Ctrl-C
            )
            assert self._cleaner.stdin is not None
            print(json.dumps([self._url, self._run]), file=self._cleaner.stdin, flush=True)
            system.prepare()
            self._identity = system.identity()
            system.write(next(self._markers))

    def __exit__(self, error_type: type[BaseException] | None, *_: object) -> None:
        deadline = clock.now() + TIMEOUT_S
        for session in self._sessions:  # a write in flight could create the storage again
            session.close(deadline - clock.now())
        cleaner, self._cleaner = self._cleaner, None
        if cleaner is None:
            return
        problem = "the deletion goes on in the background"
        with suppress(subprocess.TimeoutExpired):
            # A newline tells the cleaner process to delete the storage. After an error, wait only briefly for it.
            problem = cleaner.communicate("\n", SETUP_TIMEOUT_S if error_type else BULK_TIMEOUT_S)[1].strip()
        if cleaner.returncode != 0:
            logger.warning("test data is left in %s (%s); look for %s", display_url(self._url), problem, self._run)

    def write(self, number: int) -> None:
        """Send a number exactly once, and wait up to 5 seconds for its acknowledgement."""
        self._require_open()
        with self._writer.connected() as system:
            system.write(number)

    def read_back(self) -> list[int]:
        """Return every stored number once for each copy, in the system's order.

        The server must first accept one more write and return it, which a stale or read-only replica can't.
        """
        self._require_open()
        with closing(Session(find(self._url, self._run))) as session, session.connected() as system:
            if (identity := system.identity()) != self._identity:
                raise DataError(
                    f"the URL reaches another system, {identity or 'unnamed'}, instead of "
                    f"{self._identity or 'unnamed'}; check that it still points to the system that was written to"
                )
            marker = next(self._markers)
            system.write(marker)
            stored = list(system.stored_writes())
        if marker not in stored:
            raise DataError("the data lacks the latest write, so it comes from a stale replica")
        return [number for number in stored if number < FIRST_MARKER]

    def _require_open(self) -> None:
        if self._cleaner is None:
            raise DataError("the data store is not open; write and read the figures within `with DataStore(url)`")


def new_session(store: DataStore) -> Session:
    """Return another session, which is closed with the store. Raises `DataError` if the URL can't be used."""
    store._sessions.append(Session(find(store._url, store._run)))
    return store._sessions[-1]


def call_within[T](seconds: float, function: Callable[[], T]) -> T:
    """Call `function` in another thread. Raises `DataError` if it fails or takes longer than `seconds`."""
    with closing(Caller()) as caller:
        attempt = caller.start(function)
        if not attempt.ends_by(clock.now() + seconds):
            raise DataError(f"no response within {seconds:g} s")
    if (error := attempt.error) is not None:
        cause = error.__cause__ if isinstance(error, RefusedWriteError) else None  # the driver's exception
        raise DataError(free_text.explain(cause or error, "Data store").removeprefix("DataError: "))
    return cast(T, attempt.value)
