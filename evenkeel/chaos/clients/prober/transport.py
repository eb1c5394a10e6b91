"""The code that the prober's protocols share: addresses, TCP and TLS connections, responses, and kinds of failure."""

from __future__ import annotations

import asyncio
import socket
import ssl
from abc import ABC, abstractmethod
from functools import cache
from string import punctuation
from urllib.parse import quote, urlsplit

import msgspec

from evenkeel.base.confidentiality import redact
from evenkeel.chaos.history.probe import Probe
from evenkeel.chaos.history.sample import Content, ProbeOutcome
from evenkeel.kube.connection.proxy import ProxyError
from evenkeel.kube.tls import Tls

MAX_RESPONSE = 4 << 20
"""The maximum size of a response in bytes. An endless response would use up the memory and time of all other probes."""

_PROTOCOLS = {"http": "http", "https": "http", "grpc": "grpc", "grpcs": "grpc", "tcp": "tcp"}
_PORTS = {"http": 80, "https": 443, "grpcs": 443}


class ProtocolError(Exception):
    """The response does not follow the probe's protocol."""


class TooLargeError(Exception):
    """The response is larger than `MAX_RESPONSE`."""


class Address(msgspec.Struct, frozen=True):
    """The parts of a probe's URL, in ASCII."""

    protocol: str  # http, grpc or tcp
    host: str
    port: int
    tls: bool
    path: str  # with the query

    @property
    def authority(self) -> str:
        """Return the Host header: IPv6 in brackets, and without the default port (RFC 9110, section 4.2.3)."""
        host = f"[{self.host}]" if ":" in self.host else self.host
        return host if self.port == (443 if self.tls else 80) else f"{host}:{self.port}"


def parse_address(url: str) -> Address:
    """Raises `ValueError`, without credentials in its message, for an unknown scheme or a missing host or port."""
    try:
        parts = urlsplit(url)
        host = (parts.hostname or "").encode("idna").decode()
        port = parts.port or _PORTS.get(parts.scheme)
    except ValueError:  # its message may contain a part of the password
        parts = urlsplit("")
        host = ""
        port = None
    if parts.scheme not in _PROTOCOLS or not host or not port:
        raise ValueError(
            f"{redact.address(url)!r} can't be probed; write http(s)://host/path, grpc(s)://host:port or tcp://host:port"
        )
    path = (parts.path or "/") + (f"?{parts.query}" if parts.query else "")
    secure = parts.scheme in ("https", "grpcs")
    return Address(_PROTOCOLS[parts.scheme], host, port, secure, quote(path, safe=punctuation))


@cache
def tls_context(tls: Tls, protocol: str) -> ssl.SSLContext:
    """The context is cached because loading a trust store is slow. Raises `OSError` for an unusable
    certificate or key.
    """
    context = tls.context()
    if protocol == "grpc":
        context.set_alpn_protocols(["h2"])
    return context


async def connect(probe: Probe, address: Address) -> tuple[asyncio.StreamReader, asyncio.StreamWriter]:
    if not address.tls:
        return await asyncio.open_connection(address.host, address.port)
    context = tls_context(probe.tls, address.protocol)
    name = probe.tls.server_name or address.host
    return await asyncio.open_connection(address.host, address.port, ssl=context, server_hostname=name)


class Response(msgspec.Struct, frozen=True):
    """A complete response. Protocols without an HTTP status have 200."""

    status: int = 200
    body: bytes = b""
    cached: bool = False  # its headers indicate a cache hit
    serving: bool = True  # False: a gRPC health check returned anything but SERVING
    content: Content = Content.TEXT
    retry_after_s: float = 0.0


class Connection(ABC):
    """An open connection that carries one request at a time."""

    def __init__(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        self._reader = reader
        self._writer = writer
        self._reusable = False
        self._received = 0

    @property
    def usable(self) -> bool:
        return self._reusable and not self._reader.at_eof() and not self._writer.is_closing()

    def drop(self) -> None:
        self._writer.transport.abort()

    async def request(self, probe: Probe, address: Address, body: bytes) -> Response:
        """Raises `EOFError` for an incomplete response, and `ProtocolError`, `TooLargeError` or `OSError`."""
        self._reusable = False
        self._received = 0
        return await self._exchange(probe, address, body)

    @abstractmethod
    async def _exchange(self, probe: Probe, address: Address, body: bytes) -> Response: ...

    async def _read(self) -> bytes:
        data = await self._reader.read(1 << 16)
        self._received += len(data)
        if self._received > MAX_RESPONSE:
            raise TooLargeError
        return data


class TcpConnection(Connection):
    """A TCP probe: it only connects, or sends the body and reads until the expected text or the end of the stream."""

    async def _exchange(self, probe: Probe, address: Address, body: bytes) -> Response:
        expected = probe.expect.encode()
        if not body and not expected:
            return Response()
        self._writer.write(body)
        received = await self._read()
        if not received:
            raise EOFError("the connection was closed without a response")
        while expected not in received and (more := await self._read()):
            received += more
        return Response(body=received)


_OUTCOMES: dict[type[Exception], ProbeOutcome] = {
    ProxyError: ProbeOutcome.NO_PROXY,
    TimeoutError: ProbeOutcome.TIMEOUT,
    ConnectionRefusedError: ProbeOutcome.REFUSED,
    ssl.SSLError: ProbeOutcome.TLS,
    ConnectionError: ProbeOutcome.RESET,
    EOFError: ProbeOutcome.CLOSED,
    ProtocolError: ProbeOutcome.PROTOCOL,
    TooLargeError: ProbeOutcome.TOO_LARGE,
    socket.gaierror: ProbeOutcome.NAME,
    OSError: ProbeOutcome.UNREACHABLE,
}


def classify_error(error: Exception) -> ProbeOutcome:
    return next((outcome for kind, outcome in _OUTCOMES.items() if isinstance(error, kind)), ProbeOutcome.OTHER)
