"""Stands in for the `exec` subresource of a pod. The command is the shipped relay, as a local process."""

from __future__ import annotations

import socket
import socketserver
import subprocess
import threading
from collections.abc import Callable, Iterator
from contextlib import contextmanager, suppress

from wsproto import ConnectionType, WSConnection, events

from evenkeel.chaos.clients.prober import inside
from evenkeel.chaos.clients.prober.inside import build


class _Server(socketserver.ThreadingTCPServer):
    daemon_threads = True
    request_queue_size = 512


@contextmanager
def serving(handle: Callable[[socket.socket], object]) -> Iterator[tuple[str, int]]:
    """Call `handle` in a thread for each connection to the address that this yields."""

    class Handler(socketserver.BaseRequestHandler):
        def handle(self) -> None:
            self.request.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            with suppress(OSError):
                handle(self.request)

    with _Server(("127.0.0.1", 0), Handler) as server:
        threading.Thread(target=server.serve_forever, args=[0.02], daemon=True).start()
        try:
            yield "127.0.0.1", server.server_address[1]
        finally:
            server.shutdown()


def run_relay(relays: list[subprocess.Popen[bytes]], connection: socket.socket) -> None:
    """Serve one stream, and add its process to `relays`."""
    websocket = WSConnection(ConnectionType.SERVER)
    command = [inside.binary(build.host_architecture()), "relay"]

    def send_output() -> None:
        assert relay.stdout is not None
        with suppress(OSError, ValueError):
            while data := relay.stdout.read(1 << 15):
                connection.sendall(websocket.send(events.BytesMessage(b"\x01" + data)))
            connection.shutdown(socket.SHUT_RDWR)

    with subprocess.Popen(list(map(str, command)), stdin=subprocess.PIPE, stdout=subprocess.PIPE, bufsize=0) as relay:
        assert relay.stdin is not None
        relays.append(relay)
        is_first_part = True
        while data := connection.recv(1 << 16):
            websocket.receive_data(data)
            for event in websocket.events():
                if isinstance(event, events.Request):
                    connection.sendall(websocket.send(events.AcceptConnection(event.subprotocols[0])))
                    threading.Thread(target=send_output, daemon=True).start()
                elif isinstance(event, events.BytesMessage) and event.data:
                    relay.stdin.write(event.data[1:] if is_first_part else event.data)
                    is_first_part = event.message_finished
