"""An asyncio client for the standard input and output of a command in a pod, as `kubectl exec` provides them.

The official Kubernetes client is not used, because its streams block.

Source: Kubernetes Enhancement Proposal 4006, "Transition from SPDY to WebSockets".
"""

from __future__ import annotations

import asyncio
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager
from urllib.parse import urlsplit

from wsproto import ConnectionType, WSConnection, events
from wsproto.utilities import ProtocolError

from evenkeel.kube.connection.endpoint import Endpoint

PROTOCOL = "v4.channel.k8s.io"  # the API server passes it through, and would translate each message of v5
STDIN, STDOUT = b"\x00", b"\x01"  # the first byte of a message
READ_SIZE = 1 << 18
CONNECT_TIMEOUT_S = 10.0


class ExecStream:
    """An open exec stream. `write` buffers without a limit, so the caller must do its own flow control."""

    def __init__(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        self._reader, self._writer = reader, writer
        self._websocket = WSConnection(ConnectionType.CLIENT)
        self._channel = b""  # the channel byte of a message that has only partly arrived

    def write(self, data: bytes | bytearray) -> None:
        self._send(events.BytesMessage(STDIN + data))

    async def read(self) -> bytes:
        """Return the next bytes of the command's output. Raises `OSError` at its end."""
        while True:
            event = await self._next_event()
            if isinstance(event, events.Ping):
                self._send(event.response())
            elif isinstance(event, events.CloseConnection):
                raise ConnectionError("the command has ended")
            elif isinstance(event, events.BytesMessage):
                data = self._channel + event.data
                self._channel = b"" if event.message_finished else data[:1]
                if data.startswith(STDOUT):
                    return data[1:]

    async def _upgrade(self, request: events.Request) -> None:
        self._send(request)
        if isinstance(response := await self._next_event(), events.RejectConnection):
            raise ConnectionError(f"pods/exec was refused with status {response.status_code}")

    def _send(self, event: events.Event) -> None:
        if not self._writer.is_closing():
            self._writer.write(self._websocket.send(event))

    async def _next_event(self) -> events.Event:
        while (event := next(self._websocket.events(), None)) is None:
            if not (data := await self._reader.read(READ_SIZE)):
                raise ConnectionError("the API server has closed the connection")
            try:
                self._websocket.receive_data(data)
            except ProtocolError as error:
                raise ConnectionError("the API server, or a proxy before it, does not speak WebSocket") from error
        return event


@asynccontextmanager
async def opened(api: Endpoint, url: str) -> AsyncIterator[ExecStream]:
    """Start the command that the URL of a pod's `exec` subresource names. Raises `OSError`."""
    parts, tls = urlsplit(url), api.context()
    connection = await asyncio.to_thread(api.dial, CONNECT_TIMEOUT_S)
    server_name = (api.tls.server_name or parts.hostname) if tls else None
    reader, writer = await asyncio.open_connection(sock=connection, ssl=tls, server_hostname=server_name)
    try:
        stream = ExecStream(reader, writer)
        headers = [(name.encode(), value.encode()) for name, value in api.headers]
        target = f"{parts.path}?{parts.query}"
        await stream._upgrade(events.Request(parts.netloc, target, extra_headers=headers, subprotocols=[PROTOCOL]))
        yield stream
    finally:
        writer.transport.abort()
