"""HTTP/1.1 probes. h11 writes the requests and parses the responses; nothing is retried or redirected."""

from __future__ import annotations

import asyncio
import base64
import re
from functools import lru_cache
from urllib.parse import unquote, urlsplit

import h11

from evenkeel.chaos.clients.prober.transport import Address, Connection, ProtocolError, Response
from evenkeel.chaos.history.probe import Probe
from evenkeel.chaos.history.sample import Content

USER_AGENT = "evenkeel-prober"
MAX_HEADER_BYTES = 1 << 16
CACHE_HIT_HEADER_PATTERN = re.compile(
    rb"\r\n(?:age:[ \t]*0*[1-9]"
    rb"|cache-status:[^\r\n]*;[ \t]*hit(?!=\?0)"
    rb"|(?:x-cache|x-cache-status|cf-cache-status):[^\r\n]*(?<![a-z])(?:hit|stale))"
)
"""Matches lower-case response headers that indicate a cache hit.

A positive `Age` is defined by RFC 9111 (proxies also send `Age: 0` with what they have just fetched), and
`Cache-Status: …; hit` by RFC 9211. The other headers are older conventions.
"""
_OPAQUE_HEADER = re.compile(rb"\r\n(?:refresh:|content-encoding:(?![ \t]*identity(?:\r|$)))")
_JSON_START = re.compile(rb"[^!-~\x00-\x08]*[{\[]")  # after white space or a byte order mark
_MARKUP_OR_BINARY = re.compile(rb"[<\x00-\x08]")


def content_of(headers: bytes, body: bytes) -> Content:
    """Return the kind of a body. Content-Type is no help, because many frameworks call any text HTML."""
    if _OPAQUE_HEADER.search(headers):
        return Content.OPAQUE
    if _JSON_START.match(body):
        return Content.JSON
    if found := _MARKUP_OR_BINARY.search(body):
        return Content.MARKUP if found[0] == b"<" else Content.OPAQUE
    return Content.TEXT


def basic_auth(user: str, password: str) -> str:
    return "Basic " + base64.b64encode(f"{user}:{password}".encode()).decode()


def custom_headers(probe: Probe) -> dict[str, str]:
    parts = urlsplit(probe.url)
    if parts.username is None:
        return probe.headers
    return {"Authorization": basic_auth(unquote(parts.username), unquote(parts.password or ""))} | probe.headers


def request_head(probe: Probe, address: Address, length: int) -> h11.Request:
    """The probe's headers replace the default ones. Raises `ValueError`, without a header's value, for invalid HTTP."""
    headers = {
        "Host": address.authority,
        "User-Agent": USER_AGENT,
        "Accept": "*/*",
        "Accept-Encoding": "identity",  # so that the expected text can be searched for
        "Cache-Control": "no-cache",
        "Connection": "keep-alive" if probe.reuse else "close",
    }
    if length or probe.method in ("POST", "PUT", "PATCH"):
        headers["Content-Length"] = str(length)
    return _validated_request(
        probe.method, address.path, (*headers.items(), *custom_headers(probe).items()), probe.identity
    )


@lru_cache(maxsize=256)
def _validated_request(
    method: str, path: str, headers: tuple[tuple[str, str], ...], identity: tuple[tuple[str, str], ...]
) -> h11.Request:
    """Build a request in which the last of several `headers` of one name wins. `identity` headers may repeat."""
    unique = {name.lower(): (name.encode(), value.encode()) for name, value in headers}
    repeatable = [(name.encode(), value.encode()) for name, value in identity]
    try:
        return h11.Request(method=method, target=path, headers=[*unique.values(), *repeatable])
    except h11.LocalProtocolError:  # its message contains the header's value
        raise ValueError(
            "the probe's method or one of its headers has a character that HTTP does not allow there; remove it"
        ) from None


def encode(parser: h11.Connection, probe: Probe, address: Address, body: bytes) -> bytes:
    """Return the bytes of a whole request, and prepare `parser` for its response. Raises `ValueError`."""
    data = parser.send(request_head(probe, address, len(body)))
    if body:
        data += parser.send(h11.Data(body))
    return data + parser.send(h11.EndOfMessage())


class HttpConnection(Connection):
    """An HTTP/1.1 connection. It skips 1xx responses, and is reusable if both sides keep it alive."""

    def __init__(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        super().__init__(reader, writer)
        self._parser = h11.Connection(h11.CLIENT, MAX_HEADER_BYTES)

    async def _exchange(self, probe: Probe, address: Address, body: bytes) -> Response:
        parser = self._parser
        self._writer.write(encode(parser, probe, address, body))
        while not isinstance(response := await self._next_event(), h11.Response):
            if parser.their_state is h11.SWITCHED_PROTOCOL:
                raise ProtocolError("the server responded to the probe with a protocol upgrade, which is not supported")
        content = bytearray()
        while isinstance(event := await self._next_event(), h11.Data):
            content += event.data
        # Reuse the connection only if both sides keep it alive and no surplus bytes have arrived, which would be taken
        # for the response to the next request.
        if parser.our_state is parser.their_state is h11.DONE and not parser.trailing_data[0]:
            parser.start_next_cycle()
            self._reusable = True
        lines = b"".join(b"\r\n%s: %s" % header for header in response.headers.raw_items()).lower()
        body, retry_after = bytes(content), dict(response.headers).get(b"retry-after", b"")
        return Response(
            response.status_code,
            body,
            cached=CACHE_HIT_HEADER_PATTERN.search(lines) is not None,
            content=content_of(lines, body),
            retry_after_s=float(retry_after) if retry_after.isdigit() else 0.0,
        )

    async def _next_event(self) -> object:
        try:
            while (event := self._parser.next_event()) is h11.NEED_DATA:
                self._parser.receive_data(await self._read())
        except h11.RemoteProtocolError as error:
            _, closed = self._parser.trailing_data
            if closed:
                raise EOFError("the connection was closed before the response was complete") from error
            raise ProtocolError("the response to the probe is not HTTP/1.x") from error
        return event
