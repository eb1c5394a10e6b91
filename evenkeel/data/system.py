"""What a system offers to the check. A new one is one module in `systems/` with one subclass of `System`."""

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

from evenkeel.confidentiality import redact

P = TypeVar("P")
C = TypeVar("C", bound="Connection")
TIMEOUT_S = 5.0
"""So long an answer may take. What is answered later is in doubt."""


class DataError(Exception):
    """The check can't be made; the text says why and what to do."""


class Refused(Exception):
    """The system said no, and so the write was not made."""


class Connection(ABC):
    """One connection. Each call returns when the system has answered, or raises."""

    def prepare(self) -> None:  # noqa: B027 - in some systems a place begins with what is written there
        """Make the place for the run's writes."""

    @abstractmethod
    def write(self, client: int, number: int) -> None:
        """Returns when the system has acknowledged the write, which is sent only once. Raises `Refused` when it surely
        was not made, and anything else when that is not known."""

    @abstractmethod
    def found(self) -> Iterator[tuple[int, int]]:
        """Client and number of every write that is there, in the order in which the system keeps each client's."""

    @abstractmethod
    def remove(self) -> None:
        """Remove the place, and everything in it."""

    def identity(self) -> str:
        """A name of the system that survives a failover and that no other system has; empty if it has none."""
        return ""

    def read(self, register: int) -> int | None:
        """A register's value, None before the first write. Only where `System.registers` is true."""
        raise NotImplementedError

    def set(self, register: int, value: int) -> None:
        raise NotImplementedError

    def swap(self, register: int, expected: int | None, value: int) -> bool:
        """Write the value if the register has the expected one, in one step. Returns whether it was written."""
        raise NotImplementedError

    @abstractmethod
    def close(self) -> None: ...

    def cut(self) -> None:  # noqa: B027 - few need it
        """Called from another thread when an answer is overdue: the call that waits for it must raise. Not needed where
        the client library itself keeps to `System.timeout_s`."""


class System(ABC):
    """One system as its URL names it."""

    schemes: ClassVar[tuple[str, ...]]
    extra: ClassVar[str] = ""  # the extra in pyproject.toml that it needs, unless the standard library is enough
    advice: ClassVar[str]  # how it is set up to keep what it acknowledges
    registers: ClassVar[bool] = False  # whether it promises that a value is never read older than it was seen

    def __init__(self, url: str, run: str, clients: int, timeout_s: float) -> None:
        """`run` becomes part of every name that is made in the system; clients are numbered from 0 to `clients`. Raises
        ImportError without the client library, and anything else for a URL that can't be used."""
        self.run, self.clients, self.timeout_s = run, clients, timeout_s
        parts = urlsplit(url)
        login, _, hosts = parts.netloc.rpartition("@")
        user, _, password = login.partition(":")
        self.scheme, self.path, self.query = parts.scheme, unquote(parts.path[1:]), dict(parse_qsl(parts.query))
        self.user, self.password, self.hosts = unquote(user), unquote(password), hosts.split(",")

    def places(self, port: int) -> list[tuple[str, int]]:
        """Each host's name and port; `port` where it names none."""
        return [(name, int(own or port)) for name, _, own in (host.partition(":") for host in self.hosts)]

    @abstractmethod
    def connect(self) -> Connection:
        """Raises whatever the client library does; nothing was sent then."""

    def clear(self) -> None:
        """Remove everything that the run made."""
        connection = self.connect()
        try:
            connection.remove()
        finally:
            connection.close()


def address(url: str) -> str:
    """A URL as it may be shown: without user, password and options. It may name several hosts."""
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


def first(places: Sequence[P], connect: Callable[[P], C]) -> C:
    """A connection to the first place that lets itself be connected to. Raises what the last one does."""
    for place in places[:-1]:
        with suppress(Exception):
            return connect(place)
    return connect(places[-1])


@contextmanager
def within(seconds: float, connection: Connection) -> Iterator[None]:
    """Cut the connection if the block takes longer."""
    overdue = threading.Timer(seconds, connection.cut)
    overdue.daemon = True
    overdue.start()
    try:
        yield
    finally:
        overdue.cancel()


def shut(file: int) -> None:
    """End a connection by the number of its file: whoever waits there for an answer learns that none will come."""
    with suppress(OSError), socket.socket(fileno=os.dup(file)) as same:
        same.shutdown(socket.SHUT_RDWR)


def plain(error: BaseException) -> str:
    """What an error of a client library says, in one line and without credentials."""
    said = re.sub(r"\s+", " ", str(error)).strip()
    return redact.message(f"{type(error).__name__}: {said}" if said else type(error).__name__)
