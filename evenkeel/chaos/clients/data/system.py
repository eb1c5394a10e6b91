"""The interface to a database or queue. To support another, add a module with a `System` subclass to `systems/`."""

from __future__ import annotations

import os
import re
import socket
import threading
from abc import ABC, abstractmethod
from collections.abc import Callable, Iterator, Sequence
from contextlib import contextmanager, suppress
from typing import ClassVar, TypeVar
from urllib.parse import parse_qsl, unquote, urlsplit

from evenkeel.base.confidentiality import redact

EndpointT = TypeVar("EndpointT")
ConnectionT = TypeVar("ConnectionT", bound="Connection")
TIMEOUT_S = 5.0
"""The timeout of a request in seconds. A write without a response by then is in doubt."""


class DataError(Exception):
    """The data check can't be run. The message says why and what to do."""


class RefusedWriteError(Exception):
    """The system rejected the write, so it was definitely not stored."""


class Connection(ABC):
    """One connection to a system. Each call blocks until the system responds, or raises an exception."""

    def prepare(self) -> None:  # noqa: B027 - some systems create it with the first write
        """Create the storage for the run's writes, such as a table or a topic."""

    @abstractmethod
    def write(self, client: int, number: int) -> None:
        """Send a write exactly once, and wait for its acknowledgement.

        Any exception other than `RefusedWriteError` means that the write may or may not have been stored.

        Raises:
            RefusedWriteError: The write was definitely not stored.
        """

    @abstractmethod
    def stored_writes(self) -> Iterator[tuple[int, int]]:
        """Yield the client and number of every stored write, in the system's order for each client."""

    @abstractmethod
    def remove(self) -> None:
        """Delete the run's storage and all its writes."""

    def identity(self) -> str:
        """Return a unique ID of the system that survives a failover, or an empty string if it has none."""
        return ""

    def read(self, register: int) -> int | None:
        """Return a register's value, or None before its first write. Only needed if `System.registers` is true."""
        raise NotImplementedError

    def set(self, register: int, value: int) -> None:
        """Write a register's value. Only needed if `System.registers` is true."""
        raise NotImplementedError

    def compare_and_swap(self, register: int, expected: int | None, value: int) -> bool:
        """Atomically write the value if the register has the expected one. Return whether it was written."""
        raise NotImplementedError

    @abstractmethod
    def close(self) -> None:
        """Close the connection."""

    def interrupt(self) -> None:  # noqa: B027 - few systems need it
        """Make a call that is waiting for an overdue response raise an exception. This is called from another thread.

        It is not needed if the client library enforces `System.timeout_s` itself.
        """


class System(ABC):
    """A database or queue, configured by its URL."""

    schemes: ClassVar[tuple[str, ...]]
    extra: ClassVar[str] = ""  # the extra in pyproject.toml that it needs, unless the standard library is enough
    advice: ClassVar[str]  # how to configure it so that acknowledged writes are durable
    registers: ClassVar[bool] = False  # whether it promises linearizable reads and writes of a single value

    def __init__(self, url: str, run: str, clients: int, timeout_s: float) -> None:
        """Parse the URL. `run` is part of every name created in the system; clients are numbered 0 to `clients`.

        Subclasses raise `ImportError` without their client library, and any other exception for an invalid URL.
        """
        self.run = run
        self.clients = clients
        self.timeout_s = timeout_s
        parts = urlsplit(url)
        login, _, hosts = parts.netloc.rpartition("@")
        user, _, password = login.partition(":")
        self.scheme = parts.scheme
        self.path = unquote(parts.path[1:])
        self.query = dict(parse_qsl(parts.query))
        self.user = unquote(user)
        self.password = unquote(password)
        self.hosts = hosts.split(",")

    def endpoints(self, default_port: int) -> list[tuple[str, int]]:
        """Return the host name and port of each host in the URL, with `default_port` where it has none."""
        return [(name, int(port or default_port)) for name, _, port in (host.partition(":") for host in self.hosts)]

    @abstractmethod
    def connect(self) -> Connection:
        """Open a connection. If this raises the client library's exception, no write was sent."""

    def clear(self) -> None:
        """Delete everything that the run created in the system."""
        connection = self.connect()
        try:
            connection.remove()
        finally:
            connection.close()


def display_url(url: str) -> str:
    """Return a URL without user, password and query, for display. It may name several hosts."""
    try:
        parts = urlsplit(url)
    except ValueError:
        return redact.HIDDEN
    if "@" in parts.path or not parts.scheme:
        return redact.HIDDEN
    hosts = [redact.address(f"{parts.scheme}://{host}") for host in parts.netloc.rpartition("@")[2].split(",")]
    if redact.HIDDEN in hosts:
        return redact.HIDDEN
    return f"{parts.scheme}://{','.join(host.partition('://')[2] for host in hosts)}{parts.path}"


def connect_first(endpoints: Sequence[EndpointT], connect: Callable[[EndpointT], ConnectionT]) -> ConnectionT:
    """Return a connection to the first endpoint that accepts one. If none does, raise the last endpoint's error."""
    for endpoint in endpoints[:-1]:
        with suppress(Exception):
            return connect(endpoint)
    return connect(endpoints[-1])


@contextmanager
def interrupt_after(seconds: float, connection: Connection) -> Iterator[None]:
    """Interrupt the connection if the block takes longer than `seconds`."""
    timer = threading.Timer(seconds, connection.interrupt)
    timer.daemon = True
    timer.start()
    try:
        yield
    finally:
        timer.cancel()


def shutdown_socket(descriptor: int) -> None:
    """Shut down the socket with this file descriptor, which wakes a thread that is blocked on it."""
    with suppress(OSError), socket.socket(fileno=os.dup(descriptor)) as duplicate:
        duplicate.shutdown(socket.SHUT_RDWR)


def describe_error(error: BaseException) -> str:
    """Return a client library's error as one line without credentials."""
    message = re.sub(r"\s+", " ", str(error)).strip()
    return redact.message(f"{type(error).__name__}: {message}" if message else type(error).__name__)
