"""The interface to a database or queue. To support another, add a module with a `System` subclass to `systems/`."""

from __future__ import annotations

from abc import ABC, abstractmethod
from collections.abc import Callable, Iterator, Sequence
from contextlib import suppress
from typing import ClassVar
from urllib.parse import parse_qsl, unquote, urlsplit

from evenkeel.base.confidentiality import free_text, redact

TIMEOUT_S = 5.0
"""The timeout of a request in seconds. A write without a response by then is in doubt."""
SETUP_TIMEOUT_S = 20.0  # to create a table
BULK_TIMEOUT_S = 900  # to read or delete all writes
WRITERS = 4
"""The number of concurrent writers of `--data`. The number `n` is written by writer `n % WRITERS`."""


class DataError(Exception):
    """The data check can't be run."""


class RefusedWriteError(free_text.ReportedError):
    """The system rejected the write, so it was definitely not stored. The message may quote the server."""

    def __init__(self, message: str) -> None:
        super().__init__(type(self).__name__, message)


class System(ABC):
    """One connection to a database or queue. Each request blocks until its response, or raises after a timeout."""

    schemes: ClassVar[tuple[str, ...]]
    extra: ClassVar[str] = ""  # the extra in pyproject.toml that it needs, unless the standard library is enough
    advice: ClassVar[str]  # how to configure it so that acknowledged writes are durable
    registers: ClassVar[bool] = False  # whether it promises linearizable reads and writes of a single value

    def __init__(self, url: str, run: str) -> None:
        """Parse the URL, without connecting. `run` is part of every name created in the system.

        Subclasses raise `ImportError` without their client library, and any other exception for an invalid URL.
        """
        self.run = run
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
        return [(name, int(port or default_port)) for name, _, port in (host.partition(":") for host in self.hosts)]

    @abstractmethod
    def connect(self) -> None:
        """Open the connection, also after `close`. If this raises the client library's exception, no write was sent."""

    def prepare(self) -> None:  # noqa: B027 - some systems create it with the first write
        """Create the storage for the run's writes, such as a table or a topic."""

    @abstractmethod
    def write(self, number: int) -> None:
        """Send a write exactly once, and wait for its acknowledgement.

        `RefusedWriteError` means that it was definitely not stored. After any other exception, it may have been.
        """

    @abstractmethod
    def stored_writes(self) -> Iterator[int]:
        """Yield each stored number, repeated if it was stored more than once.

        The numbers of one writer must be yielded in the order in which the system stored them.
        """

    @abstractmethod
    def remove(self) -> None:
        """Delete the run's storage and all its writes."""

    def identity(self) -> str:
        """Return a unique ID of the system that survives a failover, or an empty string if it has none."""
        return ""

    def read(self, register: int) -> int | None:
        """Return a register's value, or None before its first write. Only needed if `registers` is true."""
        raise NotImplementedError

    def set(self, register: int, value: int) -> None:
        raise NotImplementedError

    def compare_and_swap(self, register: int, expected: int | None, value: int) -> bool:
        """Atomically write the value if the register has the expected one. Return whether it was written."""
        raise NotImplementedError

    @abstractmethod
    def close(self) -> None:
        """Close the connection."""


def display_url(url: str) -> str:
    """Return a URL without user, password and query, for display. It may name several hosts."""
    try:
        parts = urlsplit(url)
    except ValueError:
        return redact.HIDDEN
    # An "@" in the path may follow a password that contains a slash, so nothing is safe to show.
    if "@" in parts.path or not parts.scheme:
        return redact.HIDDEN
    hosts = [redact.address(f"{parts.scheme}://{host}") for host in parts.netloc.rpartition("@")[2].split(",")]
    if redact.HIDDEN in hosts:
        return redact.HIDDEN
    return f"{parts.scheme}://{','.join(host.partition('://')[2] for host in hosts)}{parts.path}"


def connect_first(endpoints: Sequence[tuple[str, int]], connect: Callable[[str, int], None]) -> None:
    for endpoint in endpoints[:-1]:
        with suppress(Exception):
            return connect(*endpoint)
    return connect(*endpoints[-1])
