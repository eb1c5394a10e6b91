"""Carries many local connections over one stream to a relay, each with its own flow control."""

from __future__ import annotations

import asyncio
import itertools
import math
import socket
import struct
import sys
import time
from collections import deque
from collections.abc import Callable
from typing import cast

import msgspec

from evenkeel.chaos.clients.addresses import messages
from evenkeel.chaos.clients.addresses.exec_stream import ExecStream
from evenkeel.chaos.clients.addresses.messages import HEADER, MAX_PAYLOAD, WINDOW, Frame

MAX_CONNECTIONS = 4096  # as in relay.c
HALF_CLOSED_S = 60.0  # of silence, after which the client is taken to be gone, as by Linux's tcp_fin_timeout
AT_ONCE_S = 0.1  # a client that leaves this soon may not wait for a response, and so not see a refusal
BARE_CONNECT_S = 1.0  # for a server to react to a client that has only connected
_RESET_ON_CLOSE = struct.pack("ii", 1, 0)


def report(event: messages.Event) -> None:
    """Tell the parent. The output is a file, so this never waits for it."""
    sys.stdout.buffer.write(msgspec.json.encode(event) + b"\n")
    sys.stdout.buffer.flush()


class Link:
    """A stream to a relay, and the connections that it carries."""

    def __init__(self, stream: ExecStream) -> None:
        self.connections: dict[int, Connection] = {}
        self.heard_at = -math.inf
        self._sent_at = self._ticked_at = 0.0
        self._stream = stream
        self._numbers = itertools.count(1)
        self._input, self._output = bytearray(), bytearray()
        self._pings: deque[float] = deque()  # when those were sent that have not returned
        self._carried = 0  # bytes, since `_counted_at`
        self._counted_at = time.monotonic()

    def open(self, connection: Connection, host: str, port: int) -> int:
        """Have the relay connect to a server, and return the number of that connection."""
        self.connections[number := next(self._numbers)] = connection
        self.send(Frame.OPEN, number, f"{host}\0{port}\0".encode())
        return number

    def send(self, kind: Frame, number: int, payload: bytes = b"", *, size: int = 0) -> None:
        """Send a frame. Those of one turn of the event loop share a message, which saves most of the path's work."""
        if not self._output:
            asyncio.get_running_loop().call_soon(self._flush)
        self._output += HEADER.pack(kind, number, size or len(payload)) + payload
        self._carried += len(payload)
        if payload:
            self._sent_at = time.monotonic()

    def _flush(self) -> None:
        self._stream.write(self._output)
        self._output.clear()

    def tick(self) -> None:
        """Send a ping, and end the connections that their clients have left."""
        now = time.monotonic()
        # While a ping is overdue, any open connection may be waiting for a response.
        if self._sent_at > self._ticked_at or (self._pings and self.connections):
            report(messages.Used(now, self._sent_at))
        self._ticked_at = now
        self._pings.append(now)
        self.send(Frame.PING, 0)
        for connection in [connection for connection in self.connections.values() if connection.deadline < now]:
            connection.reset()

    async def receive(self) -> None:
        """Wait for frames, and pass them on. Raises `OSError` at the end of the stream."""
        self._input += await self._stream.read()
        while len(self._input) >= HEADER.size:
            kind, number, size = HEADER.unpack_from(self._input)
            if kind > Frame.EXHAUSTED:
                raise ConnectionError("the relay did not start")  # the container runtime has written why
            end = HEADER.size + (size if kind == Frame.DATA else 0)
            if len(self._input) < end:
                return
            payload = bytes(self._input[HEADER.size : end])
            del self._input[:end]
            self.heard_at = time.monotonic()
            self._carried += len(payload)
            if kind == Frame.PING:
                self._report_heartbeat(self._pings.popleft())
            elif connection := self.connections.get(number):
                connection.frame_received(kind, size, payload)

    def _report_heartbeat(self, sent: float) -> None:
        """Report that the path works, unless it is full. By Little's law, it holds its throughput times its delay."""
        now = time.monotonic()
        throughput = self._carried / max(now - self._counted_at, messages.HEARTBEAT_S)
        self._carried, self._counted_at = 0, now
        if throughput * (now - sent) < WINDOW / 4:
            report(messages.Heartbeat(sent, now))

    def cut(self) -> None:
        """End all connections, because the stream has ended."""
        for connection in list(self.connections.values()):
            connection.cut()


class Connection(asyncio.Protocol):
    """A client's connection to the address of a Service, whose host and port are `route` if it exists."""

    def __init__(self, current_link: Callable[[], Link | None], route: tuple[str, int] | None) -> None:
        self.deadline = math.inf
        self._current_link = current_link
        self._route = route
        self._link: Link | None = None  # while the relay has the other half of this connection
        self._accepted = time.monotonic()
        self._credit = WINDOW  # the bytes that the relay still takes
        self._delivered = 0  # the bytes for which the relay has had no credit yet
        self._is_client_behind = self._is_cut = self._has_sent = self._has_response = self._left_at_once = False
        self._has_client_ended = self._has_server_ended = False

    def connection_made(self, transport: asyncio.BaseTransport) -> None:
        self._transport = cast(asyncio.Transport, transport)
        link = self._current_link()
        if link is None or len(link.connections) >= MAX_CONNECTIONS:
            self.cut()
        elif self._route is None:
            self.reset()
        else:
            self._link, self._number = link, link.open(self, *self._route)

    def data_received(self, data: bytes) -> None:
        if self._link is None:
            if self._is_cut:  # otherwise it was refused, and its reset is due
                self.reset()
            return
        self._has_sent = True
        for start in range(0, len(data), MAX_PAYLOAD):
            self._link.send(Frame.DATA, self._number, data[start : start + MAX_PAYLOAD])
        self._credit -= len(data)
        if self._credit <= 0:
            self._transport.pause_reading()

    def eof_received(self) -> bool:
        now = time.monotonic()
        self._has_client_ended = True
        self._left_at_once = now - self._accepted < AT_ONCE_S
        self.deadline = now + (
            BARE_CONNECT_S if self._left_at_once and not (self._has_sent or self._has_response) else HALF_CLOSED_S
        )
        if self._link is not None:
            self._link.send(Frame.END, self._number)
            self._close_if_ended()
        return self._link is not None  # whether it stays open for the response

    def pause_writing(self) -> None:
        self._is_client_behind = True

    def resume_writing(self) -> None:
        self._is_client_behind = False
        self._give_credit()

    def connection_lost(self, error: Exception | None) -> None:
        if self._is_cut:
            report(messages.Cut(time.monotonic()))
        if self._left_at_once and not self._has_response:
            report(messages.UnseenFailure(self._accepted))
        if self._link is not None:
            self._link.send(Frame.RESET, self._number)
            self._detach()

    def frame_received(self, kind: int, size: int, payload: bytes) -> None:
        """Pass on what the relay has sent."""
        if self._transport.is_closing():
            return
        match kind:
            case Frame.DATA:
                self._has_response = True
                self.deadline = time.monotonic() + HALF_CLOSED_S if self._has_client_ended else math.inf
                self._transport.write(payload)
                self._delivered += size
                self._give_credit()
            case Frame.CREDIT:
                self._credit += size
                if self._credit > 0 and not self._has_client_ended:
                    self._transport.resume_reading()
            case Frame.END:
                self._has_response = self._has_server_ended = True
                self._transport.write_eof()
                self._close_if_ended()
            case Frame.RESET:
                self._detach()
                is_silent = not (self._has_sent or self._has_response)  # first see whether it leaves at once
                asyncio.get_running_loop().call_later(AT_ONCE_S if is_silent else 0, self.reset)
            case Frame.EXHAUSTED:
                self.cut()

    def reset(self) -> None:
        """End the connection with a TCP reset."""
        if not self._transport.is_closing():
            self._transport.get_extra_info("socket").setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, _RESET_ON_CLOSE)
            self._transport.close()

    def cut(self) -> None:
        """End the connection through no fault of the application.

        It stays half open. A client that keeps it in a pool may fail much later, and that moment is reported too.
        """
        report(messages.Cut(time.monotonic()))
        report(messages.UnseenFailure(time.monotonic()))  # the client may take a part of a response for the whole
        self._detach()
        self._is_cut = True
        if self._has_client_ended:
            self.reset()
        elif not self._transport.is_closing():
            self._transport.write_eof()
            self._transport.resume_reading()

    def _give_credit(self) -> None:
        if self._link is not None and self._delivered >= WINDOW / 4 and not self._is_client_behind:
            self._link.send(Frame.CREDIT, self._number, size=self._delivered)
            self._delivered = 0

    def _close_if_ended(self) -> None:
        if self._has_client_ended and self._has_server_ended:
            self._detach()
            self._transport.close()

    def _detach(self) -> None:
        if self._link is not None:
            del self._link.connections[self._number]
            self._link = None
