"""Carries many local connections over one stream to a relay, each with its own flow control.

Each side may send `WINDOW` bytes for a connection.
"""

from __future__ import annotations

import asyncio
import itertools
import math
import socket
import struct
import sys
from collections import deque
from collections.abc import Callable
from typing import cast

import msgspec

from evenkeel.base.timing import clock
from evenkeel.chaos.clients.addresses import messages
from evenkeel.chaos.clients.addresses.exec_stream import ExecStream
from evenkeel.chaos.clients.addresses.messages import HEADER, MAX_PAYLOAD, WINDOW, Frame

MAX_CONNECTIONS = 4096  # as in relay.c
# A connection whose client has stopped sending is reset after this long without data from the server. Linux's
# tcp_fin_timeout has the same purpose.
HALF_CLOSED_S = 60.0
# A client that disconnects this soon may not be waiting for a response, so it would not notice a refused connection.
AT_ONCE_S = 0.1
# Replaces HALF_CLOSED_S for a client that connects and disconnects at once without sending anything.
BARE_CONNECT_S = 1.0
_RESET_ON_CLOSE = struct.pack("ii", 1, 0)


def report(event: messages.Event) -> None:
    """Standard output is a file, so writing never waits for the parent."""
    sys.stdout.buffer.write(msgspec.json.encode(event) + b"\n")
    sys.stdout.buffer.flush()


class Link:
    def __init__(self, stream: ExecStream) -> None:
        self.connections: dict[int, Connection] = {}
        self.heard_at = -math.inf
        self._sent_at = self._ticked_at = 0.0
        self._stream = stream
        self._numbers = itertools.count(1)
        self._input, self._output = bytearray(), bytearray()
        self._pings: deque[float] = deque()  # the send time of each unanswered ping
        self._carried = 0  # bytes, since `_counted_at`
        self._counted_at = clock.now()

    def open(self, connection: Connection, host: str, port: int) -> int:
        self.connections[number := next(self._numbers)] = connection
        self.send(Frame.OPEN, number, f"{host}\0{port}\0".encode())
        return number

    def send(self, kind: Frame, number: int, payload: bytes = b"", *, size: int = 0) -> None:
        """Queue a frame for the relay. `size` is for frames without a payload, such as `Frame.CREDIT`.

        All frames of one iteration of the event loop are sent in one WebSocket message, which reduces the overhead.
        """
        if not self._output:
            asyncio.get_running_loop().call_soon(self._flush)
        self._output += HEADER.pack(kind, number, size or len(payload)) + payload
        self._carried += len(payload)
        if payload:
            self._sent_at = clock.now()

    def _flush(self) -> None:
        self._stream.write(self._output)
        self._output.clear()

    def tick(self) -> None:
        now = clock.now()
        # The path is in use if a client has sent something since the last tick. It also is while a ping is unanswered,
        # because any open connection may then be waiting for a response.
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
            self.heard_at = clock.now()
            self._carried += len(payload)
            if kind == Frame.PING:
                self._report_heartbeat(self._pings.popleft())
            elif connection := self.connections.get(number):
                connection.frame_received(kind, size, payload)

    def _report_heartbeat(self, sent: float) -> None:
        """Report the answer to the ping that was sent at `sent`, unless the path is congested.

        By Little's law, the number of bytes in transit is the throughput times the delay. The path counts as congested
        if that is a quarter of `WINDOW` or more.

        The parent treats a time without heartbeats as a delay of the path, and does not blame the application for it.
        """
        now = clock.now()
        throughput = self._carried / max(now - self._counted_at, messages.HEARTBEAT_S)
        self._carried, self._counted_at = 0, now
        if throughput * (now - sent) < WINDOW / 4:
            report(messages.Heartbeat(sent, now))

    def cut(self) -> None:
        for connection in list(self.connections.values()):
            connection.cut()


class Connection(asyncio.Protocol):
    """A client's connection to the loopback address of a Service. `route` is None if the Service does not exist."""

    def __init__(self, current_link: Callable[[], Link | None], route: tuple[str, int] | None) -> None:
        self.deadline = math.inf
        self._current_link = current_link
        self._route = route
        self._link: Link | None = None  # while the relay has the other half of this connection
        self._accepted = clock.now()
        self._credit = WINDOW  # the number of bytes that may still be sent to the relay
        self._delivered = 0  # the bytes passed to the client since the last CREDIT frame to the relay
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
            if self._is_cut:  # otherwise the server has refused the connection, and a reset is already scheduled
                self.reset()
            return
        self._has_sent = True
        for start in range(0, len(data), MAX_PAYLOAD):
            self._link.send(Frame.DATA, self._number, data[start : start + MAX_PAYLOAD])
        self._credit -= len(data)
        if self._credit <= 0:
            self._transport.pause_reading()

    def eof_received(self) -> bool:
        now = clock.now()
        self._has_client_ended = True
        self._left_at_once = now - self._accepted < AT_ONCE_S
        has_only_connected = self._left_at_once and not (self._has_sent or self._has_response)
        self.deadline = now + (BARE_CONNECT_S if has_only_connected else HALF_CLOSED_S)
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
            report(messages.Cut(clock.now()))
        # Connecting to loopback always succeeds, so a client that left at once never learned whether the Service was
        # reachable.
        if self._left_at_once and not self._has_response:
            report(messages.UnseenFailure(self._accepted))
        if self._link is not None:
            self._link.send(Frame.RESET, self._number)
            self._detach()

    def frame_received(self, kind: int, size: int, payload: bytes) -> None:
        if self._transport.is_closing():
            return
        match kind:
            case Frame.DATA:
                self._has_response = True
                self.deadline = clock.now() + HALF_CLOSED_S if self._has_client_ended else math.inf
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
                # If no data has passed yet, the reset is delayed to see whether the client disconnects at once.
                is_silent = not (self._has_sent or self._has_response)
                asyncio.get_running_loop().call_later(AT_ONCE_S if is_silent else 0, self.reset)
            case Frame.EXHAUSTED:
                self.cut()

    def reset(self) -> None:
        if not self._transport.is_closing():
            self._transport.get_extra_info("socket").setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, _RESET_ON_CLOSE)
            self._transport.close()

    def cut(self) -> None:
        """End the connection because the path has failed, and report that the application is not to blame.

        If the client has not closed its side, the connection stays half open. A client that keeps it in a pool may fail
        much later, and `connection_lost` then reports that time too.
        """
        report(messages.Cut(clock.now()))
        report(messages.UnseenFailure(clock.now()))  # the client may take a part of a response for the whole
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
